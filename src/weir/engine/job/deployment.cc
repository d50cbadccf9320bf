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
  const auto is_unmarked = [this](const ObjectEntry& entry) {
    return entry.job != 0 && !entry.was_unauthorized && store_.unauthorized().contains(entry.name);
  };
  const bool is_stored = is_isolated && (unauthorized.empty() || std::ranges::none_of(objects().file.objects, is_unmarked));
  if (is_stored && std::ranges::equal(unauthorized, store_.unauthorized(), is_same)) co_return Result<void>();
  store_.set_unauthorized(std::move(unauthorized));
  Objects next = with_unauthorized_isolated();
  bool has_changes = next.file.next_job != objects().file.next_job;
  for (ObjectEntry& entry : next.file.objects) {
    if (is_unmarked(entry)) has_changes = entry.was_unauthorized = true;
  }
  Result<void> stored;
  if (has_changes) stored = co_await commit(std::move(next));
  if (!has_changes || !stored) co_await reconcile();
  co_return stored || stored.error().code() == ErrorCode::kConcurrentTransactions ? Result<void>() : stored;
}

}  // namespace weir::engine
