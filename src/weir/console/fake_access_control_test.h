// Access control with users and permissions that the test defines. Authentication is off by default. Only for this module's
// tests.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "weir/auth/access_control.h"

namespace weir::console {

class FakeAccessControl final : public auth::AccessControl, auth::Credentials {
 public:
  bool requires_authentication() const override { return is_enabled; }
  const auth::Credentials& credentials() const override { return *this; }
  auth::BearerTokenValidator* provider() const override { return identities; }
  bool is_allowed(const auth::Caller& caller, auth::Permission permission, std::string_view topic) const override {
    return !is_enabled || caller.is_owner || permissions.contains({caller.principal.name, permission, std::string(topic)});
  }
  bool is_allowed_on_cluster(const auth::Caller& caller, auth::Permission permission) const override {
    return is_allowed(caller, permission, "");
  }
  void audit_login(const auth::Caller& /*caller*/, std::string_view service, bool succeeded) const override {
    logins.emplace_back(service, succeeded);
  }
  void audit_change(const auth::Caller& /*caller*/, std::string /*did*/, std::string /*what*/,
                    std::string /*refused*/) const override {}

  std::optional<auth::ScramKeys> scram_keys(auth::Hash hash, std::string_view user) const override {
    const auto password = passwords.find(user);
    if (hash != auth::Hash::kSha256 || password == passwords.end()) return std::nullopt;
    return auth::make_scram_keys(hash, auth::Secret(password->second), to_bytes("salt of " + password->first),
                                 auth::kIterationsMin);
  }
  std::optional<auth::Secret> plain_password(std::string_view /*user*/) const override { return std::nullopt; }
  Bytes server_secret() const override { return to_bytes(secret); }
  std::optional<auth::TokenLogin> token(std::string_view id) const override {
    const auto found = tokens.find(id);
    return found == tokens.end() ? std::nullopt : std::optional(found->second);
  }

  bool is_enabled = false;
  std::map<std::string, std::string, std::less<>> passwords;
  std::set<std::tuple<std::string, auth::Permission, std::string>> permissions;  // topic "" means the cluster
  std::map<std::string, auth::TokenLogin, std::less<>> tokens;
  auth::BearerTokenValidator* identities = nullptr;
  std::string secret = "of all nodes";
  mutable std::vector<std::pair<std::string, bool>> logins;  // audited logins: the service, and whether each succeeded
};

}  // namespace weir::console
