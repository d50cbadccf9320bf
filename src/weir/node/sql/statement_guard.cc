#include "weir/node/sql/statement_guard.h"

#include <fmt/format.h>

#include "weir/node/sql/call_pool.h"
#include "weir/node/sql/messages.h"

namespace weir::node {

StatementGuard::StatementGuard(runtime::Executor& executor, CallPool& broker, const ChildStart& start)
    : executor_(executor), broker_(broker), requires_login_(start.requires_login) {
  for (const RejectedStatement& statement : start.rejected)
    rejected_until_[statement.hash] = executor.now() + statement.remaining;
}

Result<void> StatementGuard::check_statement(std::string_view sql) const {
  if (rejected_until_.empty()) return {};
  const auto found = rejected_until_.find(runtime::activity_hash(sql));
  if (found == rejected_until_.end() || found->second <= executor_.now()) return {};
  const SqlDetail detail{.summary = "statement rejected because it crashed the SQL process repeatedly",
                         .hint = fmt::format("it is accepted again in {} s; the node's log has the backtrace",
                                             (found->second - executor_.now()) / 1s + 1)};
  return fail(Error(SqlState::kProgramLimitExceeded, detail.summary + "\n" + detail.hint).with(detail));
}

Task<Result<void>> StatementGuard::begin_change(auth::Caller caller, std::string statement) {
  co_return co_await broker_.call<BrokerRequest>(BeginChange{std::move(caller), std::move(statement)});
}

Task<void> StatementGuard::end_change(auth::Caller caller, std::string statement, std::string outcome) {
  (void)co_await broker_.call<BrokerRequest>(EndChange{std::move(caller), std::move(statement), std::move(outcome)});
}

}  // namespace weir::node
