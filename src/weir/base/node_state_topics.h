// The topics whose records decide what a node runs and which of its files it reads. Pure.
#pragma once

#include <string_view>

#include "weir/base/weir_topics.h"

namespace weir {

// The state of SQL objects, and the positions of sources with a connector.
inline bool is_node_state_topic(std::string_view name) {
  return is_sql_state_topic(name) || name.starts_with(kCheckpointTopicPrefix);
}

}  // namespace weir
