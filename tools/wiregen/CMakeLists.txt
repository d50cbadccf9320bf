# wiregen: .wire pages to C++ (see docs/internals/protocol.md). Runs on the machine that builds.
add_library(wiregen_core STATIC parser.cc emit_structs.cc emit_lists.cc emit_docs.cc)
weir_compile_in_batches(wiregen_core)
target_link_libraries(wiregen_core PUBLIC fmt::fmt)
target_include_directories(wiregen_core PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
add_executable(wiregen main.cc)
target_link_libraries(wiregen PRIVATE wiregen_core)

add_executable(wiregen_test wiregen_test.cc)
target_link_libraries(wiregen_test PRIVATE wiregen_core GTest::gmock GTest::gtest_main Threads::Threads)
weir_add_test(wiregen quick unit COMMAND wiregen_test)
