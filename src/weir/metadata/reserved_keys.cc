#include "weir/metadata/reserved_keys.h"

#include "weir/protocol/weir/balance_state.h"
#include "weir/protocol/weir/mirror_state.h"
#include "weir/protocol/weir/recovery_state.h"
#include "weir/protocol/weir/removed_users.h"
#include "weir/protocol/weir/tier_state.h"

namespace weir::metadata {
namespace {

struct ReservedKey {
  std::string_view name;
  KeyRules rules;
  bool is_prefix = true;
};

// The first row that matches applies.
constexpr ReservedKey kReservedKeys[] = {
    {kRevokedLoginPrefix,
     {.is_known = true, .needs_cluster_action = true, .survives_replace = true, .is_hidden_cluster_wide = true}},
    {kConsoleStatePrefix,
     {.is_known = true, .needs_cluster_action = true, .survives_replace = true, .is_hidden_cluster_wide = true}},
    {kRemovedUserPrefix,
     {.is_known = true,
      .needs_cluster_action = true,
      .survives_replace = true,
      .is_hidden_cluster_wide = true,
      .is_saved_to_tier = true}},
    {kBalanceStatePrefix, {.is_known = true, .survives_replace = true, .is_hidden_on_broker = true, .shows_value = true}},
    {kSavedValuePrefix, {.is_known = true, .survives_replace = true}},
    {kTierSaveErrorKey, {.is_known = true, .survives_replace = true, .shows_value = true}, /*is_prefix=*/false},
    {kDeletedTopicPrefix,
     {.needs_cluster_action = true, .survives_replace = true, .is_hidden_cluster_wide = true, .shows_value = true}},
    {kTierStatePrefix, {.survives_replace = true, .shows_value = true}},
    {kRecoveryStatePrefix,
     {.is_known = true, .survives_replace = true, .is_hidden_cluster_wide = true, .is_saved_to_tier = true}},
    {kMirrorStatePrefix,
     {.is_known = true,
      .needs_mirror_command = true,
      .survives_replace = true,
      .is_hidden_cluster_wide = true,
      .is_saved_to_tier = true}},
};

}  // namespace

KeyRules reserved_key(std::string_view key) {
  for (const ReservedKey& row : kReservedKeys) {
    if (row.is_prefix ? key.starts_with(row.name) : key == row.name) return row.rules;
  }
  return {};
}

}  // namespace weir::metadata
