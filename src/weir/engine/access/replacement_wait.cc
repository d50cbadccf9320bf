#include "weir/engine/access/replacement_wait.h"

#include <vector>

#include "weir/engine/catalog/object_identity.h"
#include "weir/engine/query/view_refresh.h"
#include "weir/engine/query_error.h"

namespace weir::engine {

Replacements shared_replacements(const Objects& objects, const auth::Caller& caller) {
  Replacements found;
  for (const ObjectEntry& entry : objects.file.objects) {
    if (entry.previous && !entry.pause && has_other_earlier_readers(entry, caller.principal.text()))
      found.emplace(entry.name, entry.job);
  }
  return found;
}

Task<Result<void>> wait_for_replacements(EngineContext* context, CurrentReads deployment, Replacements earlier,
                                         const auth::Caller* caller, runtime::StopToken stop) {
  std::vector<std::string> views;
  for (const auto& replacement : shared_replacements(deployment->objects(), *caller)) {
    if (!earlier.contains(replacement) && !context->owner_check.unauthorized.contains(replacement.first))
      views.push_back(replacement.first);
  }
  if (views.empty()) co_return Result<void>();
  QueryControl control(*context, "", *caller, stop);
  const Result<void> refreshed = co_await refresh_views(context, deployment, std::move(views), &control);
  if (refreshed) co_return refreshed;
  if (control.is_stopped())
    co_return fail(SqlState::kQueryCanceled, "the change is stored, and applies to other users when it has caught up");
  // The error of the refresh may name a view that the caller cannot see.
  co_return fail(
      query_error(SqlState::kObjectNotInPrerequisiteState,
                  "the change is stored, but a view has stopped before it caught up with its new definition",
                  "Other users cannot read that view until it is corrected or reverted. SELECT from it shows the cause."));
}

}  // namespace weir::engine
