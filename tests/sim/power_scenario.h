#pragma once

#include "scenario.h"

namespace weir::sim {

RunReport run_power(const RunRequest& request);

inline constexpr std::string_view kPowerBugs[] = {"unflushed_sink", "unflushed_transactions"};
inline constexpr std::string_view kPowerPoints[] = {
    "power: all nodes lost power with the default flush policy",
    "power: all nodes lost power with weir.flush.on.ack=auto",
    "power: it failed again during the recovery",
};

}  // namespace weir::sim
