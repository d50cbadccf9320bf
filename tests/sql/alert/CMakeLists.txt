# Alerts against a real mail server and a real HTTP server, which the test starts on loopback.
weir_add_test_program(weir_alert_deliver deliver.cc)
weir_link_module(weir_alert_deliver alert)
weir_add_test(alert_delivery ci alert COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run $<TARGET_FILE:weir_alert_deliver>)
