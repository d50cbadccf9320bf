#include "weir/console/topic/record_scan.h"

#include <algorithm>
#include <deque>
#include <tuple>

#include <fmt/format.h>

#include "weir/client/consumer.h"

namespace weir::console {
namespace {

constexpr Duration kWalkTimeMax = 10s;
constexpr Duration kPollTimeout = 100ms;  // how often the end of a range is checked while no records arrive
constexpr int64_t kStepMin = 8;           // the fewest offsets read from a partition at once

// The buffered records of a partition, and the range that remains to be read.
struct PartitionBuffer {
  std::deque<RecordPreview> records;  // in scan order
  OffsetRange left;
  int64_t step = 0;

  bool is_known() const { return !records.empty() || left.begin >= left.end; }
};
using PartitionBuffers = std::map<PartitionIndex, PartitionBuffer>;

DataPreview preview_of(std::optional<ByteView> bytes, const registry::RecordSchemas& schemas, size_t bytes_max) {
  DataPreview preview;
  if (!bytes) return preview;
  const std::optional<registry::DecodedData> decoded = schemas.decode(bytes);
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
  RecordScan(client::Cluster& cluster, registry::SchemaReader& schemas, std::string topic, bool is_backward, size_t bytes_max)
      : cluster_(cluster), schemas_(schemas), topic_(std::move(topic)), is_backward_(is_backward), bytes_max_(bytes_max) {
    client::ConsumerOptions options;
    options.wait_max = 100ms;
    options.partition_bytes_max = 256 << 10;
    options.prefetch_bytes = 1;
    options.reset = client::Start::Kind::kBeginning;  // if retention deleted a range, it is skipped
    consumer_.emplace(cluster, options);
  }

  Task<Result<ScannedRecords>> run(OffsetRanges spans, size_t limit) {
    const auto share = static_cast<int64_t>(limit / std::max<size_t>(spans.size(), 1));
    for (const auto& [partition, span] : spans) buffers_[partition] = {{}, span, std::max(kStepMin, share + share / 4)};
    const Result<void> scanned = co_await fill_up(limit);
    co_await consumer_->close();
    if (!scanned) co_return fail(scanned.error());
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
      WEIR_CO_CHECK(co_await read_missing());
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

  // Reads the next range of each partition whose buffer is empty.
  Task<Result<void>> read_missing() {
    std::map<PartitionIndex, OffsetRange> wanted;
    for (auto& [partition, buffer] : buffers_) {
      if (buffer.is_known()) continue;
      OffsetRange& left = buffer.left;
      OffsetRange part = left;
      if (is_backward_)
        left.end = part.begin = Offset(std::max(left.begin.value(), left.end.value() - buffer.step));
      else
        left.begin = part.end = Offset(std::min(left.end.value(), left.begin.value() + buffer.step));
      buffer.step *= 2;  // compaction may have emptied a range
      wanted.emplace(partition, part);
      consumer_->assign(topic_, partition, {.kind = client::Start::Kind::kOffset, .value = part.begin.value()});
    }
    const Deadline deadline = Deadline::at(cluster_.environment().executor.now() + kWalkTimeMax);
    while (!wanted.empty()) {
      if (cluster_.environment().executor.now() >= deadline.when) {
        co_return fail(ErrorCode::kDeadlineExceeded,
                       fmt::format("timed out reading partition {} of topic \"{}\"", wanted.begin()->first, topic_));
      }
      const client::Patience patience{Deadline::at(cluster_.environment().executor.now() + kPollTimeout), {}};
      WEIR_CO_TRY(const std::optional<client::ConsumedBatch> batch, co_await consumer_->poll(patience));
      if (batch) {
        const registry::RecordSchemas schemas =
            co_await registry::RecordSchemas::find(&schemas_, batch->records, schema_patience_);
        co_await take(*batch, schemas, wanted);
      }
      std::erase_if(wanted, [&](const auto& one) {
        const std::optional<Offset> position = consumer_->position(topic_, one.first);
        // Transaction markers and compacted offsets yield no records.
        const bool is_read = (position && *position >= one.second.end) || consumer_->end_heard(topic_, one.first);
        if (is_read) consumer_->unassign(topic_, one.first);
        return is_read;
      });
    }
    co_return Result<void>();
  }

  Task<void> take(const client::ConsumedBatch& batch, const registry::RecordSchemas& schemas,
                  const std::map<PartitionIndex, OffsetRange>& wanted) {
    const auto span = wanted.find(batch.partition);
    if (span == wanted.end()) co_return;
    std::deque<RecordPreview>& records = buffers_.at(batch.partition).records;
    for (const record::Record& record : batch.records) {
      if (record.offset < span->second.begin || record.offset >= span->second.end) continue;
      RecordPreview preview = co_await preview_record(cluster_.environment(), batch.partition, record, schemas, bytes_max_);
      if (is_backward_)
        records.push_front(std::move(preview));
      else
        records.push_back(std::move(preview));
    }
  }

  client::Cluster& cluster_;
  registry::SchemaReader& schemas_;
  // Ends before the scan does, so that records are listed even if their schemas are unavailable.
  client::Patience schema_patience_{Deadline::at(cluster_.environment().executor.now() + kWalkTimeMax / 2), {}};
  std::string topic_;
  bool is_backward_;
  size_t bytes_max_;
  std::optional<client::Consumer> consumer_;
  PartitionBuffers buffers_;
  ScannedRecords found_;
};

Task<Result<ScannedRecords>> scan_records(client::Cluster* cluster, registry::SchemaReader* schemas, std::string topic,
                                          OffsetRanges spans, size_t limit, bool is_backward, size_t bytes_max) {
  RecordScan scan(*cluster, *schemas, std::move(topic), is_backward, bytes_max);
  co_return co_await scan.run(std::move(spans), limit);
}

}  // namespace

Task<RecordPreview> preview_record(runtime::Environment& environment, PartitionIndex partition, const record::Record& record,
                                   const registry::RecordSchemas& schemas, size_t bytes_max) {
  const auto preview = [&] {
    return RecordPreview{.partition = partition,
                         .offset = record.offset,
                         .time = record.timestamp,
                         .key = preview_of(record.key, schemas, bytes_max),
                         .value = preview_of(record.value, schemas, bytes_max),
                         .bytes = record.value ? record.value->size() : 0};
  };
  if (schemas.empty()) co_return preview();
  co_return co_await environment.offload.run(environment.executor, preview);
}

Task<Result<ScannedRecords>> scan_backward(client::Cluster* cluster, registry::SchemaReader* schemas, std::string topic,
                                           OffsetRanges spans, size_t limit, size_t bytes_max) {
  return scan_records(cluster, schemas, std::move(topic), std::move(spans), limit, true, bytes_max);
}

Task<Result<ScannedRecords>> scan_forward(client::Cluster* cluster, registry::SchemaReader* schemas, std::string topic,
                                          OffsetRanges spans, size_t limit) {
  return scan_records(cluster, schemas, std::move(topic), std::move(spans), limit, false, kPreviewBytes);
}

}  // namespace weir::console
