#include "committed_reader.h"

#include "weir/client/consumer.h"
#include "workload_inner.h"

namespace weir::sim {

using runtime::Environment;
using runtime::Task;

namespace {
constexpr Duration kReadFor = 200ms;
constexpr Duration kAnswerFor = 3s;
}  // namespace

Task<void> read_committed(Environment env, CommittedReader* reader) {
  client::ClientOptions connection;
  connection.bootstrap = {reader->topic->broker};
  connection.client_id = "committed-reader";
  connection.request_timeout = kAnswerFor;
  client::Cluster cluster(env, connection);
  client::Consumer consumer(cluster, {.wait_max = 150ms, .read_committed = true, .waits_for_topic = true});
  const auto partitions = static_cast<int32_t>(reader->topic->partitions.size());
  const auto begin_at = [&](PartitionIndex index, client::Start start) { consumer.assign(reader->topic->name, index, start); };
  for (int32_t i = 0; i < partitions; ++i) begin_at(PartitionIndex(i), {.kind = client::Start::Kind::kBeginning});
  for (;;) {
    const auto batch = co_await consumer.poll({Deadline::at(env.executor.now() + kReadFor), {}});
    if (!batch) {
      env.log.debug("committed reader: {}", batch.error().describe());
      // The partition is paused until it is assigned again.
      if (const auto& failed = consumer.failed()) {
        const auto position = consumer.position(failed->topic, failed->index);
        begin_at(failed->index, position ? client::Start{client::Start::Kind::kOffset, position->value()} : client::Start{});
      }
    } else if (*batch) {
      for (const record::Record& record : (*batch)->records) {
        const std::optional<ValueId> value = record.value ? id_of(*record.value) : std::nullopt;
        WEIR_ASSERT(value.has_value());
        env.log.debug("{} at {}-{}", value->text(), (*batch)->partition, record.offset);
        reader->history->seen(static_cast<size_t>((*batch)->partition.value()), {record.offset.value(), *value});
      }
    }
    reader->at_end.resize(static_cast<size_t>(partitions));
    for (int32_t i = 0; i < partitions; ++i) {
      reader->at_end[static_cast<size_t>(i)] = consumer.end_heard(reader->topic->name, PartitionIndex(i)).has_value();
    }
  }
}

}  // namespace weir::sim
