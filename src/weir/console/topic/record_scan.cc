#include "weir/console/topic/record_scan.h"

#include <algorithm>
#include <deque>
#include <ranges>
#include <tuple>

#include "weir/base/utf8.h"
#include "weir/console/topic/record_filter.h"
#include "weir/schema/value_text.h"

namespace weir::console {
namespace {

constexpr Duration kWalkTimeMax = 10s;
constexpr int64_t kStepMin = 8;           // the fewest offsets read from a partition at once
constexpr Duration kSearchPageTime = 1s;  // once every partition has been read
constexpr Duration kSearchStepTime = 250ms;
constexpr int64_t kSearchStepFirst = 64;
constexpr int64_t kSearchStepMax = 1 << 16;
constexpr int64_t kTimestampScanOffsetsMax = 10'000;
constexpr size_t kTimestampScanBytesMax = 16 << 20;
constexpr Duration kTimestampScanTime = 2s;

// The buffered records of a partition, and the range that remains to be read.
struct PartitionBuffer {
  std::deque<RecordPreview> records;  // in scan order
  OffsetRange left;
  int64_t step = 0;
  // With a filter:
  std::optional<TimestampMs> reached = {};  // the time of the last searched record in scan order
  std::vector<Offset> searched = {};
  std::vector<Offset> skipped = {};
  std::optional<SkippedRecord> first_skipped = {};  // in scan order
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
  const auto is_within_character = [&] { return is_utf8_continuation(static_cast<char>((*bytes)[size])); };
  while (size > 0 && size < bytes->size() && is_within_character()) --size;
  preview.text = std::string(as_text(bytes->first(size)));
  return preview;
}

// A name with periods is a path, unless a field has that name.
std::optional<std::string> preview_field(RecordFields& record, const std::string& name, size_t bytes_max) {
  std::optional<FieldValue> value = record.find({&name, 1});
  if (!value && name.contains('.')) {
    std::vector<std::string> path;
    for (const auto part : std::views::split(name, '.')) path.emplace_back(part.begin(), part.end());
    value = record.find(path);
  }
  if (!value || value->kind == FieldValue::Kind::kNull) return std::nullopt;
  return schema::shortened(value->text, bytes_max);
}

class RecordScan {
 public:
  // The last read may start just before kWalkTimeMax. Records are listed even if their schemas are unavailable.
  RecordScan(RecordSource source, std::string topic, ScanOptions options)
      : executor_(source.cluster.environment().executor),
        source_(source),
        reader_(source, std::move(topic), 2 * kWalkTimeMax, kWalkTimeMax / 2),
        options_(std::move(options)) {}

  Task<Result<ScannedRecords>> run(OffsetRanges spans) {
    const auto share = static_cast<int64_t>(options_.limit / std::max<size_t>(spans.size(), 1));
    const int64_t step = is_search() ? kSearchStepFirst : std::max(kStepMin, share + share / 4);
    for (const auto& [partition, span] : spans) buffers_[partition] = {{}, span, step};
    WEIR_CO_CHECK(co_await fill_up());
    for (const auto& [partition, buffer] : buffers_) add_cursor(partition, buffer);
    co_return std::move(found_);
  }

 private:
  bool is_search() const { return options_.filter != nullptr; }

  Task<Result<void>> fill_up() {
    const MonoTime began = executor_.now();
    bool can_read = true;
    while (found_.records.size() < options_.limit) {
      const auto next = next_buffer(can_read);
      if (next == buffers_.end()) break;
      PartitionBuffer& buffer = next->second;
      if (!buffer.records.empty()) {
        found_.records.push_back(std::move(buffer.records.front()));
        buffer.records.pop_front();
      } else if (executor_.now() < began + (buffer.reached ? kSearchPageTime : kWalkTimeMax)) {
        WEIR_CO_CHECK(co_await read_step(next->first, buffer));
      } else if (is_search()) {
        can_read = false;  // the buffered matches are returned, so that the cursor passes them
      } else {
        break;  // return a partial page
      }
    }
    co_return Result<void>();
  }

  // The partition whose record is next, or that must be read to find out.
  PartitionBuffers::iterator next_buffer(bool can_read) {
    const auto place = [](PartitionBuffers::iterator one) {
      return std::tuple(one->second.records.empty() ? *one->second.reached : one->second.records.front().time, one->first);
    };
    auto best = buffers_.end();
    for (auto one = buffers_.begin(); one != buffers_.end(); ++one) {
      const PartitionBuffer& buffer = one->second;
      if (buffer.records.empty() && (!can_read || buffer.left.begin >= buffer.left.end)) continue;
      if (buffer.records.empty() && !buffer.reached) return one;
      if (best == buffers_.end() || (place(one) > place(best)) == options_.is_backward) best = one;
    }
    return best;
  }

