# Incremental views: scripts in one process, and Python tests of the real program. See README.md.
file(GLOB sources CONFIGURE_DEPENDS *.cc)
add_executable(weir_replay ${sources})
target_link_libraries(weir_replay PRIVATE weir_sql)
set_target_properties(weir_replay PROPERTIES UNITY_BUILD ${WEIR_UNITY})
target_compile_options(weir_replay PRIVATE -O0)

file(GLOB scripts CONFIGURE_DEPENDS scripts/*.test)
add_test(NAME streaming_scripts COMMAND weir_replay --seeds 3 ${scripts})
set_tests_properties(streaming_scripts PROPERTIES TIMEOUT 600)

find_program(PYTHON3 python3 REQUIRED)
file(GLOB modules CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} test_*.py)
foreach(module ${modules})
  string(REGEX REPLACE "^test_(.*)\\.py$" "streaming_\\1" name ${module})
  add_test(NAME ${name} COMMAND ${PYTHON3} -B -m unittest ${module} WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties(${name} PROPERTIES TIMEOUT 600 ENVIRONMENT WEIR=$<TARGET_FILE:weir>)
endforeach()
