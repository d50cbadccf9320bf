# Alerts against a real mail server and a real HTTP server, which the test starts on loopback.
add_executable(weir_alert_deliver deliver.cc)
target_link_libraries(weir_alert_deliver PRIVATE weir_alert)
add_test(NAME alert_delivery COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run $<TARGET_FILE:weir_alert_deliver>)
set_tests_properties(alert_delivery PROPERTIES TIMEOUT 180 SKIP_RETURN_CODE 77)
