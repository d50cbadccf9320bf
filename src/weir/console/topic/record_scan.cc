#include "weir/console/topic/record_scan.h"

#include <algorithm>
#include <deque>
#include <tuple>

namespace weir::console {
namespace {

constexpr Duration kWalkTimeMax = 10s;
constexpr int64_t kStepMin = 8;  // the fewest offsets read from a partition at once

// The buffered records of a partition, and the range that remains to be read.
struct PartitionBuffer {
  std::deque<RecordPreview> records;  // in scan order
  OffsetRange left;
  int64_t step = 0;

  bool is_known() const { return !records.empty() || left.begin >= left.end; }
};
using PartitionBuffers = std::map<PartitionIndex, PartitionBuffer>;

DataPreview preview_of(std::optional<ByteView> bytes, const VisitedRecord& visited, size_t bytes_max) {
  DataPreview preview;
  if (!bytes) return preview;
  const std::optional<registry::DecodedData> decoded = visited.decode(bytes);
  if (decoded) preview.schema_id = decoded->schema_id;
  if (decoded && decoded->json) bytes = as_bytes(*decoded->json);
  if (decoded && !decoded->json) preview.decode_error = decoded->json.error().message();
  size_t size = std::min(bytes->size(), bytes_max);
  const auto is_within_character = [&] { return (static_cast<uint8_t>((*bytes)[size]) & 0xC0) == 0x80; };
  while (size > 0 && size < bytes->size() && is_within_character()) --size;
  preview.text = std::string(as_text(bytes->first(size)));
  return preview;
}

class RecordScan {
 public:
  // The last read may start just before kWalkTimeMax. Records are listed even if their schemas are unavailable.
  RecordScan(RecordSource source, std::string topic, bool is_backward, size_t bytes_max)
      : cluster_(source.cluster),
        reader_(source, std::move(topic), 2 * kWalkTimeMax, kWalkTimeMax / 2),
        is_backward_(is_backward),
        bytes_max_(bytes_max) {}

  Task<Result<ScannedRecords>> run(OffsetRanges spans, size_t limit) {
    const auto share = static_cast<int64_t>(limit / std::max<size_t>(spans.size(), 1));
    for (const auto& [partition, span] : spans) buffers_[partition] = {{}, span, std::max(kStepMin, share + share / 4)};
    WEIR_CO_CHECK(co_await fill_up(limit));
    for (const auto& [partition, buffer] : buffers_) {
      const bool has_more = !buffer.records.empty();
      const int64_t first = has_more ? buffer.records.front().offset.value() : 0;
      if (is_backward_)
        found_.next[partition] = has_more ? Offset(first + 1) : buffer.left.end;
      else
        found_.next[partition] = has_more ? Offset(first) : buffer.left.begin;
      if (has_more || buffer.left.begin < buffer.left.end) found_.is_exhausted = false;
    }
    co_return std::move(found_);
  }

 private:
  Task<Result<void>> fill_up(size_t limit) {
    const MonoTime until = cluster_.environment().executor.now() + kWalkTimeMax;
    while (found_.records.size() < limit) {
      if (cluster_.environment().executor.now() >= until) break;  // return a partial page
      WEIR_CO_CHECK(co_await read_missing(limit - found_.records.size() + 1));
      if (!std::ranges::all_of(buffers_, [](const auto& one) { return one.second.is_known(); })) continue;
      PartitionBuffer* const next = next_buffer();
      if (next == nullptr) break;
      found_.records.push_back(std::move(next->records.front()));
      next->records.pop_front();
    }
    co_return Result<void>();
  }

  PartitionBuffer* next_buffer() {
    const auto place = [](const RecordPreview& record) { return std::tuple(record.time, record.partition, record.offset); };
    PartitionBuffer* best = nullptr;
    for (auto& [partition, buffer] : buffers_) {
      if (buffer.records.empty()) continue;
      const bool is_first = best == nullptr || (is_backward_ ? place(buffer.records.front()) > place(best->records.front())
                                                             : place(buffer.records.front()) < place(best->records.front()));
      if (is_first) best = &buffer;
    }
    return best;
  }

  // Reads the next range of each partition whose buffer is empty, and keeps `count` of its records. The page takes fewer, so the
  // cursor never passes a record that was dropped.
  Task<Result<void>> read_missing(size_t count) {
    for (auto& [partition, buffer] : buffers_) {
      if (buffer.is_known()) continue;
      OffsetRange& left = buffer.left;
      OffsetRange part = left;
      if (is_backward_)
        left.end = part.begin = Offset(std::max(left.begin.value(), left.end.value() - buffer.step));
      else
        left.begin = part.end = Offset(std::min(left.end.value(), left.begin.value() + buffer.step));
      buffer.step *= 2;  // compaction may have emptied a range
      const RecordSelection selection{partition, part, count, is_backward_};
      std::deque<RecordPreview>& records = buffer.records;
      const auto keep = [&](const VisitedRecord& visited) {
        records.insert(is_backward_ ? records.begin() : records.end(), preview_record(selection.partition, visited, bytes_max_));
        if (records.size() > count) records.pop_back();
        return Result<void>();
      };
      WEIR_CO_CHECK(co_await reader_.read(selection, keep));
    }
    co_return Result<void>();
  }

  client::Cluster& cluster_;
  RecordReader reader_;
  bool is_backward_;
  size_t bytes_max_;
  PartitionBuffers buffers_;
  ScannedRecords found_;
};

Task<Result<ScannedRecords>> scan_records(RecordSource source, std::string topic, OffsetRanges spans, size_t limit,
                                          bool is_backward, size_t bytes_max) {
  RecordScan scan(source, std::move(topic), is_backward, bytes_max);
  co_return co_await scan.run(std::move(spans), limit);
}

}  // namespace

RecordPreview preview_record(PartitionIndex partition, const VisitedRecord& visited, size_t bytes_max) {
  const record::Record& record = visited.record;
  return {.partition = partition,
          .offset = record.offset,
          .time = record.timestamp,
          .key = preview_of(record.key, visited, bytes_max),
          .value = preview_of(record.value, visited, bytes_max),
          .bytes = record.value ? record.value->size() : 0,
          .error = visited.error != nullptr ? visited.error->message() : ""};
}

Task<Result<ScannedRecords>> scan_backward(RecordSource source, std::string topic, OffsetRanges spans, size_t limit,
                                           size_t bytes_max) {
  return scan_records(source, std::move(topic), std::move(spans), limit, true, bytes_max);
}

Task<Result<ScannedRecords>> scan_forward(RecordSource source, std::string topic, OffsetRanges spans, size_t limit) {
  return scan_records(source, std::move(topic), std::move(spans), limit, false, kPreviewBytes);
}

}  // namespace weir::console
