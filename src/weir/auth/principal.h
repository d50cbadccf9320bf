// The identity of a client, as used by ACLs, quotas and the audit log.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

namespace weir::auth {

inline constexpr std::string_view kUser = "User";
inline constexpr std::string_view kAnonymous = "ANONYMOUS";  // Kafka's name for an unauthenticated client

struct Principal {
  std::string type{kUser};
  std::string name{kAnonymous};
  bool by_token = false;                 // authenticated with a delegation token, so it cannot create tokens
  std::vector<std::string> groups = {};  // from the token of this login, sorted; they are not part of the identity

  std::string text() const { return type + ':' + name; }
  // The inverse of text().
  static Principal parse(std::string_view text) {
    const size_t colon = std::min(text.find(':'), text.size());
    return {.type = std::string(text.substr(0, colon)), .name = std::string(text.substr(std::min(colon + 1, text.size())))};
  }
  bool is_anonymous() const { return type == kUser && name == kAnonymous; }
  friend bool operator==(const Principal& a, const Principal& b) { return a.type == b.type && a.name == b.name; }
};

}  // namespace weir::auth
