#include "weir/engine/ddl/change_steps.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/sql_state.h"
#include "weir/engine/catalog/file_edit.h"
#include "weir/engine/catalog/saved_versions.h"
#include "weir/engine/view_warnings.h"

namespace weir::engine {
namespace {

// Words a change as a fact, or as the result of a dry run.
class ChangeWording {
 public:
  ChangeWording(const ObjectChange& change, bool is_dry_run) : change_(change), is_dry_run_(is_dry_run) {}

  // The first sentence continues the name of the object.
  std::vector<std::string> sentences() const {
    std::vector<std::string> all{outcome()};
    if (change_.is_saved)
      all.push_back(
          fmt::format("its {} saved for {} days", choose("previous version is", "current version would be"), kSavedVersionDays));
    if (change_.effect != ObjectChange::Effect::kNone) all.push_back(effect());
    return all;
  }

 private:
  using Action = ObjectChange::Action;

  std::string_view choose(std::string_view fact, std::string_view dry_run) const { return is_dry_run_ ? dry_run : fact; }

  std::string outcome() const {
    const std::string reason = change_.loss.empty() ? "" : ": " + change_.loss;
    const std::string loss = change_.loses_records ? " with loss" + reason : "";
    if (change_.action == Action::kWaiting) {
      return fmt::format("{} version until the edit is accepted{}", choose("stays on its previous", "would stay on its current"),
                         change_.loses_records ? ", because a rebuild loses history" + reason : "");
    }
    if (change_.action == Action::kContinued) {
      return fmt::format("{} from {}{}{}", choose("continues", "would continue"),
                         change_.old_name.empty() ? "its state" : fmt::format("the state of \"{}\"", change_.old_name),
                         change_.is_from_now_on ? ", with the new definition from now on" : "", loss);
    }
    if (change_.action == Action::kKept && (change_.loses_records || change_.effect != ObjectChange::Effect::kNone))
      return fmt::format("{} the edited view{}", choose("follows", "would follow"), loss);
    return fmt::format("{} {}{}{}", choose("is", "would be"), name_of(change_.action),
                       change_.action == Action::kRestored ? " from a saved version" : "", loss);
  }

  std::string effect() const {
    const std::string_view subject = change_.action == Action::kWaiting ? "accepting" : "it";
    const std::string target = change_.target.empty() ? "its target" : change_.target;
    const std::string bound = change_.rows_max <= 0 ? "" : fmt::format("up to {} ", change_.rows_max);
    const std::string_view plural = change_.rows_max == 1 ? "" : "s";
    if (change_.effect == ObjectChange::Effect::kMayNotify)
      return fmt::format("{} may send notifications{}", subject,
                         change_.loses_records ? ", and discards the waiting firings whose records are lost" : "");
    if (change_.effect == ObjectChange::Effect::kOverwritesRows)
      return fmt::format("{} may delete or overwrite {}row{} of {}", subject, bound, plural, target);
    return fmt::format("{} may write {}record{} again that {} already has", subject, bound, plural, target);
  }

