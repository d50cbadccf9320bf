# Data that earlier releases stored can be opened without loss.
add_test(NAME released_directories COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run $<TARGET_FILE:weir>)
set_tests_properties(released_directories PROPERTIES TIMEOUT 180)

find_program(PYTHON3 python3 REQUIRED)
foreach(variant clean unclean edited joined)
  add_test(NAME released_sql_${variant} COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/sql/run $<TARGET_FILE:weir> ${variant})
  set_tests_properties(released_sql_${variant} PROPERTIES TIMEOUT 400)
endforeach()
add_test(NAME released_sql_plans COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/sql/plans $<TARGET_FILE:weir>)
set_tests_properties(released_sql_plans PROPERTIES TIMEOUT 240)
