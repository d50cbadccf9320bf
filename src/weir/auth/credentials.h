// The credential store against which logins are verified.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "weir/auth/principal.h"
#include "weir/auth/scram.h"
#include "weir/base/time.h"
#include "weir/base/uuid.h"

namespace weir::auth {

// A delegation token (KIP-48). Its password is the base64 encoding of its HMAC.
struct TokenLogin {
  Principal owner;
  Secret password;
  TimestampMs expires_at;
};

class Credentials {
 public:
  virtual ~Credentials() = default;
  // Returns nullopt if the user has no credential for this hash.
  virtual std::optional<ScramKeys> scram_keys(Hash hash, std::string_view user) const = 0;
  // Returns the cleartext password from the configuration. Used only by PLAIN.
  virtual std::optional<Secret> plain_password(std::string_view user) const = 0;
  // Returns a stable secret from which the mock credentials of nonexistent users are derived.
  virtual Bytes server_secret() const = 0;
  // Returns the SCRAM parameters of the first user at or after `start_name` in name order (wrapping around) for this hash. Mock
  // credentials imitate them.
  virtual ScramParameters mock_parameters(Hash /*hash*/, std::string_view /*start_name*/) const { return {}; }
  // Identifies a user across password changes. A user who is deleted and created again gets a new ID. Zero if the user has no ID,
  // like those in the configuration; nullopt if the user does not exist.
  virtual std::optional<Uuid> user_id(std::string_view user) const;
  // Looks up a delegation token by ID. It may have expired.
  virtual std::optional<TokenLogin> token(std::string_view /*id*/) const { return std::nullopt; }
};

// Returns the user's keys or, for a nonexistent user, mock keys that a client cannot distinguish from real ones.
ScramKeys keys_or_mock(const Credentials& credentials, Hash hash, std::string_view user);

}  // namespace weir::auth
