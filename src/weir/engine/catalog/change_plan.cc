#include "weir/engine/catalog/change_plan.h"

#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>

#include "weir/base/sql_state.h"
#include "weir/engine/catalog/expiring_windows.h"
#include "weir/engine/catalog/lookup_jobs.h"
#include "weir/sql/resolution.h"
#include "weir/sql/statement_rewrite.h"
#include "weir/streams/plan_properties.h"

namespace weir::engine {
namespace {

// The maximum size of an alert's plan with the views of its job inlined. A larger alert subscribes to those views instead.
constexpr size_t kInlinedStepsMax = 100'000;

void use_logical_plan(sql::Prepared& prepared) {
  if (auto* const view = std::get_if<sql::CreateMaterializedView>(&prepared.what)) view->view.plan = view->object->logical_plan;
  if (auto* const sink = std::get_if<sql::CreateSink>(&prepared.what)) sink->sink.plan = sink->object->logical_plan;
  if (auto* const alert = std::get_if<sql::CreateAlert>(&prepared.what)) alert->plan = alert->object->logical_plan;
}

// The options of the materialized views that the dataflow `name` recomputes.
std::string inlined_options_text(const sql::Catalog& catalog, const std::string& name,
                                 const std::vector<std::string>& not_inlined) {
  std::set<std::string> seen(not_inlined.begin(), not_inlined.end());
  std::string text;
  for (std::vector<std::string> open = catalog.find(name)->reads; !open.empty();) {
    const sql::ObjectPtr read = catalog.find(open.back());
    open.pop_back();
    if (read == nullptr || !seen.insert(read->name).second) continue;
    open.insert(open.end(), read->reads.begin(), read->reads.end());
    const sql::StateOptions& options = read->state_options;
    if (options == sql::StateOptions()) continue;
    text +=
        fmt::format("\n{} {} {} {}", read->name, options.ttl_us.value_or(0), options.lateness_us, options.emits_on_window_close);
  }
  return text;
}

// The result signature that the current planner gives these statements, or that of `dataflow` if the planner rejects them. It is
// taken from the logical plans, because the text of a method depends on the positions of columns that it does not read.
std::string current_signature(const DataflowDefinition& dataflow, const PlanRecipe& recipe) {
  sql::Catalog catalog;
  Definitions definitions;
  std::vector<std::string_view> texts;
  for (const StoredStatement& statement : recipe.statements) texts.emplace_back(statement.sql);
  for (size_t i = 0; i < texts.size(); ++i) {
    // An added column would change the names that a join generates, and the records that an ErrorPolicy rejects.
    const std::string text = sql::without_unseen_columns(texts[i], std::span(texts).subspan(i + 1));
    catalog.set_resolutions(sql::stored_resolutions(text, recipe.statements[i].resolution));
    Result<std::vector<sql::Prepared>> prepared = sql::prepare(text, catalog);
    if (!prepared) return result_signature(dataflow);
    for (sql::Prepared& one : *prepared) {
      use_logical_plan(one);
      definitions.add(one);
    }
  }
  if (!definitions.has_dataflow(dataflow.name)) return result_signature(dataflow);
  return result_signature(definitions.for_job(dataflow.name, recipe.not_inlined)) +
         (recipe.not_inlined ? inlined_options_text(catalog, dataflow.name, *recipe.not_inlined) : "");
}

streams::ViewLayout layout_of_view(const DataflowDefinition& view) {
  return streams::layout_of(std::get<streams::ViewDefinition>(view.definition));
}

bool have_same_options(const Objects& before, const Objects& next, std::string_view name) {
  return before.catalog.find(name)->state_options == next.catalog.find(name)->state_options;
}

// Whether the last statement of `recipe` defines `name` with these columns under planner version `planner`.
bool has_columns_under(int planner, std::string_view name, PlanRecipe recipe, const columnar::Schema& columns) {
  recipe.statements.back().planner = planner;
  const Result<DataflowDefinition> planned = plan_recipe(name, recipe);
  return planned && *planned->plan()->schema == columns;
}

// A statement that is reworded without changing its result keeps its planner version. The catalog would otherwise describe a
// plan with other properties than the one that runs.
void keep_planner_versions(const Objects& before, const Names& defined, ObjectsFile& file) {
  const auto is_candidate = [&](const ObjectEntry& entry) {
    const ObjectEntry* const old = defined.contains(entry.name) ? before.entry(entry.name) : nullptr;
    return old != nullptr && old->kind == entry.kind && old->planner < entry.planner && before.dataflow(entry.name) != nullptr;
  };
  if (std::ranges::none_of(file.objects, is_candidate)) return;
  const Objects next = Objects::without_dataflows(file, &before);
  for (ObjectEntry& entry : file.objects) {
    if (!is_candidate(entry) || !next.definitions.has_dataflow(entry.name) || !have_same_options(before, next, entry.name))
      continue;
    const ObjectEntry& old = *before.entry(entry.name);
    const DataflowDefinition& running = *before.dataflow(entry.name);
    const PlanRecipe pinned{before.statements_of(old), old.recipe.not_inlined};
    const PlanRecipe current{next.current_statements_of(entry.name), old.recipe.not_inlined};
    const DataflowDefinition wanted = next.definitions.for_job(entry.name, std::nullopt);
    if (*wanted.plan()->schema != *running.plan()->schema ||
        !has_columns_under(old.planner, entry.name, current, *running.plan()->schema))
      continue;
    if (current_signature(running, pinned) == current_signature(wanted, current)) entry.planner = old.planner;
  }
}

// Whether the object reads a plain view, directly or through others, that a later planner version has planned.
bool reads_newer_plain_view(const Objects& objects, const ObjectEntry& entry) {
  std::set<std::string> seen;
  for (std::vector<std::string> open = objects.catalog.find(entry.name)->reads; !open.empty();) {
    const sql::ObjectPtr read = objects.catalog.find(open.back());
    open.pop_back();
    if (read == nullptr || read->kind != sql::ObjectKind::kView || !seen.insert(read->name).second) continue;
    if (objects.entry(read->name)->planner > entry.planner) return true;
    open.insert(open.end(), read->reads.begin(), read->reads.end());
  }
  return false;
}

// A dataflow that starts without state moves to version `planner`, unless that would change its columns. It must move if it
// reads a newer plain view, whose steps an earlier version may be unable to execute. Returns false if `file` is unchanged.
bool upgrade_planner_versions(const ChangePlan& plan, int planner, ObjectsFile& file) {
  bool is_changed = false;
  for (ObjectEntry& entry : file.objects) {
    if (entry.planner == planner || !plan.new_dataflows.contains(entry.name)) continue;
    const DataflowDefinition planned = plan.next.definitions.for_job(entry.name, std::nullopt);
    const PlanRecipe recipe{plan.next.current_statements_of(entry.name)};
    if (!reads_newer_plain_view(plan.next, entry) && !has_columns_under(planner, entry.name, recipe, *planned.plan()->schema))
      continue;
    entry.planner = planner;
    is_changed = true;
  }
  return is_changed;
}

// Whether `plan` relies on a key that the view `rebuilt` no longer has.
bool relies_on_old_key(const streams::PlanNode& plan, const streams::ViewDefinition& rebuilt) {
  const streams::PlanProperties* const old = assumed_properties(plan, rebuilt.name);
  if (old == nullptr) return false;
  const streams::PlanProperties now = streams::properties_of(*rebuilt.plan);
  return std::ranges::any_of(old->unique_keys, [&](const std::vector<size_t>& key) {
    return !now.is_unique(key) && (key.empty() || !std::ranges::is_permutation(key, rebuilt.key));
  });
}

std::unexpected<Error> cannot_resume(const ObjectEntry& entry, std::string_view reason) {
  return fail(SqlState::kObjectNotInPrerequisiteState,
              fmt::format("cannot resume {} \"{}\": {}", name_of(entry.kind), entry.name, reason));
}

// Plans one change, in these steps:
//
// 1. Reject the change if it leaves an object invalid that has to be valid.
// 2. Mark the objects that the text defines as outdated. So is every object that reads a changed one.
// 3. Decide about each outdated dataflow, in the order of the file, so that the views that it reads are decided before it:
//
//      an old object of this name and kind? -- no --> start_fresh(): a new job, without state
//        | yes                                          ^
//      recipe_that_keeps_state() ------- nullopt -------+  (the old view serves reads until the new one has caught up)
//        | a recipe
//      the old job and its state, with the current statements if they give the same state, or else with the old ones
//
// 4. Report the dropped objects, and plan each dataflow from its recipe.
// 5. Move the new dataflows whose lookups would form a cycle to jobs of their own.
class ChangePlanner {
 public:
  ChangePlanner(const Objects& before, ObjectsFile file, const Names& defined, int64_t now_us)
      : before_(before),
        defined_(defined),
        now_us_(now_us),
        plan_{Objects::without_dataflows(std::move(file), &before), {}, {}} {}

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
    for (const std::string& name : defined_) {
      if (const ObjectEntry* const entry = plan_.next.entry(name)) plan_.next.set_outdated(*entry);
    }
    for (ObjectEntry& entry : plan_.next.file.objects) {
      if (entry.has_dropped_input()) mark_lost_history(entry);
      if (!plan_.next.is_outdated(entry)) continue;
      if (plan_.next.definitions.has_dataflow(entry.name)) place(entry);
      // RESUME promises to continue from the state, so it must not rebuild.
      if (plan_.new_dataflows.contains(entry.name) && resumes_after_drop(entry))
        return cannot_resume(entry, "its state does not match the objects that it now reads; rebuild it with CREATE OR REPLACE");
      forget_dataflow(entry);
      mark_stale(entry);
    }
    add_dropped_objects();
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
      if (now == nullptr || now->kind != entry.kind)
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
      const bool is_gone =
          old != nullptr && (now == nullptr || now->kind != old->kind || plan_.new_dataflows.contains(view.name));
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
  }

