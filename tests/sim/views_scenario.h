#pragma once

#include "scenario.h"

namespace weir::sim {

RunReport run_views_scenario(const RunRequest& request);
RunReport run_takeovers_scenario(const RunRequest& request);

inline constexpr std::string_view kViewsBugs[] = {"position_before_state", "send_before_sync", "resend_blindly"};
inline constexpr std::string_view kViewsPoints[] = {
    "views: came back with state",
    "views: came back with records that were under way",
    "views: crashed",
    "views: crashed soon after a restart",
    "views: stopped cleanly and started again",
    "views: a disk failed under them",
    "broker: stopped cleanly and started again",
    "network: a connection broke between or inside frames",
    "disk: a crash lost unsynced bytes or names (all)",
    "disk: a crash lost unsynced bytes or names (random subset)",
    "disk: a crash lost unsynced bytes or names (torn)",
};

inline constexpr std::string_view kTakeoverBugs[] = {"position_before_state", "send_before_sync"};
inline constexpr std::string_view kTakeoverPoints[] = {
    "views: came back with state",
    "views: came back with records that were under way",
    "views: an owner was fenced",
    "views: crashed",
};

}  // namespace weir::sim
