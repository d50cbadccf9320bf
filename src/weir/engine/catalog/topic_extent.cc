#include "weir/engine/catalog/topic_extent.h"

#include <algorithm>

#include "weir/client/admin.h"

namespace weir::engine {

bool TopicExtent::has_records(const std::vector<int64_t>& from) const {
  for (size_t i = 0; i < ends.size(); ++i) {
    if (ends[i] > starts[i] && (i >= from.size() || ends[i] != from[i])) return true;
  }
  return false;
}

Task<Result<std::vector<int64_t>>> read_topic_offsets(EngineContext* context, std::string topic, int64_t position,
                                                      bool is_stable) {
  client::Admin admin(context->cluster);
  const auto isolation = is_stable ? client::Isolation::kReadCommitted : client::Isolation::kReadUncommitted;
  WEIR_CO_TRY(auto listed, co_await admin.list_offsets(topic, {}, position, context->patience(kTopicExtentTimeMax), isolation));
  std::ranges::sort(listed, {}, &client::PartitionOffset::partition);
  std::vector<int64_t> offsets;
  for (const client::PartitionOffset& one : listed) offsets.push_back(one.offset.value());
  co_return offsets;
}

Task<Result<TopicExtent>> read_topic_extent(EngineContext* context, std::string topic) {
  WEIR_CO_TRY(const auto found, co_await context->cluster.refresh({topic}, context->patience(kTopicExtentTimeMax)));
  if (found.empty()) co_return TopicExtent();
  TopicExtent extent{.id = found.front()->id};
  WEIR_CO_TRY(extent.starts, co_await read_topic_offsets(context, topic, client::kEarliest));
  WEIR_CO_TRY(extent.ends, co_await read_topic_offsets(context, topic, client::kLatest));
  extent.starts.resize(extent.ends.size());
  co_return extent;
}

Task<Result<TopicExtent>> committed_extent(EngineContext* context, std::string topic, runtime::StopToken stop) {
  constexpr Duration kTransactionEndTimeMax = 5s;
  constexpr Duration kTransactionEndPollInterval = 20ms;
  runtime::Executor& executor = context->env.executor;
  for (const MonoTime deadline = executor.now() + kTransactionEndTimeMax;;) {
    WEIR_CO_TRY(TopicExtent extent, co_await read_topic_extent(context, topic));
    WEIR_CO_TRY(const std::vector<int64_t> stable, co_await read_topic_offsets(context, topic, client::kLatest, true));
    if (std::exchange(extent.ends, stable) == stable || executor.now() >= deadline) co_return extent;
    WEIR_CO_CHECK(co_await runtime::sleep_until(executor, executor.now() + kTransactionEndPollInterval, stop));
  }
}

}  // namespace weir::engine
