// The secret with which other machines use the HTTP and PostgreSQL listeners of a process that has no users. As credentials,
// it is the password of every user name. No I/O.
#pragma once

#include <optional>
#include <string_view>

#include "weir/auth/credentials.h"

namespace weir::auth {

// Which clients need no token.
struct AccessTokenRules {
  bool exempts_other_accounts = false;  // on this machine; the owner of the process is always exempt
  bool exempts_registry = false;
};

class AccessToken final : public Credentials {
 public:
  static constexpr size_t kLengthMin = 16;
  static constexpr size_t kLengthMax = 256;

  // Whether `text` has such a length, and only characters that need no escaping in a URL, a header or a SCRAM exchange.
  static bool is_well_formed(std::string_view text);

  // Takes milliseconds: call it through Offload.
  AccessToken(Secret token, Bytes salt, AccessTokenRules rules);

  const Secret& secret() const { return token_; }
  const AccessTokenRules& rules() const { return rules_; }
  bool matches(std::string_view presented) const;

  std::optional<ScramKeys> scram_keys(Hash hash, std::string_view user) const override;
  std::optional<Secret> plain_password(std::string_view /*user*/) const override { return token_; }
  Bytes server_secret() const override { return keys_.server_key; }

 private:
  Secret token_;
  ScramKeys keys_;
  AccessTokenRules rules_;
};

}  // namespace weir::auth
