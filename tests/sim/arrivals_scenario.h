// Scenario "arrivals": the result of a streaming query does not depend on when its records arrive.
#pragma once

#include "scenario.h"

namespace weir::sim {

RunReport run_arrivals(const RunRequest& request);

inline constexpr std::string_view kArrivalsBugs[] = {
    "idle_too_early",           "silence_moves_watermark", "trust_future_times",     "close_after_join",    "no_barrier",
    "barrier_at_stable_offset", "join_before_watermark",   "cut_inside_transaction", "cut_inside_snapshot", "publish_held_epochs",
    "cut_before_gap",           "views_without_cuts",      "no_delete_repair",
};
inline constexpr std::string_view kArrivalsPoints[] = {
    "arrivals: two engines formed a group",
    "arrivals: an engine restarted",
    "arrivals: no record was allowed to be late",
    "arrivals: the late topic explained a difference",
    "arrivals: silence closed the last window",
    "arrivals: a view was rebuilt an hour later",
    "arrivals: an alert received buffered records after an outage",
    "arrivals: a lookup read a view of another job",
    "arrivals: a version arrived after a row that it matches",
    "arrivals: a batch ended inside a database transaction",
    "arrivals: a replication slot was lost",
    "arrivals: a view over captured tables was paused",
    "arrivals: a tombstone expired before it was read",
};

}  // namespace weir::sim
