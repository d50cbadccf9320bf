#include "weir/streams/source/chunk_split.h"

#include <algorithm>
#include <memory>
#include <vector>

namespace weir::streams {
namespace {

class ChunkPart {
 public:
  ChunkPart(const DecodedChunk& whole, const EndOffsets& ends, bool is_first) : whole_(whole), ends_(ends), is_first_(is_first) {
    for (DecodedChunk::Range range : whole.ranges) {
      const Offset end = end_offset_of(ends, range.partition);
      if (is_first)
        range.after.next = std::min(range.after.next, end);
      else
        range.first = std::max(range.first, end);
      if (range.first < range.after.next) part_.ranges.push_back(range);
    }
    for (const DecodedChunk::Rows& rows : whole.rows) add_rows(rows);
  }
  std::shared_ptr<DecodedChunk> take() { return std::make_shared<DecodedChunk>(std::move(part_)); }

 private:
  bool has(RecordPosition record) const { return (record.offset < end_offset_of(ends_, record.partition)) == is_first_; }

  void add_rows(const DecodedChunk::Rows& all) {
    DecodedChunk::Rows rows{.decoding = all.decoding, .tombstones = is_first_ ? all.tombstones : 0};
    const size_t declared = all.decoding->rows.definition().declared;
    size_t records = 0;
    for (const SourceBatch& batch : all.batches) {
      const auto hidden = [&](HiddenColumn column) { return batch.rows.columns[declared + static_cast<size_t>(column)].get(); };
      std::vector<uint32_t> kept;
      for (uint32_t row = 0; row < batch.rows.rows; ++row) {
        const PartitionIndex partition(hidden(HiddenColumn::kPartition)->get<int32_t>(row));
        if (has({partition, Offset(hidden(HiddenColumn::kOffset)->get<int64_t>(row))})) kept.push_back(row);
      }
      const Batch& picked = rows.batches.emplace_back(part_of(batch, kept)).rows;
      records += kept.size() + static_cast<size_t>(rows.batches.back().unreadable.count);
      for (const EventTime& time : all.times) {
        if (time.record_times.get() == hidden(HiddenColumn::kTimestamp)) add_time(time, kept, picked, rows);
      }
    }
    part_.records = std::max(part_.records, records);
    part_.rows.push_back(std::move(rows));
  }

  static uint32_t kept_before(const std::vector<uint32_t>& kept, uint32_t row) {
    return static_cast<uint32_t>(std::ranges::lower_bound(kept, row) - kept.begin());
  }

  // Unreadable records are counted with the last of them.
  SourceBatch part_of(const SourceBatch& batch, const std::vector<uint32_t>& kept) const {
    SourceBatch part{
        .rows = pick(batch.rows, kept), .unreadable_at = kept_before(kept, batch.unreadable_at), .doubt = batch.doubt};
    if (batch.unreadable.record && has(*batch.unreadable.record)) part.unreadable = batch.unreadable;
    for (const SourceBatch::BadField& field : batch.bad_fields) {
      if (std::ranges::binary_search(kept, field.row))
        part.bad_fields.push_back({kept_before(kept, field.row), field.column, field.reason});
    }
    return part;
  }

  void add_time(const EventTime& time, const std::vector<uint32_t>& kept, const Batch& picked, DecodedChunk::Rows& rows) const {
    const auto range =
        std::ranges::find(part_.ranges, whole_.ranges[time.watermark_index].partition, &DecodedChunk::Range::partition);
    if (range == part_.ranges.end()) return;
    const SourceDefinition& source = rows.decoding->rows.definition();
    const size_t stamps = source.declared + static_cast<size_t>(HiddenColumn::kTimestamp);
    rows.times.push_back({static_cast<size_t>(range - part_.ranges.begin()), picked.columns[source.time_column.value_or(stamps)],
                          picked.columns[stamps], kept_before(kept, time.begin), kept_before(kept, time.end)});
  }

  const DecodedChunk& whole_;
  const EndOffsets& ends_;
  bool is_first_;
  DecodedChunk part_;
};

}  // namespace

std::pair<DecodedChunkPtr, DecodedChunkPtr> split_chunk(const DecodedChunk& chunk, const EndOffsets& ends) {
  const std::shared_ptr<DecodedChunk> first = ChunkPart(chunk, ends, true).take();
  const std::shared_ptr<DecodedChunk> rest = ChunkPart(chunk, ends, false).take();
  const size_t records = std::max<size_t>(chunk.records, 1);
  first->record_bytes = chunk.record_bytes * first->records / records;
  first->memory_bytes = chunk.memory_bytes * first->records / records;
  rest->records = std::max(rest->records, chunk.records - first->records);
  rest->record_bytes = chunk.record_bytes - first->record_bytes;
  rest->memory_bytes = chunk.memory_bytes - first->memory_bytes;
  return {first, rest};
}

}  // namespace weir::streams
