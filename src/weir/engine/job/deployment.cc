#include "weir/engine/job/deployment.h"

#include <algorithm>

#include "weir/base/sql_state.h"

namespace weir::engine {

template <typename Interface>
Interface* Current<Interface>::operator->() const {
  return *current_;
}

template class Current<DeploymentStatus>;
template class Current<DeploymentReads>;
template class Current<Deployment>;

Result<void> Deployment::check_changeable() const {
  if (context_.hold() == SqlHold::kNone) return {};
  return fail(SqlState::kObjectNotInPrerequisiteState, "cannot change objects now: " + std::string(hold_text(context_.hold())));
}

Task<void> Deployment::update_hold() {
  if (store_.update_hold()) co_await reconcile();
}

Task<Result<void>> Deployment::rename(RenamePlan* plan) {
  const Result<void> done = co_await store_renames(plan);
  if (done) {
    Unauthorized renamed;
    for (const auto& [name, reason] : store_.unauthorized()) renamed.emplace(streams::renamed(name, plan->renames), reason);
    store_.set_unauthorized(std::move(renamed));
  }
  co_await reconcile();
  co_return done;
}

Objects Deployment::with_unauthorized_isolated() const {
  Objects next = objects();
  isolate_dataflows(next, [&](uint64_t, const DataflowDefinition& one) { return store_.unauthorized().contains(one.name); });
  return next;
}

Task<Result<void>> Deployment::set_unauthorized(Unauthorized unauthorized) {
  const auto is_same = [](const auto& a, const auto& b) {
    return a.first == b.first && a.second.message() == b.second.message();
  };
  const bool is_isolated = std::exchange(isolated_revision_, revision()) == revision() || unauthorized.empty();
  if (is_isolated && std::ranges::equal(unauthorized, store_.unauthorized(), is_same)) co_return Result<void>();
  store_.set_unauthorized(std::move(unauthorized));
  Objects next = with_unauthorized_isolated();
  Result<void> split;
  const bool needs_split = next.file.next_job != objects().file.next_job;
  if (needs_split) split = co_await commit(std::move(next));
  if (!needs_split || !split) co_await reconcile();
  co_return split || split.error().code() == ErrorCode::kConcurrentTransactions ? Result<void>() : split;
}

}  // namespace weir::engine
