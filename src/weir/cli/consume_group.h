// What `weir consume` does once there is a connection: by itself, or as a member of a consumer group.
#pragma once

#include "weir/cli/cluster_command.h"

namespace weir::cli {

struct ConsumeArgs {
  ClusterArgs cluster;
  std::string topic;
  std::optional<std::string> from;
  std::optional<std::string> until;
  std::vector<std::string> partitions;  // "3", "0,2-5"
  std::vector<std::string> where;
  std::optional<std::string> format;
  uint64_t max = 0;  // 0: no limit
  bool decode = false;  // if neither this nor `no_decode` is set, records are decoded for a terminal
  bool no_decode = false;
  bool follow = false;
  bool read_committed = false;
  std::optional<std::string> group;  // as a member of it
  std::optional<std::string> instance;
  std::vector<std::string> assignors;
  int64_t session_ms = 45'000;
  std::optional<std::string> share_group;  // as one of those who share a queue
  bool reject = false;
  bool release = false;
  std::optional<int64_t> idle_ms;  // stop after so long without a record
};

// By itself: prints until the end, --max, or a reader that has gone; with --follow without end.
Task<Result<void>> run_consume(ClientContext& context, ConsumeArgs args);
// Prints until Ctrl-C, --max, --idle, or a reader that has gone; then leaves the group.
Task<Result<void>> run_consume_group(ClientContext& context, ConsumeArgs args);

// The same, with records that no other member has.
Task<Result<void>> run_consume_share(ClientContext& context, ConsumeArgs args);

}  // namespace weir::cli
