# They drive the program as its user does.
set(folder ${CMAKE_CURRENT_SOURCE_DIR})
set(program $<TARGET_FILE:skein_command>)
skein_test(
    web.http EXTENDED NEEDS python BUILDS skein_command COMMAND ${folder}/http_test.py ${program}
)
skein_test_program(
    web_workflow workflow_main.cpp skein::skein $<TARGET_NAME_IF_EXISTS:skein::postgres>
)
set(operating ${folder}/operating_test.py ${program} $<TARGET_FILE:web_workflow>)
skein_test(web.operating.sqlite EXTENDED NEEDS python BUILDS web_workflow COMMAND ${operating} sqlite)
skein_test(web.findings EXTENDED NEEDS python COMMAND ${folder}/findings_test.py ${program})
skein_test(web.resilience EXTENDED NEEDS python COMMAND ${folder}/resilience_test.py ${program})
skein_test(
    web.browser EXTENDED NEEDS python chromium
    COMMAND ${folder}/browser_test.py ${program} ${CMAKE_CURRENT_BINARY_DIR}/pictures
)
skein_test(web.search EXTENDED NEEDS python chromium COMMAND ${folder}/search_test.py ${program})
skein_test(
    web.accessibility NIGHTLY NEEDS python chromium node PROPERTIES TIMEOUT 900
    COMMAND ${folder}/accessibility_test.py ${program} ${CMAKE_CURRENT_BINARY_DIR}/accessibility
)
skein_test(
    web.incidents.sqlite EXTENDED NEEDS python chromium promtool
    COMMAND ${folder}/incidents_test.py ${program} sqlite
)
set(forms ${folder}/forms_test.py ${program})
set(workflow WEB_WORKFLOW=$<TARGET_FILE:web_workflow>)
skein_test(
    web.forms.sqlite EXTENDED NEEDS python chromium PROPERTIES ENVIRONMENT ${workflow}
    COMMAND ${forms} sqlite
)
set(controls ${folder}/controls_test.py ${program})
skein_test(web.controls.sqlite EXTENDED NEEDS python chromium COMMAND ${controls} sqlite)
skein_test(
    web.proxy EXTENDED NEEDS python chromium nginx
    COMMAND ${folder}/proxy_test.py ${program} ${SKEIN_NGINX}
)
if(TARGET skein::postgres)
    skein_test(
        web.incidents.postgres EXTENDED NEEDS python chromium promtool postgres
        COMMAND ${folder}/incidents_test.py ${program} postgres
    )
    skein_test(
        web.forms.postgres EXTENDED NEEDS python chromium postgres
        PROPERTIES ENVIRONMENT ${workflow} COMMAND ${forms} postgres
    )
    skein_test(
        web.controls.postgres EXTENDED NEEDS python chromium postgres COMMAND ${controls} postgres
    )
    skein_test(
        web.backlog EXTENDED NEEDS python postgres
        COMMAND ${folder}/backlog_test.py ${program} ${PROJECT_BINARY_DIR}/tests/postgres_server
    )
    skein_test(
        web.operating.postgres EXTENDED NEEDS python postgres
        COMMAND ${operating} ${PROJECT_BINARY_DIR}/tests/postgres_server
    )
endif()
