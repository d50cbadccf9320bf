# weir_kips: docs/kips.md from the table in this folder. As a test it fails when the page is not the table's, or when a row
# names a test that does not exist.
add_library(weir_kips_core STATIC kips.cc)
target_include_directories(weir_kips_core PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
add_executable(weir_kips main.cc)
target_link_libraries(weir_kips PRIVATE weir_kips_core)
set_target_properties(weir_kips PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
add_executable(weir_kips_test kips_test.cc)
target_link_libraries(weir_kips_test PRIVATE weir_kips_core GTest::gmock GTest::gtest_main)

weir_add_test(kips_rules quick unit COMMAND weir_kips_test)
weir_add_test(kips quick unit COMMAND weir_kips --check ${CMAKE_SOURCE_DIR})
