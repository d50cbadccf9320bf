// What the doors that are not Kafka's (HTTP, SQL) ask before they let somebody in, and before they do what he asked for.
//
// Implemented by node over the broker's access rules. Shard    the broker's.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "weir/auth/credentials.h"
#include "weir/auth/principal.h"
#include "weir/runtime/task.h"

namespace weir::auth {

enum class Permission : uint8_t { kDescribe, kRead, kWrite, kCreate, kDelete, kAlter, kDescribeConfigs, kAlterConfigs };

struct Caller {
  Principal who;
  std::string host;       // the address, as access rules know it
  bool is_owner = false;  // this node itself, or whoever reaches its own socket: may everything
};

// Stands for each user whom an identity provider knows and this cluster does not.
inline constexpr Uuid kExternalUserId{0, 1};

class BearerTokenValidator;

class AccessControl {
 public:
  virtual ~AccessControl() = default;
  // False: nobody is asked who he is, and everybody may everything.
  virtual bool requires_authentication() const = 0;
  virtual const Credentials& credentials() const = 0;
  // Of an identity provider whose users may come, too; null: there is none.
  virtual BearerTokenValidator* provider() const { return nullptr; }
  // As Credentials::user_id, or kUserElsewhere where logins of an identity provider are taken.
  virtual std::optional<Uuid> user_id(std::string_view user) const { return credentials().user_id(user); }
  // `topic` may also be the name of a view, a table or an alert: they are allowed as a topic of that name is.
  virtual bool may(const Caller& caller, Permission right, std::string_view topic) const = 0;
  virtual bool may_on_cluster(const Caller& caller, Permission right) const = 0;
  // For the audit log: that somebody came in by `door` ("SQL", "HTTP"), or was refused; and a change that he made, or could not.
  virtual void audit_login(const Caller& caller, std::string_view protocol, bool succeeded) const = 0;
  virtual void audit_change(const Caller& caller, std::string action, std::string target, std::string error) const = 0;
  // Around a change: where none may be missing in the audit log (weir.audit.required), the log has first that it is asked for,
  // and at the end what became of it. Errors: kUnavailable, a sentence: the log takes no records, and nothing may be changed.
  virtual runtime::Task<Result<void>> begin_change(Caller /*caller*/, std::string /*action*/, std::string /*target*/) const {
    co_return Result<void>();
  }
  virtual runtime::Task<void> end_change(Caller caller, std::string action, std::string target, std::string error) const {
    audit_change(caller, std::move(action), std::move(target), std::move(error));
    co_return;
  }
};

}  // namespace weir::auth
