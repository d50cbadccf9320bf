#include "weir/engine/catalog/change_plan.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/sql_state.h"
#include "weir/engine/catalog/edit_planner.h"
#include "weir/engine/catalog/lookup_jobs.h"
#include "weir/engine/catalog/state_reuse.h"

namespace weir::engine {
namespace {

std::unexpected<Error> cannot_resume(const ObjectEntry& entry, std::string_view reason) {
  return fail(SqlState::kObjectNotInPrerequisiteState,
              fmt::format("cannot resume {} \"{}\": {}", name_of(entry.kind), entry.name, reason));
}

// Plans one change, in these steps:
//
// 1. Reject the change if it leaves an object invalid that has to be valid.
// 2. Mark the objects that the text defines as outdated. So is every object that reads a changed one.
// 3. Decide about each outdated dataflow, in the order of the file, so that the views that it reads are decided before it.
// 4. Report the dropped objects, and plan each dataflow from its recipe.
// 5. Move the new dataflows whose lookups would form a cycle to jobs of their own.
class ChangePlanner {
 public:
  ChangePlanner(const Objects& before, ObjectsFile file, const Names& defined, const EditRequest& request, int64_t now_us)
      : before_(before),
        defined_(defined),
        request_(request),
        plan_{Objects::without_dataflows(std::move(file), &before), {}, {}},
        edits_(before, defined, request, now_us, plan_) {}

  Result<ChangePlan> plan(const Names& stopped) && {
    for (const auto& [name, error] : plan_.next.invalid) {
      if (const ObjectEntry& entry = *plan_.next.entry(name); resumes_after_drop(entry))
        return cannot_resume(entry,
                             "an object that it reads is missing, is stopped or has other columns; create or resume that first");
    }
    for (const auto& [name, error] : plan_.next.invalid) {
      // An object that was invalid before, or that DROP ... FORCE stops, must not block a change that does not define it.
      if (defined_.contains(name) || (!before_.invalid.contains(name) && !stopped.contains(name))) return fail(error);
    }
    for (const std::string& name : defined_) mark_outdated(name, false);
    for (const std::string& name : request_.rebuilt) mark_outdated(name, true);
    for (const auto& [name, since_us] : request_.reverted) mark_outdated(name, true);
    for (const ObjectEntry* const waiting : waiting_outputs(before_)) {
      Names names = dependencies_of(plan_.next.catalog, waiting->name);
      names.insert(waiting->name);
      if (std::ranges::find_first_of(names, request_.accepted) != names.end()) mark_outdated(waiting->name, false);
    }
    for (ObjectEntry& entry : plan_.next.file.objects) {
      if (entry.has_dropped_input()) mark_lost_history(entry);
      if (!plan_.next.is_outdated(entry)) continue;
      ObjectChange change{entry.name, entry.kind};
      if (plan_.next.definitions.has_dataflow(entry.name)) {
        WEIR_TRY(change, edits_.place(entry, old_entry(entry)));
      }
      // RESUME promises to continue from the state, so it must not rebuild.
      if (plan_.new_dataflows.contains(entry.name) && resumes_after_drop(entry))
        return cannot_resume(entry, "its state does not match the objects that it now reads; rebuild it with CREATE OR REPLACE");
      forget_dataflow(entry);
      report(entry, std::move(change));
    }
    add_dropped_objects();
    edits_.finish();
    plan_.next.plan_dataflows();
    separate_lookup_cycles(plan_.next, before_.file.next_job);
    return std::move(plan_);
  }

 private:
  // An object of another kind has only the name in common with `entry`, and counts as dropped.
  const ObjectEntry* old_entry(const ObjectEntry& entry) const {
    const ObjectEntry* const old = before_.entry(entry.name);
    return old != nullptr && old->kind == entry.kind ? old : nullptr;
  }

