// Turns the records of a keyed table's topic into the table's rows: the newest record of each key wins.
//
// Input: rows of a source that has a key (plan.h), with weight 1 for a row and -1 for a tombstone. Change events can have
// two more weights (decode/change_event.h).
//
// Invariants:
// - result rows change only in finish_epoch() and flush(), which retract the old row and add the new one
// - RecordVersion decides which record is newer
// - a tombstone is retained until the watermark passes it, because another partition may still hold an older row of its key
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "weir/streams/operator.h"
#include "weir/streams/plan.h"
#include "weir/streams/record_version.h"

namespace weir::streams {

// Lets an Upsert whose result is a view store only the recent rows, and find the others in that view. Like a replay, it then
// keeps all tombstones.
struct UpsertResult {
  const Table* rows = nullptr;
  bool is_complete = false;  // set by the owner when `rows` has all changes so far
  // By partition, the latest time of a tombstone or a truncation, including those that the input skips.
  std::map<int64_t, TimestampUs> deleted_at = {};
  // The same for the skipped ones alone, and the offset below which the input of each partition has only current rows.
  std::map<int64_t, TimestampUs> skipped_deleted_at = {};
  std::vector<int64_t> skipped_ends = {};
  bool may_have_deleted_row = false;  // a skipped tombstone in another partition may be newer than a row
};

class Upsert final : public Operator {
 public:
  // `plan` is of kind kUpsert. The tables are named after `name`.
  Upsert(const PlanNode& plan, const std::string& name, UpsertResult* result = nullptr);
  Step change(size_t input, const Batch& delta, Output& out) override;
  Step finish_epoch(const Frontier& at, Output& out) override;
  std::vector<Table*> tables() override { return {&rows_, &tombstones_}; }
  Step flush(const Frontier& at, Output& out) override { return finish_epoch(at, out); }
  size_t pending_bytes() const override { return before_bytes_; }

 private:
  using Version = RecordVersion;  // also the row format of tombstones_
  static constexpr size_t kTombstonesBeforeSweep = 1024;

  Version version_of(std::string_view row) const;
  // Valid until the next call, or a change of the tables.
  std::optional<std::string_view> row_of(const std::string& key);
  void note_for_result(const Batch& delta, uint32_t row, const Version& version);
  void remember(const std::string& key, std::optional<std::string_view> row);
  // These three and sweep_tombstones() perform one step, and return false if more are needed.
  bool forget_published_rows();
  bool truncate(const Version& version);
  bool truncate_result(const Version& version);
  // Returns `row` with its unavailable values replaced by those of `previous`.
  std::string completed(std::string_view row, std::optional<std::string_view> previous, uint32_t index, Output& out) const;
  bool sweep_tombstones(TimestampUs watermark);

  SchemaPtr schema_;
  std::vector<size_t> key_;
  size_t partition_column_;  // _partition, followed by _offset and _timestamp
  UpsertResult* result_;     // usually null
  std::string buffer_;
  Table rows_;
  Table tombstones_;  // the versions of deleted keys, and under the empty key that of the last TRUNCATE
  size_t sweep_at_ = kTombstonesBeforeSweep;
  std::map<std::string, std::optional<std::string>> before_;  // rows as they were before this epoch, by key
  size_t before_bytes_ = 0;
  uint32_t next_row_ = 0;  // at which change() continues
  size_t next_range_ = 0;  // at which a truncation or a sweep continues
};

}  // namespace weir::streams
