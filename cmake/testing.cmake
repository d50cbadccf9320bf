# Registers tests with ctest, which schedules all of them. See docs/internals/testing.md.
enable_testing()

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/.python-version)
file(STRINGS ${CMAKE_SOURCE_DIR}/.python-version python_version)
find_program(PYTHON3 python${python_version} NO_CACHE REQUIRED)

# The program under test.
if(WEIR_TEST_PACKAGE)
  set(WEIR_PROGRAM ${CMAKE_BINARY_DIR}/unpacked/bin/weir)
else()
  set(WEIR_PROGRAM ${CMAKE_BINARY_DIR}/weir)
endif()

# The tier of further seeds and configurations of a test in `quick` or `ci`. The tier `full` runs the tier `ci` of the builds with
# sanitizers and of the package, so they stay there.
if(WEIR_SANITIZE OR WEIR_TEST_PACKAGE)
  set(WEIR_REPETITIONS ci)
else()
  set(WEIR_REPETITIONS full)
endif()

# The programs that the tier `quick` needs.
add_custom_target(weir_quick_tests)
add_dependencies(weir_quick_tests weir)

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/tests/costs.txt)
file(STRINGS ${CMAKE_SOURCE_DIR}/tests/costs.txt rows REGEX "^[a-z]")
foreach(row ${rows})
  separate_arguments(row UNIX_COMMAND ${row})
  list(POP_FRONT row name)
  set(WEIR_COST_${name} ${row})
endforeach()

# weir_add_test(<name> <tier> <suite> [SLOTS <n>] [LIMIT <seconds>] [ENVIRONMENT <name=value>...] [PROPERTIES <name> <value>...]
#               COMMAND <target or program> <argument>...)
#
# The tier is quick, ci or full. A core has three slots: by default a target takes three, because it computes, and a script takes
# one, because it mostly waits. The limit only detects a hang.
function(weir_add_test name tier suite)
  cmake_parse_arguments(PARSE_ARGV 3 test "" "SLOTS;LIMIT" "ENVIRONMENT;PROPERTIES;COMMAND")
  if(test_UNPARSED_ARGUMENTS OR NOT tier MATCHES "^(quick|ci|full)$")
    message(FATAL_ERROR "Invalid tier or arguments for the test ${name}: see cmake/testing.cmake")
  endif()
  list(POP_FRONT test_COMMAND program)
  set(slots 1)
  if(TARGET ${program})
    if(tier STREQUAL quick)
      add_dependencies(weir_quick_tests ${program})
    endif()
    set(program $<TARGET_FILE:${program}>)
    set(slots 3)
  endif()
  if(test_SLOTS)
    set(slots ${test_SLOTS})
  endif()
  if(NOT test_LIMIT AND WEIR_SANITIZE)
    set(test_LIMIT 7200)
  elseif(NOT test_LIMIT)
    set(test_LIMIT 1800)
  endif()
  set(cost 1)
  if(WEIR_COST_${name})
    set(cost ${WEIR_COST_${name}})
  endif()
  add_test(NAME ${name} COMMAND
    ${PYTHON3} -B ${CMAKE_SOURCE_DIR}/tools/test/supervise.py ${CMAKE_BINARY_DIR} ${name} ${test_LIMIT} ${program} ${test_COMMAND})
  set(environment WEIR=${WEIR_PROGRAM} PYTHONPATH=${CMAKE_SOURCE_DIR}/tests PYTHONDONTWRITEBYTECODE=1 ${test_ENVIRONMENT})
  set_tests_properties(${name} PROPERTIES LABELS "${tier};${suite}" PROCESSORS ${slots} COST ${cost} ENVIRONMENT "${environment}"
    ENVIRONMENT_MODIFICATION PATH=path_list_prepend:${CMAKE_SOURCE_DIR}/tools/python SKIP_RETURN_CODE 77 ${test_PROPERTIES})
endfunction()

# weir_add_python_tests(<prefix> <tier> <suite> [FOLDER <folder>] [STARTING <start of the names>] [<option of weir_add_test>...]
#                       [EXCEPT <start of the names>...] [ONLY <name>...] [QUICK <name>...])
# Adds each test_NAME.py of the folder as the test <prefix>_NAME. Those in QUICK are in that tier instead.
function(weir_add_python_tests prefix tier suite)
  cmake_parse_arguments(PARSE_ARGV 3 tests "" "FOLDER;STARTING" "EXCEPT;ONLY;QUICK")
  set(folder ${CMAKE_CURRENT_SOURCE_DIR}/${tests_FOLDER})
  file(GLOB modules CONFIGURE_DEPENDS RELATIVE ${folder} ${folder}/test_${tests_STARTING}*.py)
  if(tests_ONLY)
    list(TRANSFORM tests_ONLY REPLACE "^(.+)$" "test_\\1.py" OUTPUT_VARIABLE modules)
  endif()
  foreach(start ${tests_EXCEPT})
    list(FILTER modules EXCLUDE REGEX "^test_${start}")
  endforeach()
  foreach(module ${modules})
    string(REGEX REPLACE "^test_(.*)\\.py$" "\\1" name ${module})
    set(module_tier ${tier})
    if(name IN_LIST tests_QUICK)
      set(module_tier quick)
    endif()
    weir_add_test(${prefix}_${name} ${module_tier} ${suite} ${tests_UNPARSED_ARGUMENTS} PROPERTIES WORKING_DIRECTORY ${folder}
      COMMAND ${PYTHON3} -m unittest ${module})
  endforeach()
endfunction()

# weir_add_test_program(<target> <source>...)
# Optimizing test code takes longer than it saves; the libraries under test keep their levels. The reports of sanitizers need the
# line tables.
function(weir_add_test_program target)
  add_executable(${target} ${ARGN})
  weir_compile_in_batches(${target})
  # GCC reports the `else` inside GoogleTest's macros.
  target_compile_options(${target} PRIVATE -O0 $<$<CXX_COMPILER_ID:GNU>:-Wno-dangling-else>)
  if(NOT WEIR_SANITIZE)
    target_compile_options(${target} PRIVATE -g0)
  endif()
endfunction()

# Implements src/weir/base/paths_test.h. Only this file has the absolute paths, so clones share the compiler cache.
file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/generated/test_paths.cc @ONLY CONTENT [[
#include "weir/base/paths_test.h"
std::string weir::source_path(std::string_view name) { return std::string(R"(@CMAKE_SOURCE_DIR@/)").append(name); }
std::string weir::build_path(std::string_view name) { return std::string(R"(@CMAKE_BINARY_DIR@/)").append(name); }
]])
add_library(weir_test_paths STATIC ${CMAKE_BINARY_DIR}/generated/test_paths.cc)
target_include_directories(weir_test_paths PRIVATE ${CMAKE_SOURCE_DIR}/src)
