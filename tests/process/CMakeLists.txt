# Tests the broker and its SQL process with real signals.
find_program(PYTHON3 python3 REQUIRED)
if(WEIR_SANITIZE)
  set(sanitized --sanitized)
endif()
add_test(NAME sql_process COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/run $<TARGET_FILE:weir> ${sanitized})
set_tests_properties(sql_process PROPERTIES TIMEOUT 300)
