# wiregen: .wire pages to C++ (see docs/internals/protocol.md). Runs on the machine that builds.
set(sources parser.cc emit_structs.cc emit_lists.cc emit_docs.cc)

# CMake's targets are for the other architecture.
if(CMAKE_CROSSCOMPILING)
  set(program ${CMAKE_CURRENT_BINARY_DIR}/host_wiregen)
  file(GLOB headers *.h)
  add_custom_command(OUTPUT ${program}
    COMMAND ${WEIR_GCC} --sysroot=/ -std=c++${CMAKE_CXX_STANDARD} main.cc ${sources} -lfmt -Wl,-rpath,${WEIR_GCC_RUNTIME} -o ${program}
    DEPENDS main.cc ${sources} ${headers} WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR} COMMENT "Building wiregen for the host" VERBATIM)
  add_custom_target(wiregen_for_host DEPENDS ${program})
  add_executable(wiregen IMPORTED GLOBAL)
  set_target_properties(wiregen PROPERTIES IMPORTED_LOCATION ${program})
  add_dependencies(wiregen wiregen_for_host)
  return()
endif()

add_library(wiregen_core STATIC ${sources})
weir_compile_in_batches(wiregen_core)
target_link_libraries(wiregen_core PUBLIC fmt::fmt)
target_include_directories(wiregen_core PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
add_executable(wiregen main.cc)
target_link_libraries(wiregen PRIVATE wiregen_core)

add_executable(wiregen_test wiregen_test.cc)
target_link_libraries(wiregen_test PRIVATE wiregen_core GTest::gmock GTest::gtest_main Threads::Threads)
weir_add_test(wiregen quick unit COMMAND wiregen_test)
