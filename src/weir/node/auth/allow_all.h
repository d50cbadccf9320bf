// Access control for a process without authentication: every request is allowed.
#pragma once

#include "weir/auth/access_control.h"

namespace weir::node {

class AllowAll final : public auth::AccessControl, auth::Credentials {
 public:
  bool requires_authentication() const override { return false; }
  const auth::Credentials& credentials() const override { return *this; }
  bool is_allowed(const auth::Caller&, auth::Permission, std::string_view) const override { return true; }
  bool is_allowed_on_cluster(const auth::Caller&, auth::Permission) const override { return true; }
  void audit_login(const auth::Caller&, std::string_view, bool) const override {}
  void audit_change(const auth::Caller&, std::string, std::string, std::string) const override {}

 private:
  std::optional<auth::ScramKeys> scram_keys(auth::Hash, std::string_view) const override { return std::nullopt; }
  std::optional<auth::Secret> plain_password(std::string_view) const override { return std::nullopt; }
  Bytes server_secret() const override { return {}; }
};

}  // namespace weir::node
