// weir demo run --story sensors: publishes temperature readings over MQTT for demo/sensors.sql. One sensor fails every minute.
//
// Shard: confined to a single shard.
#pragma once

#include <cstdint>
#include <optional>

#include "weir/demo/demo_session.h"

namespace weir::demo {

// Opens `session` and publishes for `length_ms`, or until `stop`. Errors: those of DemoSession::open(); kUnavailable if the
// listener does not acknowledge a packet.
Task<Result<bool>> run_sensors(runtime::Environment& env, DemoSession& session, uint64_t seed, std::optional<int64_t> length_ms,
                               runtime::StopToken stop);

}  // namespace weir::demo
