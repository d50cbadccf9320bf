#pragma once

#include "scenario.h"

namespace weir::sim {

RunReport run_topic_log(const RunRequest& request);

inline constexpr std::string_view kTopicLogBugs[] = {"count_every_link", "trust_acknowledgement", "apply_partial_frame",
                                                     "trust_log_start", "trim_before_naming"};
inline constexpr std::string_view kTopicLogPoints[] = {
    "log: a writer was fenced",
    "log: an append timed out",
    "log: a reader started at a later base",
    "log: a client fell behind the trim",
    "log: continued after the leader crashed",
    "log: continued after the leader was paused",
    "log: a topic was created while a broker was down",
    "log: all brokers lost power at once",
    "log: a broker and a client were cut off together",
};

}  // namespace weir::sim
