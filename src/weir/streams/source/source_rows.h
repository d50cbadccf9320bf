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

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "weir/record/record.h"
#include "weir/streams/job/dataflow_status.h"
#include "weir/streams/lost_rows.h"
#include "weir/streams/plan.h"
#include "weir/streams/source/partition_watermark.h"
#include "weir/streams/source/row_decoder.h"
#include "weir/streams/source/source_batch.h"

namespace weir::streams {

using columnar::Batch;

struct SourceCounts {
  uint64_t tombstones = 0;
  uint64_t bad_records = 0;     // skipped for at least one part
  std::string last_bad_record;  // "shop.events 3:4181020: field quantity: \"two\" is no integer"
};

class SourceRows {
 public:
  // `wanted`: the columns that somebody reads, ascending.
  SourceRows(SourceDefinition definition, std::vector<size_t> wanted);

  const SourceDefinition& definition() const { return definition_; }
  // What is added next comes from this partition, whose clock has that number.
  void begin(PartitionIndex partition, size_t watermark_index);
  // Decodes records until the batch is full, and returns how many it consumed. The batch must not be full already.
  size_t add(std::span<const record::Record> records);
  bool is_full() const { return builder_.is_full(); }
  bool is_empty() const { return builder_.is_empty(); }
  // The records so far; their event times move the clocks.
  SourceBatch take(SourceWatermark& watermarks);
  // The rows for a part that reads `columns`, which are ascending. `skipped` is set to the records that are skipped for it.
  Batch rows_for(const SourceBatch& batch, std::span<const size_t> columns, RowIssue& skipped);

  const SourceCounts& counts() const { return counts_; }

 private:
  // Rows that came from one partition, one after another.
  struct Run {
    size_t watermark_index;
    uint32_t first_row;
  };
  size_t hidden(HiddenColumn column) const { return definition_.declared + static_cast<size_t>(column); }
  // Adds event times that cannot be to the batch's bad fields.
  void advance_watermark(SourceBatch& batch, uint32_t begin, uint32_t end, PartitionWatermark& watermark) const;
  // The records that are skipped for a part that reads `columns`. `rows` gets the numbers of their rows, ascending.
  LostRows skipped_for(const SourceBatch& batch, std::span<const size_t> columns, std::vector<uint32_t>& rows) const;
  columnar::ColumnPtr nulls(size_t column, uint32_t rows);

  SourceDefinition definition_;
  std::vector<size_t> wanted_;
  std::unique_ptr<RowDecoder> decoder_;
  SourceBatchBuilder builder_;
  std::vector<Run> runs_;
  std::vector<columnar::ColumnPtr> nulls_;  // by column, as they were needed last
  SourceCounts counts_;
};

}  // namespace weir::streams