  // A new definition also ends the pause, but may start without state.
  bool resumes_after_drop(const ObjectEntry& entry) const {
    const ObjectEntry* const old = old_entry(entry);
    return old != nullptr && old->has_dropped_input() && !entry.has_dropped_input() && !defined_.contains(entry.name);
  }

  void add_dropped_objects() {
    const Objects& next = plan_.next;
    size_t position = 0;
    for (const ObjectEntry& entry : before_.file.objects) {
      const ObjectEntry* const now = next.entry(entry.name, position);
      if (now != nullptr) position = static_cast<size_t>(now - next.file.objects.data()) + 1;
      if ((now == nullptr || now->kind != entry.kind) && !edits_.is_renamed(entry.name))
        plan_.changes.push_back({entry.name, entry.kind, ObjectChange::Action::kDropped});
    }
  }

  // A stopped dataflow is not rebuilt with its views. When it resumes, it could not tell that they have another history.
  void mark_lost_history(ObjectEntry& entry) const {
    const DataflowDefinition* const stopped = before_.dataflow(entry.name);
    if (stopped == nullptr) return;
    for (const streams::ViewLayout& view : stopped->views) {
      const ObjectEntry* const old = before_.entry(view.name);
      const ObjectEntry* const now = plan_.next.entry(view.name);
      // Only this change knows that the history ends: a later one finds a view of the same name.
      const bool is_gone = old != nullptr && (now == nullptr || now->kind != old->kind || edits_.is_replaced(view.name));
      if (is_gone && relies_on_history(*stopped->plan(), view.name)) entry.pause->needs_rebuild = true;
    }
  }

  // A source has a dataflow only while it writes dead letters.
  void forget_dataflow(ObjectEntry& entry) const {
    const Definitions& now = plan_.next.definitions;
    // If it no longer does, nothing else would release its job, because place() is not called for it.
    if (before_.dataflow(entry.name) == nullptr || now.source(entry.name) == nullptr || now.has_dataflow(entry.name)) return;
    entry.job = 0;
    entry.recipe = {};
    entry.history = {};
  }

  void mark_outdated(const std::string& name, bool with_dependents) {
    const ObjectEntry* const entry = plan_.next.entry(name);
    if (entry == nullptr) return;
    plan_.next.set_outdated(*entry);
    if (!with_dependents) return;
    for (const std::string& dependent : plan_.next.catalog.dependents(name)) mark_outdated(dependent, false);
  }

  void report(const ObjectEntry& entry, ObjectChange change) {
    using Action = ObjectChange::Action;
    const ObjectEntry* const old = old_entry(entry);
    if (change.action == Action::kKept) {
      // A reader that keeps its state is not affected, unless the text names it or its results change.
      if (!defined_.contains(entry.name) && !change.loses_records && change.effect == ObjectChange::Effect::kNone) return;
      if (old == nullptr)
        change.action = Action::kCreated;
      else if (old->sql != entry.sql || old->resolution != entry.resolution)
        change.action = Action::kReplaced;
    }
    plan_.changes.push_back(std::move(change));
  }

  const Objects& before_;
  const Names& defined_;
  const EditRequest& request_;
  ChangePlan plan_;
  EditPlanner edits_;
};

}  // namespace

Result<ChangePlan> plan_change(const Objects& before, ObjectsFile file, const Names& defined, int64_t now_us,
                               const Names& stopped, const EditRequest& request) {
  keep_planner_versions(before, defined, request.has_versions(), file);
  const bool may_upgrade =
      std::ranges::any_of(file.objects, [](const ObjectEntry& entry) { return entry.planner != sql::kPlannerVersion; });
  // An upgrade can change the layout of a view, which rebuilds its followers. Each round upgrades at least one more object.
  for (;;) {
    Result<ChangePlan> plan =
        ChangePlanner(before, may_upgrade ? file : std::exchange(file, {}), defined, request, now_us).plan(stopped);
    if (!plan || !upgrade_planner_versions(plan->next, plan->new_dataflows, file)) return plan;
  }
}

}  // namespace weir::engine
