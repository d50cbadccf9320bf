# The simulator: scenarios, wire-protocol clients and checkers. See docs/internals/simulator.md.
file(GLOB sources CONFIGURE_DEPENDS *.cc checkers/*.cc)
list(FILTER sources EXCLUDE REGEX "_test\\.cc$")
add_executable(weir_sim ${sources})
target_include_directories(weir_sim PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
weir_link_module(weir_sim node)
weir_compile_in_batches(weir_sim)
if(-Og IN_LIST WEIR_REDUCED_LEVELS)
  target_compile_options(weir_sim PRIVATE -Og -g0)
endif()

file(GLOB checkers CONFIGURE_DEPENDS checkers/*.cc)
weir_add_test_program(weir_sim_checkers_test ${checkers})
target_include_directories(weir_sim_checkers_test PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(weir_sim_checkers_test PRIVATE weir_base GTest::gtest_main Threads::Threads)
weir_add_test(sim_checkers quick sim COMMAND weir_sim_checkers_test)
set(determinism SLOTS 3 COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/determinism.sh $<TARGET_FILE:weir_sim>)
weir_add_test(sim_determinism ci sim ${determinism} --seeds 1)
weir_add_test(more_sim_determinism ${WEIR_REPETITIONS} sim ${determinism} --from 2 --seeds 4)

# weir_add_scenario(<name> <seeds in full> <seeds in ci> [--reach]): with --reach, the former must reach every coverage point.
function(weir_add_scenario name seeds ci_seeds)
  weir_add_test(sim_${name}_short quick sim COMMAND weir_sim --scenario ${name} --seeds 1)
  weir_add_test(sim_${name} ci sim COMMAND weir_sim --scenario ${name} --seeds ${ci_seeds})
  weir_add_test(more_sim_${name} full sim COMMAND weir_sim --scenario ${name} --seeds ${seeds} ${ARGN})
endfunction()

weir_add_scenario(journal 200 40 --reach)
weir_add_scenario(broker 200 40 --reach)
weir_add_scenario(cluster 80 10 --reach)
weir_add_scenario(groups 120 15)  # these seeds miss a rare coverage point
weir_add_scenario(chains 40 6 --reach)
weir_add_scenario(views 60 15 --reach)
weir_add_scenario(topic_log 16 5 --reach)
weir_add_scenario(takeovers 15 15 --reach)
weir_add_scenario(power 12 5 --reach)
weir_add_scenario(arrivals 300 72 --reach)
# In this seed, a key is deleted while an alert has its row buffered, and the tombstone expires.
weir_add_test(sim_arrivals_buffered_delete ci sim COMMAND weir_sim --scenario arrivals --seed 2770)
# In this one, a view is paused before it has read its upstream view, and the engine restarts.
weir_add_test(sim_arrivals_unattached_view ci sim COMMAND weir_sim --scenario arrivals --seed 7534)

# weir_add_planted_bugs(<scenario> <seeds> <bug>...): one of the seeds must find each bug.
function(weir_add_planted_bugs name seeds)
  foreach(bug ${ARGN})
    weir_add_test(sim_${name}_finds_${bug} full sim COMMAND weir_sim --scenario ${name} --planted ${bug} --seeds ${seeds})
  endforeach()
endfunction()

weir_add_planted_bugs(journal 1000 ack_before_sync no_directory_sync)
weir_add_planted_bugs(broker 1000 ack_before_sync)
weir_add_planted_bugs(broker 500 forget_start_offsets)
weir_add_planted_bugs(cluster 500 never_sync)
weir_add_planted_bugs(groups 500 answer_before_commit stale_commits reload_keeps_first)
weir_add_planted_bugs(chains 500 zombie_epoch stable_too_high late_end_hits_next)
weir_add_planted_bugs(chains 1000 marker_before_prepare append_after_marker)
weir_add_planted_bugs(views 200 position_before_state send_before_sync resend_blindly)
weir_add_planted_bugs(topic_log 200 count_every_link trust_acknowledgement apply_partial_frame trust_log_start trim_before_naming)
weir_add_planted_bugs(takeovers 200 send_before_sync)
weir_add_planted_bugs(power 50 unflushed_sink unflushed_transactions
  unflushed_schemas unflushed_qos1 unflushed_qos2 new_packet_id unflushed_changes unflushed_checkpoints)
weir_add_planted_bugs(arrivals 2000 idle_too_early silence_moves_watermark trust_future_times close_after_join no_barrier
  barrier_at_stable_offset join_before_watermark cut_inside_transaction cut_inside_snapshot publish_held_epochs
  cut_before_gap views_without_cuts no_delete_repair)