  void place(ObjectEntry& entry) {
    const ObjectEntry* const old = old_entry(entry);
    entry.recipe = {};
    std::optional<PlanRecipe> recipe = old == nullptr ? std::nullopt : recipe_that_keeps_state(*old, entry);
    if (!recipe) return start_fresh(entry, old);
    entry.job = old->job;
    entry.since_us = old->since_us;
    entry.previous = old->previous;
    entry.pause = old->has_dropped_input() ? std::nullopt : old->pause;
    entry.resume = old->resume;
    entry.recipe = std::move(*recipe);
  }

  // Returns nullopt if the dataflow must be rebuilt.
  std::optional<PlanRecipe> recipe_that_keeps_state(const ObjectEntry& old, const ObjectEntry& entry) const {
    const DataflowDefinition* const running = before_.dataflow(old.name);
    // An invalid dataflow that can be planned again continues from its state, unless its statement changes.
    if (running == nullptr) return old.sql == entry.sql ? std::optional(old.recipe) : std::nullopt;
    if (old.pause && old.pause->needs_rebuild) return std::nullopt;
    // A view of its job has no difference to send it, and other options would have kept or emitted other rows.
    if (reads_rebuilt_view_of_own_job(old) || !have_same_options(before_, plan_.next, entry.name)) return std::nullopt;
    // The inlined views have grown too large to plan; start_fresh() subscribes to them instead.
    if (old.recipe.not_inlined && is_too_large(entry.name, *old.recipe.not_inlined)) return std::nullopt;
    const PlanRecipe unpinned{.not_inlined = old.recipe.not_inlined};
    const DataflowDefinition wanted = plan_.next.definitions.for_job(entry.name, unpinned.not_inlined);
    // The stored rows of a view, and its followers, have the old layout.
    if (running->is_view() && layout_of_view(wanted) != layout_of_view(*running)) return std::nullopt;
    if (!can_follow_its_views(*running, old.has_dropped_input())) return std::nullopt;
    if (state_signature(wanted) == state_signature(*running)) return unpinned;
    if (old.planner != entry.planner) return std::nullopt;  // see keep_planner_versions()
    // Queries are planned against the current statement's columns.
    if (*wanted.plan()->schema != *running->plan()->schema) return std::nullopt;
    const PlanRecipe pinned{before_.statements_of(old), unpinned.not_inlined};
    const PlanRecipe current{plan_.next.current_statements_of(entry.name), unpinned.not_inlined};
    if (current_signature(*running, pinned) == current_signature(wanted, current)) return pinned;
    return std::nullopt;
  }

