// Buffers the rows of the captured tables that an alert reads. All rows that one epoch releases join the same tick, so the alert
// never sees a part of a cut (streams/cut.h).
//
// That is the tick of the newest of them. If the tables are only looked up, it is that of the oldest, so that no row is missed by
// a later record.
//
// Owner: AlertDataflow. Performs no I/O.
//
// Format: the table "cuts" in docs/formats/alert-state.md.
//
// Invariants: rows are taken in the order in which they were added.
#pragma once

#include <optional>
#include <vector>

#include "weir/alert/tick_rows.h"

namespace weir::alert {

class CutRows {
 public:
  // `inputs` are those of `plan`, and outlive this object.
  CutRows(const streams::PlanNode& plan, const std::vector<streams::SourceDefinition>& inputs);

  streams::Table& table() { return table_; }
  bool is_empty() const { return table_.size() == 0; }
  int64_t rows() const;

  // `input` may also be a view, whose changes then keep their place among the cuts.
  void add(size_t input, const columnar::Batch& rows);
  // The rows count `lead_us` before their time.
  void set_lead(int64_t lead_us) { lead_us_ = lead_us; }
  // Assigns a tick after `done` to the rows that have none.
  void release(TimestampUs done, TimestampUs now);
  std::optional<TimestampUs> next_tick() const;
  // Returns nullopt when no rows are left up to `tick`.
  std::optional<TickRows::Chunk> take(TimestampUs tick);
  void visit(size_t input, streams::BufferedInput::Visit visit) const;

 private:
  TickRows::Chunk read_chunk(int64_t number) const;
  void note_time(std::string_view key, const columnar::Column& times, uint32_t rows);
  TimestampUs take_time(std::string_view key);

  const std::vector<streams::SourceDefinition>& inputs_;
  const bool uses_oldest_time_;
  int64_t lead_us_ = 0;
  streams::Table table_{"cuts", streams::Table::Order::kHashed};
};

}  // namespace weir::alert
