#include "extension/contract_fixture.hpp"

#include <string>
#include <vector>

namespace {

using skein::support::contract_fixture;
using ::testing::AllOf;
using ::testing::HasSubstr;

using Arguments = contract_fixture;

/// A function and its parameters: t a text, i an integer, a capital where NULL is accepted; n any
/// number of arguments.
struct signature {
    std::string name;
    std::string types;
};

const std::vector<signature>& signatures()
{
    static const std::vector<signature> all{
        {"honker_enqueue", "ttIIiiI"},
        {"honker_claim_batch", "ttii"},
        {"honker_queue_next_claim_at", "t"},
        {"honker_get_job", "i"},
        {"honker_cancel", "i"},
        {"honker_cancel", "ti"},
        {"honker_sweep_expired", "t"},
        {"honker_ack", "it"},
        {"honker_ack", "iti"},
        {"honker_ack_batch", "tt"},
        {"honker_retry", "itit"},
        {"honker_retry", "ititi"},
        {"honker_fail", "itt"},
        {"honker_fail", "itti"},
        {"honker_heartbeat", "iti"},
        {"honker_heartbeat", "itii"},
        {"honker_result_save", "iti"},
        {"honker_result_get", "i"},
        {"notify", "tt"},
        {"honker_stream_publish", "tTt"},
        {"honker_stream_read_since", "tii"},
        {"honker_stream_save_offset", "tti"},
        {"honker_stream_get_offset", "tt"},
        {"honker_lock_acquire", "tti"},
        {"honker_lock_renew", "tti"},
        {"honker_lock_release", "tt"},
        {"honker_rate_limit_try", "tii"},
        {"honker_rate_limit_sweep", "i"},
        {"honker_scheduler_register", "ttttiI"},
        {"honker_scheduler_register", "ttttiIi"},
        {"honker_scheduler_unregister", "t"},
        {"honker_scheduler_pause", "t"},
        {"honker_scheduler_resume", "t"},
        {"honker_scheduler_update", "tTTIIi"},
        {"honker_scheduler_update", "tTTIIiIi"},
        {"honker_scheduler_tick", "i"},
        {"honker_cron_next_after", "ti"},
        {"honker_update_watcher_open", "tT"},
        {"honker_update_watcher_open", "tTI"},
        {"honker_update_watcher_wait", "ii"},
        {"honker_update_watcher_close", "i"},
        {"skein_ack", "iti"},
        {"skein_ack", "itiT"},
        {"skein_ack", "itiTt"},
        {"skein_ack_batch", "tt"},
        {"skein_ack_message", "t"},
        {"skein_cancel_job", "i"},
        {"skein_replace_settings", "tt"},
        {"skein_replace_key_settings", "ttt"},
        {"skein_enqueue", "tt"},
        {"skein_enqueue", "ttt"},
        {"skein_extend_message", "t"},
        {"skein_extend_message", "tt"},
        {"skein_fail", "itit"},
        {"skein_job_state", "i"},
        {"skein_extend", "iti"},
        {"skein_extend", "itit"},
        {"skein_last_notification", "t"},
        {"skein_lock_acquire", "ttn"},
        {"skein_lock_release", "tt"},
        {"skein_lock_renew", "ttn"},
        {"skein_nack_batch", "tt"},
        {"skein_nack_batch", "ttt"},
        {"skein_nack_message", "t"},
        {"skein_nack_message", "tt"},
        {"skein_notify", "tt"},
        {"skein_notify", "ttT"},
        {"skein_open_consumer", "tt"},
        {"skein_publish_event", "tt"},
        {"skein_publish_event", "ttT"},
        {"skein_publish_event", "ttTT"},
        {"skein_publish_message", "tt"},
        {"skein_publish_message", "ttt"},
        {"skein_release", "iti"},
        {"skein_report", "tt"},
        {"skein_retry", "iti"},
        {"skein_retry", "itiT"},
        {"skein_retry", "itiTt"},
        {"skein_save_offset", "tti"},
        {"skein_scheduler_add", "tttt"},
        {"skein_scheduler_add", "ttttt"},
        {"skein_scheduler_next_due", "t"},
        {"skein_scheduler_pause", "t"},
        {"skein_scheduler_remove", "t"},
        {"skein_scheduler_resume", "t"},
        {"skein_signal", "t"},
        {"skein_signal", "tt"},
        {"skein_signal", "ttt"},
        {"skein_snooze", "itit"},
        {"skein_transport_bootstrap", "t"},
    };
    return all;
}

bool is_text(char type)
{
    return type == 't' || type == 'T';
}

bool is_nullable(char type)
{
    return type == 'T' || type == 'I';
}

/// A call with one given argument and valid others: each text is a JSON object, except expressions
/// and paths.
std::string call_with(const signature& called, std::size_t index, const std::string& argument)
{
    std::string text = called.name + "(";
    for (std::size_t number = 0; number < called.types.size(); ++number) {
        const std::string plain = is_text(called.types[number]) ? "'{}'" : "1";
        text += (number == 0 ? "" : ", ") + (number == index ? argument : plain);
    }
    return text + ")";
}

TEST_F(Arguments, TestTableCoversEveryFunction)
{
    for (const std::string& expression :
         sql("SELECT name || ' ' || narg FROM pragma_function_list WHERE (name LIKE"
             " 'honker\\_%' ESCAPE '\\' OR name LIKE 'skein\\_%' ESCAPE '\\' OR name = 'notify')"
             " AND narg > 0")) {
        const bool is_listed = std::ranges::any_of(signatures(), [&](const signature& known) {
            return known.name + " " + std::to_string(known.types.size()) == expression;
        });
        EXPECT_TRUE(is_listed) << expression;
    }
}

TEST_F(Arguments, AreNotConverted)
{
    for (const signature& called : signatures()) {
        for (std::size_t index = 0; index < called.types.size(); ++index) {
            const bool needs_text = is_text(called.types[index]);
            const std::string place = " at index " + std::to_string(index);
            const auto refused = [&](const std::string& argument) {
                return refusal_of(call_with(called, index, argument));
            };
            const std::string type = "Invalid function parameter type ";
            EXPECT_THAT(refused("x'31'"),
                        AllOf(HasSubstr(type + "Blob" + place), HasSubstr(called.name)));
            if (needs_text) {
                EXPECT_THAT(refused("1"), HasSubstr(type + "Integer" + place)) << called.name;
                EXPECT_THAT(refused("1.5"), HasSubstr(type + "Real" + place)) << called.name;
            } else {
                EXPECT_THAT(refused("'1'"), HasSubstr(type + "Text" + place)) << called.name;
            }
            if (!is_nullable(called.types[index])) {
                EXPECT_THAT(refused("NULL"), HasSubstr(type + "Null" + place)) << called.name;
            } else if (called.name != "honker_update_watcher_open") { // it would open one
                EXPECT_THAT(refused("NULL"), ::testing::Not(HasSubstr(type))) << called.name;
            }
        }
    }
}

TEST_F(Arguments, IntegerArgumentsRefuseFractions)
{
    for (const signature& called : signatures()) {
        for (std::size_t index = 0; index < called.types.size(); ++index) {
            if (is_text(called.types[index]) || called.types[index] == 'n') {
                continue;
            }
            const auto refused = [&](const std::string& argument) {
                return refusal_of(call_with(called, index, argument));
            };
            const std::string place = "at index " + std::to_string(index);
            const auto is_refused = [&](const std::string& why) {
                return AllOf(HasSubstr(called.name), HasSubstr(place),
                             HasSubstr("must be a whole number"), HasSubstr(why));
            };
            EXPECT_THAT(refused("1.5"), is_refused("1.5 has a fractional part"));
            EXPECT_THAT(refused("-0.25"), is_refused("has a fractional part"));
            EXPECT_THAT(refused("9e999"), is_refused("not finite"));
            EXPECT_THAT(refused("-9e999"), is_refused("not finite"));
            EXPECT_THAT(refused("9223372036854775808.0"), is_refused("out of range"));
            EXPECT_THAT(refused("-9223372036854777856.0"), is_refused("out of range"));
        }
    }
}

TEST_F(Arguments, NumbersMustBeFinite)
{
    for (const signature& called : signatures()) {
        const std::size_t index = called.types.find('n');
        if (index != std::string::npos) {
            EXPECT_THAT(refusal_of(call_with(called, index, "-9e999")),
                        AllOf(HasSubstr(called.name),
                              HasSubstr("at index " + std::to_string(index) + " must be finite")));
            EXPECT_THAT(refusal_of(call_with(called, index, "1.5")),
                        ::testing::Not(HasSubstr("at index")));
        }
    }
}

TEST_F(Arguments, MayBeRealWhenTheyAreWhole)
{
    EXPECT_EQ(call("honker_enqueue('q', '{}', 5.0, -0.0, 7.0, 3e0, 1e3)"), "1");
    EXPECT_EQ(value("SELECT run_at, priority, max_attempts, expires_at FROM _honker_live"),
              "1000|7|3|2000");
    EXPECT_EQ(call("json_array_length(honker_claim_batch('q', 'w', 1.0, 60.0))"), "1");
    EXPECT_EQ(call("honker_ack(1.0, 'w', 1.0)"), "1");
    EXPECT_EQ(call("honker_enqueue('q', '{}', NULL, NULL, -9223372036854775808.0, 3, NULL)"), "2");
    EXPECT_EQ(value("SELECT priority FROM _honker_live"), "-9223372036854775808");
}

TEST_F(Arguments, RefusedArgumentsCauseNoWrite)
{
    const int before = sqlite3_total_changes(connection_.handle());
    for (const signature& called : signatures()) {
        for (std::size_t index = 0; index < called.types.size(); ++index) {
            EXPECT_NE(refusal_of(call_with(called, index, "x'31'")), "");
            EXPECT_FALSE(in_transaction());
        }
    }
    EXPECT_EQ(sqlite3_total_changes(connection_.handle()), before);
}

TEST_F(Arguments, MayBeEmptyStrings)
{
    EXPECT_EQ(enqueue(""), "1");
    EXPECT_EQ(call("honker_claim_batch('', '', 1, 60) ->> '$[0].worker_id'"), "");
    EXPECT_EQ(call("honker_fail(1, '', '')"), "1");
    EXPECT_EQ(value("SELECT last_error = '' FROM _honker_dead"), "1");
    EXPECT_EQ(call("notify('', '{}')"), "1");
    EXPECT_EQ(call("honker_lock_acquire('', '', 60)"), "1");
}

/// The functions that take a payload, marked by the question mark.
constexpr const char* payload_takers[] = {
    "honker_enqueue('q', ?, NULL, NULL, 0, 3, NULL)",
    "honker_stream_publish('t', NULL, ?)",
    "notify('c', ?)",
    "honker_result_save(1, ?, 0)",
    "honker_scheduler_register('s', 'q', '@every 1m', ?, 0, NULL)",
    "honker_scheduler_update('none', NULL, ?, NULL, NULL, 0)",
    "skein_scheduler_add('o', 'q', '@every 1m', ?, '{}')",
};

std::string with(std::string taker, const std::string& payload)
{
    return taker.replace(taker.find('?'), 1, payload);
}

TEST_F(Arguments, PayloadsMustBeJson)
{
    for (const char* const taker : payload_takers) {
        for (const char* const payload : {"''", "'not json'", "'{'", "'[1,]'", "'{}' || char(0)",
                                          "char(65279) || '{}'", "'nan'", "'''a'''", "'01'"}) {
            EXPECT_THAT(
                refusal_of(with(taker, payload)),
                AllOf(HasSubstr("honker: payload must be valid JSON"), HasSubstr("line 1 column ")))
                << taker << payload;
        }
        for (const char* const payload : {"'\"\\ud800\"'", "'1e999'", "'[-1e999]'",
                                          "printf('%.*c', 129, '[') || printf('%.*c', 129, ']')"}) {
            EXPECT_THAT(refusal_of(with(taker, payload)),
                        HasSubstr("honker: payload is valid JSON but cannot be decoded"))
                << taker << payload;
        }
    }
    EXPECT_EQ(value("SELECT (SELECT count(*) FROM _honker_live) + (SELECT count(*) FROM"
                    " _honker_stream) + (SELECT count(*) FROM _honker_notifications) + (SELECT"
                    " count(*) FROM _honker_results) + (SELECT count(*) FROM"
                    " _honker_scheduler_tasks)"),
              "0");
}

TEST_F(Arguments, PayloadsMayBeAnyJsonAndAreStoredUnchanged)
{
    for (const char* const taker : payload_takers) {
        for (const char* const payload :
             {"'{}'", "'[]'", "'42'", "'\"str\"'", "'true'", "'null'", "' { \"a\" : 1.50 } '",
              "'\"\u00e9\\u00e9/\\/\"'", "'18446744073709551616'"}) {
            EXPECT_EQ(refusal_of(with(taker, payload)), "") << taker << payload;
        }
    }
    EXPECT_EQ(call("honker_enqueue('w', ' { \"a\" : 1.50 } ', NULL, NULL, 0, 3, NULL) > 0"), "1");
    EXPECT_EQ(value("SELECT payload FROM _honker_live WHERE queue = 'w'"), " { \"a\" : 1.50 } ");
}

} // namespace
