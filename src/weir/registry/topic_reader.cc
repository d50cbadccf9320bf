#include "weir/registry/topic_reader.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "weir/client/consumer.h"
#include "weir/registry/registry.h"

namespace weir::registry {
namespace {

constexpr PartitionIndex kOnlyPartition{0};
// Compaction removes a tombstone after delete.retention.ms. A reader that was idle longer than this may have missed one, and
// starts again from the beginning.
constexpr Duration kIdleBeforeReload = std::chrono::minutes(10);
// Consumer::poll does not return when it passes a transaction marker, so the position is checked at this interval.
constexpr Duration kPositionCheckInterval = 2ms;

}  // namespace

client::NewTopic new_schemas_topic() {
  return {.name = std::string(kSchemasTopic),
          .partitions = 1,
          .configs = {{"cleanup.policy", "compact"}, {"max.message.bytes", std::to_string(2 * kRequestBytesMax)}}};
}

Task<bool> is_schemas_topic_replaced(client::Cluster* cluster, Uuid* known, client::Patience patience) {
  const std::string name(kSchemasTopic);
  const auto found = co_await cluster->refresh({name}, cluster->one_attempt(patience));
  if (!found || found->empty()) co_return false;
  const Uuid id = found->front()->id;
  co_return std::exchange(*known, id) != id;
}

void TopicReader::reset() {
  subjects_ = Subjects();
  next_ = Offset(0);
}

Task<Result<void>> TopicReader::catch_up(client::TopicPtr topic, client::Isolation end_by, client::Patience patience) {
  if (topic->partitions.size() != 1) {
    co_return fail(ErrorCode::kInvalidConfig,
                   fmt::format("topic {} must have one partition, but has {}", kSchemasTopic, topic->partitions.size()));
  }
  const MonoTime began = cluster_.environment().executor.now();
  client::Admin admin(cluster_);
  WEIR_CO_TRY(const auto ends, co_await admin.list_offsets(topic->name, {kOnlyPartition}, client::kLatest, patience, end_by));
  const Offset end = ends.at(0).offset;
  const LeaderEpoch epoch = topic->partitions.front().leader_epoch;
  if (topic->id != topic_id_ || epoch != leader_epoch_ || end < next_ ||
      (end > next_ && began - current_at_ > kIdleBeforeReload)) {
    reset();
    topic_id_ = topic->id;
    leader_epoch_ = epoch;
    current_at_ = began;
  }
  if (next_ < end) {
    client::Consumer consumer(cluster_, {.wait_max = 10ms, .read_committed = true, .reset = client::Start::Kind::kBeginning});
    consumer.assign(topic->name, kOnlyPartition, {.kind = client::Start::Kind::kOffset, .value = next_.value()});
    const Result<void> read = co_await read_until(&consumer, end, patience);
    co_await consumer.close();
    if (!read) co_return read;
  }
  current_at_ = began;
  co_return Result<void>();
}

Task<Result<void>> TopicReader::read_until(client::Consumer* consumer, Offset end, client::Patience patience) {
  runtime::Environment& environment = cluster_.environment();
  const std::string topic(kSchemasTopic);
  while (next_ < end) {
    const MonoTime now = environment.executor.now();
    if (now >= patience.deadline.when) co_return fail(ErrorCode::kDeadlineExceeded, "timed out reading to the end of the topic");
    WEIR_CO_TRY(const auto batch, co_await consumer->poll({Deadline::at(now + kPositionCheckInterval), patience.stop}));
    next_ = std::max(next_, consumer->position(topic, kOnlyPartition).value_or(next_));
    if (!batch) continue;
    for (const record::Record& record : batch->records) {
      SchemasRecord copy{std::string(record.key ? as_text(*record.key) : ""), std::nullopt};
      if (record.value) copy.value = as_text(*record.value);
      if (const Result<void> applied = subjects_.apply(copy); !applied)
        environment.log.warning("skipping offset {} of topic {}: {}", record.offset.value(), topic, applied.error().message());
    }
  }
  co_return Result<void>();
}

}  // namespace weir::registry
