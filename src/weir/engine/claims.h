// Which node of a cluster has which SQL object, told from the records in which every node writes down its own.
//
// Format   a record for each node and name. Key: the node's number, a slash, the name: "2/orders_per_user". Value: JSON
//          {"kind":"materialized view","address":"localhost:9195"}; none: that node has it no more
// Holds    - of two nodes with one name the one whose record came first has it
//          - a node that writes a name again keeps its place, unless the object is of another kind now
// Pure.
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
  std::string kind;     // as ObjectEntry has it
  std::string address;  // where the node answers SQL; empty: nowhere
  friend bool operator==(const ClaimedObject&, const ClaimedObject&) = default;
};

struct Claim {
  BrokerId node;
  ClaimedObject object;
  Offset since;  // of the record that counts
};

// Declarations keep nothing: any node may have its own of the same name.
bool is_declaration(std::string_view kind);

class Claims {
 public:
  static std::string key_of(BrokerId node, std::string_view name);
  static std::string value_of(const ClaimedObject& object);

  // In the order of their offsets. What is no claim is passed over.
  void apply(Offset offset, std::string_view key, std::optional<std::string_view> value);

  const Claim* find(BrokerId node, std::string_view name) const;
  std::vector<ClaimedObject> all_of(BrokerId node) const;
  // The first claim to `name` by another than `self` of `nodes`. Null: nobody has it.
  const Claim* elsewhere(std::string_view name, BrokerId self, const std::set<BrokerId>& nodes) const;
  // What keeps `self` from having an object of this name and kind.
  const Claim* conflict(std::string_view name, std::string_view kind, BrokerId self, const std::set<BrokerId>& nodes) const;
  // The names that `self` lacks and others have, each with the sentence for who asks for it here.
  std::map<std::string, std::string, std::less<>> redirects(BrokerId self, const std::set<BrokerId>& nodes) const;

 private:
  std::map<std::string, std::map<BrokerId, Claim>, std::less<>> by_name_;
};

// `the materialized view "sales" belongs to node 2: ask there, localhost:9195`
std::string redirect_message(const Claim& claim);

// `error` of SQL that names what does not exist here, with the directions in the place of that sentence and of its hint; the line
// and the caret stay. Any other error as it is.
Error redirected(const Error& error, const std::map<std::string, std::string, std::less<>>& redirects);

}  // namespace weir::engine
