# Plain Linux programs for tests/bench/run and tests/bench/groups. This is a separate project: it shares no code with weir.
cmake_minimum_required(VERSION 4.4)
project(weir_bench LANGUAGES CXX)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE RelWithDebInfo)
endif()

find_library(ISAL isal)
find_path(ISAL_HEADERS isa-l/crc.h)

foreach(program lone floor members joining)
  add_executable(bench_${program} ${program}.cc)
  set_target_properties(bench_${program} PROPERTIES OUTPUT_NAME ${program})
  target_compile_options(bench_${program} PRIVATE -Wall -Wextra)
  if(ISAL AND ISAL_HEADERS)
    target_compile_definitions(bench_${program} PRIVATE BENCH_ISAL)
    target_include_directories(bench_${program} SYSTEM PRIVATE ${ISAL_HEADERS})
    target_link_libraries(bench_${program} PRIVATE ${ISAL})
  else()
    message(STATUS "without ISA-L (Debian package libisal-dev) the floor's checksum is slow and the floor is too high")
  endif()
endforeach()

# load.h speaks TLS and compresses batches.
find_package(OpenSSL REQUIRED)
find_library(ZSTD_LIBRARY zstd REQUIRED)
find_package(Threads REQUIRED)
target_link_libraries(bench_lone PRIVATE Threads::Threads OpenSSL::SSL ${ZSTD_LIBRARY})
