// The status of a connector, source or sink, as SHOW CONNECTORS, the console and the metrics report it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace weir::connect {

enum class State : uint8_t {
  kStarting,
  kSnapshotting,  // copying the existing rows
  kRunning,
  kRetrying,  // after a transient error
  kPaused,
  kFailed,  // after a permanent error, until it is resumed or replaced
};
inline constexpr std::string_view kStateNames[] = {"starting", "snapshotting", "running", "retrying", "paused", "failed"};
inline std::string_view name_of(State state) { return kStateNames[static_cast<size_t>(state)]; }

// A plain aggregate, because it is sent between processes (node/sql/codec.h).
struct Status {
  std::string connector;  // "postgres", "file", "lake", "http"
  State state = State::kStarting;
  // The lag, in the units that the connector can measure. -1 if unknown.
  int64_t lag_ms = -1;       // the age of the oldest change that has not been stored; 0 if there is none
  int64_t lag_bytes = -1;    // sources: WAL or file content that has not been stored
  int64_t lag_records = -1;  // sinks: rows that have not been stored
  // These count since the process started.
  uint64_t records = 0;
  uint64_t dead_letters = 0;
  uint64_t errors = 0;
  std::string last_error = {};             // remains after the connector has recovered
  int64_t last_error_ms = 0;               // since 1970
  std::vector<std::string> warnings = {};  // conditions that need attention, such as retained WAL
  bool has_stopped_tables = false;         // sources; known only on the owner
  int64_t failing_since_ms = 0;            // since when it has not worked, or has had rejected rows to retry; otherwise 0
  bool has_no_commit = false;              // sinks: the target is known not to have acknowledged one yet
};

}  // namespace weir::connect
