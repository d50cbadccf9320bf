# The tests that are programs of their own. Unit tests are stored next to the code.
foreach(folder sim fuzz bench sql/queries sql/alert sql/streaming release/released)
  add_subdirectory(${folder})
endforeach()

set(here ${CMAKE_CURRENT_SOURCE_DIR})
# Under light load a broker would use only one.
set(three_shards WEIR_SHARDS=3 WEIR_SHARDS_THRESHOLD_PERCENT=0)

# weir_add_slices(<prefix> <count> <tier> <suite> <option of weir_add_test>...): <prefix>_K receives --slice K/<count>.
function(weir_add_slices prefix count)
  foreach(slice RANGE 1 ${count})
    weir_add_test(${prefix}_${slice} ${ARGN} --slice ${slice}/${count})
  endforeach()
endfunction()

# --- quick: ./dev test ---
weir_add_python_tests(support quick support FOLDER support)
weir_add_test(command_line quick cli COMMAND ${here}/console/cli/run ${WEIR_PROGRAM})
foreach(script complete_results doctor_log_directories record_text sql_load)
  weir_add_test(${script} quick cli COMMAND ${PYTHON3} ${here}/console/cli/${script}.py ${WEIR_PROGRAM})
endforeach()

# --- ci: .ci/run ---
weir_add_python_tests(data ci connectors FOLDER connectors EXCEPT long)
weir_add_python_tests(more_data ${WEIR_REPETITIONS} connectors FOLDER connectors ENVIRONMENT WEIR_SEEDS=2,3 WEIR_TEST_SEEDS=2-3
  ONLY postgres_migrations schema_evolution)
# A demo searches for free ports from the default ones, without a reservation.
set_tests_properties(data_demo PROPERTIES RESOURCE_LOCK demo_ports)
weir_add_python_tests(failover ci failover FOLDER sql/failover EXCEPT mixed)
weir_add_python_tests(tier ci tier FOLDER broker/tier EXCEPT s3 long)
weir_add_python_tests(mirror ci mirror FOLDER broker/mirror EXCEPT long)
weir_add_python_tests(recovery ci recovery FOLDER broker/recovery EXCEPT long)
weir_add_python_tests(queues ci queues FOLDER broker/queues EXCEPT long)
weir_add_python_tests(edits ci edits FOLDER sql/edits)
weir_add_python_tests(sqltest ci sqltest FOLDER sql/sqltest)
weir_add_test(monitoring ci monitoring COMMAND ${PYTHON3} ${here}/console/monitoring/run ${WEIR_PROGRAM})
if(WEIR_SANITIZE)
  set(sanitized --sanitized)
endif()
weir_add_test(sql_process ci process COMMAND ${PYTHON3} ${here}/sql/process/run ${WEIR_PROGRAM} ${sanitized})
weir_add_python_tests(serve ci process FOLDER sql/process)
if(WEIR_REPETITIONS STREQUAL full)
  # These cases repeat what others check, with another codec, client, tool or configuration. long_compat and long_cluster run them.
  string(JOIN | repeated_compat _roundtrip_none _roundtrip_snappy ^aiokafka_admin ^purepython_group_shares ^node_group_shares
    "^java_(topics_alter|topics_create_refusals|configs|offsets|console_headers|console_codec|producer_performance)"
    "^java_(broker_api_versions|reassignments|metadata_quorum|log_dirs|delete_records)")
  set(compat_options --except ${repeated_compat})
  set(cluster_options --except "^(all_nodes_lose_power_with_auto|kafka_tools|a_removed_controller_stays_removed)$")
  weir_add_slices(long_web 3 full web SLOTS 2 ENVIRONMENT WEIR_LONG=1 COMMAND ${here}/console/web/run)
else()
  set(web_options ENVIRONMENT WEIR_LONG=1)
endif()
weir_add_slices(compat 4 ci compat ENVIRONMENT ${three_shards} COMMAND ${here}/broker/compat/run --smoke --recorded ${compat_options})
weir_add_slices(cluster 4 ci cluster ENVIRONMENT ${three_shards}
  COMMAND ${here}/broker/cluster/run --smoke --no-skips --without-kafka ${cluster_options})
