# Comparisons with a real PostgreSQL 15, which each test starts for itself. Without PostgreSQL they fail.
add_executable(weir_evaluate evaluate.cc)
target_link_libraries(weir_evaluate PRIVATE weir_columnar)
add_executable(weir_answer answer.cc)
target_link_libraries(weir_answer PRIVATE weir_engine)
set(here ${CMAKE_CURRENT_SOURCE_DIR})
add_test(NAME sql_differences COMMAND ${here}/run $<TARGET_FILE:weir_evaluate>)
add_test(NAME sql_scripts_compare COMMAND ${here}/compare)
add_test(NAME sql_random COMMAND ${here}/random --seeds 600 --answer $<TARGET_FILE:weir_answer>)
add_test(NAME sql_manual_coverage COMMAND ${here}/manual_coverage)
# The seeds are fixed, so a faster machine runs no statement that a slower one has not passed.
add_test(NAME sql_differential COMMAND ${here}/differential --weir $<TARGET_FILE:weir> --seed 1 --seeds 40 --seconds 120)
set_tests_properties(sql_differences sql_scripts_compare sql_random sql_manual_coverage PROPERTIES TIMEOUT 300)
set_tests_properties(sql_differential PROPERTIES TIMEOUT 600)