  // The follower of a rebuilt view receives the difference, in any order and with retractions.
  bool can_follow_its_views(const DataflowDefinition& running, bool was_stopped) const {
    return std::ranges::all_of(running.views, [&](const streams::ViewLayout& view) {
      const bool is_rebuilt = plan_.new_dataflows.contains(view.name);
      // While a dataflow was stopped, any of its views may have been recreated.
      if (!is_rebuilt && (!was_stopped || !plan_.next.definitions.has_dataflow(view.name))) return true;
      // A step that needs appended or ordered rows cannot apply the difference.
      if (is_rebuilt && relies_on_history(*running.plan(), view.name)) return false;
      const DataflowDefinition rebuilt = plan_.next.definitions.for_job(view.name, std::nullopt);
      // Its state was computed with the columns and the keys of the old view.
      return rebuilt.is_view() && layout_of_view(rebuilt) == view &&
             !relies_on_old_key(*running.plan(), std::get<streams::ViewDefinition>(rebuilt.definition));
    });
  }

  bool is_too_large(const std::string& name, const std::vector<std::string>& not_inlined) const {
    return plan_.next.definitions.inlined_steps(name, not_inlined, kInlinedStepsMax) == kInlinedStepsMax;
  }

  bool reads_rebuilt_view_of_own_job(const ObjectEntry& old) const {
    return std::ranges::any_of(before_.dataflow(old.name)->views, [&](const streams::ViewLayout& view) {
      const ObjectEntry* const read = before_.entry(view.name);
      return plan_.new_dataflows.contains(view.name) && read != nullptr && read->job == old.job;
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
    entry.resume.reset();
    plan_.new_dataflows.insert(entry.name);
    // The other causes of a pause concern the old plan or state.
    if (old != nullptr && old->pause && old->pause->cause == Pause::Cause::kUser) entry.pause = old->pause;
    const DataflowDefinition* const running = old == nullptr ? nullptr : before_.dataflow(old->name);
    // Only a view is read, and only one that runs can serve those reads until its successor has caught up.
    if (running != nullptr && running->is_view() && !old->has_dropped_input())
      entry.previous = old->previous.value_or(PreviousVersion{old->job, {before_.statements_of(*old), old->recipe.not_inlined}});
    // An alert inlines the views of its job, and a sink those whose windows expire (expiring_windows.h). All else subscribes.
    const bool is_alert = entry.kind == sql::ObjectKind::kAlert;
    const std::set<std::string> expiring = views_with_expiring_windows(*plan_.next.catalog.find(entry.name), plan_.next.catalog);
    if (!is_alert && (expiring.empty() || !sql::PlannerRules{.version = entry.planner}.replays_expiring_windows)) return;
    entry.recipe.not_inlined.emplace();
    for (const ObjectEntry& earlier : plan_.next.file.objects) {
      if (&earlier == &entry) break;
      const bool is_inlined = is_alert ? earlier.job == entry.job : expiring.contains(earlier.name);
      if (earlier.job != 0 && !is_inlined) entry.recipe.not_inlined->push_back(earlier.name);
    }
    if (is_too_large(entry.name, *entry.recipe.not_inlined)) entry.recipe.not_inlined.reset();
  }

  void mark_stale(const ObjectEntry& entry) {
    using Action = ObjectChange::Action;
    const ObjectEntry* const old = old_entry(entry);
    const bool is_fresh = plan_.new_dataflows.contains(entry.name);
    // A reader that keeps its state is not affected, unless the text names it.
    if (!is_fresh && !defined_.contains(entry.name)) return;
    const Action action = old == nullptr                                                 ? Action::kCreated
                          : is_fresh                                                     ? Action::kRebuilt
                          : old->sql == entry.sql && old->resolution == entry.resolution ? Action::kKept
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

Result<ChangePlan> plan_change(const Objects& before, ObjectsFile file, const Names& defined, int64_t now_us, int planner,
                               const Names& stopped) {
  for (const ObjectEntry& entry : before.file.objects) planner = std::clamp(entry.planner, planner, sql::kPlannerVersion);
  for (ObjectEntry& entry : file.objects) {
    if (entry.planner == sql::kPlannerVersion) entry.planner = planner;
  }
  const bool is_limited = planner < sql::kPlannerVersion;
  keep_planner_versions(before, defined, file);
  const bool may_upgrade = std::ranges::any_of(file.objects, [&](const ObjectEntry& entry) { return entry.planner != planner; });
  // An upgrade can change the layout of a view, which rebuilds its followers. Each round upgrades at least one more object.
  for (;;) {
    Result<ChangePlan> plan = ChangePlanner(before, may_upgrade ? file : std::exchange(file, {}), defined, now_us).plan(stopped);
    if (!plan) return fail(is_limited ? plan.error().within("a node of the cluster has yet to be upgraded") : plan.error());
    plan->is_planner_limited = is_limited;
    if (!upgrade_planner_versions(*plan, planner, file)) return plan;
  }
}

}  // namespace weir::engine
