// What other operating system users may not do on a node that guards its state, whatever the ACLs say. Pure.
#pragma once

#include <string_view>

#include "weir/base/node_state_topics.h"
#include "weir/server/context.h"

namespace weir::server::access {

// They may read the topics of the node's state, but not change them in any way, nor act as a node.
inline bool is_reserved_for_owner(const Session& session, security::Operation operation, const security::Resource& resource) {
  using enum security::Operation;
  constexpr std::string_view kBackupRequestTopic = "__weir_sql_export";  // a node loads nothing from it
  if (!session.is_other_account || session.is_this_node) return false;
  if (operation == kClusterAction) return true;
  if (operation == kRead || operation == kDescribe || operation == kDescribeConfigs) return false;
  return resource.type == security::ResourceType::kTopic && is_node_state_topic(resource.name) &&
         resource.name != kBackupRequestTopic;
}

}  // namespace weir::server::access