weir_add_slices(web 3 ci web SLOTS 2 ${web_options} COMMAND ${here}/console/web/run)
weir_add_test(crash ci crash SLOTS 2 ENVIRONMENT ${three_shards} COMMAND ${here}/broker/crash/run --smoke --no-skips)
weir_add_test(story ci story COMMAND ${here}/sql/story/run --smoke --without-kafka)

# ./dev sanitize runs these modules without their long randomized tests and sweeps.
function(weir_add_short_test module)
  string(JOIN : omitted ${ARGN})
  weir_add_test(short_${module} ci sanitize COMMAND weir_${module}_test --gtest_filter=-${omitted})
endfunction()
if(WEIR_SANITIZE)
  weir_add_short_test(storage CleanModel.* LogCrash.* LogDamage.* LogManagerDamage.* LogModel.* LogCopy.* ReadCommitted.*
    *power_cuts JournalTest.survives_crashes_at_any_time JournalTest.is_replayed_in_steps_on_a_full_disk)
  weir_add_short_test(columnar *agree*_with_the_general_parser TimeText.dates_round_trip)
  weir_add_short_test(sql SqlOracle.* PlanningBudget.*)
  weir_add_short_test(streams RandomPlans.* JobMemory.* DataflowMemory.* Spill.* SpilledView.* RowCopy.* OverRows.* *equal*_a_model
    *equal*_a_sorted_map *across_crashes EpochLog.power_cuts* Table.is_a_map* Table.ranges_are_even ViewSnapshot.threads*)
endif()

# The remaining tests use the release build, or start another one.
if(WEIR_SANITIZE OR WEIR_TEST_PACKAGE)
  return()
endif()
set(dev ${CMAKE_SOURCE_DIR}/dev --yes)
weir_add_test(definitions ci peers COMMAND ${here}/support/peers/definitions_check $<TARGET_FILE:weir_protocol_test>)
weir_add_test(authorizer ci peers SLOTS 3 COMMAND ${here}/support/peers/authorizer_check)
weir_add_test(nexmark ci nexmark SLOTS 3 COMMAND ${here}/bench/nexmark/run --check q5 q9 q11 q19)
weir_add_test(package_dependencies ci packaging SLOTS 3 COMMAND ${here}/release/packaging/check-dependencies ${WEIR_PROGRAM})
weir_add_test(lint ci lint SLOTS 3 LIMIT 5400 COMMAND ${CMAKE_SOURCE_DIR}/tools/lint/run)
weir_add_test(tiers ci lint PROPERTIES WORKING_DIRECTORY ${CMAKE_SOURCE_DIR} COMMAND ${PYTHON3} tools/test/tiers.py ${CMAKE_BINARY_DIR})
weir_add_test(sanitize ci sanitize SLOTS 3 LIMIT 5400 COMMAND ${dev} sanitize)

# --- full: .ci/run --full ---
weir_add_python_tests(long_failover full failover FOLDER sql/failover ENVIRONMENT WEIR_LONG=1 EXCEPT mixed)
set_tests_properties(long_failover_large_transactions PROPERTIES PROCESSORS 3)
weir_add_python_tests(long_data full connectors FOLDER connectors LIMIT 5400 ENVIRONMENT WEIR_LONG=1 ONLY
  file_source lake lake_catalog lake_credentials lake_types lake_upsert mysql_migrations mysql_source postgres_migrations
  postgres_pipeline postgres_source_faults sink_delivery)
weir_add_python_tests(data full connectors FOLDER connectors STARTING long)
weir_add_python_tests(long_edits full edits FOLDER sql/edits SLOTS 2 LIMIT 10800 ENVIRONMENT WEIR_LONG=1)
weir_add_test(long_node full unit LIMIT 5400 ENVIRONMENT WEIR_LONG=1 COMMAND weir_node_test)
foreach(folder connectors sql/failover)
  cmake_path(GET folder FILENAME name)
  weir_add_python_tests(v18_${name} full postgres18 FOLDER ${folder} STARTING postgres
    ENVIRONMENT WEIR_TEST_POSTGRES=18 WEIR_SEEDS=1,2,3)
