// Where nobody is asked who he is.
#pragma once

#include "weir/auth/gate.h"

namespace weir::node {

class OpenGate final : public auth::Gate, auth::Credentials {
 public:
  bool asks() const override { return false; }
  const auth::Credentials& credentials() const override { return *this; }
  bool may(const auth::Caller&, auth::Right, std::string_view) const override { return true; }
  bool may_on_cluster(const auth::Caller&, auth::Right) const override { return true; }
  void note_login(const auth::Caller&, std::string_view, bool) const override {}
  void note_change(const auth::Caller&, std::string, std::string, std::string) const override {}

 private:
  std::optional<auth::ScramKeys> scram_keys(auth::Hash, std::string_view) const override { return std::nullopt; }
  std::optional<auth::Secret> plain_password(std::string_view) const override { return std::nullopt; }
  Bytes server_secret() const override { return {}; }
};

}  // namespace weir::node
