// The names of Weir's own topics and group, and how the reserved topics differ from all others. Pure.
#pragma once

#include <string_view>

#include "weir/base/internal_topics.h"

namespace weir {

inline constexpr std::string_view kSqlGroup = "__weir_sql";
inline constexpr std::string_view kWeirTopicPrefix = "__weir_";
inline constexpr std::string_view kSqlTopicPrefix = "__weir_sql_";
inline constexpr std::string_view kSqlCatalogTopic = "__weir_sql_catalog";
inline constexpr std::string_view kSqlStatusTopic = "__weir_sql_status";
inline constexpr std::string_view kSqlJobTopicPrefix = "__weir_sql_job_";     // and the job's ID
inline constexpr std::string_view kCheckpointTopicPrefix = "__weir_source.";  // and the source's name
inline constexpr std::string_view kSchemasTopic = "_schemas";

struct TopicRules {
  bool has_managed_replicas = false;  // the controller adds replicas as nodes join
  bool is_sql_state = false;          // definitions, state or status of SQL objects; only nodes and super users may use it
  bool is_sql_log = false;            // SQL state that must not lose an acknowledged record
  bool is_sql_control = false;        // DROP and PAUSE write to it, so it may use the disk reserve
  bool can_be_mirrored = false;
  bool can_be_tiered = false;
  bool is_open_to_mqtt = false;
};

// For a topic that is not reserved, only the last three are true.
TopicRules topic_rules(std::string_view name);

inline bool has_managed_replicas(std::string_view name) { return topic_rules(name).has_managed_replicas; }
inline bool is_sql_state_topic(std::string_view name) { return topic_rules(name).is_sql_state; }
inline bool is_sql_log_topic(std::string_view name) { return topic_rules(name).is_sql_log; }

}  // namespace weir
