#include "weir/console/lists/node_history.h"

#include <algorithm>
#include <cmath>

#include "weir/console/json.h"
#include "weir/console/lists/list_rows.h"

namespace weir::console {

void NodeHistory::tick(const NodeInfo& node_info, const runtime::DiskSpace& disk, TimestampMs now) {
  const TimestampMs second = now / 1000 * 1000;
  // The first sample, or one after the clock moved backward, has no usable predecessor.
  const bool is_start = last_tick_ms_ == 0 || now < last_tick_ms_;
  if (is_start) {
    seconds_.clear();
  } else {
    seconds_.back().records += node_info.records_in - node_info_.records_in;
    seconds_.back().bytes += node_info.bytes_in - node_info_.bytes_in;
    if (now > last_tick_ms_) {
      const double used =
          (node_info.cpu_seconds - node_info_.cpu_seconds) * 1000 / static_cast<double>(now - last_tick_ms_) / node_info.cores;
      cpu_ = std::round(std::clamp(used, 0.0, 1.0) * 1000) / 1000;
    }
  }
  if (seconds_.empty() || seconds_.back().at < second) seconds_.push_back({.at = second});
  if (seconds_.size() > kSeconds) seconds_.pop_front();
  node_info_ = node_info;
  disk_ = disk;
  last_tick_ms_ = now;
}

engine::ViewRows NodeHistory::ingest_rates() const {
  ListRows rows({"second", "records", "bytes"});
  for (const Second& second : seconds_) {
    rows.integer(second.at).integer(static_cast<int64_t>(second.records)).integer(static_cast<int64_t>(second.bytes));
  }
  return std::move(rows).take();
}

engine::ViewRows NodeHistory::info_rows(bool include_details) const {
  ListRows rows({"node", "version", "cluster", "kafka", "smtp_server", "started", "cpu", "memory", "disk_used", "disk_total"});
  rows.integer(node_info_.node).text(node_info_.version).text(node_info_.cluster).text(node_info_.kafka);
  if (!include_details) {
    for (int unknown = 0; unknown < 6; ++unknown) rows.text_or_null("");
    return std::move(rows).take();
  }
  rows.text_or_null(node_info_.mail).integer(node_info_.started).real(cpu_);
  rows.integer(static_cast<int64_t>(node_info_.memory_bytes))
      .integer(static_cast<int64_t>(disk_.total_bytes - disk_.usable_bytes));
  rows.integer(static_cast<int64_t>(disk_.total_bytes));
  return std::move(rows).take();
}

std::string NodeHistory::info_json(bool include_details) const {
  const engine::ViewRows rows = info_rows(include_details);
  std::string json;
  RowWriter(rows.schema).add(json, rows.rows.front());
  return json;
}

}  // namespace weir::console
