// What logins by HTTP and SQL are checked against: the users of the cluster, and those whom a listener's sasl.jaas.config names
// (user_NAME="PASSWORD"). SQL asks for keys of SCRAM, which follow from a password.
//
// Owner    Gatekeeper. Shard    the broker's.
#pragma once

#include <map>

#include "weir/auth/credentials.h"
#include "weir/auth/jaas.h"

namespace weir::node {

using ConfiguredKeys = std::map<std::string, auth::ScramKeys, std::less<>>;

// Milliseconds for each user: for Offload. `looks`: with the salts and iterations that they are to have.
ConfiguredKeys keys_of_configured(const auth::PlainUsers& users, ConfiguredKeys mock_keys);

class ServiceCredentials final : public auth::Credentials {
 public:
  // Both outlive it.
  ServiceCredentials(const auth::Credentials& cluster, const auth::PlainUsers& configured)
      : cluster_(cluster), configured_(configured) {}

  const auth::PlainUsers& configured() const { return configured_; }
  // As those who do not exist look now, for SCRAM-SHA-256.
  ConfiguredKeys mock_keys_of_configured() const;
  // Before, SQL knows only those of the cluster.
  void set_keys(ConfiguredKeys keys) { keys_ = std::move(keys); }

  // Where the cluster knows a user of that name, too, its password counts.
  std::optional<auth::ScramKeys> scram_keys(auth::Hash hash, std::string_view user) const override;
  std::optional<auth::Secret> plain_password(std::string_view user) const override;
  std::optional<Uuid> user_id(std::string_view user) const override {
    return configured_.contains(user) ? std::optional(kZeroUuid) : cluster_.user_id(user);
  }
  Bytes server_secret() const override { return cluster_.server_secret(); }
  auth::ScramParameters parameters_near(auth::Hash hash, std::string_view near) const override {
    return cluster_.parameters_near(hash, near);
  }
  std::optional<auth::TokenLogin> token(std::string_view id) const override { return cluster_.token(id); }

 private:
  const auth::Credentials& cluster_;
  const auth::PlainUsers& configured_;
  ConfiguredKeys keys_;
};

}  // namespace weir::node
