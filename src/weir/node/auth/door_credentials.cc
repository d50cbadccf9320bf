#include "weir/node/auth/door_credentials.h"

namespace weir::node {

using auth::Hash;

ConfiguredKeys keys_of_configured(const auth::PlainUsers& users, ConfiguredKeys looks) {
  for (auto& [user, keys] : looks) {
    keys = auth::make_scram_keys(Hash::kSha256, users.at(user), std::move(keys.salt), keys.iterations);
  }
  return looks;
}

ConfiguredKeys DoorCredentials::looks_of_configured() const {
  ConfiguredKeys looks;
  for (const auto& [user, password] : configured_) looks.emplace(user, auth::keys_or_made_up(cluster_, Hash::kSha256, user));
  return looks;
}

std::optional<auth::ScramKeys> DoorCredentials::scram_keys(Hash hash, std::string_view user) const {
  if (auto stored = cluster_.scram_keys(hash, user)) return stored;
  const auto found = keys_.find(user);
  return hash != Hash::kSha256 || found == keys_.end() ? std::nullopt : std::optional(found->second);
}

std::optional<auth::Secret> DoorCredentials::plain_password(std::string_view user) const {
  const auto found = configured_.find(user);
  return found == configured_.end() ? cluster_.plain_password(user) : std::optional(found->second);
}

}  // namespace weir::node
