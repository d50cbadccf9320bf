// The part of EditPlanner that applies the chosen outcomes to the entries.
#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "weir/engine/catalog/edit_planner.h"
#include "weir/engine/catalog/expiring_windows.h"
#include "weir/engine/catalog/history_loss.h"
#include "weir/engine/catalog/output_effects.h"
#include "weir/engine/catalog/state_reuse.h"
#include "weir/engine/query_error.h"

namespace weir::engine {
namespace {

void take_state_of(const ObjectEntry& old, PlanRecipe recipe, ObjectEntry& entry) {
  entry.job = old.job;
  entry.since_us = old.since_us;
  entry.previous = old.name == entry.name ? old.previous : std::nullopt;
  entry.pause = old.has_dropped_input() ? std::nullopt : old.pause;
  entry.resume = old.resume;
  entry.resent_us = std::max(entry.resent_us, old.resent_us);
  entry.has_lost_state = old.has_lost_state;
  entry.former_rows = old.former_rows;
  entry.was_unauthorized = old.was_unauthorized;
  entry.history = old.history;
  entry.message_tag = old.message_tag;
  entry.is_continued = old.is_continued;
  entry.recipe = std::move(recipe);
}

bool may_fire_earlier(const DataflowDefinition& old, const DataflowDefinition& next) {
  const auto* const before = std::get_if<alert::Definition>(&old.definition);
  const auto* const after = std::get_if<alert::Definition>(&next.definition);
  return before != nullptr && after != nullptr &&
         (after->delay_us < before->delay_us || after->cooldown_us < before->cooldown_us);
}

// Whether a rebuilt alert takes all the rows that its views have at its start for old ones.
bool skips_view_rows(const DataflowDefinition& dataflow) {
  const auto* const alert = std::get_if<alert::Definition>(&dataflow.definition);
  return alert != nullptr && !alert->notifies_existing && !dataflow.views.empty();
}

// Whether a rebuild of this sink or alert with loss must wait for ACCEPT. An incident alert that reads only sources must not
// stay on a condition that its user believes to be replaced, so the edit of its query is rejected instead.
bool protects_results(const DataflowDefinition& running, const DataflowDefinition& wanted, const sql::Object& object) {
  const auto* const alert = std::get_if<alert::Definition>(&running.definition);
  return alert == nullptr || !wanted.views.empty() || alert->policy.withdraws_on_resolve ||
         object.alert_kind == sql::AlertKind::kNotification;
}

std::string_view moved_target_hint(const DataflowDefinition& running, const DataflowDefinition& wanted) {
  return has_other_location(running, wanted)
             ? "If the new target has the rows that the sink has written, add on_change = 'keep_history'. "
             : "";
}

}  // namespace

void EditPlanner::wait(Subject& subject, VersionIds awaited) {
  ObjectEntry& entry = subject.entry;
  ObjectEntry version = edit_.frozen(*subject.old, FrozenVersion::Cause::kRebuilt);
  take_state_of(version, version.recipe, entry);
  entry.frozen = std::move(version.frozen);
  entry.frozen->awaited = std::move(awaited);
  subject.change.action = ObjectChange::Action::kWaiting;
  if (subject.running == nullptr) return;
  const DataflowDefinition wanted = next_.definitions.for_job(entry.name, std::nullopt);
  subject.change.effect = effect_of(*subject.running, &wanted);
  if (entry.sql == subject.old->sql) return;
  // Options without state, such as a corrected password or recipient, apply at once.
  version.recipe.statements.back().sql = entry.sql;
  const Result<DataflowDefinition> reworded = plan_recipe(entry.name, version.recipe);
  if (reworded && state_signature(*reworded) == state_signature(*subject.running)) entry.recipe = std::move(version.recipe);
}

void EditPlanner::keep(Subject& subject, const Reuse& reuse) {
  const ObjectEntry& old = *reuse.version;
  take_state_of(old, reuse.recipe, subject.entry);
  const bool receives_difference = sees_any_change(old, differing_);
  if (old.is_output() && receives_difference) subject.change.effect = effect_of(*subject.running, nullptr);
  if (subject.change.effect == ObjectChange::Effect::kRepeatsRecords && !gets_old_rows(old.name))
    subject.change.effect = ObjectChange::Effect::kNone;
  if (!old.is_view()) return;
  if (receives_difference) differing_.insert(subject.entry.name);
  if (sees_any_change(old, diverging_)) diverging_.insert(subject.entry.name);
  note_loss(subject, "");
}

void EditPlanner::restore(Subject& subject, const Reuse& reuse) {
  const ObjectEntry& saved = *reuse.version;
  ObjectEntry& entry = subject.entry;
  take_state_of(saved, reuse.recipe, entry);
  if (entry.is_view())
    entry.since_us = now_us_;
  else
    entry.pause.reset();
  if (request_.reverted.contains(entry.name)) {
    std::tie(entry.owner, entry.host, entry.user) = std::tie(saved.owner, saved.host, saved.user);
    std::tie(entry.unit, entry.origin, entry.load) = std::tie(saved.unit, saved.origin, saved.load);
  }
  subject.change.action = ObjectChange::Action::kRestored;
  restored_[entry.name] = saved.frozen->since_us;
  replaced_.insert(entry.name);
  if (std::string gap = request_.facts == nullptr ? "" : find_gap(before_, saved, *request_.facts); !gap.empty()) {
    note_loss(subject, std::move(gap));
    if (subject.running != nullptr) edit_.save(*subject.old, FrozenVersion::Cause::kRebuilt);
    return;
  }
  if (subject.running == nullptr) return;
  const StateHistory& current = subject.old->history;
  if (current == saved.history && plan_continuation(*before_.dataflow(saved), *subject.running, {})) return;
  std::string loss = loss_of(*subject.old, entry);
  if (loss.empty()) return;
  // A version that was itself rebuilt from incomplete inputs is no safer than another rebuild.
  const bool is_shorter = saved.history.built_us > current.built_us;
  if (is_shorter) note_loss(subject, std::move(loss));
  edit_.save(*subject.old, is_shorter ? FrozenVersion::Cause::kRebuilt : FrozenVersion::Cause::kReverted);
}

void EditPlanner::take_over(Subject& subject, const Reuse& reuse) {
  keep(subject, reuse);
  ObjectEntry& entry = subject.entry;
  const ObjectEntry& old = *reuse.version;
  const Continuation& continuation = continuations_[entry.name] = reuse.continuation;
  const DataflowDefinition wanted = next_.definitions.for_job(entry.name, entry.recipe.not_inlined);
  // Only a reader in another job receives a difference.
  size_t& depth = takeover_depths_[entry.name];
  for (const streams::ViewLayout& view : wanted.views) {
    const auto moved = continuations_.find(view.name);
    if (moved != continuations_.end() && before_.entry(moved->second.old_name)->job == old.job)
      depth = std::max(depth, takeover_depths_[view.name] + (moved->second.keeps_rows ? 0 : 1));
  }
  uint64_t& job = takeover_jobs_[{old.job, depth}];
  if (job == 0) job = next_.file.next_job++;
  entry.job = job;
  entry.is_continued = true;
  if (entry.pause && entry.pause->cause != Pause::Cause::kUser) entry.pause.reset();
  continued_.push_back({old.name,
                        {before_.statements_of(old), old.recipe.not_inlined},
                        entry.name,
                        {next_.current_statements_of(entry.name), entry.recipe.not_inlined}});
  const bool is_exact = continuation.kind == Continuation::Kind::kExact;
  subject.change.action = ObjectChange::Action::kContinued;
  subject.change.is_from_now_on = !is_exact;
  if (!is_exact) entry.history.edited_us = edit_.id;
  if (continuation.mixes_ages) plan_.mixed_ages.insert(entry.name);
  const auto expires_earlier = [&](const std::string& view) {
    return continuations_.contains(view) && shortens_ttl(*before_.entry(view), *next_.entry(view));
  };
  if (entry.is_output()) {
    const bool loses_rows = shortens_ttl(old, entry) || std::ranges::any_of(inlined_by(old), expires_earlier);
    if (loses_rows && effect_of(wanted, nullptr) == ObjectChange::Effect::kOverwritesRows)
      subject.change.effect = ObjectChange::Effect::kOverwritesRows;
    if (may_fire_earlier(*subject.running, wanted)) subject.change.effect = ObjectChange::Effect::kMayNotify;
    return;
  }
  if (shortens_ttl(old, entry)) {
    differing_.insert(entry.name);
    if (!loss_of(old, entry).empty()) note_loss(subject, "a shorter ttl removes rows that cannot be computed again");
  }
  if (old.name != entry.name) subject.change.old_name = old.name;
  const bool has_same_rows = continuation.keeps_rows || (continuation.only_adds_checks && &old == before_.entry(old.name) &&
                                                         !old.previous && request_.facts->is_computable(continuation));
  for (const std::string& name : {old.name, entry.name}) {
    if (!has_same_rows) differing_.insert(name);
    if (!is_exact || !continuation.keeps_rows) diverging_.insert(name);
  }
  if (!continuation.keeps_rows) replaced_.insert(entry.name);
  if (layout_of_view(wanted) != layout_of_view(*before_.dataflow(old))) reshaped_.insert(entry.name);
  entry.since_us = now_us_;
  if (!is_exact || continuation.discards)
    edit_.save(old, is_exact ? FrozenVersion::Cause::kNarrowed : FrozenVersion::Cause::kFromNowOn);
}

Result<void> EditPlanner::rebuild(Subject& subject) {
  ObjectEntry& entry = subject.entry;
  const ObjectEntry* const old = subject.old;
  subject.change.action = old == nullptr ? ObjectChange::Action::kCreated : ObjectChange::Action::kRebuilt;
  if (subject.running != nullptr && entry.is_view()) {
    note_loss(subject, loss_of(*old, entry));
    if (subject.change.loses_records && request_.has_versions() && !request_.dropped.contains(entry.name))
      edit_.save(*old, FrozenVersion::Cause::kRebuilt);
  } else if (subject.running != nullptr && entry.is_output()) {
    const DataflowDefinition wanted = next_.definitions.for_job(entry.name, std::nullopt);
    subject.change.loss = loss_of(*old, entry);
    if (subject.change.loss.empty() && old->pause && skips_view_rows(wanted))
      subject.change.loss = "notify_existing = false would skip the rows that appear during its pause; resume it first";
    subject.change.loses_records = !subject.change.loss.empty();
    WEIR_CHECK(check_rebuild_keeps_rows(subject));
    if (subject.change.loses_records && !subject.is_accepted &&
        protects_results(*subject.running, wanted, *next_.catalog.find(entry.name))) {
      // A client would not notice that the sink stays on the old target.
      if (old->sql != entry.sql && has_other_location(*subject.running, wanted)) {
        return fail(query_error(
            SqlState::kObjectNotInPrerequisiteState,
            fmt::format("sink \"{}\" cannot write all of its rows to the new target: {}", entry.name, subject.change.loss),
            fmt::format("{}To accept the loss, use weir sql load --yes.", moved_target_hint(*subject.running, wanted))));
      }
      wait(subject, {{entry.name, old->frozen ? old->frozen->since_us : edit_.id}});
      return {};
    }
    if (subject.change.loses_records && !subject.is_accepted && old->sql != entry.sql) plan_.unaccepted_alerts.insert(entry.name);
    subject.change.effect = effect_of_rebuild(subject);
    if (rereads_same_rows(subject, wanted)) subject.change.effect = ObjectChange::Effect::kNone;
  }
  start_fresh(entry, old);
  return {};
}

// REBUILD accepts that a sink writes its rows again, and that its target loses those of records which a recovery has lost. It
// does not accept the loss of rows that the sink still has.
Result<void> EditPlanner::check_rebuild_keeps_rows(const Subject& subject) const {
  const std::string& name = subject.entry.name;
  if (!subject.change.loses_records || subject.entry.kind != sql::ObjectKind::kSink || !request_.rebuilt.contains(name) ||
      request_.accepts_all)
    return {};
  const std::string loss = loss_of(*subject.old, subject.entry, RecoveredRows::kIgnore);
  if (loss.empty()) return {};
  return fail(query_error(
      SqlState::kObjectNotInPrerequisiteState, fmt::format("sink \"{}\" cannot compute all of its rows again: {}", name, loss),
      fmt::format("To accept the loss, use weir sql load --yes -e STATEMENT.{}",
                  subject.running->connector() == nullptr ? "" : " After a recovery, RESUME KEEP ROWS continues instead.")));
}

Result<void> EditPlanner::check_no_repeated_rows(const Subject& subject) const {
  const std::string& name = subject.entry.name;
  if (subject.change.effect != ObjectChange::Effect::kRepeatsRecords || subject.change.action == ObjectChange::Action::kWaiting ||
      subject.is_accepted || !rereads_records(*subject.old, name))
    return {};
  const bool has_edited_view = !upstream_among(name, diverging_).empty() && request_.reverted.empty() && request_.rebuilt.empty();
  return fail(query_error(
      SqlState::kObjectNotInPrerequisiteState,
      fmt::format("sink \"{}\" would write rows again that {} already has", name, target_name_of(*subject.running)),
      fmt::format("{}To write them again, use weir sql load --yes, with a file or -e STATEMENT.",
                  has_edited_view ? "To apply the edit of a view only to new records, give it on_change = 'keep_history'. "
                                  : moved_target_hint(*subject.running, next_.definitions.for_job(name, std::nullopt)))));
}

// Whether an edit of its views gives a reader other versions of their old rows. An exact one can only remove rows.
bool EditPlanner::gets_old_rows(const std::string& name) const {
  const auto changes_values = [&](const std::string& view) {
    const auto continued = continuations_.find(view);
    return continued != continuations_.end() && continued->second.takeover->result.changes_values;
  };
  return !upstream_among(name, plan_.new_dataflows).empty() || !restored_.empty() ||
         std::ranges::any_of(upstream_among(name, differing_), changes_values);
}

ObjectChange::Effect EditPlanner::effect_of_rebuild(const Subject& subject) const {
  using Effect = ObjectChange::Effect;
  if (subject.running == nullptr) return Effect::kNone;
  const DataflowDefinition wanted = next_.definitions.for_job(subject.entry.name, std::nullopt);
  const Effect effect = effect_of(*subject.running, &wanted);
  return effect == Effect::kRepeatsRecords && !rereads_records(*subject.old, subject.entry.name) ? Effect::kNone : effect;
}

// Whether the subject is an append-only sink whose rebuild would repeat rows, or discard undelivered ones.
bool EditPlanner::has_appended_rows(const Subject& subject) const {
  if (subject.running == nullptr || subject.entry.kind != sql::ObjectKind::kSink) return false;
  return effect_of_rebuild(subject) == ObjectChange::Effect::kRepeatsRecords ||
         (appends_records(*subject.running) && request_.facts->dataflow(subject.entry.name).has_undelivered_rows);
}

// Whether the new definition would read a record or a row that the old one may have read.
bool EditPlanner::rereads_records(const ObjectEntry& old, const std::string& name) const {
  const Names earlier =
      input_topics_of(old.frozen || old.has_dropped_input() ? catalog_of(old.recipe) : before_.catalog, old.name);
  const Names later = input_topics_of(next_.catalog, name);
  if (request_.facts == nullptr || later.empty() || dependencies_of(next_.catalog, name).contains(request_.copied_table))
    return true;
  // A view that keeps its state has rows whose records may be gone.
  const Names former = dependencies_of(before_.catalog, old.name);
  const auto keeps_rows = [&](const std::string& view) {
    return next_.entry(view) != nullptr && next_.entry(view)->is_view() && former.contains(view) &&
           !plan_.new_dataflows.contains(view) && request_.facts->dataflow(view).has_rows;
  };
  if (std::ranges::any_of(dependencies_of(next_.catalog, name), keeps_rows)) return true;
  return std::ranges::count_if(later, [&](const std::string& topic) {
           return earlier.contains(topic) && request_.facts->topic(topic).may_have_records();
         }) > 0;
}

// Whether a rebuilt sink or alert only reads the same rows again, from views that have other columns or a definition from now on.
bool EditPlanner::rereads_same_rows(const Subject& subject, const DataflowDefinition& wanted) const {
  const ObjectEntry& old = *subject.old;
  if (old.sql != subject.entry.sql || old.frozen || subject.must_rebuild || subject.change.loses_records ||
      !wanted.sources.empty() || upstream_among(old.name, reshaped_).empty() || !upstream_among(old.name, differing_).empty())
    return false;
  // A plain view or a function between them may have been edited too.
  for (const std::string& name : dependencies_of(next_.catalog, old.name, upstream_among(old.name, reshaped_))) {
    const ObjectEntry* const was = before_.entry(name);
    if (was == nullptr || was->sql != next_.entry(name)->sql) return false;
  }
  // An alert recognizes its firings by their columns. A connector may also delete the rows of other programs.
  return wanted.is_alert() ? *wanted.plan()->schema == *subject.running->plan()->schema
                           : wanted.connector() == nullptr && subject.change.effect == ObjectChange::Effect::kOverwritesRows;
}

void EditPlanner::note_loss(Subject& subject, std::string loss) {
  const std::string& name = subject.entry.name;
  if (!loss.empty()) {
    if (!request_.dropped.contains(name)) lossy_.insert(name);
  } else if (const std::vector<std::string> lossy = upstream_among(name, lossy_); !lossy.empty()) {
    loss = fmt::format("it reads view \"{}\"", lossy.front());
  }
  subject.change.loses_records = !loss.empty();
  subject.change.loss = std::move(loss);
}

// Dataflows that the text does not name stay with the other members of their former job. They never join the job of a view that
// another statement created, because they would see the history of that view there.
uint64_t EditPlanner::new_job_for(const ObjectEntry& entry, const ObjectEntry* old) {
  const bool is_stated = old == nullptr || defined_.contains(entry.name);
  const uint64_t group = is_stated ? 0 : old->job;
  auto job = new_jobs_.find(group);
  if (job == new_jobs_.end()) job = new_jobs_.emplace(group, next_.file.next_job++).first;
  if (old != nullptr) new_jobs_.emplace(old->job, job->second);
  return job->second;
}

void EditPlanner::start_fresh(ObjectEntry& entry, const ObjectEntry* old) {
  take_state_of(ObjectEntry(), {}, entry);
  entry.job = new_job_for(entry, old);
  entry.since_us = old == nullptr ? 0 : now_us_;
  entry.history.built_us = edit_.id;
  if (entry.kind == sql::ObjectKind::kAlert) entry.message_tag = old != nullptr ? old->message_tag : request_.message_tag;
  entry.recipe.not_inlined = not_inlined_by(entry, entry.job);
  plan_.new_dataflows.insert(entry.name);
  replaced_.insert(entry.name);
  if (old == nullptr) return;
  // The other causes of a pause concern the old plan or state.
  if (old->pause && old->pause->cause == Pause::Cause::kUser) entry.pause = old->pause;
  // Only a view is read, and only one that runs can serve those reads until its successor has caught up.
  if (before_.dataflow(*old) != nullptr && old->is_view() && !old->has_dropped_input())
    entry.previous = old->previous.value_or(PreviousVersion{old->job, {before_.statements_of(*old), old->recipe.not_inlined}});
}

// An alert inlines the views of its job, and a sink those whose windows expire (expiring_windows.h). All else subscribes.
std::optional<std::vector<std::string>> EditPlanner::not_inlined_by(const ObjectEntry& entry, uint64_t job) const {
  const bool is_alert = entry.kind == sql::ObjectKind::kAlert;
  const std::set<std::string> expiring = views_with_expiring_windows(*next_.catalog.find(entry.name), next_.catalog);
  if (!is_alert && (expiring.empty() || !sql::PlannerRules{.version = entry.planner}.replays_expiring_windows))
    return std::nullopt;
  std::vector<std::string> names;
  for (const ObjectEntry& earlier : next_.file.objects) {
    if (&earlier == &entry) break;
    const bool is_inlined = is_alert ? earlier.job == job : expiring.contains(earlier.name);
    if (earlier.job != 0 && !is_inlined) names.push_back(earlier.name);
  }
  return is_too_large_to_inline(next_, entry.name, names) ? std::nullopt : std::optional(std::move(names));
}

// It would otherwise seem to run, although it gets no more rows.
void EditPlanner::pause_if_input_is_dropped(const ObjectEntry& waiting) {
  ObjectEntry* const entry = next_.entry(waiting.name);
  if (request_.dropped.empty() || entry == nullptr || !entry->frozen || entry->pause) return;
  for (const std::string& input : inputs_of_running(before_, waiting)) {
    if (!request_.dropped.contains(input) || !request_.discarded.contains(input)) continue;
    entry->pause = Pause{.cause = Pause::Cause::kUser,
                         .reason = fmt::format("paused: \"{}\" was dropped while it waited for ACCEPT", input),
                         .awaits_choice = true};
  }
}

void EditPlanner::finish() {
  for (const ObjectEntry* const waiting : waiting_outputs(before_)) pause_if_input_is_dropped(*waiting);
  for (const auto& [origin, job] : takeover_jobs_) next_.origins[job] = {origin.first, continued_};
  for (const ObjectEntry* const dropped : implied_drops_) {
    reshaped_.insert(dropped->name);
    if (!is_renamed(dropped->name)) edit_.save(*dropped, FrozenVersion::Cause::kDropped);
  }
  for (const ObjectEntry* const output : dropped_outputs_) {
    if (!output->has_dropped_input()) edit_.save(*output, FrozenVersion::Cause::kDropped);
  }
  // The state of a saved sink or alert is outdated once another one of its name has run.
  std::erase_if(next_.file.saved,
                [&](const ObjectEntry& saved) { return saved.is_output() && plan_.new_dataflows.contains(saved.name); });
  edit_.save_inputs([&](const std::string& view) { return reshaped_.contains(view) || request_.dropped.contains(view); });
  std::erase_if(next_.file.saved, [&](const ObjectEntry& saved) {
    return request_.dropped.contains(saved.name) && request_.discarded.contains(saved.name);
  });
  if (request_.switches_table()) discard_saved_versions(request_.discarded, next_.file);  // they could never be restored
  remove_restored_versions(restored_, next_.file);
  const std::set<const ObjectEntry*> retained = retained_versions(next_, now_us_);
  for (const ObjectEntry& saved : next_.file.saved) {
    if (!retained.contains(&saved) && saved.frozen->cause != FrozenVersion::Cause::kInput) plan_.evicted.insert(saved.name);
  }
  expire_saved_versions(next_, now_us_);
  for (ObjectChange& change : plan_.changes) {
    const ObjectEntry* const saved = next_.saved_version(change.old_name.empty() ? change.name : change.old_name, edit_.id);
    change.is_saved = saved != nullptr && saved->kind == change.kind && saved->frozen->cause != FrozenVersion::Cause::kInput;
  }
}

}  // namespace weir::engine
