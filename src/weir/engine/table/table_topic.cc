#include "weir/engine/table/table_topic.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/sql_state.h"
#include "weir/engine/topic_configs.h"

namespace weir::engine {
namespace {

Task<Result<void>> check_existing_topic(client::Cluster* cluster, const RowTopic* spec, client::Patience patience) {
  WEIR_CO_TRY(const std::vector<client::TopicPtr> found, co_await cluster->refresh({spec->name}, patience));
  const auto partitions = found.empty() ? -1 : static_cast<int32_t>(found.front()->partitions.size());
  if (spec->partitions > 0 && partitions > 0 && partitions != spec->partitions) {
    co_return fail(
        SqlState::kObjectNotInPrerequisiteState,
        fmt::format("topic \"{}\" already exists with {} partitions, not {}; omit the partitions option, or use another topic",
                    spec->name, partitions, spec->partitions));
  }
  if (!spec->has_key || !spec->keeps_all_rows) co_return Result<void>();
  const auto configs = co_await read_topic_configs(cluster, spec->name, patience);
  if (!configs) co_return Result<void>();  // a user may be allowed to write but not to describe configs
  if (configs->is_compacted() || configs->has_unlimited_retention()) co_return Result<void>();
  co_return fail(SqlState::kObjectNotInPrerequisiteState,
                 fmt::format("topic \"{0}\" has a retention limit, which would delete rows; to enable compaction, run: weir "
                             "topic alter {0} --config cleanup.policy=compact",
                             spec->name));
}

}  // namespace

Task<Result<void>> create_topic(client::Cluster* cluster, RowTopic spec, client::Patience patience) {
  client::Admin admin(*cluster);
  client::NewTopic topic{.name = spec.name, .partitions = spec.partitions, .configs = {}};
  if (spec.has_key) topic.configs.emplace_back("cleanup.policy", "compact");
  if (!spec.has_key && spec.keeps_all_rows)
    topic.configs = {{"cleanup.policy", "delete"}, {"retention.ms", "-1"}, {"retention.bytes", "-1"}};
  if (spec.message_bytes_max > 0) topic.configs.emplace_back("max.message.bytes", std::to_string(spec.message_bytes_max));
  WEIR_CO_CHECK(co_await admin.create_topic(std::move(topic), false, patience));
  co_return Result<void>();
}

Task<Result<void>> ensure_topic(client::Cluster* cluster, RowTopic spec, client::Patience patience) {
  const Result<void> made = co_await create_topic(cluster, spec, patience);
  if (made || made.error().code() != ErrorCode::kTopicAlreadyExists) co_return made;
  co_return co_await check_existing_topic(cluster, &spec, patience);
}

Task<std::string> retention_warning(client::Cluster* cluster, RowTopic topic, client::Patience patience) {
  if (!topic.keeps_all_rows) co_return "";
  const auto configs = co_await read_topic_configs(cluster, topic.name, patience);
  if (!configs || !configs->deletes_records()) co_return "";
  co_return fmt::format(
      "the table loses rows when retention deletes records of topic \"{0}\". To keep them: weir topic alter {0} {1}", topic.name,
      topic.has_key ? "--config cleanup.policy=compact" : "--config retention.ms=-1 --config retention.bytes=-1");
}

Task<Result<bool>> disable_default_retention(client::Cluster* cluster, std::string topic, client::Patience patience) {
  client::Admin admin(*cluster);
  const client::Resource resource{client::ResourceType::kTopic, std::move(topic)};
  WEIR_CO_TRY(const TopicConfigs configs, co_await read_topic_configs(cluster, resource.name, patience));
  const auto is_chosen = [](const client::ConfigEntry& entry) {
    return entry.source == client::ConfigSource::kTopic && (entry.name == "retention.ms" || entry.name == "retention.bytes");
  };
  if (!configs.deletes_records() || std::ranges::any_of(configs.entries, is_chosen)) co_return false;
  std::vector<client::ConfigChange> changes = {{"retention.ms", "-1"}, {"retention.bytes", "-1"}};
  WEIR_CO_CHECK(co_await admin.alter_configs(resource, std::move(changes), patience));
  co_return true;
}

}  // namespace weir::engine
