// Scenario "arrivals": the result of a streaming query does not depend on when its records arrive.
#pragma once

#include "scenario.h"

namespace weir::sim {

RunReport run_arrivals(const RunRequest& request);

inline constexpr std::string_view kArrivalsBugs[] = {"cut_inside_transaction", "cut_inside_snapshot"};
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
