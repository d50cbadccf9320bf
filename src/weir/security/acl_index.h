// An index of the cluster's ACLs. An authorization check takes a few hash lookups, regardless of the number of ACLs.
//
// ACLs are keyed by principal and host, then by resource name: the literal name, "*", and each prefix length in use. The ACLs of
// a caller's roles count as its own.
//
// Owner: Authorizer.
//
// Shard: runs on the Authorizer's shard.
//
// Invariants: after any additions and removals, the index is equivalent to one built from the remaining ACLs.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "weir/metadata/image.h"
#include "weir/security/memberships.h"
#include "weir/security/operation.h"

namespace weir::security {

// Sets of operations; the bit of an operation is 1 << operation.
struct Permissions {
  uint32_t allowed = 0;
  uint32_t denied = 0;
  bool has_acl = false;  // any ACL matched the resource

  bool may(Operation operation) const;
};

// Further names of a resource. Neither a prefix nor "*" matches them.
using Aliases = std::span<const std::string>;

class AclIndex {
 public:
  void add(const metadata::Acl& acl);
  void remove(const metadata::Acl& acl);  // `acl` must have been added

  // `principal` has the form "User:alice"; `host` is the client's IP address.
  Permissions permissions(std::string_view principal, std::string_view host, const Resource& resource, Groups groups = {},
                          Aliases aliases = {}) const;
  // Whether an ACL of any principal matches the resource.
  bool has_acl_for(const Resource& resource, Aliases aliases = {}) const;
  // Whether `principal` may perform `operation` on at least one resource of `type`. This requires an ALLOW ACL whose resources
  // are not all covered by a DENY ACL.
  bool may_on_any(std::string_view principal, std::string_view host, Operation operation, ResourceType type,
                  Groups groups = {}) const;
  const Memberships& memberships() const { return memberships_; }

 private:
  // The operations allowed and denied for one resource name.
  struct Grants {
    uint32_t allowed = 0;
    uint32_t denied = 0;
    std::vector<int8_t> entries;  // one per ACL: the operation, negated for a denial

    void add(int8_t grant);
    void remove(int8_t grant);
  };
  struct Names {
    ByText<Grants> literal;
    ByText<Grants> prefixed;
    std::vector<std::pair<size_t, size_t>> prefix_lengths;  // (length, number of prefixes), ascending
    size_t wildcards = 0;                                   // number of ACLs for "*"; if zero, the lookup is skipped

    void collect(std::string_view name, Permissions& into, Aliases aliases = {}) const;
  };
  static constexpr size_t kTypes = kResourceTypeMax + 1;
  struct Acls {
    Names types[kTypes];
  };

  Acls& acls_of(const metadata::Acl& acl);
  static void change(Names& names, const metadata::Acl& acl, int8_t grant, bool adds);
  template <typename Visit>
  void visit(std::string_view principal, std::string_view host, Groups groups, const Visit& each) const;

  ByText<Acls> for_any_host_;                          // by principal
  ByText<ByText<Acls>> for_one_host_;                  // by host, then principal; rare
  std::map<size_t, ByText<ByText<Acls>>> for_ranges_;  // by prefix length, network, then principal
  Acls for_any_principal_;                             // all ACLs, ignoring principal and host
  Memberships memberships_;
};

}  // namespace weir::security
