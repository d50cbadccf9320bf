// The part of DdlExecutor that stores a change, together with the ACLs and the topic options that depend on it.
#include <utility>

#include "weir/engine/access/acl_upkeep.h"
#include "weir/engine/ddl/ddl_executor.h"

namespace weir::engine {

Task<Result<void>> DdlExecutor::store_change(const DdlChange* change, AclChanges acls, TopicSwitch* topic) {
  Result<void> stored = co_await topic->close_old_topics(&context_, &change->plan.next.catalog);
  if (stored) stored = co_await remove_acls(&context_, acls.revoked);
  const bool is_attempted = stored.has_value();
  if (is_attempted) {
    stored = co_await deployment_->apply(*change);
    indexes_.update(deployment_->jobs());
  }
  if (stored) {
    co_await remove_ended_privileges(&context_, std::move(acls.removed));
    co_await topic->report_late_records(&context_, &change->results.front().warnings);
    co_return stored;
  }
  // In doubt, the topic and the schema stay closed.
  const bool is_refused = !is_attempted || stored.error().code() == ErrorCode::kConcurrentTransactions;
  if (is_refused) (void)co_await add_acls(&context_, std::move(acls.revoked));
  if (topic->closed.empty()) co_return stored;
  Result<void> current;
  if (!is_refused) current = co_await deployment_->require_current(context_.stop.token());
  if (current) co_await topic->reopen_topics(&context_, &store_.objects().catalog);
  co_return stored;
}

}  // namespace weir::engine
