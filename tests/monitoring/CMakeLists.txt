# Checks that the metrics and alerts named in packaging/monitoring exist.
find_program(PYTHON3 python3)
if(PYTHON3)
  add_test(NAME monitoring COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/run $<TARGET_FILE:weir>)
  set_tests_properties(monitoring PROPERTIES TIMEOUT 60)
endif()
