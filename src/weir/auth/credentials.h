// What logins are checked against.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "weir/auth/principal.h"
#include "weir/auth/scram.h"
#include "weir/base/time.h"
#include "weir/base/uuid.h"

namespace weir::auth {

// A delegation token, as a login needs it: its password is the base64 of its HMAC. KIP-48.
struct TokenLogin {
  Principal owner;
  Secret password;
  TimestampMs until;
};

class Credentials {
 public:
  virtual ~Credentials() = default;
  // Nothing when the user has none for this hash.
  virtual std::optional<ScramKeys> scram_keys(Hash hash, std::string_view user) const = 0;
  // A password that the configuration holds as text, for PLAIN only.
  virtual std::optional<Secret> plain_password(std::string_view user) const = 0;
  // What no outsider knows, and stays: for the look of users that do not exist.
  virtual Bytes server_secret() const = 0;
  // Of a stored credential for this hash: the one whose user's name is `near`, or follows it.
  virtual ScramParameters parameters_near(Hash /*hash*/, std::string_view /*near*/) const { return {}; }
  // Which user of that name it is: another password changes nothing, one who is removed and made again is another. Zero: nobody
  // can tell, as of those in the configuration. Nothing: there is none.
  virtual std::optional<Uuid> user_id(std::string_view user) const;
  // By its id. It may have ended.
  virtual std::optional<TokenLogin> token(std::string_view /*id*/) const { return std::nullopt; }
};

// For a user that does not exist, made-up ones: nobody can tell them from those of one that does.
ScramKeys keys_or_mock(const Credentials& credentials, Hash hash, std::string_view user);

}  // namespace weir::auth
