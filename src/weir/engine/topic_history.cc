#include "weir/engine/topic_history.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "weir/base/sql_state.h"
#include "weir/client/admin.h"
#include "weir/client/consumer.h"

namespace weir::engine {
namespace {

using runtime::Task;

constexpr Duration kHistoryProgressTimeout = 30s;
// Control records move a partition to its end without ending a poll.
constexpr Duration kHistoryPollInterval = 20ms;
constexpr size_t kHistoryPrefetchBytes = size_t{4} << 20;

std::unexpected<Error> records_gone(const std::string& topic, std::string_view reason, std::string_view hint) {
  const std::string summary = fmt::format("AS OF cannot replay topic \"{}\": {}", topic, reason);
  return fail(Error(SqlState::kObjectNotInPrerequisiteState, fmt::format("{}. {}", summary, hint))
                  .with(SqlDetail{.summary = summary, .hint = std::string(hint)}));
}

struct TopicHistory {
  bool has_later_record = false;
  std::map<PartitionIndex, uint64_t> compacted_before_last;  // the offsets that were removed before the last record
};

Task<Result<TopicHistory>> read_history(runtime::Executor* executor, client::Consumer* consumer, std::string topic,
                                        const std::vector<client::PartitionOffset>* ends, columnar::TimestampUs as_of_us,
                                        runtime::StopToken stop) {
  const auto is_at_end = [&](const client::PartitionOffset& end) {
    return end.offset.value() == 0 || consumer->position(topic, end.partition).value_or(kNoOffset) >= end.offset;
  };
  const auto is_later = [&](const record::Record& record) { return record.timestamp > as_of_us / 1000; };
  TopicHistory history;
  for (MonoTime progress_at = executor->now(); !std::ranges::all_of(*ends, is_at_end);) {
    WEIR_CO_TRY(const std::optional<client::ConsumedBatch> batch,
                co_await consumer->poll({Deadline::at(executor->now() + kHistoryPollInterval), stop}));
    if (batch) {
      history.has_later_record = history.has_later_record || std::ranges::any_of(batch->records, is_later);
      history.compacted_before_last[batch->partition] = consumer->compacted_offsets(topic, batch->partition);
      progress_at = executor->now();
      co_await runtime::yield(*executor);
    } else if (executor->now() > progress_at + kHistoryProgressTimeout) {
      co_return fail(ErrorCode::kUnavailable, fmt::format("AS OF cannot verify that topic \"{}\" is complete", topic));
    }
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
    co_return records_gone(
        source->topic,
        fmt::format("the records before offset {} of partition {} have been deleted", start.offset, start.partition),
        "Set retention.ms = -1 on topics that must be replayed, or filter the remaining records by _timestamp.");
  }
  co_return Result<void>();
}

Task<Result<void>> check_not_compacted(runtime::Environment* env, client::Cluster* cluster,
                                       const streams::SourceDefinition* source, columnar::TimestampUs as_of_us,
                                       runtime::StopToken stop) {
  const std::string& topic = source->topic;
  const client::Patience patience{Deadline::at(env->executor.now() + kHistoryProgressTimeout), stop};
  client::Admin admin(*cluster);
  WEIR_CO_TRY(const std::vector<client::PartitionOffset> ends, co_await admin.list_offsets(topic, {}, client::kLatest, patience));
  client::Consumer consumer(*cluster, {.prefetch_bytes = kHistoryPrefetchBytes, .reset = client::Start::Kind::kBeginning});
  for (const client::PartitionOffset& end : ends) consumer.assign(topic, end.partition, {});
  Result<TopicHistory> history = co_await read_history(&env->executor, &consumer, topic, &ends, as_of_us, stop);
  const bool needs_latest_only = history && !history->has_later_record && !source->key.empty() && !source->skips_tombstones;
  const auto incomplete = std::ranges::find_if(ends, [&](const client::PartitionOffset& end) {
    // Records that were removed from the end of a partition may have been later ones.
    const uint64_t harmless = needs_latest_only ? history->compacted_before_last[end.partition] : 0;
    return consumer.compacted_offsets(topic, end.partition) > harmless;
  });
  co_await consumer.close();
  if (!history) co_return fail(history.error());
  if (incomplete == ends.end()) co_return Result<void>();
  co_return records_gone(topic, fmt::format("compaction has removed records of partition {}", incomplete->partition),
                         "Raise min.compaction.lag.ms on topics that must be replayed.");
}

}  // namespace weir::engine
