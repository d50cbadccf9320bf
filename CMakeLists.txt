cmake_minimum_required(VERSION 4.4)
project(weir VERSION 0.6.0 LANGUAGES CXX DESCRIPTION "Kafka-compatible streaming platform")

# Older compilers miscompile coroutines or lack parts of C++23 (docs/decisions/0001-compilers.md).
set(oldest_GNU 16)
set(oldest_Clang 22)
if(NOT CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL "${oldest_${CMAKE_CXX_COMPILER_ID}}" OR NOT oldest_${CMAKE_CXX_COMPILER_ID})
  message(FATAL_ERROR "Weir needs GCC 16, or clang 22 for packages and sanitizers, but this is ${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}.\n"
    "Use './dev build', or 'cmake --preset release'.")
endif()

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # scanning would preprocess each file twice, and prevent batches

set(WEIR_FLAGS "-O1;-g1" CACHE STRING "optimisation and debug flags")
set(WEIR_SANITIZE "" CACHE STRING "sanitizers, comma separated")
option(WEIR_UNITY "compile each module in batches (cmake/batches.cmake)" ON)
set(WEIR_REDUCED_LEVELS "" CACHE STRING "the levels of cmake/optimization.cmake that apply: -Og, -O0 or both")
option(WEIR_TEST_PACKAGE "test the program that ./dev package unpacks from its tarball" OFF)
option(WEIR_FUZZ "build the libFuzzer targets" OFF)
option(WEIR_JEMALLOC "link the weir program with jemalloc" OFF)
option(WEIR_WERROR "warnings are errors" ON)
set(WEIR_PLANTED_BUG "" CACHE STRING "name of a planted bug to build in (tests of the tests)")

add_compile_options(${WEIR_FLAGS} -Wall -Wextra -Wno-unused-parameter -fno-plt -ffile-prefix-map=${CMAKE_SOURCE_DIR}/=)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  # Symmetric transfer between coroutines needs tail calls, which GCC otherwise makes only from -O2.
  add_compile_options(-foptimize-sibling-calls)
  # GCC has one warning for omitted designated initializers, which the code relies on, and omitted positional ones.
  add_compile_options(-Wno-missing-field-initializers)
  # A batch includes its source files, so GCC mistakes them for headers that use an anonymous namespace.
  add_compile_options(-Wno-subobject-linkage)
  # After inlining, GCC reports the inactive member of a std::optional or a std::expected.
  add_compile_options(-Wno-maybe-uninitialized)
  add_compile_options(--param=ggc-min-heapsize=1048576)  # KiB; collecting garbage in a smaller heap only costs time
else()
  add_compile_options(-Wno-missing-designated-field-initializers)
endif()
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
  add_compile_definitions(_GLIBCXX_ASSERTIONS)  # finds what the sanitizers miss, such as reading an empty std::optional
endif()
if(WEIR_PLANTED_BUG)
  add_compile_definitions(WEIR_PLANTED_${WEIR_PLANTED_BUG})
endif()
set(CMAKE_CXX_COMPILER_LAUNCHER env)
# With jemalloc and huge pages, the compiler takes less time.
find_library(JEMALLOC_SHARED NAMES libjemalloc.so.2 HINTS /usr/lib/${CMAKE_HOST_SYSTEM_PROCESSOR}-linux-gnu NO_CMAKE_FIND_ROOT_PATH)
if(JEMALLOC_SHARED)
  list(APPEND CMAKE_CXX_COMPILER_LAUNCHER LD_PRELOAD=${JEMALLOC_SHARED} MALLOC_CONF=thp:always,metadata_thp:always)
endif()
find_program(CCACHE ccache)
if(CCACHE)
  # tools/dev/compile_times.py sums the recorded times by module.
  list(APPEND CMAKE_CXX_COMPILER_LAUNCHER WEIR_COMPILE_TIMES=compile-times.txt CCACHE_PATH=${CMAKE_SOURCE_DIR}/tools/dev CCACHE_PREFIX=time-compiler
    CCACHE_NOHASHDIR=1 CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} ${CCACHE})
endif()
find_program(LLD ld.lld)
if(LLD)
  cmake_path(GET LLD PARENT_PATH lld_directory)
  add_link_options(-B${lld_directory} -fuse-ld=lld)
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
