// Tracks which node of a cluster owns each SQL object name, from the claim records that the nodes write. Performs no I/O.
//
// Format: one record per node and name. The key is the node ID, a slash and the name: "2/orders_per_user". The value is JSON,
// {"kind":"materialized view","address":"localhost:9195"}. A tombstone releases the claim.
//
// Invariants:
// - If two nodes claim the same name, the claim with the lower offset wins.
// - A repeated claim keeps its original offset, unless the kind of the object has changed.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"
#include "weir/base/ids.h"

namespace weir::engine {

struct ClaimedObject {
  std::string name;
  std::string kind;     // as in ObjectEntry
  std::string address;  // the node's SQL listener; empty if it has none
  friend bool operator==(const ClaimedObject&, const ClaimedObject&) = default;
};

struct Claim {
  BrokerId node;
  ClaimedObject object;
  Offset since;  // the offset that decides precedence
};

// Declarations (sources, tables and plain views) have no state, so several nodes may declare the same name.
bool is_declaration(std::string_view kind);

class Claims {
 public:
  static std::string key_of(BrokerId node, std::string_view name);
  static std::string value_of(const ClaimedObject& object);

  // Records must be applied in offset order. Records that are not valid claims are ignored.
  void apply(Offset offset, std::string_view key, std::optional<std::string_view> value);

  const Claim* find(BrokerId node, std::string_view name) const;
  std::vector<ClaimedObject> all_of(BrokerId node) const;
  // The earliest claim to `name` by a member of `nodes` other than `self`, or null.
  const Claim* find_remote(std::string_view name, BrokerId self, const std::set<BrokerId>& nodes) const;
  // The claim that prevents `self` from having an object of this name and kind, or null.
  const Claim* conflict(std::string_view name, std::string_view kind, BrokerId self, const std::set<BrokerId>& nodes) const;
  // Returns the names owned only by other nodes, each with an error message naming the owning node.
  std::map<std::string, std::string, std::less<>> redirects(BrokerId self, const std::set<BrokerId>& nodes) const;

 private:
  std::map<std::string, std::map<BrokerId, Claim>, std::less<>> by_name_;
};

// Formats a message such as `materialized view "sales" belongs to node 2; connect to that node at localhost:9195`
std::string redirect_message(const Claim& claim);

}  // namespace weir::engine
