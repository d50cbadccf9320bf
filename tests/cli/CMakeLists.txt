# Black-box tests of the command line: messages and exit codes.
add_test(NAME command_line COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run $<TARGET_FILE:weir>)
set_tests_properties(command_line PROPERTIES TIMEOUT 180)

find_program(PYTHON3 python3 REQUIRED)
foreach(script complete_results doctor_log_directories record_text sql_load)
  add_test(NAME ${script} COMMAND ${PYTHON3} -B ${CMAKE_CURRENT_SOURCE_DIR}/${script}.py $<TARGET_FILE:weir>)
  set_tests_properties(${script} PROPERTIES TIMEOUT 180)
endforeach()
