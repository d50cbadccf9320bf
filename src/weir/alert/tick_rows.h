// Rows of an alert's sources, given out tick by tick once event time has passed them.
//
// Owner    AlertPart. Pure.
// Holds    - rows of an epoch that event time has passed already never touch the table: catching up is as quick as for a view
//          - a row that comes after its tick joins the next one
//          - a row whose event time is too far ahead to move the watermark counts at its record's timestamp
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/alert/tick.h"
#include "weir/columnar/batch.h"
#include "weir/streams/plan.h"
#include "weir/streams/state/table.h"

namespace weir::alert {

class TickRows {
 public:
  // `sources`: by input.
  explicit TickRows(std::vector<streams::SourceDefinition> sources);

  void add(size_t input, const columnar::Batch& rows);
  // Event time is at tick `until`; ticks up to `done` are over.
  void begin(TimestampUs done, TimestampUs until);
  // The next tick that has rows, up to `until`.
  std::optional<TimestampUs> next() const;
  struct Chunk {
    size_t input;
    columnar::Batch rows;
  };
  // Some rows of `tick`, which is next(); none when it has no more.
  std::optional<Chunk> take(TimestampUs tick);
  void end();

  // Where a source's rows tell their event time.
  static size_t time_column(const streams::SourceDefinition& source);
  static size_t hidden_column(const streams::SourceDefinition& source, streams::HiddenColumn column);
  bool has_deferred() const { return deferred_.size() > 0; }
  streams::Table& table() { return deferred_; }

 private:
  struct RowPosition {
    TimestampUs tick;
    uint32_t batch;
    uint32_t row;
  };
  void defer(const Chunk& from, uint32_t row, TimestampUs time);
  std::optional<Chunk> take_deferred(TimestampUs tick);

  std::vector<streams::SourceDefinition> sources_;
  std::vector<Chunk> batches_;    // of this epoch
  std::vector<RowPosition> due_;  // rows of them, by tick
  size_t taken_ = 0;
  TimestampUs until_ = streams::kNoTime;
  streams::Table deferred_;  // time, input, partition, offset -> row
};

}  // namespace weir::alert