  // Reads the next range of a partition. It keeps one record more than the page can take, so the cursor never passes a record
  // that was dropped.
  Task<Result<void>> read_step(PartitionIndex partition, PartitionBuffer& buffer) {
    const size_t count = options_.limit - found_.records.size() + 1;
    OffsetRange& left = buffer.left;
    OffsetRange part = left;
    if (options_.is_backward)
      left.end = part.begin = Offset(std::max(left.begin.value(), left.end.value() - buffer.step));
    else
      left.begin = part.end = Offset(std::min(left.end.value(), left.begin.value() + buffer.step));
    const RecordSelection selection{partition, part, is_search() ? static_cast<size_t>(buffer.step) : count, options_.is_backward,
                                    is_search() || !options_.fields.empty()};
    const size_t searched_before = buffer.searched.size();
    std::deque<RecordPreview>& records = buffer.records;
    const auto keep = [&](const VisitedRecord& visited) {
      if (is_search()) {
        if (!options_.is_backward || buffer.searched.size() == searched_before) buffer.reached = visited.record.timestamp;
        if (!matches(partition, visited, buffer)) return Result<void>();
      }
      records.insert(options_.is_backward ? records.begin() : records.end(), preview(partition, visited));
      if (records.size() > count) records.pop_back();
      return Result<void>();
    };
    runtime::FairSemaphore::Permit permit;
    if (is_search()) {
      WEIR_CO_TRY(permit, co_await source_.budget.searches().acquire(&executor_, source_.user, source_.stop,
                                                                     Deadline::at(executor_.now() + 2 * kWalkTimeMax)));
    }
    const MonoTime slow_at = executor_.now() + kSearchStepTime;
    WEIR_CO_CHECK(co_await reader_.read(selection, keep));
    if (!is_search())
      buffer.step *= 2;  // compaction may have emptied a range
    else if (executor_.now() < slow_at)
      buffer.step = std::min(buffer.step * 4, kSearchStepMax);
    co_return Result<void>();
  }

  bool matches(PartitionIndex partition, const VisitedRecord& visited, PartitionBuffer& buffer) const {
    const Offset offset = visited.record.offset;
    buffer.searched.push_back(offset);
    const Result<bool> is_match = options_.filter->matches(partition, visited);
    if (is_match.has_value()) return *is_match;
    buffer.skipped.push_back(offset);
    if (!buffer.first_skipped || (options_.is_backward && offset > buffer.first_skipped->offset))
      buffer.first_skipped = {partition, offset, schema::shortened(is_match.error().message(), kPreviewBytes)};
    return false;
  }

  RecordPreview preview(PartitionIndex partition, const VisitedRecord& visited) const {
    RecordPreview preview = preview_record(partition, visited, options_.bytes_max);
    if (visited.record.headers.count() > kRecordHeadersMax) return preview;
    RecordFields record(partition, visited);
    for (const std::string& name : options_.fields) preview.fields.push_back(preview_field(record, name, options_.bytes_max));
    return preview;
  }

  void add_cursor(PartitionIndex partition, const PartitionBuffer& buffer) {
    Offset next = options_.is_backward ? buffer.left.end : buffer.left.begin;
    if (!buffer.records.empty()) next = Offset(buffer.records.front().offset.value() + (options_.is_backward ? 1 : 0));
    found_.next[partition] = next;
    if (!buffer.records.empty() || buffer.left.begin < buffer.left.end) found_.is_exhausted = false;
    const auto is_passed = [&](Offset offset) { return (offset >= next) == options_.is_backward; };
    found_.searched += static_cast<size_t>(std::ranges::count_if(buffer.searched, is_passed));
    found_.skipped += static_cast<size_t>(std::ranges::count_if(buffer.skipped, is_passed));
    if (found_.skipped > 0 && !found_.first_skipped) found_.first_skipped = buffer.first_skipped;
  }

  runtime::Executor& executor_;
  RecordSource source_;
  RecordReader reader_;
  ScanOptions options_;
  PartitionBuffers buffers_;
  ScannedRecords found_;
};

}  // namespace

RecordPreview preview_record(PartitionIndex partition, const VisitedRecord& visited, size_t bytes_max) {
  const record::Record& record = visited.record;
  return {.partition = partition,
          .offset = record.offset,
          .time = record.timestamp,
          .key = preview_of(record.key, visited, bytes_max),
          .value = preview_of(record.value, visited, bytes_max),
          .bytes = record.value ? record.value->size() : 0,
          .error = visited.error != nullptr ? visited.error->message() : "",
          .transaction = visited.transaction};
}

Task<Result<std::vector<TimestampMs>>> scan_timestamps(RecordSource source, std::string topic, OffsetRanges spans) {
  int64_t offsets = 0;
  for (const auto& [partition, span] : spans) offsets += span.end.value() - span.begin.value();
  if (offsets > kTimestampScanOffsetsMax) co_return fail(ErrorCode::kOutputTooLarge);
  std::vector<TimestampMs> times;
  size_t bytes = 0;
  const auto keep = [&](const VisitedRecord& visited) -> Result<void> {
    bytes += visited.record.value.value_or(ByteView()).size();
    if (visited.error != nullptr || bytes > kTimestampScanBytesMax) return fail(ErrorCode::kOutputTooLarge);
    if (visited.record.timestamp >= 0) times.push_back(visited.record.timestamp);
    return {};
  };
  RecordReader reader(source, std::move(topic), kTimestampScanTime, kTimestampScanTime);
  for (const auto& [partition, span] : spans) {
    const RecordSelection selection{
        .partition = partition, .range = span, .count = kTimestampScanOffsetsMax, .needs_schemas = false};
    WEIR_CO_CHECK(co_await reader.read(selection, keep));
  }
  std::ranges::sort(times);
  co_return times;
}

Task<Result<ScannedRecords>> scan_records(RecordSource source, std::string topic, OffsetRanges spans, ScanOptions options) {
  RecordScan scan(source, std::move(topic), std::move(options));
  co_return co_await scan.run(std::move(spans));
}

}  // namespace weir::console
