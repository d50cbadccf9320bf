#include "weir/base/weir_topics.h"

#include <algorithm>

namespace weir {
namespace {

struct ReservedTopic {
  std::string_view name;
  TopicRules rules;
  bool is_prefix = false;
};

constexpr TopicRules kUnreservedTopic{.can_be_mirrored = true, .can_be_tiered = true, .is_open_to_mqtt = true};

// The first row that matches applies.
constexpr ReservedTopic kReservedTopics[] = {
    {kOffsetsTopic, {.has_managed_replicas = true}},
    {kTransactionsTopic, {.has_managed_replicas = true}},
    {kShareStateTopic, {.has_managed_replicas = true}},
    {kMetadataTopic, {.has_managed_replicas = true}},
    {kAuditTopic, {.has_managed_replicas = true}},
    {kSqlObjectsTopic, {.has_managed_replicas = true, .is_sql_control = true}},
    {kSqlCatalogTopic, {.has_managed_replicas = true, .is_sql_state = true, .is_sql_log = true, .is_sql_control = true}},
    {kSqlStatusTopic, {.has_managed_replicas = true, .is_sql_state = true, .is_sql_control = true}},
    {kSqlJobTopicPrefix, {.has_managed_replicas = true, .is_sql_state = true, .is_sql_log = true}, /*is_prefix=*/true},
    {kSqlTopicPrefix, {.is_sql_state = true}, /*is_prefix=*/true},
    {kCheckpointTopicPrefix, {.has_managed_replicas = true}, /*is_prefix=*/true},
    {kWeirTopicPrefix, {}, /*is_prefix=*/true},
    {kSchemasTopic, {.has_managed_replicas = true, .can_be_mirrored = true}},     // Kafka clients may write it, for a migration
    {"__remote_log_metadata", {.can_be_tiered = true, .is_open_to_mqtt = true}},  // of Kafka's tiered storage
};
static_assert(std::ranges::all_of(kReservedTopics, [](const ReservedTopic& row) { return row.name.starts_with('_'); }));

}  // namespace

TopicRules topic_rules(std::string_view name) {
  if (!name.starts_with('_')) return kUnreservedTopic;  // the authorizer asks for each topic of each request
  for (const ReservedTopic& row : kReservedTopics) {
    if (row.is_prefix ? name.starts_with(row.name) : name == row.name) return row.rules;
  }
  return kUnreservedTopic;
}

}  // namespace weir
