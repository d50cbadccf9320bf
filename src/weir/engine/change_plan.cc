#include "weir/engine/change_plan.h"

#include <algorithm>
#include <map>

namespace weir::engine {
namespace {

// The maximum size of an alert's plan with the views of its job inlined. A larger alert subscribes to those views instead.
constexpr size_t kInlinedStepsMax = 100'000;

// The result signature that the current planner gives these statements, or that of `dataflow` if the planner rejects them.
std::string current_signature(const DataflowDefinition& dataflow, PlanRecipe recipe) {
  for (StoredStatement& statement : recipe.statements) statement.planner = sql::kPlannerVersion;
  const Result<DataflowDefinition> planned = plan_recipe(dataflow.name, recipe);
  return result_signature(planned ? *planned : dataflow);
}

class ChangePlanner {
 public:
  ChangePlanner(const Objects& before, ObjectsFile file, const Names& defined, int64_t now_us)
      : before_(before), defined_(defined), now_us_(now_us), plan_{Objects::without_dataflows(std::move(file)), {}, {}} {}

  Result<ChangePlan> plan() && {
    for (const auto& [name, error] : plan_.next.invalid) {
      if (defined_.contains(name) || !before_.invalid.contains(name)) return fail(error);
    }
    for (ObjectEntry& entry : plan_.next.file.objects) {
      if (plan_.next.definitions.has_dataflow(entry.name)) place(entry);
      mark_stale(entry);
    }
    for (const ObjectEntry& entry : before_.file.objects) {
      const ObjectEntry* const now = plan_.next.entry(entry.name);
      if (now == nullptr || now->kind != entry.kind)
        plan_.changes.push_back({entry.name, entry.kind, ObjectChange::Action::kDropped});
    }
    plan_.next.plan_dataflows();
    return std::move(plan_);
  }

 private:
  const ObjectEntry* old_entry(const ObjectEntry& entry) const {
    const ObjectEntry* const old = before_.entry(entry.name);
    return old != nullptr && old->kind == entry.kind ? old : nullptr;
  }

  void place(ObjectEntry& entry) {
    const ObjectEntry* const old = old_entry(entry);
    entry.recipe = {};
    std::optional<PlanRecipe> recipe = old == nullptr ? std::nullopt : recipe_that_keeps_state(*old, entry);
    if (!recipe) return start_fresh(entry, old);
    entry.job = old->job;
    entry.since_us = old->since_us;
    entry.previous = old->previous;
    entry.pause = old->pause;
    entry.recipe = std::move(*recipe);
  }

  // Returns nullopt if the dataflow must be rebuilt.
  std::optional<PlanRecipe> recipe_that_keeps_state(const ObjectEntry& old, const ObjectEntry& entry) const {
    const DataflowDefinition* const running = before_.dataflow(old.name);
    // An invalid dataflow that can be planned again continues from its state, unless its statement changes.
    if (running == nullptr) return old.sql == entry.sql ? std::optional(old.recipe) : std::nullopt;
    if (reads_rebuilt_view_of_own_job(old)) return std::nullopt;
    if (old.recipe.not_inlined && is_too_large(entry.name, *old.recipe.not_inlined)) return std::nullopt;
    const PlanRecipe unpinned{.not_inlined = old.recipe.not_inlined};
    const DataflowDefinition wanted = plan_.next.definitions.for_job(entry.name, unpinned.not_inlined);
    if (state_signature(wanted) == state_signature(*running)) return unpinned;
    // Queries are planned against the current statement's columns.
    if (*wanted.plan()->schema != *running->plan()->schema) return std::nullopt;
    const PlanRecipe pinned{before_.statements_of(old), unpinned.not_inlined};
    const PlanRecipe current{plan_.next.statements_of(entry), unpinned.not_inlined};
    if (current_signature(*running, pinned) == current_signature(wanted, current)) return pinned;
    return std::nullopt;
  }

  bool is_too_large(const std::string& name, const std::vector<std::string>& not_inlined) const {
    return plan_.next.definitions.inlined_steps(name, not_inlined, kInlinedStepsMax) == kInlinedStepsMax;
  }

  bool reads_rebuilt_view_of_own_job(const ObjectEntry& old) const {
    return std::ranges::any_of(before_.dataflow(old.name)->views, [&](const streams::ViewLayout& view) {
      return plan_.new_dataflows.contains(view.name) && before_.entry(view.name)->job == old.job;
    });
  }

  // Dataflows that the text does not name stay with the other members of their former job. They never join the job of a view that
  // another statement created, because they would see the history of that view there.
  uint64_t new_job_for(const ObjectEntry& entry, const ObjectEntry* old) {
    const bool is_stated = old == nullptr || defined_.contains(entry.name);
    const uint64_t group = is_stated ? 0 : old->job;
    auto job = new_jobs_.find(group);
    if (job == new_jobs_.end()) job = new_jobs_.emplace(group, plan_.next.file.next_job++).first;
    if (old != nullptr) new_jobs_.emplace(old->job, job->second);
    return job->second;
  }

  void start_fresh(ObjectEntry& entry, const ObjectEntry* old) {
    entry.job = new_job_for(entry, old);
    entry.since_us = old == nullptr ? 0 : now_us_;
    entry.previous.reset();
    entry.pause.reset();
    plan_.new_dataflows.insert(entry.name);
    if (old != nullptr && old->pause && old->pause->cause == Pause::Cause::kUser) entry.pause = old->pause;
    const DataflowDefinition* const running = old == nullptr ? nullptr : before_.dataflow(old->name);
    if (running != nullptr && running->is_view())
      entry.previous = old->previous.value_or(PreviousVersion{old->job, {before_.statements_of(*old), old->recipe.not_inlined}});
    if (entry.kind != sql::name_of(sql::ObjectKind::kAlert)) return;
    entry.recipe.not_inlined.emplace();
    for (const ObjectEntry& earlier : plan_.next.file.objects) {
      if (&earlier == &entry) break;
      if (earlier.job != 0 && earlier.job != entry.job) entry.recipe.not_inlined->push_back(earlier.name);
    }
    if (is_too_large(entry.name, *entry.recipe.not_inlined)) entry.recipe.not_inlined.reset();
  }

  void mark_stale(const ObjectEntry& entry) {
    using Action = ObjectChange::Action;
    const ObjectEntry* const old = old_entry(entry);
    const bool is_fresh = plan_.new_dataflows.contains(entry.name);
    if (!is_fresh && !defined_.contains(entry.name)) return;
    const Action action = old == nullptr          ? Action::kCreated
                          : is_fresh              ? Action::kRebuilt
                          : old->sql == entry.sql ? Action::kKept
                                                  : Action::kReplaced;
    plan_.changes.push_back({entry.name, entry.kind, action});
  }

  const Objects& before_;
  const Names& defined_;
  const int64_t now_us_;
  ChangePlan plan_;
  std::map<uint64_t, uint64_t> new_jobs_;  // by former job; key 0 is the job of the text
};

}  // namespace

Result<ChangePlan> plan_change(const Objects& before, ObjectsFile file, const Names& defined, int64_t now_us) {
  return ChangePlanner(before, std::move(file), defined, now_us).plan();
}

}  // namespace weir::engine
