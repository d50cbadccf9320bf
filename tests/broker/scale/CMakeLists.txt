# Only the tier full needs this program, so its test builds it.
add_executable(weir_scale EXCLUDE_FROM_ALL scale.cc)
target_link_libraries(weir_scale PRIVATE weir_node)
weir_add_test(scale_build full scale PROPERTIES RUN_SERIAL ON FIXTURES_SETUP scale
  COMMAND ${CMAKE_COMMAND} --build ${CMAKE_BINARY_DIR} --target weir_scale)
weir_add_test(scale_nodes full scale SLOTS 3 LIMIT 5400 PROPERTIES FIXTURES_REQUIRED scale COMMAND $<TARGET_FILE:weir_scale> 100 2000)
weir_add_test(scale_controller full scale SLOTS 3 ENVIRONMENT WEIR_LONG=1 COMMAND $<TARGET_FILE:weir_balance_test>)
weir_add_test(scale_processes full scale LIMIT 5400 PROPERTIES RUN_SERIAL ON
  COMMAND ${CMAKE_SOURCE_DIR}/tests/broker/cluster/run --no-skips --only auto_balance)
