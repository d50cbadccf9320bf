// Stateless session credentials, issued after a successful login. No I/O.
//
// A session has two parts, and both are required:
// - The ticket. A browser keeps it in an HttpOnly cookie, but sends that to every port of the host.
// - The key. Only pages of this origin have it, and they send it as a header.
//
// Nothing is stored unless the session is revoked (revoked_logins.h). The ticket contains the user, the expiry time and any
// groups, and an HMAC of these, of the key and of the user's password fingerprint. It therefore becomes invalid when the password
// changes, survives a restart, and is valid on every node that has the same secret.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/auth/credentials.h"
#include "weir/base/ids.h"
#include "weir/runtime/random.h"

namespace weir::console {

struct Ticket {
  std::string text;  // USER.UNTIL.PROOF or USER.UNTIL.GROUPS.PROOF, safe to use in a cookie
  std::string key;
  TimestampMs until = 0;
};

class Tickets {
 public:
  static constexpr int64_t kLifetimeMs = int64_t{12} * 3600 * 1000;
  static constexpr int64_t kClockSkewMs = int64_t{5} * 60 * 1000;  // the allowed clock skew between nodes
  static constexpr size_t kGroupsBytesMax = 1800;  // with the longest user name, the cookie stays below 4096 bytes

  explicit Tickets(const auth::Credentials& credentials) : credentials_(credentials) {}

  static bool can_hold(const std::vector<std::string>& groups);
  // The names of `groups` contain no line feed. The ticket expires after kLifetimeMs, or at `until_max` if that is earlier.
  Ticket issue(const std::string& user, TimestampMs now, runtime::Random& random, const std::vector<std::string>& groups = {},
               TimestampMs until_max = INT64_MAX) const;

  struct Claims {
    std::string user;
    TimestampMs until = 0;
    std::vector<std::string> groups = {};
  };
  // Identifies a ticket in the revocation list without revealing it. The part before the dot identifies the user.
  static std::string id_of(std::string_view user, std::string_view ticket);
  // Verifies a ticket and returns its claims, or nullopt if it is invalid or has expired.
  std::optional<Claims> verify(std::string_view ticket, std::string_view key, TimestampMs now) const;

 private:
  // The end of the ticket: "PROOF", or "GROUPS.PROOF".
  std::string signed_part(const Claims& claims, std::string_view key) const;

  const auth::Credentials& credentials_;
};

// Changes when the user's password is changed or removed. Reveals nothing about the password.
Bytes password_fingerprint(const auth::Credentials& credentials, std::string_view user);

}  // namespace weir::console
