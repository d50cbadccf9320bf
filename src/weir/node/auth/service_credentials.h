// Credentials for HTTP and SQL logins: the cluster's users, and the users in a listener's sasl.jaas.config
// (user_NAME="PASSWORD"). PostgreSQL clients use SCRAM, so SCRAM keys are derived from the configured passwords.
//
// Owner: BrokerAccessControl.
//
// Shard: runs on the broker shard.
#pragma once

#include <map>

#include "weir/auth/credentials.h"
#include "weir/auth/jaas.h"
#include "weir/server/login.h"

namespace weir::node {

using ConfiguredKeys = std::map<std::string, auth::ScramKeys, std::less<>>;

// Derives keys with the salts and iteration counts of `mock_keys`. Takes milliseconds per user: call it through Offload.
ConfiguredKeys derive_configured_keys(const auth::PlainUsers& users, ConfiguredKeys mock_keys);

class ServiceCredentials final : public server::ListenerCredentials {
 public:
  // Both arguments outlive the object.
  using ListenerCredentials::ListenerCredentials;

  const auth::PlainUsers& configured() const { return static_users_; }
  // Returns the mock SCRAM-SHA-256 keys of the configured users. The real keys reuse these salts, so that clients see no change
  // after set_keys().
  ConfiguredKeys configured_mock_keys() const;
  // Until this is called, only the cluster's users can log in to SQL.
  void set_keys(ConfiguredKeys keys) { keys_ = std::move(keys); }

  // A credential stored in the cluster takes precedence over a configured user of the same name.
  std::optional<auth::ScramKeys> scram_keys(auth::Hash hash, std::string_view user) const override;

 private:
  ConfiguredKeys keys_;
};

}  // namespace weir::node
