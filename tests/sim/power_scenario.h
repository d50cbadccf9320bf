#pragma once

#include "scenario.h"

namespace weir::sim {

RunReport run_power(const RunRequest& request);

inline constexpr std::string_view kPowerBugs[] = {
    "unflushed_sink", "unflushed_transactions", "unflushed_schemas", "unflushed_qos1",
    "unflushed_qos2", "new_packet_id",          "unflushed_changes", "unflushed_checkpoints",
};
inline constexpr std::string_view kPowerPoints[] = {
    "power: all nodes lost power with the default flush policy",
    "power: all nodes lost power with weir.flush.on.ack=auto",
    "power: it failed again during the recovery",
    "power: a schema registration was retried",
    "power: an MQTT message was retransmitted in a new session",
    "power: a QoS 2 message was retransmitted within its session",
    "power: change capture read uncommitted changes again",
};

}  // namespace weir::sim
