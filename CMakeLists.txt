cmake_minimum_required(VERSION 3.25)
project(weir VERSION 0.5.0 LANGUAGES C CXX DESCRIPTION "Kafka-compatible streaming platform")

# g++ 12 destroys temporaries twice in ordinary coroutine code (docs/decisions/0001-clang-19.md): refuse it.
if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "Clang" OR CMAKE_CXX_COMPILER_VERSION VERSION_LESS 19)
  message(FATAL_ERROR "Weir needs clang 19 or newer: this is ${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}.\n"
    "g++ 12 miscompiles coroutines. Use './dev build', or 'cmake --preset release' with the Debian package clang-19.")
endif()

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)

set(WEIR_FLAGS "-O1;-g1" CACHE STRING "optimisation and debug flags")
set(WEIR_SANITIZE "" CACHE STRING "sanitizers, comma separated")
option(WEIR_UNITY "compile each module in batches (cmake/batches.cmake)" ON)
set(WEIR_REDUCED_LEVELS "" CACHE STRING "the levels of cmake/optimization.cmake that apply: -Oz, -O0 or both")
option(WEIR_TEST_PACKAGE "test the program that ./dev package unpacks from its tarball" OFF)
option(WEIR_FUZZ "build the libFuzzer targets" OFF)
option(WEIR_JEMALLOC "link the weir program with jemalloc" OFF)
option(WEIR_WERROR "warnings are errors" ON)
set(WEIR_PLANTED_BUG "" CACHE STRING "name of a planted bug to build in (tests of the tests)")

add_compile_options(${WEIR_FLAGS} -Wall -Wextra -Wno-unused-parameter -Wno-missing-designated-field-initializers -fno-plt
  -ffile-prefix-map=${CMAKE_SOURCE_DIR}/=)
# Results must be the same as on x86-64, where char is signed and a * b + c is rounded twice.
if(CMAKE_SYSTEM_PROCESSOR MATCHES "^(aarch64|arm64)$")
  add_compile_options(-fsigned-char -ffp-contract=off)
endif()
if(WEIR_WERROR)
  add_compile_options(-Werror)
endif()
if(WEIR_SANITIZE)
  add_compile_options(-fsanitize=${WEIR_SANITIZE} -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${WEIR_SANITIZE})
endif()
if(WEIR_PLANTED_BUG)
  add_compile_definitions(WEIR_PLANTED_${WEIR_PLANTED_BUG})
endif()
# The compiler appends its CPU time to a file, which tools/dev/compile_times.py sums by module.
set(CMAKE_CXX_COMPILER_LAUNCHER env CC_PRINT_PROC_STAT=1 CC_PRINT_PROC_STAT_FILE=${CMAKE_BINARY_DIR}/compile-times.csv)
# With jemalloc and huge pages, the compiler takes less time.
find_library(JEMALLOC_SHARED NAMES libjemalloc.so.2 HINTS /usr/lib/${CMAKE_HOST_SYSTEM_PROCESSOR}-linux-gnu NO_CMAKE_FIND_ROOT_PATH)
if(JEMALLOC_SHARED)
  list(APPEND CMAKE_CXX_COMPILER_LAUNCHER LD_PRELOAD=${JEMALLOC_SHARED} MALLOC_CONF=thp:always,metadata_thp:always)
endif()
find_program(CCACHE ccache)
if(CCACHE)
  list(APPEND CMAKE_CXX_COMPILER_LAUNCHER CCACHE_NOHASHDIR=1 CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} ${CCACHE})
endif()
find_program(LLD ld.lld-19)
if(LLD)
  add_link_options(--ld-path=${LLD})
endif()
add_compile_options(-ffunction-sections)  # lets the linker drop unused functions

find_package(PkgConfig REQUIRED)
find_package(Threads REQUIRED)
find_package(GTest REQUIRED)
find_package(fmt REQUIRED)

include(cmake/batches.cmake)
include(cmake/profile.cmake)
include(cmake/optimization.cmake)
include(cmake/testing.cmake)
include(cmake/floors.cmake)

add_subdirectory(tools)
add_subdirectory(src/weir)
if(EXISTS ${CMAKE_SOURCE_DIR}/tests/CMakeLists.txt)
  add_subdirectory(tests)
endif()
