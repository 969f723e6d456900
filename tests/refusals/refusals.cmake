# The compiler must refuse a mistake, and say what to write instead. The test runs only the
# compiler's front end.
if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    return()
endif()

file(
    GENERATE
    OUTPUT refusals.flags
    CONTENT "\"-I$<JOIN:$<TARGET_PROPERTY:skein_interface,INTERFACE_INCLUDE_DIRECTORIES>,\" \"-I>\"
        -D$<JOIN:$<TARGET_PROPERTY:skein_interface,INTERFACE_COMPILE_DEFINITIONS>, -D>"
)

separate_arguments(compiler UNIX_COMMAND "${skein_compiler_command} -std=c++20 @refusals.flags")

# Most of the time would go into the headers, which are the same in every case.
file(STRINGS refusals/refusals.cpp includes REGEX "^#include")
list(JOIN includes "\n" includes)
file(CONFIGURE OUTPUT refusals.hpp CONTENT "${includes}\n")
skein_test(
    refusals.precompile_headers EXTENDED BUILDS skein_built_asio COMMAND ${compiler} refusals.hpp
    PROPERTIES FIXTURES_SETUP refusal_headers
)

function(refusal name definition message)
    skein_test(
        refusals.${name} EXTENDED
        COMMAND
            ${compiler} -fsyntax-only -include refusals.hpp ${definition}
            ${CMAKE_CURRENT_SOURCE_DIR}/refusals/refusals.cpp
        PROPERTIES FIXTURES_REQUIRED refusal_headers
    )
    if(message)
        set_tests_properties(refusals.${name} PROPERTIES PASS_REGULAR_EXPRESSION "${message}")
    endif()
endfunction()

