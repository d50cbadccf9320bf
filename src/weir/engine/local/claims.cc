#include "weir/engine/local/claims.h"

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/codec/json_members.h"
#include "weir/codec/json_writer.h"

namespace weir::engine {
namespace {

struct ClaimKey {
  BrokerId node;
  std::string_view name;
};

std::optional<ClaimKey> parse_claim_key(std::string_view key) {
  const size_t slash = key.find('/');
  if (slash == std::string_view::npos || slash + 1 == key.size()) return std::nullopt;
  const auto node = parse_integer<int32_t>(key.substr(0, slash), {.min = 0});
  if (!node) return std::nullopt;
  return ClaimKey{BrokerId(*node), key.substr(slash + 1)};
}

}  // namespace

bool is_declaration(std::string_view kind) { return kind == "source" || kind == "table" || kind == "view"; }

std::string Claims::key_of(BrokerId node, std::string_view name) { return fmt::format("{}/{}", node.value(), name); }

std::string Claims::value_of(const ClaimedObject& object) {
  return codec::JsonWriter().begin_object().field("kind", object.kind).field("address", object.address).end_object().take();
}

void Claims::apply(Offset offset, std::string_view key, std::optional<std::string_view> value) {
  const std::optional<ClaimKey> whose = parse_claim_key(key);
  if (!whose) return;
  if (!value) {
    const auto found = by_name_.find(whose->name);
    if (found == by_name_.end()) return;
    found->second.erase(whose->node);
    if (found->second.empty()) by_name_.erase(found);
    return;
  }
  const Result<codec::JsonValue> parsed = codec::parse_json(*value);
  if (!parsed) return;
  const std::string kind(codec::string_member(*parsed, "kind"));
  if (kind.empty()) return;
  Claim claim{whose->node, {std::string(whose->name), kind, std::string(codec::string_member(*parsed, "address"))}, offset};
  std::map<BrokerId, Claim>& claims = by_name_[claim.object.name];
  const auto before = claims.find(claim.node);
  if (before != claims.end() && before->second.object.kind == claim.object.kind) claim.since = before->second.since;
  claims.insert_or_assign(claim.node, std::move(claim));
}

const Claim* Claims::find(BrokerId node, std::string_view name) const {
  const auto claims = by_name_.find(name);
  if (claims == by_name_.end()) return nullptr;
  const auto found = claims->second.find(node);
  return found == claims->second.end() ? nullptr : &found->second;
}

std::vector<ClaimedObject> Claims::all_of(BrokerId node) const {
  std::vector<ClaimedObject> objects;
  for (const auto& [name, claims] : by_name_) {
    if (const auto found = claims.find(node); found != claims.end()) objects.push_back(found->second.object);
  }
  return objects;
}

const Claim* Claims::find_remote(std::string_view name, BrokerId self, const std::set<BrokerId>& nodes) const {
  const auto claims = by_name_.find(name);
  if (claims == by_name_.end()) return nullptr;
  const Claim* first = nullptr;
  for (const auto& [node, claim] : claims->second) {
    if (node == self || !nodes.contains(node)) continue;
    if (first == nullptr || claim.since < first->since) first = &claim;
  }
  return first;
}

const Claim* Claims::conflict(std::string_view name, std::string_view kind, BrokerId self,
                              const std::set<BrokerId>& nodes) const {
  const auto claims = by_name_.find(name);
  if (claims == by_name_.end()) return nullptr;
  const Claim* const own = find(self, name);
  const Claim* first = nullptr;
  for (const auto& [node, claim] : claims->second) {
    if (node == self || !nodes.contains(node)) continue;
    if (is_declaration(kind) && is_declaration(claim.object.kind)) continue;
    const bool was_before = own == nullptr || own->object.kind != kind || claim.since < own->since;
    if (was_before && (first == nullptr || claim.since < first->since)) first = &claim;
  }
  return first;
}

std::map<std::string, std::string, std::less<>> Claims::redirects(BrokerId self, const std::set<BrokerId>& nodes) const {
  std::map<std::string, std::string, std::less<>> found;
  for (const auto& [name, claims] : by_name_) {
    const Claim* const claim = claims.contains(self) ? nullptr : find_remote(name, self, nodes);
    if (claim != nullptr) found.emplace(name, redirect_message(*claim));
  }
  return found;
}

std::string redirect_message(const Claim& claim) {
  const ClaimedObject& object = claim.object;
  return fmt::format("{} \"{}\" belongs to node {}; connect to that node{}{}{}", object.kind, object.name, claim.node.value(),
                     object.address.empty() ? "" : " at ", object.address,
                     is_declaration(object.kind) ? fmt::format(", or create the {} on this node too", object.kind) : "");
}

}  // namespace weir::engine