endforeach()
foreach(version 8.4 9)
  foreach(start mysql long_mysql)
    weir_add_python_tests(v${version}_data full mysql FOLDER connectors STARTING ${start}
      ENVIRONMENT WEIR_TEST_MYSQL=mysql${version} WEIR_SEEDS=1,2,3)
  endforeach()
endforeach()
weir_add_python_tests(long_schemas full connectors FOLDER connectors STARTING schema_evolution ENVIRONMENT WEIR_TEST_SEEDS=4-20)
foreach(start s3 long)
  weir_add_python_tests(tier full tier FOLDER broker/tier STARTING ${start} SLOTS 2 ENVIRONMENT ${three_shards})
endforeach()
weir_add_python_tests(recovery full recovery FOLDER broker/recovery STARTING long SLOTS 3)
weir_add_python_tests(mirror full mirror FOLDER broker/mirror STARTING long SLOTS 3 ENVIRONMENT ${three_shards})
weir_add_python_tests(queues full queues FOLDER broker/queues STARTING long SLOTS 3 ENVIRONMENT ${three_shards})
weir_add_test_program(weir_mirror_sim_test broker/mirror/simulation_test.cc)
weir_link_module(weir_mirror_sim_test node)
target_link_libraries(weir_mirror_sim_test PRIVATE GTest::gtest_main)
weir_add_test(mirror_simulation full mirror SLOTS 3 COMMAND weir_mirror_sim_test)
set(long SLOTS 3 LIMIT 5400)
weir_add_slices(long_compat 16 full compat ${long} ENVIRONMENT ${three_shards} COMMAND ${here}/broker/compat/run)
weir_add_test(compat_random full compat ${long} COMMAND ${here}/broker/compat/differential)
weir_add_test(compat_random_permissions full compat ${long} COMMAND ${here}/broker/compat/differential --rights 25)
weir_add_test(compat_kafka_4_4 full compat SLOTS 3 LIMIT 5400 ENVIRONMENT KAFKA_PEER_VERSION=4.4.0 COMMAND ${here}/broker/compat/run --kafka-4.4)
weir_add_test(cluster_kafka full cluster SLOTS 3 ENVIRONMENT ${three_shards} COMMAND ${here}/broker/cluster/run --smoke --no-skips --with-kafka)
weir_add_test(cluster_kafka_4_4 full cluster SLOTS 3 ENVIRONMENT KAFKA_PEER_VERSION=4.4.0
              COMMAND ${here}/broker/cluster/run --smoke --no-skips --only beside_kafka)
# scale_processes and cluster_upgrade run the exceptions.
weir_add_slices(long_cluster 12 full cluster ${long}
  COMMAND ${here}/broker/cluster/run --no-skips --without-kafka --except "auto_balance|rolling_upgrade")
weir_add_slices(long_cluster_kafka 2 full cluster ${long} COMMAND ${here}/broker/cluster/run --no-skips --with-kafka)
foreach(cases kill power_cut disk connections descriptors login)
  weir_add_test(long_crash_${cases} full crash ${long} COMMAND ${here}/broker/crash/run --no-skips --only ${cases})
endforeach()
weir_add_test(story_kafka full story SLOTS 3 COMMAND ${here}/sql/story/run --smoke --with-kafka)
weir_add_test(long_story full story ${long} COMMAND ${here}/sql/story/run --without-kafka)
weir_add_test(long_story_kafka full story ${long} COMMAND ${here}/sql/story/run --with-kafka)
weir_add_test(long_nexmark full nexmark ${long} COMMAND ${here}/bench/nexmark/run --check)
weir_add_test(alerting_rules full monitoring COMMAND ${here}/console/monitoring/rules)
weir_add_test(broker_demo full demo SLOTS 3 COMMAND ${here}/console/demo/run)
add_subdirectory(broker/scale)
weir_add_test(soak full soak SLOTS 3 COMMAND ${here}/broker/soak/run --smoke --no-skips)
weir_add_test(long_soak full soak ${long} PROPERTIES RUN_SERIAL ON COMMAND ${here}/broker/soak/run --no-skips)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
  add_subdirectory(release/arm)
