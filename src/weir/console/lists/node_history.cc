#include "weir/console/lists/node_history.h"

#include <algorithm>
#include <cmath>

#include "weir/console/json.h"
#include "weir/console/lists/list_rows.h"

namespace weir::console {

void NodeHistory::tick(const NodeFacts& facts, const runtime::DiskSpace& disk, TimestampMs now) {
  const TimestampMs second = now / 1000 * 1000;
  // The first sample, or one after the clock moved backward, has no usable predecessor.
  const bool is_start = last_tick_ms_ == 0 || now < last_tick_ms_;
  if (is_start) {
    seconds_.clear();
  } else {
    seconds_.back().records += facts.records_in - facts_.records_in;
    seconds_.back().bytes += facts.bytes_in - facts_.bytes_in;
    if (now > last_tick_ms_) {
      const double used =
          (facts.cpu_seconds - facts_.cpu_seconds) * 1000 / static_cast<double>(now - last_tick_ms_) / facts.cores;
      cpu_ = std::round(std::clamp(used, 0.0, 1.0) * 1000) / 1000;
    }
  }
  if (seconds_.empty() || seconds_.back().at < second) seconds_.push_back({.at = second});
  if (seconds_.size() > kSeconds) seconds_.pop_front();
  facts_ = facts;
  disk_ = disk;
  last_tick_ms_ = now;
}

engine::ViewRows NodeHistory::flow() const {
  ListRows rows({"second", "records", "bytes"});
  for (const Second& second : seconds_) {
    rows.integer(second.at).integer(static_cast<int64_t>(second.records)).integer(static_cast<int64_t>(second.bytes));
  }
  return std::move(rows).take();
}

engine::ViewRows NodeHistory::about(bool with_state) const {
  ListRows rows({"node", "version", "cluster", "kafka", "mail", "started", "cpu", "memory", "disk_used", "disk_total"});
  rows.integer(facts_.node).text(facts_.version).text(facts_.cluster).text(facts_.kafka);
  if (!with_state) {
    for (int unknown = 0; unknown < 6; ++unknown) rows.text_or_null("");
    return std::move(rows).take();
  }
  rows.text_or_null(facts_.mail).integer(facts_.started).real(cpu_);
  rows.integer(static_cast<int64_t>(facts_.memory_bytes)).integer(static_cast<int64_t>(disk_.total_bytes - disk_.usable_bytes));
  rows.integer(static_cast<int64_t>(disk_.total_bytes));
  return std::move(rows).take();
}

std::string NodeHistory::about_json(bool with_state) const {
  const engine::ViewRows rows = about(with_state);
  std::string json;
  RowWriter(rows.schema).add(json, rows.rows.front());
  return json;
}

}  // namespace weir::console
