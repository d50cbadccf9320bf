# weir_tidy: the rules of the tree as a program, run by ctest over the whole tree; its own tests run first.
add_library(weir_tidy_rules STATIC tree.cc floors.cc include_rules.cc call_rules.cc size_rules.cc text_rules.cc doc_rules.cc)
weir_compile_in_batches(weir_tidy_rules)
target_compile_options(weir_tidy_rules PRIVATE -O1)  # it reads every file
add_executable(weir_tidy main.cc)
target_link_libraries(weir_tidy PRIVATE weir_tidy_rules)
set_target_properties(weir_tidy PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
add_executable(weir_tidy_test tidy_test.cc)
target_link_libraries(weir_tidy_test PRIVATE weir_tidy_rules GTest::gmock GTest::gtest_main)

weir_add_test(tidy_rules quick unit COMMAND weir_tidy_test)
weir_add_test(tidy quick unit COMMAND weir_tidy ${CMAKE_SOURCE_DIR})
