// The node's ingest rate for each of the last kSeconds seconds, and its current resource usage.
//
// Owner: NodeSampler, which calls tick() once per second.
#pragma once

#include <deque>

#include "weir/console/node_info.h"
#include "weir/engine/statement_result.h"
#include "weir/runtime/disk.h"

namespace weir::console {

class NodeHistory {
 public:
  static constexpr size_t kSeconds = 20 * 60;

  // Records a sample. `now` is the wall clock time. The latest one-second bucket is incomplete.
  void tick(const NodeInfo& node_info, const runtime::DiskSpace& disk, TimestampMs now);

  engine::ViewRows ingest_rates() const;
  // `include_details` adds the mail server, the start time, and CPU, memory and disk usage.
  engine::ViewRows info_rows(bool include_details) const;
  std::string info_json(bool include_details) const;

 private:
  struct Second {
    TimestampMs at;
    uint64_t records = 0;
    uint64_t bytes = 0;
  };
  std::deque<Second> seconds_;
  NodeInfo node_info_;
  runtime::DiskSpace disk_;
  TimestampMs last_tick_ms_ = 0;
  double cpu_ = 0;  // 0 to 1
};

}  // namespace weir::console
