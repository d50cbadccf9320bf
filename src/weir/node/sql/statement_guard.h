// Checks and audits statements in the SQL process. It rejects a statement that crashed the process repeatedly, and sends changes
// to the broker's audit log.
//
// Owner: SqlChild.
//
// Shard: runs on the session shard.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "weir/auth/access_control.h"
#include "weir/runtime/executor.h"

namespace weir::node {

class CallPool;
struct ChildStart;

class StatementGuard {
 public:
  // `executor` and `broker` outlive the guard.
  StatementGuard(runtime::Executor& executor, CallPool& broker, const ChildStart& start);

  // If false, every caller has all permissions and nothing is audited.
  bool requires_login() const { return requires_login_; }
  // Errors: SQLSTATE 54000 for a statement that is rejected after crashes.
  Result<void> check_statement(std::string_view sql) const;
  // These behave as in auth::AccessControl. If the process exits between the two calls, the broker records the outcome as
  // unknown.
  runtime::Task<Result<void>> begin_change(auth::Caller caller, std::string statement);
  runtime::Task<void> end_change(auth::Caller caller, std::string statement, std::string outcome);

 private:
  runtime::Executor& executor_;
  CallPool& broker_;
  const bool requires_login_;
  std::map<uint64_t, MonoTime> rejected_until_;  // keyed by the hash of the statement text
};

}  // namespace weir::node
