#include "weir/engine/query/topic_history.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "weir/base/sql_state.h"
#include "weir/client/admin.h"
#include "weir/engine/query_error.h"
#include "weir/protocol/fetch.h"
#include "weir/record/batches.h"

namespace weir::engine {
namespace {

constexpr Duration kHistoryFetchTimeout = 30s;
constexpr int32_t kHistoryFetchBytes = 1 << 20;
constexpr int16_t kFetchByNameVersionMax = 12;

std::unexpected<Error> replay_error(const std::string& topic, std::string_view reason, std::string_view hint) {
  const std::string summary = fmt::format("AS OF cannot replay topic \"{}\": {}", topic, reason);
  return fail(query_error(SqlState::kObjectNotInPrerequisiteState, summary, hint));
}

// A summary of a partition's batch headers. A consumer cannot tell removed records from the markers of transactions.
struct PartitionHistory {
  Offset next;
  bool has_later_record = false;
  int64_t removed = 0;
  bool ends_with_gap = false;  // no record follows the last gap
};

Task<Result<SharedBytes>> fetch_batches_once(client::Cluster* cluster, std::string topic, PartitionIndex index, Offset offset,
                                             client::Patience patience) {
  WEIR_CO_TRY(const client::TopicPtr known, co_await cluster->topic(topic, patience));
  const client::Partition* const partition = known->partition(index);
  if (partition == nullptr) co_return fail(ErrorCode::kUnknownTopicOrPartition);
  WEIR_CO_TRY(const client::ConnectionPtr leader, co_await cluster->broker(partition->leader, rpc::Lane::kQuick, patience));
  protocol::FetchRequest request;
  request.topics.emplace_back().topic = std::move(topic);
  auto& wanted = request.topics.back().partitions.emplace_back();
  wanted.partition = index;
  wanted.fetch_offset = offset;
  wanted.partition_max_bytes = kHistoryFetchBytes;
  WEIR_CO_TRY(protocol::FetchResponse response, co_await leader->call(std::move(request), patience, kFetchByNameVersionMax));
  if (response.responses.empty() || response.responses.front().partitions.empty()) co_return fail(ErrorCode::kUnavailable);
  auto& found = response.responses.front().partitions.front();
  if (found.error_code != ErrorCode::kNone) co_return fail(found.error_code);
  if (found.records.empty() && offset < found.high_watermark) {
    co_return fail(
        ErrorCode::kRequestTimedOut,
        fmt::format("timed out reading offset {} of {}-{}; tiered storage may be slow or throttled", offset, known->name, index));
  }
  co_return found.records.empty() ? SharedBytes() : found.records.joined();
}

Task<Result<SharedBytes>> fetch_batches(client::Cluster* cluster, std::string topic, PartitionIndex index, Offset offset,
                                        runtime::StopToken stop) {
  const client::Patience patience{Deadline::at(cluster->environment().executor.now() + kHistoryFetchTimeout), stop};
  for (int attempt = 0;; ++attempt) {
    Result<SharedBytes> bytes = co_await fetch_batches_once(cluster, topic, index, offset, patience);
    if (bytes || !is_retriable(bytes.error().code())) co_return bytes;
    cluster->forget(topic);
    WEIR_CO_CHECK(co_await cluster->back_off(attempt, bytes.error(), patience));
  }
}

Result<void> add_to_history(ByteView bytes, columnar::TimestampUs as_of_us, PartitionHistory& history) {
  for (record::Batches batches(bytes);;) {
    WEIR_TRY(const std::optional<record::AnyBatch> found, batches.next());
    if (!found) return {};
    const record::BatchView* const batch = found->v2();
    if (batch == nullptr) return fail(ErrorCode::kUnsupportedForMessageFormat);
    if (batch->next_offset() <= history.next) continue;
    const int64_t removed = std::max<int64_t>(batch->next_offset().value() - history.next.value() - batch->record_count(), 0);
    const bool has_records = batch->record_count() > 0 && !batch->is_control();
    history.removed += removed;
    history.ends_with_gap = !has_records && (removed > 0 || history.ends_with_gap);
    history.has_later_record = history.has_later_record || (has_records && batch->max_timestamp() > as_of_us / 1000);
    history.next = batch->next_offset();
  }
}

Task<Result<PartitionHistory>> read_history(client::Cluster* cluster, std::string topic, client::PartitionOffset start,
                                            Offset end, columnar::TimestampUs as_of_us, runtime::StopToken stop) {
  PartitionHistory history{.next = start.offset};
  while (history.next < end) {
    const Offset from = history.next;
    WEIR_CO_TRY(const SharedBytes bytes, co_await fetch_batches(cluster, topic, start.partition, from, stop));
    WEIR_CO_CHECK(add_to_history(bytes.view(), as_of_us, history));
    if (history.next > from) continue;
    history.removed += end.value() - from.value();
    history.ends_with_gap = true;
    break;
  }
  co_return history;
}

}  // namespace

Task<Result<void>> check_log_starts(client::Cluster* cluster, const streams::SourceDefinition* source,
                                    client::Patience patience) {
  client::Admin admin(*cluster);
  WEIR_CO_TRY(const std::vector<client::PartitionOffset> starts,
              co_await admin.list_offsets(source->topic, {}, client::kEarliest, patience));
  std::vector<client::PartitionOffset> firsts;  // of a source that starts at a time
  if (source->range.since_ms) {
    WEIR_CO_TRY(firsts, co_await admin.list_offsets(source->topic, {}, *source->range.since_ms, patience));
  }
  for (const client::PartitionOffset& start : starts) {
    const auto first = std::ranges::find(firsts, start.partition, &client::PartitionOffset::partition);
    if (start.offset.value() == 0 || (first != firsts.end() && first->offset > start.offset)) continue;
    co_return replay_error(
        source->topic,
        fmt::format("the records before offset {} of partition {} have been deleted", start.offset, start.partition),
        "Set retention.ms = -1 on topics that must be replayed, or filter the remaining records by _timestamp.");
  }
  co_return Result<void>();
}

Task<Result<void>> check_not_compacted(client::Cluster* cluster, const streams::SourceDefinition* source,
                                       columnar::TimestampUs as_of_us, client::Patience patience) {
  const std::string& topic = source->topic;
  client::Admin admin(*cluster);
  WEIR_CO_TRY(const std::vector<client::PartitionOffset> starts,
              co_await admin.list_offsets(topic, {}, client::kEarliest, patience));
  WEIR_CO_TRY(const std::vector<client::PartitionOffset> ends, co_await admin.list_offsets(topic, {}, client::kLatest, patience));
  bool needs_all_records = source->key.empty() || source->skips_tombstones;
  std::optional<PartitionIndex> compacted;
  // Both lists are sorted by partition, and partitions are never removed.
  for (size_t i = 0; i < std::min(starts.size(), ends.size()); ++i) {
    WEIR_CO_TRY(const PartitionHistory history,
                co_await read_history(cluster, topic, starts[i], ends[i].offset, as_of_us, patience.stop));
    // Records that were removed from the end may have been later ones.
    needs_all_records = needs_all_records || history.has_later_record || history.ends_with_gap;
    if (history.removed > 0) compacted = starts[i].partition;
    if (!compacted || !needs_all_records) continue;
    co_return replay_error(topic, fmt::format("compaction has removed records of partition {}", *compacted),
                           "Raise min.compaction.lag.ms on topics that must be replayed.");
  }
  co_return Result<void>();
}

Task<Result<CompactedRecords>> count_compacted_records(client::Cluster* cluster, std::string topic, int64_t count_max,
                                                       client::Patience patience) {
  client::Admin admin(*cluster);
  WEIR_CO_TRY(const auto starts, co_await admin.list_offsets(topic, {}, client::kEarliest, patience));
  WEIR_CO_TRY(const auto ends, co_await admin.list_offsets(topic, {}, client::kLatest, patience));
  int64_t count = 0;
  for (size_t i = 0; i < std::min(starts.size(), ends.size()); ++i) {
    for (PartitionHistory history{.next = starts[i].offset}; history.next < ends[i].offset;) {
      if (count > count_max || cluster->environment().executor.now() >= patience.deadline.when) co_return CompactedRecords{count};
      const Offset from = history.next;
      WEIR_CO_TRY(const SharedBytes bytes, co_await fetch_batches(cluster, topic, starts[i].partition, from, patience.stop));
      WEIR_CO_CHECK(add_to_history(bytes.view(), 0, history));
      if (history.next == from) co_return CompactedRecords{count};
      count += std::exchange(history.removed, 0);
    }
  }
  co_return CompactedRecords{count, true};
}

}  // namespace weir::engine
