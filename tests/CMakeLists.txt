# The tests that are programs of their own. Unit tests are stored next to the code.
foreach(folder sim fuzz bench sql alert released streaming)
  add_subdirectory(${folder})
endforeach()

set(here ${CMAKE_CURRENT_SOURCE_DIR})
# Under light load a broker would use only one.
set(three_shards WEIR_SHARDS=3 WEIR_SHARDS_THRESHOLD_PERCENT=0)

# weir_add_slices(<suite> <count> <option of weir_add_test>...): the command receives --slice K/<count>.
function(weir_add_slices suite count)
  foreach(slice RANGE 1 ${count})
    weir_add_test(${suite}_${slice} ci ${suite} ${ARGN} --slice ${slice}/${count})
  endforeach()
endfunction()

# --- quick: ./dev test ---
weir_add_python_tests(support quick support FOLDER support)
weir_add_test(command_line quick cli COMMAND ${here}/cli/run ${WEIR_PROGRAM})
foreach(script complete_results doctor_log_directories record_text sql_load)
  weir_add_test(${script} quick cli COMMAND ${PYTHON3} ${here}/cli/${script}.py ${WEIR_PROGRAM})
endforeach()

# --- ci: .ci/run ---
weir_add_python_tests(data ci data FOLDER data)
# A demo searches for free ports from the default ones, without a reservation.
set_tests_properties(data_demo PROPERTIES RESOURCE_LOCK demo_ports)
weir_add_python_tests(failover ci failover FOLDER failover)
weir_add_test(monitoring ci monitoring COMMAND ${PYTHON3} ${here}/monitoring/run ${WEIR_PROGRAM})
if(WEIR_SANITIZE)
  set(sanitized --sanitized)
endif()
weir_add_test(sql_process ci process COMMAND ${PYTHON3} ${here}/process/run ${WEIR_PROGRAM} ${sanitized})
weir_add_slices(compat 4 ENVIRONMENT ${three_shards} COMMAND ${here}/compat/run --smoke --recorded)
weir_add_slices(cluster 4 ENVIRONMENT ${three_shards} COMMAND ${here}/cluster/run --smoke --no-skips --without-kafka)
weir_add_slices(web 3 SLOTS 2 COMMAND ${here}/web/run)
weir_add_test(crash ci crash SLOTS 2 ENVIRONMENT ${three_shards} COMMAND ${here}/crash/run --smoke --no-skips)
weir_add_test(story ci story COMMAND ${here}/story/run --smoke --without-kafka)

# The remaining tests use the release build, or start another one.
if(WEIR_SANITIZE OR WEIR_TEST_PACKAGE)
  return()
endif()
set(dev ${CMAKE_SOURCE_DIR}/dev --yes)
weir_add_test(definitions ci peers COMMAND ${here}/peers/definitions_check $<TARGET_FILE:weir_protocol_test>)
weir_add_test(authorizer ci peers SLOTS 3 COMMAND ${here}/peers/authorizer_check)
weir_add_test(nexmark ci nexmark SLOTS 3 COMMAND ${here}/bench/nexmark/run --check q5 q9 q11 q19)
weir_add_test(package_dependencies ci packaging SLOTS 3 COMMAND ${here}/packaging/check-dependencies ${WEIR_PROGRAM})
weir_add_test(lint ci lint SLOTS 3 LIMIT 5400 COMMAND ${CMAKE_SOURCE_DIR}/tools/lint/run)
weir_add_test(sanitize ci sanitize SLOTS 3 LIMIT 5400 COMMAND ${dev} sanitize)

# --- full: .ci/run --full ---
weir_add_python_tests(long_failover full failover FOLDER failover ENVIRONMENT WEIR_LONG=1)
weir_add_python_tests(long_data full data FOLDER data STARTING lake_catalog ENVIRONMENT WEIR_LONG=1)
weir_add_python_tests(long_data full data FOLDER data STARTING lake_credentials ENVIRONMENT WEIR_LONG=1)
weir_add_python_tests(long_data full data FOLDER data STARTING postgres_migrations LIMIT 5400 ENVIRONMENT WEIR_LONG=1)
foreach(folder data failover)
  weir_add_python_tests(v18_${folder} full postgres18 FOLDER ${folder} STARTING postgres ENVIRONMENT WEIR_TEST_POSTGRES=18)
endforeach()
weir_add_python_tests(long_schemas full data FOLDER data STARTING schema_evolution ENVIRONMENT WEIR_TEST_SEEDS=4-20)
weir_add_test(compat_kafka full compat SLOTS 3 LIMIT 5400 ENVIRONMENT ${three_shards} COMMAND ${here}/compat/run --smoke)
weir_add_test(cluster_kafka full cluster SLOTS 3 ENVIRONMENT ${three_shards} COMMAND ${here}/cluster/run --smoke --no-skips --with-kafka)
weir_add_test(story_kafka full story SLOTS 3 COMMAND ${here}/story/run --smoke --with-kafka)
weir_add_test(soak full soak SLOTS 3 COMMAND ${here}/soak/run --smoke --no-skips)
weir_add_test(flink_export full flink SLOTS 3 COMMAND ${here}/streaming/flink_export shop patterns q5 q9)
weir_add_test(flink_patterns full flink SLOTS 3 COMMAND ${here}/streaming/flink_patterns)

set(alone LIMIT 21600 PROPERTIES RUN_SERIAL ON)
set(with_nodes "cli|released|streaming|data|failover|process|monitoring")
weir_add_test(packages full packages ${alone} FIXTURES_SETUP packages COMMAND ${here}/packaging/provide-packages)
weir_add_test(lint_all full lint ${alone} COMMAND ${PYTHON3} ${CMAKE_SOURCE_DIR}/tools/lint/clang_tidy.py ${CMAKE_BINARY_DIR} --all)
weir_add_test(asan full asan ${alone} COMMAND ${dev} test dev -LE full -L "^(unit|sim|fuzz|sql|alert|${with_nodes})$")
weir_add_test(tsan full tsan ${alone} COMMAND ${dev} test tsan -LE full -L "^(unit|streaming|failover)$")
weir_add_test(packaged full packaged ${alone} COMMAND ${dev} test package -LE full -L "^(compat|cluster|crash|story|web|${with_nodes})$")
