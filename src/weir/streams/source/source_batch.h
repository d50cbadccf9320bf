// A batch of decoded records of one source, and its builder. The builder does the work that is the same for every record format:
// tombstones, hidden columns, and the accounting of records and fields that cannot be decoded.
//
// Owner: SourceRows. A RowDecoder borrows the builder for one call. Performs no I/O.
//
// Invariants: between two calls, all columns of the builder have the same number of rows.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "weir/base/error.h"
#include "weir/columnar/batch.h"
#include "weir/columnar/json/json_reader.h"
#include "weir/record/record.h"
#include "weir/streams/dropped_rows.h"
#include "weir/streams/plan.h"

namespace weir::streams {

// Records decoded once for all dataflows of a job. SourceRows::rows_for derives the rows of one dataflow.
struct SourceBatch {
  // In place of a column: only the key of the record could be read.
  static constexpr size_t kWholeValue = SIZE_MAX;
  struct BadField {
    uint32_t row = 0;
    size_t column = 0;
    std::string reason;
  };
  struct BadRecord {
    RecordPosition position;
    std::string reason;
  };
  struct Doubt {  // a check that a change event fails, although it is read (decode/event_check.h)
    size_t column = kWholeValue;
    std::string_view reason;  // a literal; empty if it fails none
  };
  columnar::Batch rows;
  std::vector<BadField> bad_fields;  // ordered by row
  DroppedRows unreadable;            // records that produced no row
  uint32_t unreadable_at = 0;        // the number of rows before the last such record
  // Only for a source with an ErrorPolicy.
  std::vector<BadRecord> bad_records;  // unreadable or with a bad field; ordered by partition and offset
  columnar::Batch dead_letters;        // see dead_letters_of()
  std::optional<Doubt> doubt = {};     // of the last change event
};

class SourceBatchBuilder {
 public:
  // `used_columns` lists the columns that any dataflow reads, in ascending order.
  SourceBatchBuilder(const SourceDefinition& source, std::span<const size_t> used_columns);

  // Sets the partition of the records that are added next.
  void set_partition(PartitionIndex partition) { partition_ = partition; }
  PartitionIndex partition() const { return partition_; }

  // Adds records until the batch is full, and returns how many it consumed. For each record that becomes a row,
  // `decode(record, rows, field_errors)` appends one value to every declared column, or appends nothing and returns an error.
  template <typename Decode>
  size_t add_each(std::span<const record::Record> records, Decode decode) {
    size_t count = 0;
    for (; count < records.size() && !is_full(); ++count) {
      const record::Record& record = records[count];
      if (!record.value) ++tombstones_;
      if (!record.value && !tombstones_are_rows_) continue;
      field_errors_.clear();
      weight_ = record.value ? 1 : -1;
      const Result<void> decoded = decode(record, rows_, field_errors_);
      if (!decoded)
        add_unreadable(record, decoded.error(), decode);
      else if (weight_ != 0)
        end_row(record);
    }
    return count;
  }

  // Called by `decode` for a record that is not what its value or tombstone suggests. With 0, it appends nothing.
  void set_weight(int64_t weight) { weight_ = weight; }
  void set_doubt(SourceBatch::Doubt doubt) { next_.doubt = doubt; }

  uint32_t rows() const { return rows_.rows(); }
  bool is_full() const { return is_ended_ || rows_.is_full(); }
  // Called by `decode` to make the batch full after the current record.
  void end_batch() { is_ended_ = true; }
  bool is_empty() const { return rows_.rows() == 0 && next_.unreadable.count == 0; }
  // The number of tombstones since construction.
  uint64_t tombstones() const { return tombstones_; }
  // Returns the batch and starts an empty one.
  SourceBatch finish();

 private:
  size_t hidden(HiddenColumn column) const { return declared_ + static_cast<size_t>(column); }
  void end_row(const record::Record& record);
  void skip(const record::Record& record, const Error& error);
  // With a valid key, the record becomes a row that every dataflow skips, which shows that the key exists.
  template <typename Decode>
  [[gnu::cold]] void add_unreadable(const record::Record& record, const Error& error, Decode& decode) {
    record::Record key_only = record;
    key_only.value.reset();
    weight_ = -1;
    if (!tombstones_are_rows_ || !record.key || !record.value || !decode(key_only, rows_, field_errors_) || weight_ == 0) {
      skip(record, error);
      return;
    }
    field_errors_.clear();
    next_.bad_fields.push_back({rows_.rows(), SourceBatch::kWholeValue, error.message()});
    weight_ = 1;
    end_row(record);
  }

  size_t declared_;
  bool tombstones_are_rows_;
  bool lists_bad_records_;
  bool reads_key_;
  bool reads_headers_;
  PartitionIndex partition_;
  columnar::BatchBuilder rows_;
  SourceBatch next_;                                // the batch being built; its rows are still in rows_
  std::vector<columnar::FieldError> field_errors_;  // the errors in the current record
  int64_t weight_ = 1;                              // of the current record
  uint64_t tombstones_ = 0;
  bool is_ended_ = false;
};

// An event time that exceeds the record's timestamp by more than this is invalid.
inline constexpr int64_t kEventTimeAheadMaxUs = int64_t{3600} * 1'000'000;
// Whether that limit does not apply. Skipping a record would lose an INSERT, or leave the previous row of its key in place.
inline bool keeps_future_rows(const SourceDefinition& source) {
  return source.time_column && (source.is_table || !source.key.empty());
}

}  // namespace weir::streams
