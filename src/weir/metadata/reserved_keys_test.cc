#include "weir/metadata/reserved_keys.h"

#include <string>
#include <utility>

#include <gtest/gtest.h>

namespace weir::metadata {
namespace {

// The names of the sample keys for which `rule` holds.
std::string reserved_keys_with(bool KeyRules::* rule) {
  constexpr std::pair<const char*, const char*> kSamples[] = {
      {"login", "weir.ended.login.alice.1"},
      {"console", "weir.console.state.layout"},
      {"balance", "weir.balance.state.status"},
      {"saved", "weir.saved.leader.replication.throttled.rate.1"},
      {"tier-error", "weir.tier.state.error"},
      {"tier-deleted", "weir.tier.state.deleted.AAAA"},
      {"tier-other", "weir.tier.state.errors"},
      {"mirror", "weir.mirror.state.definition.east"},
      {"no-dot", "weir.mirror.state"},
      {"option", "weir.tier.url"},
      {"plugin", "my.weir.balance.state.status"},
  };
  std::string names;
  for (const auto& [name, key] : kSamples) {
    if (reserved_key(key).*rule) names.append(names.empty() ? "" : " ").append(name);
  }
  return names;
}

// Property: each rule holds for exactly these keys. Fails if a row changes, or a prefix hides a longer one.
TEST(ReservedKeys, each_rule_has_its_keys) {
  EXPECT_EQ(reserved_keys_with(&KeyRules::is_known), "login console balance saved tier-error mirror");
  EXPECT_EQ(reserved_keys_with(&KeyRules::needs_mirror_command), "mirror");
  EXPECT_EQ(reserved_keys_with(&KeyRules::survives_replace),
            "login console balance saved tier-error tier-deleted tier-other mirror");
  EXPECT_EQ(reserved_keys_with(&KeyRules::needs_cluster_action), "login console tier-deleted");
  EXPECT_EQ(reserved_keys_with(&KeyRules::is_hidden_cluster_wide), "login console tier-deleted mirror");
  EXPECT_EQ(reserved_keys_with(&KeyRules::is_hidden_on_broker), "balance");
  EXPECT_EQ(reserved_keys_with(&KeyRules::shows_value), "balance tier-error tier-deleted tier-other");
  EXPECT_EQ(reserved_keys_with(&KeyRules::is_saved_to_tier), "mirror");
}

}  // namespace
}  // namespace weir::metadata
