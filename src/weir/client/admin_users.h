// Manages the SCRAM credentials of a Weir or Kafka cluster.
//
// Errors: the broker's error with its message; kUnsupportedVersion if the broker lacks the API; any error from Cluster.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/auth/secret.h"
#include "weir/client/cluster.h"

namespace weir::client {

struct User {
  std::string name;
  std::vector<std::string> mechanisms;  // the SCRAM mechanisms for which the user has credentials
};

// The result is sorted by name.
Task<Result<std::vector<User>>> list_users(Cluster& cluster, Patience patience);
// Sets or replaces the user's credentials for every SCRAM mechanism. Only salted passwords are sent. `expire_tokens` also expires
// the user's delegation tokens. Returns the number of remaining tokens, or nullopt if the controller is Apache Kafka, which does
// not expire tokens.
Task<Result<std::optional<int32_t>>> set_password(Cluster& cluster, std::string user, auth::Secret password, Patience patience,
                                                  bool expire_tokens = false);
// Also removes the user from all roles, so that a later user of the same name does not inherit them.
Task<Result<void>> remove_user(Cluster& cluster, User user, Patience patience);

}  // namespace weir::client
