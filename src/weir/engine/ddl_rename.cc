// The part of DdlExecutor that executes texts with ALTER ... RENAME TO.
#include <algorithm>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "weir/base/sql_state.h"
#include "weir/engine/ddl_executor.h"
#include "weir/engine/rename_plan.h"

namespace weir::engine {

Task<Result<std::vector<StatementResult>>> DdlExecutor::execute_renames(std::string sql, CheckedText* text,
                                                                        const ExecuteOptions* options,
                                                                        const auth::Caller* caller) {
  if (!options->unit.empty()) {
    co_return fail(SqlState::kFeatureNotSupported,
                   "a file of objects cannot contain ALTER ... RENAME TO; run that statement alone, then change the file");
  }
  if (!std::ranges::all_of(text->prepared, is_rename)) {
    // The whole text is valid, so only a failure of the disk or of the cluster can stop it between two runs.
    if (options->dry_run) co_return std::move(text->results);
    std::vector<StatementResult> results;
    for (const std::string_view run : split_at_renames(sql)) {
      Result<std::vector<StatementResult>> some = co_await execute_locked(std::string(run), *options, caller);
      if (!some && results.empty()) co_return some;
      if (!some) co_return fail(some.error().within(fmt::format("the first {} statements have taken effect", results.size())));
      std::ranges::move(*some, std::back_inserter(results));
    }
    co_return results;
  }
  Result<RenamePlan> plan = plan_renames(store_.objects(), text->prepared, context_.env.clock.wall_ms() * 1000);
  if (!plan && privileges_.is_restricted(*caller))
    co_return fail(plan.error().sql_state(), "cannot rename, because an object could not continue from its state");
  if (!plan) co_return fail(plan.error());
  for (size_t i = 0; i < text->prepared.size(); ++i) {
    const ObjectEntry* const entry = store_.objects().entry(std::get<sql::RenameObject>(text->prepared[i].what).from);
    if (entry == nullptr || entry->unit.empty()) continue;
    text->results[i].warning = fmt::format("\"{}\" is defined in \"{}\"; change its name there too, or the next load drops it",
                                           entry->name, entry->unit);
  }
  if (options->dry_run || plan->renames.names.empty()) co_return std::move(text->results);
  WEIR_CO_CHECK(co_await names_.reserve_names(&plan->next.file));
  names_.mark_stale();
  WEIR_CO_CHECK(co_await jobs_.commit_renames(&*plan));
  update_indexes();
  co_return std::move(text->results);
}

}  // namespace weir::engine
