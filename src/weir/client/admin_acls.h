// The access rules (ACLs) of a cluster, Weir's or Kafka's.
//
// Errors   what the cluster answers, with its message: kSecurityDisabled where no rules count; kUnsupportedVersion when it lacks
// the
//          API; those of Cluster.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "weir/client/cluster.h"

namespace weir::client {

// With Kafka's numbers.
struct AclBinding {
  int8_t resource_type = 0;
  std::string resource;
  int8_t pattern_type = 0;
  std::string principal;
  std::string host;
  int8_t operation = 0;
  int8_t permission = 0;

  friend auto operator<=>(const AclBinding&, const AclBinding&) = default;
};

// Numbers that stand for all are 1, of a pattern also 2: each rule that holds for `resource`.
struct AclFilter {
  int8_t resource_type = 1;
  std::optional<std::string> resource;
  int8_t pattern_type = 1;
  std::optional<std::string> principal;
  std::optional<std::string> host;
  int8_t operation = 1;
  int8_t permission = 1;
};

// Sorted.
Task<Result<std::vector<AclBinding>>> describe_acls(Cluster& cluster, AclFilter filter, Patience patience);
// One that is there already stays. Some may have been added when one is refused.
Task<Result<void>> create_acls(Cluster& cluster, std::vector<AclBinding> rules, Patience patience);
// The rules that went.
Task<Result<std::vector<AclBinding>>> delete_acls(Cluster& cluster, std::vector<AclFilter> filters, Patience patience);

}  // namespace weir::client
