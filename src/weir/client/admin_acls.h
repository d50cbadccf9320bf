// Describes, creates and deletes the ACLs of a Weir or Kafka cluster.
//
// Errors: the broker's error with its message, such as kSecurityDisabled without an authorizer; kUnsupportedVersion if the broker
// lacks the API; any error from Cluster.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "weir/client/cluster.h"

namespace weir::client {

// The numeric fields use Kafka's codes.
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

// Code 1 means ANY. Pattern type 2 (MATCH) selects every ACL that applies to `resource`.
struct AclFilter {
  int8_t resource_type = 1;
  std::optional<std::string> resource;
  int8_t pattern_type = 1;
  std::optional<std::string> principal;
  std::optional<std::string> host;
  int8_t operation = 1;
  int8_t permission = 1;
};

// The result is sorted.
Task<Result<std::vector<AclBinding>>> describe_acls(Cluster& cluster, AclFilter filter, Patience patience);
// The ACLs that may define a role or a membership (auth/roles.h), optionally only those of one principal.
Task<Result<std::vector<AclBinding>>> describe_memberships(Cluster& cluster, std::optional<std::string> principal,
                                                           Patience patience);
// Creating an existing ACL has no effect. After an error, some of the ACLs may have been created.
Task<Result<void>> create_acls(Cluster& cluster, std::vector<AclBinding> rules, Patience patience);
// Returns the deleted ACLs.
Task<Result<std::vector<AclBinding>>> delete_acls(Cluster& cluster, std::vector<AclFilter> filters, Patience patience);

}  // namespace weir::client
