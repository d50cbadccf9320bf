// The records of one source as rows, with what must be left out: records that are no rows, and event times that cannot be.
//
// Owner    the job's feed. Pure.
// Rules    - a record without a value (a tombstone) is no row; with a key, it is one of weight -1 that has the key's columns
//          - an event time more than kAheadMax after the record's own timestamp is a mistake: the record is left out and moves no
//            clock, or one event dated 2050 would end all windows
//          - a record with an unreadable field is skipped only for the parts that read that column, and a part sees NULL in the
//            columns that it does not read. The clocks follow every readable event time. So no part depends on the others
//          - a late row stays: windows take it as long as they are kept
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "weir/columnar/json/json_reader.h"
#include "weir/record/record.h"
#include "weir/streams/job/dataflow_status.h"
#include "weir/streams/lost_rows.h"
#include "weir/streams/plan.h"
#include "weir/streams/source/partition_watermark.h"

namespace weir::streams {

using columnar::Batch;

struct SourceCounts {
  uint64_t tombstones = 0;
  uint64_t bad_records = 0;     // skipped for at least one part
  std::string last_bad_record;  // "shop.events 3:4181020: field quantity: \"two\" is no integer"
};

// Records as they were read for all parts together. SourceRows::rows_for gives the share of one part.
struct SourceBatch {
  struct BadField {
    uint32_t row = 0;
    size_t column = 0;
    std::string reason;
  };
  Batch rows;
  std::vector<BadField> bad_fields;  // by row
  LostRows unreadable;               // records that gave no row
  uint32_t unreadable_at = 0;        // the number of rows before the last of them
};

class SourceRows {
 public:
  static constexpr int64_t kAheadMaxUs = int64_t{3600} * 1'000'000;

  // `wanted`: the columns that somebody reads, ascending.
  SourceRows(SourceDefinition definition, std::vector<size_t> wanted);

  const SourceDefinition& definition() const { return definition_; }
  // What is added next comes from this partition, whose clock has that number.
  void begin(PartitionIndex partition, size_t watermark_index);
  void add(const record::Record& record);
  bool is_full() const { return rows_.is_full(); }
  bool is_empty() const { return rows_.rows() == 0 && next_.unreadable.count == 0; }
  // The records so far; their event times move the clocks.
  SourceBatch take(SourceWatermark& watermarks);
  // The rows for a part that reads `columns`, which are ascending. `skipped` is set to the records that are skipped for it.
  Batch rows_for(const SourceBatch& batch, std::span<const size_t> columns, RowIssue& skipped);

  const SourceCounts& counts() const { return counts_; }

 private:
  // Rows that came from one partition, one after another.
  struct Run {
    PartitionIndex partition;
    size_t watermark_index;
    uint32_t first_row;
  };
  size_t hidden(HiddenColumn column) const { return definition_.declared + static_cast<size_t>(column); }
  Result<void> read_value(const record::Record& record);
  void add_hidden(const record::Record& record);
  // Adds event times that cannot be to the batch's bad fields.
  void advance_watermark(SourceBatch& batch, uint32_t begin, uint32_t end, PartitionWatermark& watermark) const;
  // The records that are skipped for a part that reads `columns`. `rows` gets the numbers of their rows, ascending.
  LostRows skipped_for(const SourceBatch& batch, std::span<const size_t> columns, std::vector<uint32_t>& rows) const;
  columnar::ColumnPtr nulls(size_t column, uint32_t rows);

  SourceDefinition definition_;
  std::vector<size_t> wanted_;
  bool wants_key_ = false;
  bool wants_headers_ = false;
  columnar::JsonReader reader_;
  columnar::BatchBuilder rows_;
  std::vector<Run> runs_;
  SourceBatch next_;                                // its rows are still in rows_
  std::vector<columnar::FieldError> field_errors_;  // of the current record
  std::vector<columnar::ColumnPtr> nulls_;          // by column, as they were needed last
  SourceCounts counts_;
};

}  // namespace weir::streams