  const ObjectChange& change_;
  const bool is_dry_run_;
};

std::string change_summary(const ObjectChange& change, bool is_dry_run) {
  return warning_line(fmt::format("{} \"{}\" {}", name_of(change.kind), change.name,
                                  fmt::join(ChangeWording(change, is_dry_run).sentences(), "; ")));
}

std::string change_remedy(const ObjectChange& change) {
  const ObjectEntry entry{
      .unit = {}, .name = change.old_name.empty() ? change.name : change.old_name, .kind = change.kind, .sql = {}};
  if (change.action == ObjectChange::Action::kWaiting)
    return fmt::format("; to accept, run {}", alter_statement(entry, "ACCEPT"));
  if (change.is_saved && change.action != ObjectChange::Action::kRestored)
    return fmt::format("; to return to it, run {}", alter_statement(entry, "REVERT"));
  return "";
}

}  // namespace

void estimate_affected_rows(const DeploymentStatus& deployment, std::vector<ObjectChange>& changes) {
  const Objects& objects = deployment.objects();
  for (ObjectChange& change : changes) {
    const DataflowDefinition* const sink = change.target.empty() ? nullptr : objects.dataflow(change.name);
    // A resumed connector sink may have kept rows that its view lacks.
    if (sink == nullptr || (sink->connector() != nullptr && objects.entry(change.name)->resume)) continue;
    const streams::PlanNode* step = sink->plan().get();
    while (step->kind == streams::PlanNode::Kind::kMap) step = step->inputs[0].get();
    const ObjectEntry* const view =
        step->kind == streams::PlanNode::Kind::kView ? objects.input_of(*objects.entry(change.name), step->name) : nullptr;
    if (view == nullptr) continue;
    if (const RunningJob* const job = deployment.jobs().find(view->serving_job());
        job != nullptr && job->view(view->name) != nullptr)
      change.rows_max = static_cast<int64_t>(job->view(view->name)->rows());
    else if (const ObjectReport* const report = deployment.published(view->serving_job(), view->name))
      change.rows_max = static_cast<int64_t>(report->rows);
  }
}

void describe_changes(const ChangePlan& plan, bool is_dry_run, StatementResult& result) {
  using Action = ObjectChange::Action;
  for (ObjectChange& change : result.changes) {
    if (change.kind == sql::ObjectKind::kSchema) change.name.pop_back();  // see sql::schema_prefix()
    change.description = ChangeWording(change, is_dry_run).sentences();
    change.description.front().insert(0, fmt::format("{} {} ", name_of(change.kind), change.name));
    const bool is_warning =
        change.loses_records || change.action == Action::kWaiting || change.effect == ObjectChange::Effect::kRepeatsRecords;
    const bool is_notice =
        change.action == Action::kContinued || change.action == Action::kRestored || change.description.size() > 1;
    if (is_warning || (is_notice && !is_dry_run))
      append_warning(is_warning ? result.warnings : result.notices,
                     change_summary(change, is_dry_run) + warning_line(change_remedy(change)));
    if (change.is_saved && plan.evicted.contains(change.name)) {
      change.description.emplace_back("this replaces one of its older saved versions");
      if (!is_dry_run)
        append_warning(result.notices, warning_line(fmt::format("an older saved version of \"{}\" is dropped", change.name)));
    }
    if (!plan.mixed_ages.contains(change.name)) continue;
    append_warning(result.warnings,
                   warning_line(fmt::format(
                       "{} \"{}\" combines aggregates that started at different times: a new aggregate lacks the earlier records",
                       name_of(change.kind), change.name)));
  }
}

std::string hidden_effects_warning(const std::vector<ObjectChange>& all, const std::vector<ObjectChange>& visible) {
  const auto has_effect = [](const ObjectChange& change) { return change.effect != ObjectChange::Effect::kNone; };
  if (std::ranges::count_if(all, has_effect) == std::ranges::count_if(visible, has_effect)) return "";
  return "the change also affects sinks or alerts that you are not authorized to describe";
}

bool is_rejected_if_strict(const Objects& before, const ObjectChange& change, const Names& dropped) {
  if (change.action == ObjectChange::Action::kDropped) return !dropped.contains(change.name);
  if (change.action == ObjectChange::Action::kWaiting) return !before.entry(change.name)->frozen;
  return change.loses_records || change.effect != ObjectChange::Effect::kNone;
}

Error strict_error(const std::vector<ObjectChange>& rejected) {
  std::string message = "strict mode rejects this change, and nothing was changed:";
  for (const ObjectChange& change : rejected) message += "\n" + change_summary(change, true);
  if (rejected.empty()) message += " it affects objects that you are not authorized to describe";
  return {SqlState::kObjectNotInPrerequisiteState, std::move(message)};
}

}  // namespace weir::engine