refusal(nothing_of_what_is_named "" "")
set(lost "this callback returns an awaitable that nobody would await")
refusal(coroutine_transaction -DAWAITABLE_TRANSACTION "${lost}")
refusal(transaction_of_a_verb -DAWAITABLE_RESULT "${lost}")
refusal(transaction_of_a_decision -DDECISION_AS_RESULT "${lost}")
refusal(transaction_of_an_expected -DEXPECTED_AS_RESULT "throw the error instead")
refusal(coroutine_step -DAWAITABLE_TRANSACTION_STEP "${lost}")
refusal(step_value -DSTEP_OF_VIEW "the value of a step is stored")
refusal(step_with_exception_type -DSTEP_WITH_EXCEPTION_TYPE "cannot convert")
refusal(coroutine_reading -DAWAITABLE_READING "${lost}")
refusal(coroutine_log -DAWAITABLE_LOG "${lost}")
refusal(plain_sink -DPLAIN_SINK "a sink is a coroutine")
refusal(checked_ack -DCHECKED_ACK_IN_TRANSACTION "could not convert.*void.* to .*bool")
refusal(limit_key -DNUMBER_AS_LIMIT_KEY "the key of skein::throttled must be a string")
refusal(limit_key_type -DLIMIT_KEY_OF_OTHER_TYPE "is for another type than the handler")
refusal(limit_key_kinds -DLIMIT_KEY_OF_SEVERAL_KINDS "does not fit handlers of several kinds")
refusal(limit_fraction -DFRACTION_OF_PERMIT "write paced.5, 2s.")
refusal(window_fraction -DFRACTION_IN_WINDOW "write fixed_window.5, 2s.")
refusal(generic_handler -DGENERIC_HANDLER "write the type of its payload instead of auto")
refusal(handler_without_coroutine -DPLAIN_HANDLER "it returns asio::awaitable")
refusal(plain_handler_advice -DPLAIN_HANDLER "needs an executor to run on: skein::blocking")
refusal(blocking_coroutine -DBLOCKING_COROUTINE "pass a coroutine without it")
refusal(blocking_outside -DBLOCKING_OUTSIDE "so it goes innermost")
refusal(throttled_far_from_blocking -DTHROTTLED_FAR_FROM_BLOCKING "directly around skein::blocking")
refusal(token_first -DTOKEN_FIRST "take a std::stop_token last")
refusal(handler_of_three -DHANDLER_OF_THREE "a handler takes the job")
refusal(handler_of_unknown -DHANDLER_OF_UNKNOWN "a payload is taken as")
refusal(handler_result -DHANDLER_RESULT "what a handler returns is kept as JSON")
refusal(message_result -DMESSAGE_RESULT "a message has no result")
refusal(handler_member -DMEMBER_HANDLER "a member function needs its object")
refusal(
    handler_binding -DMISBOUND_HANDLERS
    "std::bind_front do not fit its function.*such as std::bind, in a lambda"
)
refusal(handler_of_other_asio -DHANDLER_OF_OTHER_ASIO "assertion failed: This skein was built for")
refusal(handler_copy -DCOPIED_HANDLER "pass it as std::move")
refusal(callback_copy -DCOPIED_CALLBACK "pass it as std::move.callback.")
refusal(expected_bool -DEXPECTED_BOOL_AS_CONDITION "write has_value.. or value..")
refusal(handler_by_value -DHANDLER_BY_VALUE "a handler takes the job")
refusal(payload_of_kind -DPAYLOAD_OF_KIND "the last parameter of this handler is not a T")
refusal(codec_format -DCODEC_WITHOUT_FORMAT "a payload_codec says what it makes")
refusal(kind_name -DKIND_WITHOUT_NAME "a job_kind needs a name")
refusal(kind_defaults -DKIND_OUT_OF_RANGE "max_attempts is at least 1.*time_limit is more.*backoff")
set(declaration "write static constexpr skein::job_kind")
refusal(kind_as_text -DKIND_AS_TEXT "${declaration}")
refusal(kind_not_static -DKIND_NOT_STATIC "${declaration}")
refusal(kind_not_constant -DKIND_NOT_CONSTANT "${declaration}")
set(pauses "job_kind::backoff is skein::backoff")
refusal(backoff_function -DKIND_BACKOFF=in_seconds "${pauses}")
refusal(backoff_without_unit -DKIND_BACKOFF=without_unit "${pauses}")
refusal(backoff_constant -DKIND_BACKOFF=constant "${pauses}")
refusal(backoff_with_capture -DBACKOFF_WITH_CAPTURE "${pauses}")
refusal(value_without_codec -DVALUE_WITHOUT_CODEC "skein/json.hpp.*payload_codec")
refusal(job_without_codec -DJOB_WITHOUT_CODEC "skein/json.hpp.*payload_codec")
refusal(
    outcome_without_throw -DOUTCOME_WITHOUT_THROW
    "ignoring.*snooze.*ignoring.*permanent_failure.*ignoring.*permanent_failure"
)
refusal(kind_missing -DHANDLER_WITHOUT_KIND "the payload of this handler declares no kind")
refusal(kind_twice -DTWO_HANDLERS_OF_KIND "two handlers are for the same kind")
refusal(kind_renamed -DRENAMED_KIND "without skein::of_kind.*without skein::on.*a fallback gets")
refusal(middleware -DPLAIN_MIDDLEWARE "a middleware is a coroutine")
refusal(
    batches -DMISUSED_BATCHES
    "batched takes skein::batch.*a transport has no batches.*goes outermost.*so it has no key"
)
refusal(task -DTASK_WITHOUT_TOKEN "a task takes a std::stop_token")

# These depend on the order of the includes, so they do without the precompiled headers.
set(preprocess ${compiler} -M ${CMAKE_CURRENT_SOURCE_DIR}/refusals/wrong_asio.cpp)
skein_test(refusals.both_asios_are_accepted EXTENDED COMMAND ${preprocess} -DUSES_BOTH)
skein_test(
    refusals.boost_asio EXTENDED COMMAND ${preprocess}
    PROPERTIES PASS_REGULAR_EXPRESSION "fatal error: This skein .*-DSKEIN_USE_BOOST_ASIO=ON"
)
skein_test(
    refusals.standalone_asio EXTENDED COMMAND ${preprocess} -DSKEIN_USE_BOOST_ASIO
    PROPERTIES PASS_REGULAR_EXPRESSION "fatal error: This skein .*-DSKEIN_USE_BOOST_ASIO=OFF"
)
