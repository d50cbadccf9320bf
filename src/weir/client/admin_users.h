// Manages the users of a Weir or Kafka cluster: their SCRAM credentials, and the ACLs that begin and end with them.
//
// Errors: the broker's error with its message; kUnsupportedVersion if the broker lacks the API; any error from Cluster.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "weir/auth/scram.h"
#include "weir/auth/secret.h"
#include "weir/client/admin_acls.h"
#include "weir/client/cluster.h"
#include "weir/protocol/weir/mirrored_user.h"

namespace weir::client {

inline constexpr int8_t kDenyAcl = 2;
inline constexpr int8_t kAllowAcl = 3;

struct User {
  std::string name;
  std::vector<std::string> mechanisms;  // the SCRAM mechanisms for which the user has credentials
  Uuid id = {};                         // see auth::Credentials::user_id()
  std::map<auth::Hash, auth::ScramKeys> keys = {};
};

struct UserDirectory {
  std::vector<User> users;                // sorted by name
  bool has_details = false;               // IDs, keys and `removed`; Apache Kafka and Weir 0.5.0 have none
  std::vector<std::string> removed = {};  // see protocol/weir/removed_users.h
  std::vector<MirroredUser> mirrored = {};

  // Whether the permissions of a name, if it has any, may be those of a removed user.
  bool may_have_removed(const std::string& name) const;
};

// `with_keys` needs ClusterAction on the cluster.
Task<Result<UserDirectory>> describe_users(Cluster& cluster, bool with_keys, Patience patience);
// The result is sorted by name.
Task<Result<std::vector<User>>> list_users(Cluster& cluster, Patience patience);

// Returns the ACLs that name `user` although it does not exist, and so would apply to it. Errors: kAlreadyExists if they may be
// the permissions of a removed user, unless `keeps_acls` is true.
Task<Result<std::vector<AclBinding>>> check_new_user(Cluster& cluster, std::string user, bool keeps_acls, Patience patience);
// Sets or replaces the user's credentials for every SCRAM mechanism. Only salted passwords are sent. `expire_tokens` also expires
// the user's delegation tokens. Returns the number of remaining tokens, or nullopt if the controller is Apache Kafka, which does
// not expire tokens.
Task<Result<std::optional<int32_t>>> set_password(Cluster& cluster, std::string user, auth::Secret password, Patience patience,
                                                  bool expire_tokens = false);
// Stores a user with its ID and keys. Errors: kDuplicateResource if it has another ID or password in the cluster.
Task<Result<void>> restore_user(Cluster& cluster, User user, Patience patience);

struct RemovedUser {
  std::vector<AclBinding> permissions;  // deleted, including role memberships
  std::vector<AclBinding> denials;      // they remain, because the name may also log in with a token or a certificate
};
// Deletes the credentials, and then the allow ACLs. Where a resource without ACLs is open to everyone, the last ACL of a resource
// is replaced by a denial.
Task<Result<RemovedUser>> remove_user(Cluster& cluster, User user, Patience patience);

struct AuthorizerSettings {
  bool may_allow_without_acl = true;       // allow.everyone.if.no.acl.found; true if it cannot be read
  std::set<std::string> super_users = {};  // principals; empty if they cannot be read
};
Task<Result<AuthorizerSettings>> describe_authorizer(Cluster& cluster, Patience patience);

}  // namespace weir::client