endif()
weir_add_test(flink_export full flink ${long} COMMAND ${here}/sql/streaming/flink_export)
weir_add_test(flink_patterns full flink SLOTS 3 COMMAND ${here}/sql/streaming/flink_patterns)

set(alone LIMIT 21600 PROPERTIES RUN_SERIAL ON)

# Rolling upgrades. The fixture release_VERSION provides the program ${releases}/VERSION.
set(releases ${CMAKE_BINARY_DIR}/releases)
function(weir_add_release version commit)
  weir_add_test(release_${version} full upgrade ${alone} FIXTURES_SETUP release_${version}
    COMMAND ${here}/support/provide-release ${commit} ${releases}/${version})
endfunction()
weir_add_release(0.4.0 2557503381ba)
weir_add_release(0.5.0 415e88dc3906)
weir_add_python_tests(failover full upgrade FOLDER sql/failover STARTING mixed
  ENVIRONMENT WEIR_PREVIOUS=${releases}/0.5.0 WEIR_OLDER=${releases}/0.4.0)
set_tests_properties(failover_mixed_releases PROPERTIES FIXTURES_REQUIRED "release_0.5.0;release_0.4.0")
weir_add_test(cluster_upgrade full upgrade SLOTS 3 ENVIRONMENT WEIR_PREVIOUS=${releases}/0.5.0 PROPERTIES FIXTURES_REQUIRED release_0.5.0
  COMMAND ${here}/broker/cluster/run --no-skips --only rolling_upgrade)

set(with_nodes "cli|released|streaming|edits|sqltest|connectors|failover|tier|mirror|recovery|queues|process|monitoring")
weir_add_test(packages full packages ${alone} FIXTURES_SETUP packages COMMAND ${here}/release/packaging/provide-packages)
set(with_packages SLOTS 3 PROPERTIES FIXTURES_REQUIRED packages)
weir_add_python_tests(chart full chart FOLDER release/chart LIMIT 5400 ${with_packages})
weir_add_test(package_files full packaging ${with_packages} COMMAND ${here}/release/packaging/check-files)
weir_add_test(package_bare_systems full packaging LIMIT 5400 ${with_packages} COMMAND ${here}/release/packaging/bare-systems)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
  weir_add_test(package_oldest_system full packaging ${with_packages} COMMAND ${here}/release/packaging/oldest-system)
endif()
weir_add_test(package_reproducible full packaging SLOTS 3 COMMAND ${here}/release/packaging/check-reproducible ${WEIR_PROGRAM})
weir_add_python_tests(image full image FOLDER release/image SLOTS 2 PROPERTIES FIXTURES_REQUIRED packages)
weir_add_python_tests(wheel full wheel FOLDER release/wheel STARTING installed ${with_packages})
weir_add_python_tests(wheel full wheel FOLDER release/wheel STARTING source ${alone} FIXTURES_REQUIRED packages)
weir_add_test(lint_all full lint ${alone} COMMAND ${PYTHON3} ${CMAKE_SOURCE_DIR}/tools/lint/clang_tidy.py ${CMAKE_BINARY_DIR} --all)
weir_add_test(asan full asan ${alone} COMMAND ${dev} test dev -LE full -L "^(unit|sim|fuzz|queries|alert|${with_nodes})$")
weir_add_test(tsan full tsan ${alone} COMMAND ${dev} test tsan -LE full -L "^(unit|streaming|edits|sqltest|failover|cluster)$")
weir_add_test(packaged full packaged ${alone} COMMAND ${dev} test package -LE full -L "^(compat|cluster|crash|story|web|${with_nodes})$")
