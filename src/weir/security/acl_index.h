// The access rules of a cluster, ordered so that a question costs a few look-ups however many rules there are.
//
// Owner    Authorizer. Shard    one.
// Holds    what an index built anew from the same rules would hold, after any additions and removals
//
// A rule is found by whom it is for (principal and host), then by its name: literal, "*", or a prefix of a length that is in use.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "weir/metadata/image.h"
#include "weir/security/operation.h"

namespace weir::security {

// Bits are 1 << operation.
struct Permissions {
  uint32_t allowed = 0;
  uint32_t denied = 0;
  bool has_acl = false;  // of anybody's, for the resource

  bool may(Operation operation) const;
};

class AclIndex {
 public:
  void add(const metadata::Acl& acl);
  void remove(const metadata::Acl& acl);  // one that was added
  void clear();

  // `principal` is "User:alice"; `host` an address as the peer's.
  Permissions permissions(std::string_view principal, std::string_view host, const Resource& resource) const;
  // Whether any rule at all, of whomever, is about the resource.
  bool has_acl_for(const Resource& resource) const;
  // Whether `principal` has `operation` on any resource of the type: one rule that allows it, and none that denies all of what
  // that one names.
  bool may_on_any(std::string_view principal, std::string_view host, Operation operation, ResourceType type) const;
  size_t size() const { return size_; }

 private:
  struct Hasher {
    using is_transparent = void;
    size_t operator()(std::string_view text) const { return std::hash<std::string_view>()(text); }
  };
  template <typename Value>
  using ByText = std::unordered_map<std::string, Value, Hasher, std::equal_to<>>;

  // What is said of one name.
  struct Grants {
    uint32_t allowed = 0;
    uint32_t denied = 0;
    std::vector<int8_t> entries;  // one for each rule: the operation, negative when denied

    void add(int8_t grant);
    void remove(int8_t grant);
  };
  struct Names {
    ByText<Grants> literal;
    ByText<Grants> prefixed;
    std::vector<std::pair<size_t, size_t>> prefix_lengths;  // ascending, and how many prefixes have each
    size_t wildcards = 0;                                   // rules for "*": mostly there are none to look for

    void collect(std::string_view name, Permissions& into) const;
  };
  static constexpr size_t kTypes = kResourceTypeMax + 1;
  struct Acls {
    Names types[kTypes];
  };

  Acls& acls_of(const metadata::Acl& acl);
  static void change(Names& names, const metadata::Acl& acl, int8_t grant, bool adds);
  template <typename Visit>
  void visit(std::string_view principal, std::string_view host, const Visit& each) const;

  ByText<Acls> for_any_host_;          // by principal
  ByText<ByText<Acls>> for_one_host_;  // by host, then principal: few
  Acls for_any_principal_;             // every rule again, without whom it is for
  size_t size_ = 0;
};

}  // namespace weir::security
