# Incremental views: scripts in one process, and Python tests of the real program. See README.md.
file(GLOB sources CONFIGURE_DEPENDS *.cc)
weir_add_test_program(weir_replay ${sources})
weir_link_module(weir_replay engine)

file(GLOB scripts CONFIGURE_DEPENDS scripts/*.test)
weir_add_test(streaming_scripts quick streaming COMMAND weir_replay ${scripts})
weir_add_test(more_streaming_scripts ${WEIR_REPETITIONS} streaming COMMAND weir_replay --seed 2 --seeds 2 ${scripts})
set(random_edits ${CMAKE_CURRENT_SOURCE_DIR}/scripts/edit_random.test)
weir_add_test(streaming_random_edits ci streaming COMMAND weir_replay --seed 4 --seeds 20 ${random_edits})
weir_add_test(long_streaming_random_edits full streaming COMMAND weir_replay --seeds 2000 ${random_edits})

weir_add_python_tests(streaming ci streaming QUICK alert_examples)
# The tests of DDL run in both deployments.
set(only_resume -k position -k new_partition)  # the others use a group already, or roll back all topics
foreach(name dashboards forced_drop functions jobs manual rename resume saved_versions source_options subscribe table_changes
             tables tool_queries view_statements)
  set(tier ${WEIR_REPETITIONS})
  if(name MATCHES "^(jobs|resume|view_statements)$")
    set(tier ci)
  endif()
  weir_add_test(streaming_${name}_shared ${tier} streaming ENVIRONMENT WEIR_SHARED_SQL=1
    PROPERTIES WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR} COMMAND ${PYTHON3} -m unittest test_${name}.py ${only_${name}})
endforeach()
weir_add_test(long_streaming_large_epochs full streaming SLOTS 3 ENVIRONMENT WEIR_LONG=1
  PROPERTIES WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR} COMMAND ${PYTHON3} -m unittest test_large_epochs.py)
weir_add_test(long_streaming_alert_start full streaming ENVIRONMENT WEIR_LONG=1
  PROPERTIES WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR} COMMAND ${PYTHON3} -m unittest test_alert_start.py)
weir_add_python_tests(long_streaming full streaming ENVIRONMENT WEIR_LONG=1 ONLY alert_delivery alert_mail)
weir_add_test(long_streaming_http_limits full streaming SLOTS 3 ENVIRONMENT WEIR_LONG=1
  PROPERTIES WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR} COMMAND ${PYTHON3} -m unittest test_http_limits.py)
weir_add_test(long_streaming_endpoint_streams full streaming SLOTS 3 ENVIRONMENT WEIR_LONG=1
  PROPERTIES WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR} COMMAND ${PYTHON3} -m unittest test_endpoint_streams.py)
weir_add_test(long_streaming_patterns full streaming ENVIRONMENT WEIR_LONG=1 WEIR_SHARED_SQL=1
  PROPERTIES WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR} COMMAND ${PYTHON3} -m unittest test_patterns.py)
set_tests_properties(streaming_sensors_demo PROPERTIES RESOURCE_LOCK demo_ports)
weir_add_test(tpch ci streaming SLOTS 3 COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tpch)
