// Authentication, authorization and auditing for the protocols other than Kafka's: HTTP and PostgreSQL.
//
// Owner: the node, which implements it with the broker's ACLs.
//
// Shard: runs on the broker shard.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "weir/auth/credentials.h"
#include "weir/auth/principal.h"
#include "weir/auth/roles.h"
#include "weir/runtime/task.h"

namespace weir::auth {

enum class Permission : uint8_t { kDescribe, kRead, kWrite, kCreate, kDelete, kAlter, kDescribeConfigs, kAlterConfigs };

struct Caller {
  Principal principal;
  std::string host;       // the client address, as matched by ACLs
  bool is_owner = false;  // the node itself or a client of the owner's socket; has all permissions

  // Equal for callers that are not the owner and have the same principal, address and groups, on which permissions depend.
  std::string cache_key() const {
    std::string key;
    const auto add = [&key](const std::string& part) { key.append(std::to_string(part.size())).append(1, ':').append(part); };
    add(principal.text());
    add(host);
    for (const std::string& group : principal.groups) add(group);
    return key;
  }
};

// The user ID of all users who exist only at an identity provider.
inline constexpr Uuid kExternalUserId{0, 1};

class BearerTokenValidator;

class AccessControl {
 public:
  virtual ~AccessControl() = default;
  // If this returns false, clients are not authenticated and everything is allowed.
  virtual bool requires_authentication() const = 0;
  virtual const Credentials& credentials() const = 0;
  // The validator for tokens of an identity provider, or null if tokens are not accepted.
  virtual BearerTokenValidator* provider() const { return nullptr; }
  // Like Credentials::user_id, but returns kExternalUserId for an unknown user if tokens are accepted.
  virtual std::optional<Uuid> user_id(std::string_view user) const { return credentials().user_id(user); }
  virtual bool is_allowed(const Caller& caller, Permission permission, std::string_view topic) const = 0;
  // Also counts the ACLs of `privileges`, the resources that stand for SQL objects (object_privileges.h).
  virtual bool is_allowed_by(const Caller& caller, Permission permission, std::string_view topic,
                             std::span<const std::string> /*privileges*/) const {
    return is_allowed(caller, permission, topic);
  }
  virtual bool is_allowed_on_cluster(const Caller& caller, Permission permission) const = 0;
  virtual RoleDirectory roles_of(const Caller& /*caller*/) const { return {}; }
  // Those of the groups of `principal` that are members of a role.
  virtual std::vector<std::string> groups_with_roles(const Principal& /*principal*/) const { return {}; }
  // These record a login attempt over `protocol` ("SQL", "HTTP"), or a change, in the audit log. `error` is empty on success.
  virtual void audit_login(const Caller& caller, std::string_view protocol, bool succeeded) const = 0;
  virtual void audit_change(const Caller& caller, std::string action, std::string target, std::string error) const = 0;
  // Call these around a change. With weir.audit.required, the request is stored in the audit log before the change, and its
  // outcome afterwards. Errors: kUnavailable if the audit log is not writable; the change must then not be made.
  virtual runtime::Task<Result<void>> begin_change(Caller /*caller*/, std::string /*action*/, std::string /*target*/) const {
    co_return Result<void>();
  }
  virtual runtime::Task<void> end_change(Caller caller, std::string action, std::string target, std::string error) const {
    audit_change(caller, std::move(action), std::move(target), std::move(error));
    co_return;
  }
};

}  // namespace weir::auth
