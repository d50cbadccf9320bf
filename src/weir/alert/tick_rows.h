// Buffers the rows of an alert's sources and releases them tick by tick, once event time has passed them.
//
// Owner: AlertDataflow. Performs no I/O.
//
// Invariants:
// - Rows that event time passes before the next store() never enter the table, so catching up is about as fast as for a view.
// - The rows in the table have arrived before those in memory.
// - A row that arrives after its tick joins the next one.
// - A row whose event time is too far ahead to advance the watermark uses its record's timestamp, or the wall clock if that is
// earlier.
// - The records of a keyed source stay in the order of their partition, because the last one of a key wins.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "weir/alert/tick.h"
#include "weir/columnar/batch.h"
#include "weir/streams/job/buffered_input.h"
#include "weir/streams/plan.h"
#include "weir/streams/state/table.h"

namespace weir::alert {

class TickRows {
 public:
  // `sources` is indexed by input.
  explicit TickRows(std::vector<streams::SourceDefinition> sources);

  // With `is_deferred`, the rows enter the table even if they are due, so that take_early() finds them.
  void add(size_t input, const columnar::Batch& rows, bool is_deferred = false);
  // Records that were written before `start` join a tick up to it, so that they share no tick with later events.
  void set_start(std::optional<TimestampUs> start) { start_ = start; }
  // The rows of this input count `lead_us` before their time, and stay in the order of their partition.
  void set_lead(size_t input, int64_t lead_us) { leads_us_[input] = lead_us; }
  // Starts an epoch: event time is at tick `until`, and the ticks up to `done` have been processed.
  void begin(TimestampUs done, TimestampUs until, TimestampUs now);
  // The next tick that has rows, up to `until`.
  std::optional<TimestampUs> next() const;
  struct Chunk {
    size_t input;
    columnar::Batch rows;
  };
  // Returns a chunk of the rows of `tick`, which must be next(). Returns nullopt when none are left.
  std::optional<Chunk> take(TimestampUs tick);
  // The deferred rows of one input, from a key of table() up to a time.
  struct Range {
    size_t input;
    std::string from;
    TimestampUs end;
  };
  // Returns a chunk of `range` ahead of its tick, and advances the range. The chunk may be empty; nullopt ends the range.
  std::optional<Chunk> take_early(Range& range);
  // Keeps the rows that are not due in memory, up to `bytes_max`, and otherwise calls store().
  void end(size_t bytes_max);
  // Moves them to the table.
  void store();
  size_t kept_bytes() const { return kept_bytes_; }
  void visit(size_t input, streams::BufferedInput::Visit visit) const;

  // The column that holds a source's event time.
  static size_t time_column(const streams::SourceDefinition& source);
  static size_t hidden_column(const streams::SourceDefinition& source, streams::HiddenColumn column);
  // Whether an origin precedes the row with this key in table().
  static bool has_origin(std::string_view key);
  size_t deferred_rows() const { return deferred_.size() + later_.size(); }
  // The tick of the earliest of those.
  std::optional<TimestampUs> first_deferred_tick() const;
  // The same for the latest, and for the latest of a keyed source. Reads all of them.
  struct LastTicks {
    TimestampUs of_all = streams::kNoTime;
    TimestampUs of_keyed = streams::kNoTime;
  };
  LastTicks last_deferred_ticks() const;
  streams::Table& table() { return deferred_; }

 private:
  struct RowPosition {
    TimestampUs time;
    uint32_t batch;
    uint32_t row;
  };
  // Returns `time`, or the time of an earlier record of the partition if that is later.
  TimestampUs ordered_time(const Chunk& from, uint32_t row, TimestampUs time);
  void defer(std::span<const RowPosition> rows);
  void append_deferred_key(std::string& key, const RowPosition& row) const;
  std::optional<Chunk> take_deferred(TimestampUs tick);

  std::vector<streams::SourceDefinition> sources_;
  std::vector<Chunk> batches_;  // those of earlier epochs that have later_ rows, then those added in this epoch
  size_t kept_batches_ = 0;
  size_t kept_bytes_ = 0;
  std::vector<RowPosition> later_;  // the rows of batches_ that are not due, in their order
  std::map<std::pair<TimestampUs, uint32_t>, std::vector<uint32_t>> due_;  // the rows that are due, by tick and batch
  std::vector<bool> is_deferred_;                                          // for each batch added in this epoch
  std::optional<TimestampUs> start_;
  std::map<size_t, int64_t> leads_us_;
  std::map<std::pair<size_t, int32_t>, TimestampUs> latest_;  // for ordered_time(), by input and partition
  TimestampUs until_ = streams::kNoTime;
  streams::Table deferred_;  // time, input, partition, offset -> row
};

}  // namespace weir::alert
