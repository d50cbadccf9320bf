# Incremental views: scripts in one process, and Python tests of the real program. See README.md.
file(GLOB sources CONFIGURE_DEPENDS *.cc)
weir_add_test_program(weir_replay ${sources})
target_link_libraries(weir_replay PRIVATE weir_sql)

file(GLOB scripts CONFIGURE_DEPENDS scripts/*.test)
weir_add_test(streaming_scripts quick streaming COMMAND weir_replay --seeds 3 ${scripts})

weir_add_python_tests(streaming ci streaming QUICK alert_examples)
set_tests_properties(streaming_sensors_demo PROPERTIES RESOURCE_LOCK demo_ports)
weir_add_test(tpch ci streaming SLOTS 3 COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tpch)
