#include "weir/engine/query/replacement_wait.h"

#include <algorithm>
#include <vector>

#include "weir/engine/catalog/object_identity.h"
#include "weir/engine/context.h"
#include "weir/engine/query/view_refresh.h"
#include "weir/engine/query_error.h"

namespace weir::engine {
namespace {

// The supervisor closes a stopped view, and pauses the objects that read it, in one turn of the DDL lock. That fails if it cannot
// write to the catalog.
Task<bool> wait_until_closed(EngineContext* context, ObjectStore* store, std::vector<std::string> views,
                             runtime::StopToken stop) {
  constexpr Duration kClosingTimeMax = 10s;
  constexpr Duration kClosingCheck = 10ms;
  const auto is_shared = [store](const std::string& name) {
    const ObjectEntry* const entry = store->objects().entry(name);
    return entry != nullptr && entry->previous && has_other_earlier_readers(*entry, entry->owner);
  };
  runtime::Executor& executor = context->env.executor;
  const MonoTime deadline = executor.now() + kClosingTimeMax;
  while ((std::ranges::any_of(views, is_shared) || store->ddl_lock().available() == 0) && executor.now() < deadline) {
    const auto slept = co_await runtime::sleep_until(executor, executor.now() + kClosingCheck, stop);
    if (!slept) break;
  }
  co_return std::ranges::none_of(views, is_shared);
}

}  // namespace

Replacements shared_replacements(const Objects& objects, const auth::Caller& caller) {
  Replacements found;
  for (const ObjectEntry& entry : objects.file.objects) {
    if (entry.previous && !entry.pause && has_other_earlier_readers(entry, caller.principal.text()))
      found.emplace(entry.name, entry.job);
  }
  return found;
}

Task<Result<void>> wait_for_replacements(EngineContext* context, ObjectStore* store, CurrentReads deployment,
                                         Replacements earlier, const auth::Caller* caller, runtime::StopToken stop) {
  std::vector<std::string> views;
  for (const auto& replacement : shared_replacements(deployment->objects(), *caller)) {
    if (!earlier.contains(replacement) && !context->owner_check.unauthorized.contains(replacement.first))
      views.push_back(replacement.first);
  }
  if (views.empty()) co_return Result<void>();
  QueryControl control(*context, "", *caller, stop);
  const Result<void> refreshed = co_await refresh_views(context, deployment, views, &control);
  if (refreshed) co_return refreshed;
  if (control.is_stopped())
    co_return fail(SqlState::kQueryCanceled, "the change is stored, and applies to other users when it has caught up");
  const bool is_closed = co_await wait_until_closed(context, store, std::move(views), stop);
  // The error of the refresh may name a view that the caller cannot see.
  co_return fail(query_error(
      SqlState::kObjectNotInPrerequisiteState,
      "the change is stored, but a view has stopped before it caught up with its new definition",
      is_closed ? "Other users cannot read that view until you correct it, or run its previous statement again. "
                  "SELECT from it shows the cause."
                : "Other users can still read its previous definition. REVOKE their privileges, and run weir doctor."));
}

}  // namespace weir::engine
