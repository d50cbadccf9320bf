# Incremental views: scripts in one process, and Python tests of the real program. See README.md.
file(GLOB sources CONFIGURE_DEPENDS *.cc)
add_executable(weir_replay ${sources})
target_link_libraries(weir_replay PRIVATE weir_sql)
set_target_properties(weir_replay PROPERTIES UNITY_BUILD ${WEIR_UNITY})
target_compile_options(weir_replay PRIVATE -O0)

file(GLOB scripts CONFIGURE_DEPENDS scripts/*.test)
add_test(NAME streaming_scripts COMMAND weir_replay --seeds 3 ${scripts})
set_tests_properties(streaming_scripts PROPERTIES TIMEOUT 600)

weir_add_python_tests(streaming)
