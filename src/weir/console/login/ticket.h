// What is left of a login once the password was right: two halves, each of no use without the other.
//
//   ticket   for browsers a cookie that no script reads; but they send it to every port of the host, whoever listens there
//   key      what pages of this very origin keep, and send as a header
//
// Nothing of it is stored, unless somebody ends it by hand (ended_logins.h). The ticket names the user and its end, and proves
// both, the key and the user's password as the cluster knows it: so it ends when the password changes, outlasts a restart, and is
// good on every node that has the same secret.
//
// Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "weir/auth/credentials.h"
#include "weir/base/ids.h"
#include "weir/runtime/random.h"

namespace weir::console {

struct Ticket {
  std::string text;  // USER.UNTIL.PROOF, all of which may stand in a cookie
  std::string key;
  TimestampMs until = 0;
};

class Tickets {
 public:
  static constexpr int64_t kLifeMs = int64_t{12} * 3600 * 1000;
  static constexpr int64_t kSkewMs = int64_t{5} * 60 * 1000;  // by which clocks of nodes may differ

  explicit Tickets(const auth::Credentials& credentials) : credentials_(credentials) {}

  Ticket issue(const std::string& user, TimestampMs now, runtime::Random& random) const;

  struct Holder {
    std::string user;
    TimestampMs until = 0;
  };
  // By which it is known that a ticket was ended by hand; tells nothing of it.
  // Begins with a part that is the user's, up to a dot.
  static std::string id_of(std::string_view user, std::string_view ticket);
  // Whose it is; nothing when it is none, or has ended.
  std::optional<Holder> holder_of(std::string_view ticket, std::string_view key, TimestampMs now) const;

 private:
  std::string proof(std::string_view user, TimestampMs until, std::string_view key) const;

  const auth::Credentials& credentials_;
};

// Another one as soon as the user has another password, or none. Tells nothing of it.
Bytes password_fingerprint(const auth::Credentials& credentials, std::string_view user);

}  // namespace weir::console
