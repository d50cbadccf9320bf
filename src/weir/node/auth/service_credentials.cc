#include "weir/node/auth/service_credentials.h"

namespace weir::node {

using auth::Hash;

ConfiguredKeys derive_configured_keys(const auth::PlainUsers& users, ConfiguredKeys mock_keys) {
  for (auto& [user, keys] : mock_keys) {
    keys = auth::make_scram_keys(Hash::kSha256, users.at(user), std::move(keys.salt), keys.iterations);
  }
  return mock_keys;
}

ConfiguredKeys ServiceCredentials::configured_mock_keys() const {
  ConfiguredKeys mock_keys;
  for (const auto& [user, password] : static_users_) mock_keys.emplace(user, auth::keys_or_mock(cluster_, Hash::kSha256, user));
  return mock_keys;
}

std::optional<auth::ScramKeys> ServiceCredentials::scram_keys(Hash hash, std::string_view user) const {
  if (auto stored = cluster_.scram_keys(hash, user)) return stored;
  const auto found = keys_.find(user);
  return hash != Hash::kSha256 || found == keys_.end() ? std::nullopt : std::optional(found->second);
}

}  // namespace weir::node
