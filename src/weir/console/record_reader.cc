#include "weir/console/record_reader.h"

#include <algorithm>
#include <atomic>
#include <deque>
#include <utility>

#include <fmt/format.h>

#include "weir/admin/transaction_outcomes.h"
#include "weir/client/admin.h"
#include "weir/client/fetch_session.h"
#include "weir/client/reaction.h"
#include "weir/record/batches.h"

namespace weir::console {
namespace {

constexpr int32_t kRecordFetchBytes = 256 << 10;  // the first batch is returned whatever its size
constexpr size_t kInlineBytesMax = 64 << 10;      // of a batch or record that is processed on the event loop

// Tells the offload thread to return after the current record.
struct VisitSliceTimer final : runtime::Timer {
  void on_fire() override { has_fired = true; }
  std::atomic<bool> has_fired = false;
};

// Whether a read_committed Fetch has withheld the record at `offset`.
bool is_unstable_offset(const protocol::FetchResponse& response, Offset offset) {
  if (response.responses.empty() || response.responses.front().partitions.empty()) return false;
  const auto& data = response.responses.front().partitions.front();
  return data.last_stable_offset != kNoOffset && data.last_stable_offset <= offset && offset < data.high_watermark;
}

size_t stored_bytes_of(const record::Record& record) {
  return record.key.value_or(ByteView()).size() + record.value.value_or(ByteView()).size() + record.headers.bytes().size();
}

// Errors: kOutputTooLarge if the batch has more than `bytes_max` without compression.
Result<std::vector<record::Record>> select_records(const record::BatchView& batch, const RecordSelection& selection,
                                                   size_t bytes_max, Bytes& scratch) {
  if (batch.body().size() > bytes_max) return fail(ErrorCode::kOutputTooLarge);
  if (!batch.crc_matches())
    return fail(ErrorCode::kCorruptMessage, fmt::format("checksum mismatch in the batch at offset {}", batch.base_offset()));
  codec::Codecs codecs;
  WEIR_TRY(record::Records records, record::Records::open(batch, codecs, bytes_max, scratch));
  std::deque<record::Record> selected;
  while (selection.takes_last || selected.size() < selection.count) {
    WEIR_TRY(const std::optional<record::Record> one, records.next());
    if (!one || one->offset >= selection.range.end) break;
    if (one->offset >= selection.range.begin) selected.push_back(*one);
    if (selected.size() > selection.count) selected.pop_front();
  }
  return std::vector<record::Record>(selected.begin(), selected.end());
}

// Empty records with the offsets of a batch that is not read.
std::vector<record::Record> select_placeholders(const record::BatchView& batch, const RecordSelection& selection) {
  const int64_t begin = std::max(batch.base_offset(), selection.range.begin).value();
  const int64_t end = std::min(batch.last_offset().next(), selection.range.end).value();
  const int64_t count = std::min(end - begin, static_cast<int64_t>(selection.count));
  std::vector<record::Record> records;
  for (int64_t i = 0; i < count; ++i) {
    records.emplace_back().offset = Offset((selection.takes_last ? end - count : begin) + i);
    records.back().timestamp = batch.max_timestamp();
  }
  return records;
}

protocol::FetchRequest record_fetch_request(const std::string& topic, const RecordSelection& selection, bool is_committed) {
  protocol::FetchRequest request;
  request.isolation_level = is_committed ? 1 : 0;
  request.topics.emplace_back().topic = topic;
  auto& partition = request.topics.back().partitions.emplace_back();
  partition.partition = selection.partition;
  partition.fetch_offset = selection.range.begin;
  partition.partition_max_bytes = kRecordFetchBytes;
  return request;
}

}  // namespace

// The selected records of consecutive batches.
struct RecordReader::Unvisited {
  struct Origin {
    std::string_view transaction;
    bool is_too_large = false;
  };
  std::vector<record::Record> records;
  std::vector<Origin> origins;  // one for each record
  std::vector<Bytes> buffers;   // the decompressed batches
  size_t buffer_bytes = 0;
};

std::optional<registry::DecodedData> VisitedRecord::decode(std::optional<ByteView> data) const {
  if (!data || data->size() <= kRecordDecodedBytesMax) return schemas.decode(data);
  const std::optional<schema::Prefix> prefix = schema::read_prefix(as_text(*data));
  if (!prefix) return std::nullopt;
  return registry::DecodedData{prefix->id, fail(record_limit_error("the data to decode", kRecordDecodedBytesMax))};
}

RecordReader::RecordReader(RecordSource source, std::string topic, Duration timeout, Duration schema_timeout)
    : source_(source),
      environment_(source.cluster.environment()),
      topic_(std::move(topic)),
      patience_{Deadline::at(environment_.executor.now() + timeout), {}},
      schema_patience_{Deadline::at(environment_.executor.now() + schema_timeout), {}},
      lane_(source.cluster.own_lane()) {}

Result<void> RecordReader::check_deadline() const {
  if (source_.stop.stop_requested()) return fail(ErrorCode::kCancelled);
  if (environment_.executor.now() >= patience_.deadline.when) return fail(ErrorCode::kDeadlineExceeded);
  return {};
}

runtime::Task<Result<void>> RecordReader::read(RecordSelection selection, Visitor visit) {
  std::string_view advice = "try again later, or use weir consume";
  for (int failures = 0; selection.range.begin < selection.range.end && selection.count > 0;) {
    const Result<void> fetched = co_await fetch(selection, visit);
    if (fetched) continue;
    const ErrorCode code = fetched.error().code();
    const bool is_final = code == ErrorCode::kCancelled || code == ErrorCode::kCorruptMessage ||
                          (code == ErrorCode::kDeadlineExceeded && selection.is_offloaded) ||
                          code == ErrorCode::kUnknownTopicOrPartition;
    if (is_final || client::reaction_to(code) == client::Reaction::kFail) co_return fetched;
    source_.cluster.forget(topic_);
    if (code == ErrorCode::kKafkaStorageError) advice = "its disk or tiered storage has failed; run weir doctor";
    const Error timeout(code,
                        fmt::format("timed out reading partition {} of topic \"{}\"; {}", selection.partition, topic_, advice));
    WEIR_CO_CHECK(co_await source_.cluster.back_off(failures++, timeout, patience_));
  }
  co_return Result<void>();
}

runtime::Task<Result<void>> RecordReader::fetch(RecordSelection& left, const Visitor& visit) {
  WEIR_CO_CHECK(check_deadline());
  WEIR_CO_TRY(const client::TopicPtr topic, co_await source_.cluster.topic(topic_, patience_));
  const client::Partition* const partition = topic->partition(left.partition);
  if (partition == nullptr || partition->leader == kNoBroker) co_return fail(ErrorCode::kLeaderNotAvailable);
  WEIR_CO_TRY(const auto connection, co_await source_.cluster.broker(partition->leader, lane_, patience_));
  WEIR_CO_TRY(const auto permit,
              co_await source_.budget.batches().acquire(&environment_.executor, source_.user, source_.stop, patience_.deadline));
  constexpr auto kVersion = client::FetchSession::kTopicIdVersion - 1;
  // Only a read_committed response lists the aborted transactions.
  WEIR_CO_TRY(protocol::FetchResponse response,
              co_await connection->call(record_fetch_request(topic_, left, true), patience_, kVersion));
  const bool is_stable = !is_unstable_offset(response, left.range.begin);
  if (!is_stable) {
    WEIR_CO_TRY(response, co_await connection->call(record_fetch_request(topic_, left, false), patience_, kVersion));
  }
  if (response.error_code != ErrorCode::kNone) co_return fail(response.error_code);
  // The response to a throttled client is empty.
  if (response.responses.empty() || response.responses.front().partitions.empty()) co_return fail(ErrorCode::kRequestTimedOut);
  auto& data = response.responses.front().partitions.front();
  const Offset from = left.range.begin;
  if (data.error_code == ErrorCode::kOffsetOutOfRange) {  // skips what retention has deleted
    client::Admin admin(source_.cluster);
    const std::vector<PartitionIndex> partitions(1, left.partition);
    WEIR_CO_TRY(const auto starts, co_await admin.list_offsets(topic_, partitions, client::kEarliest, patience_));
    left.range.begin = !starts.empty() && starts.front().offset > from ? starts.front().offset : left.range.end;
    co_return Result<void>();
  }
  if (data.error_code != ErrorCode::kNone) co_return fail(data.error_code);
  const SharedBytes bytes = data.records.joined();
  admin::TransactionOutcomes outcomes(is_stable);
  if (data.aborted_transactions) {
    for (const auto& aborted : *data.aborted_transactions) outcomes.add_aborted(aborted.first_offset, aborted.producer_id);
  }
  Unvisited unvisited;
  for (record::Batches batches(bytes.view()); left.range.begin < left.range.end && left.count > 0;) {
    WEIR_CO_TRY(const std::optional<record::AnyBatch> batch, batches.next());
    if (!batch) break;
    if (batch->v2() == nullptr)
      co_return fail(ErrorCode::kUnsupportedForMessageFormat, "message formats older than Kafka 0.11 are not supported");
    const std::string_view transaction = outcomes.next(*batch->v2());
    if (!batch->v2()->is_control()) WEIR_CO_CHECK(co_await read_batch(*batch->v2(), transaction, left, unvisited));
    // Small batches are offloaded together.
    if (!left.is_offloaded || unvisited.buffer_bytes > kInlineBytesMax)
      WEIR_CO_CHECK(co_await visit_all(std::exchange(unvisited, {}), left, visit));
    left.range.begin = std::max(left.range.begin, batch->next_offset());
  }
  WEIR_CO_CHECK(co_await visit_all(std::move(unvisited), left, visit));
  if (data.high_watermark == from) left.range.begin = left.range.end;
  if (left.range.begin == from) co_return fail(ErrorCode::kRequestTimedOut);
  co_return Result<void>();
}

runtime::Task<Result<void>> RecordReader::read_batch(record::BatchView batch, std::string_view transaction, RecordSelection& left,
                                                     Unvisited& into) {
  co_await runtime::yield(environment_.executor);
  WEIR_CO_CHECK(check_deadline());
  Bytes& scratch = into.buffers.emplace_back();
  Result<std::vector<record::Record>> records = select_records(batch, left, kInlineBytesMax, scratch);
  const auto is_too_large = [&] { return !records && records.error().code() == ErrorCode::kOutputTooLarge; };
  const auto select = [&] {
    records = select_records(batch, left, kRecordBatchBytesMax, scratch);
    return Result<void>();
  };
  if (is_too_large()) {
    const RecordWorkLimits limits{source_.user, source_.stop, patience_.deadline};
    WEIR_CO_CHECK(co_await source_.budget.offload(environment_, select, limits));
  }
  const Unvisited::Origin origin{transaction, is_too_large()};
  if (origin.is_too_large) records = select_placeholders(batch, left);
  if (!records) co_return fail(records.error());
  into.records.insert(into.records.end(), records->begin(), records->end());
  into.origins.resize(into.records.size(), origin);
  into.buffer_bytes += scratch.capacity();
  if (!left.takes_last) left.count -= records->size();
  co_return Result<void>();
}

runtime::Task<Result<void>> RecordReader::visit_all(Unvisited unvisited, RecordSelection selection, const Visitor& visit) {
  const std::vector<record::Record>& records = unvisited.records;
  const Error too_large = record_limit_error("the uncompressed size of the record's batch", kRecordBatchBytesMax);
  registry::RecordSchemas schemas;
  if (selection.needs_schemas) schemas = co_await registry::RecordSchemas::find(&source_.schemas, records, schema_patience_);
  for (size_t next = 0; next < records.size();) {
    WEIR_CO_CHECK(check_deadline());
    // With a schema, even a small record can expand.
    const bool is_inline = !selection.is_offloaded && schemas.empty() && stored_bytes_of(records[next]) <= kInlineBytesMax;
    VisitSliceTimer slice;
    const auto run = [&]() -> Result<void> {
      while (next < records.size()) {
        const Unvisited::Origin& origin = unvisited.origins[next];
        WEIR_CHECK(visit({records[next], schemas, origin.is_too_large ? &too_large : nullptr, origin.transaction}));
        ++next;
        if (is_inline || slice.has_fired) break;
      }
      return {};
    };
    if (is_inline) {
      WEIR_CO_CHECK(run());
      continue;
    }
    const RecordWorkLimits limits{source_.user, source_.stop, patience_.deadline, &slice};
    WEIR_CO_CHECK(co_await source_.budget.offload(environment_, run, limits));
  }
  co_return Result<void>();
}

}  // namespace weir::console
