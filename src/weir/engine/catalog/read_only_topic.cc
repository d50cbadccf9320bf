#include "weir/engine/catalog/read_only_topic.h"

#include <utility>
#include <vector>

#include <fmt/format.h>

#include "weir/client/produce.h"
#include "weir/engine/topic_configs.h"

namespace weir::engine {
namespace {

constexpr Duration kReadOnlyChangeTimeMax = 20s;

Task<Result<void>> set_read_only_option(client::Cluster* cluster, std::string topic, std::optional<std::string> value,
                                        client::Patience patience) {
  client::Admin admin(*cluster);
  client::Resource resource{client::ResourceType::kTopic, std::move(topic)};
  std::vector<client::ConfigChange> changes(1, {std::string(kReadOnlyOption), std::move(value)});
  co_return co_await admin.alter_configs(std::move(resource), std::move(changes), patience);
}

// A request without a batch stores nothing in any case. A later leader has applied the option before its election.
Task<Result<void>> check_rejects_records(client::Cluster* cluster, std::string name, size_t index, client::Patience patience) {
  WEIR_CO_TRY(const client::TopicPtr topic, co_await cluster->topic(name, patience));
  if (index >= topic->partitions.size()) co_return fail(ErrorCode::kUnknownTopicOrPartition);
  const client::Partition& partition = topic->partitions[index];
  WEIR_CO_TRY(const client::ConnectionPtr leader, co_await cluster->broker(partition.leader, rpc::Lane::kQuick, patience));
  std::vector<client::ReadyBatch> empty(1, {.partition = partition.index, .bytes = {}});
  WEIR_CO_TRY(const auto responses, co_await client::produce(leader, topic, std::move(empty), 1, cluster->one_attempt(patience)));
  const ErrorCode code = responses.front().error_code;
  if (code == ErrorCode::kPolicyViolation) co_return Result<void>();
  co_return fail(
      ErrorCode::kUnavailable,
      fmt::format("the leader of partition {} responds with {}; it may lack replicas or an upgrade", index, name_of(code)));
}

}  // namespace

Task<Result<TopicAccess>> read_topic_access(EngineContext* context, std::string topic) {
  const Result<TopicConfigs> configs =
      co_await read_topic_configs(&context->cluster, std::move(topic), context->patience(kReadOnlyChangeTimeMax));
  if (!configs) {
    const ErrorCode code = configs.error().code();
    if (code == ErrorCode::kTopicAuthorizationFailed || code == ErrorCode::kUnknownTopicOrPartition)
      co_return TopicAccess::kUnknown;
    co_return fail(configs.error());
  }
  if (configs->value(kReadOnlyOption).empty()) co_return TopicAccess::kUnknown;
  co_return configs->is_read_only() ? TopicAccess::kReadOnly : TopicAccess::kWritable;
}

Task<Result<void>> make_read_only(EngineContext* context, std::string topic) {
  client::Cluster* const cluster = &context->cluster;
  const client::Patience patience = context->patience(kReadOnlyChangeTimeMax);
  WEIR_CO_CHECK(co_await set_read_only_option(cluster, topic, "true", patience));
  cluster->forget(topic);
  WEIR_CO_TRY(const client::TopicPtr found, co_await cluster->topic(topic, patience));
  int attempt = 0;
  for (size_t index = 0; index < found->partitions.size();) {
    const Result<void> rejects = co_await check_rejects_records(cluster, topic, index, patience);
    if (rejects) {
      ++index;
      continue;
    }
    cluster->forget(topic);
    WEIR_CO_CHECK(co_await cluster->back_off(attempt++, rejects.error(), patience));
  }
  co_return Result<void>();
}

Task<void> make_writable(EngineContext* context, std::string topic) {
  const Result<void> reset =
      co_await set_read_only_option(&context->cluster, topic, std::nullopt, context->patience(kReadOnlyChangeTimeMax));
  if (!reset)
    context->env.log.warning("topic \"{}\" may remain read-only, until you reset its option weir.read.only: {}", topic,
                             reset.error().describe());
}

}  // namespace weir::engine
