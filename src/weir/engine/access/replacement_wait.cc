#include "weir/engine/access/replacement_wait.h"

#include <algorithm>
#include <vector>

#include "weir/engine/query/view_refresh.h"
#include "weir/engine/query_error.h"

namespace weir::engine {

Replacements shared_replacements(const Objects& objects, const auth::Caller& caller) {
  const auto is_other = [own = caller.principal.text()](const std::string& reader) { return reader != own; };
  Replacements found;
  for (const ObjectEntry& entry : objects.file.objects) {
    if (entry.previous && !entry.pause && entry.earlier_readers && std::ranges::any_of(*entry.earlier_readers, is_other))
      found.emplace(entry.name, entry.job);
  }
  return found;
}

Task<Result<void>> wait_for_replacements(EngineContext* context, CurrentReads deployment, Replacements earlier,
                                         const auth::Caller* caller, runtime::StopToken stop) {
  std::vector<std::string> views;
  for (const auto& replacement : shared_replacements(deployment->objects(), *caller)) {
    if (!earlier.contains(replacement)) views.push_back(replacement.first);
  }
  if (views.empty()) co_return Result<void>();
  QueryControl control(*context, "", *caller, stop);
  const Result<void> refreshed = co_await refresh_views(context, deployment, std::move(views), &control);
  if (refreshed) co_return refreshed;
  // The error of the refresh may name a view that the caller cannot see.
  co_return fail(query_error(control.is_stopped() ? SqlState::kQueryCanceled : SqlState::kObjectNotInPrerequisiteState,
                             "the change is stored, but other users still read a view with its previous definition",
                             "The new definition applies when the view and its readers have caught up. See SHOW JOBS."));
}

}  // namespace weir::engine
