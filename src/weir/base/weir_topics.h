// The names of the topics and the group on which failover in a Weir cluster depends.
#pragma once

#include <string_view>

#include "weir/base/internal_topics.h"

namespace weir {

inline constexpr std::string_view kSqlGroup = "__weir_sql";

// The topics that hold the definitions, state and status of SQL objects. Only nodes and super users may use them.
constexpr bool is_sql_state_topic(std::string_view name) { return name.starts_with("__weir_sql_") && name != kSqlObjectsTopic; }

// The logs among them, which must not lose an acknowledged record.
constexpr bool is_sql_log_topic(std::string_view name) {
  return name == "__weir_sql_catalog" || name.starts_with("__weir_sql_job_");
}

// The topics to which the controller adds replicas as nodes join.
constexpr bool has_managed_replicas(std::string_view name) {
  return is_internal_topic(name) || is_sql_log_topic(name) || name == "__weir_sql_status" || name == kSqlObjectsTopic ||
         name.starts_with("__weir_source.") || name == "_schemas";
}

}  // namespace weir
