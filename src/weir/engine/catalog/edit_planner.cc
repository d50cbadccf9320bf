#include "weir/engine/catalog/edit_planner.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/sql_state.h"
#include "weir/base/text.h"
#include "weir/engine/catalog/expiring_windows.h"
#include "weir/engine/catalog/file_edit.h"
#include "weir/engine/catalog/history_loss.h"
#include "weir/engine/catalog/output_effects.h"
#include "weir/engine/catalog/state_reuse.h"
#include "weir/streams/takeover/step_values.h"

namespace weir::engine {
namespace {

// Each new view of a file is compared with each view that the file drops.
constexpr size_t kRenameComparisonsMax = 100'000;

bool is_view_entry(const ObjectEntry& entry) { return entry.kind == sql::ObjectKind::kMaterializedView; }
bool is_output_entry(const ObjectEntry& entry) {
  return entry.kind == sql::ObjectKind::kSink || entry.kind == sql::ObjectKind::kAlert;
}

void take_state_of(const ObjectEntry& old, PlanRecipe recipe, ObjectEntry& entry) {
  entry.job = old.job;
  entry.since_us = old.since_us;
  entry.previous = old.name == entry.name ? old.previous : std::nullopt;
  entry.pause = old.has_dropped_input() ? std::nullopt : old.pause;
  entry.resume = old.resume;
  entry.history = old.history;
  entry.is_continued = old.is_continued;
  entry.recipe = std::move(recipe);
}

using streams::cannot_continue;

}  // namespace

EditPlanner::EditPlanner(const Objects& before, const Names& defined, const EditRequest& request, int64_t now_us,
                         ChangePlan& plan)
    : before_(before), defined_(defined), request_(request), now_us_(now_us), plan_(plan) {
  discard_saved_versions(request.discarded, next_.file);
  for (size_t i = 0; request.has_versions && i < before.file.objects.size(); ++i) {
    const ObjectEntry& old = before.file.objects[i];
    if (!is_view_entry(old) || request.dropped.contains(old.name)) continue;
    const ObjectEntry* const now = std::as_const(next_).entry(old.name, i);
    if (now == nullptr || now->kind != old.kind) implied_drops_.push_back(&old);
  }
}

Result<ObjectChange> EditPlanner::place(ObjectEntry& entry, const ObjectEntry* old) {
  Subject subject{entry, old, old == nullptr ? nullptr : before_.dataflow(*old), {entry.name, entry.kind}};
  entry.recipe = {};
  entry.frozen.reset();
  WEIR_CHECK(decide(subject));
  if (subject.change.effect != ObjectChange::Effect::kNone) subject.change.target = target_name_of(*subject.running);
  if (replaced_.contains(entry.name)) differing_.insert(entry.name);
  if (differing_.contains(entry.name)) diverging_.insert(entry.name);
  if (diverging_.contains(entry.name)) reshaped_.insert(entry.name);
  return std::move(subject.change);
}

Result<void> EditPlanner::decide(Subject& subject) {
  const std::string& name = subject.entry.name;
  subject.must_rebuild = request_.rebuilt.contains(name);
  if (subject.old != nullptr && is_output_entry(subject.entry)) {
    if (VersionIds awaited = awaited_edits(subject); !awaited.empty()) {
      wait(subject, std::move(awaited));
      return {};
    }
    for (const std::string& view : inlined_by(*subject.old))
      subject.must_rebuild = subject.must_rebuild || request_.rebuilt.contains(view);
  }
  WEIR_TRY(const bool is_reused, subject.must_rebuild ? Result<bool>(false) : reuse_state(subject));
  if (!is_reused) rebuild(subject);
  return {};
}

Result<bool> EditPlanner::reuse_state(Subject& subject) {
  const ObjectEntry& entry = subject.entry;
  const ObjectEntry* const old = subject.old;
  const std::optional<PlanRecipe> kept = old == nullptr ? std::nullopt : kept_recipe(*old, entry);
  const std::optional<Reuse> saved = find_saved_version(subject, kept.has_value());
  if (!saved && request_.reverted.contains(entry.name))
    return cannot_continue(
        fmt::format("cannot revert materialized view \"{}\", because an object that it reads has changed since; revert that "
                    "first, or load the previous file",
                    entry.name));
  // A reader moves with a view of its job, so that both stay consistent with each other.
  const bool should_move =
      subject.running != nullptr && std::ranges::any_of(subject.running->views, [&](const streams::ViewLayout& view) {
        const auto moved = continuations_.find(view.name);
        return moved != continuations_.end() && before_.entry(moved->second.old_name)->job == old->job;
      });
  Result<Reuse> continued = cannot_continue("it is unchanged");
  if (!kept || should_move) continued = old == nullptr ? find_renamed_view(entry) : find_continuation(*old, entry);
  if (saved && !(continued && prefers_continuation(subject, *continued, *saved->version))) {
    restore(subject, *saved);
  } else if (continued && should_continue(subject, *continued)) {
    take_over(subject, *continued);
  } else if (kept) {
    keep(subject, {old, *kept});
  } else {
    // The option does not override an explicit request, and does not let one user block the edits of another.
    const auto has_same_owner = [&](const std::string& name) {
      return next_.entry(name) != nullptr && next_.entry(name)->owner == entry.owner;
    };
    if (continued || old == nullptr || !keeps_history(entry) || request_.truncates || request_.dropped.contains(entry.name) ||
        !request_.reverted.empty() || !request_.rebuilt.empty() || (old->frozen && subject.is_accepted) ||
        std::ranges::none_of(defined_, has_same_owner))
      return false;
    return cannot_continue(fmt::format(
        "cannot keep the history of {} \"{}\": {}; to rebuild it, remove on_change = 'keep_history', or add {} to this request",
        name_of(entry.kind), entry.name, continued.error().message(), alter_statement(entry, "REBUILD")));
  }
  return true;
}

VersionIds EditPlanner::awaited_edits(Subject& subject) const {
  const std::string& name = subject.entry.name;
  const bool is_released = subject.must_rebuild || request_.accepted.contains(name) || request_.dropped.contains(name);
  subject.is_accepted = is_released || request_.accepts_all || !request_.has_versions;
  const std::vector<std::string> lossy = upstream_among(name, lossy_);
  if (!subject.old->frozen && (lossy.empty() || subject.running == nullptr)) return {};
  if (subject.running != nullptr && !has_same_target(*subject.running, next_.definitions.for_job(name, std::nullopt))) return {};
  VersionIds edits = subject.old->frozen ? subject.old->frozen->awaited : VersionIds();
  edits.erase(name);  // rebuild() finds out whether its own loss remains
  std::erase_if(edits, [&](const auto& edit) { return std::ranges::count(restored_, edit) > 0; });
  for (const std::string& view : lossy) {
    if (!subject.is_accepted) edits.emplace(view, edit_.id);
  }
  const Names inputs = dependencies_of(next_.catalog, name);
  const Names inlined = inlined_by(*subject.old);
  const std::vector<std::string> accepted = upstream_among(name, request_.accepted);
  VersionIds awaited;
  for (const auto& [view, since_us] : edits) {
    // ACCEPT of a view covers the views that it reads, and its readers in the same edit.
    const auto covers = [&](const std::string& one) {
      return one == view || !inputs.contains(view) || dependencies_of(next_.catalog, one).contains(view) ||
             (edits.contains(one) && edits.at(one) == since_us && dependencies_of(next_.catalog, view).contains(one));
    };
    if (!is_released && std::ranges::none_of(accepted, covers)) awaited.emplace(view, since_us);
    // A view that is no longer an input may be inlined under a new name.
    subject.must_rebuild = subject.must_rebuild || inlined.contains(view) || (!inputs.contains(view) && !inlined.empty());
  }
  subject.is_accepted = subject.is_accepted || !accepted.empty();
  return awaited;
}

std::optional<PlanRecipe> EditPlanner::kept_recipe(const ObjectEntry& version, const ObjectEntry& entry) const {
  const DataflowDefinition* const running = before_.dataflow(version);
  // The views of one job are rebuilt together.
  const auto is_rebuilt_in_job = [&](const streams::ViewLayout& view) {
    const ObjectEntry* const read = before_.entry(view.name);
    return plan_.new_dataflows.contains(view.name) && read != nullptr && read->job == version.job;
  };
  if (running != nullptr && std::ranges::any_of(running->views, is_rebuilt_in_job)) return std::nullopt;
  return recipe_that_keeps_state(before_, version, next_, entry,
                                 [&](const std::string& view) { return sees_change(version, view, replaced_); });
}

std::optional<EditPlanner::Reuse> EditPlanner::find_saved_version(const Subject& subject, bool can_keep) const {
  const ObjectEntry& entry = subject.entry;
  const auto requested = request_.reverted.find(entry.name);
  std::optional<Reuse> found;
  for (const ObjectEntry& saved : before_.file.saved) {
    if (saved.name != entry.name || !is_view_entry(entry) || next_.saved_version(saved.name, saved.frozen->since_us) == nullptr)
      continue;
    // An unchanged view returns only together with a view that it reads. A new view of another user has only the name in common.
    const bool is_wanted = requested != request_.reverted.end() ? requested->second == saved.frozen->since_us
                           : subject.old == nullptr             ? saved.owner == entry.owner && saved.user == entry.user
                                                                : !can_keep || !saved.frozen->inputs.empty();
    if (!is_wanted || before_.dataflow(saved) == nullptr || sees_any_change(saved, diverging_)) continue;
    if (found && found->version->history.built_us < saved.history.built_us) continue;  // the longer history wins
    if (std::optional<PlanRecipe> recipe = kept_recipe(saved, entry)) found = {&saved, std::move(*recipe)};
  }
  return found;
}

Result<EditPlanner::Reuse> EditPlanner::find_continuation(const ObjectEntry& old, const ObjectEntry& entry) const {
  if (!request_.has_versions) return cannot_continue("a node of the cluster has yet to be upgraded");
  const DataflowDefinition* const running = before_.dataflow(old);
  if (running == nullptr || (!is_view_entry(old) && !is_output_entry(old)) || old.has_dropped_input() ||
      request_.dropped.contains(old.name))
    return cannot_continue("its state is not available");
  Names inputs = inlined_by(old);
  for (const streams::ViewLayout& view : running->views) inputs.insert(view.name);
  for (const std::string& view : inputs) {
    if (sees_change(old, view, continuations_.contains(view) || is_renamed(view) ? Names() : replaced_))
      return cannot_continue("a view that it reads is rebuilt");
  }
  PlanRecipe recipe{.not_inlined = old.recipe.not_inlined};
  if (recipe.not_inlined) {
    for (const auto& [name, view] : continuations_) std::ranges::replace(*recipe.not_inlined, view.old_name, name);
    if (is_too_large_to_inline(next_, entry.name, *recipe.not_inlined)) return cannot_continue("its plan is too large");
  }
  WEIR_TRY(Continuation continuation,
           plan_continuation(*running, next_.definitions.for_job(entry.name, recipe.not_inlined), continuations_));
  if (continuation.assumes_no_failed_rows && request_.facts->dataflow(old.name).has_failed_rows)
    return cannot_continue("it may lack rows that a removed expression could not compute");
  return Reuse{&old, std::move(recipe), std::move(continuation)};
}

Result<EditPlanner::Reuse> EditPlanner::find_renamed_view(const ObjectEntry& entry) const {
  std::vector<Reuse> matches;
  for (const ObjectEntry* const dropped : implied_drops_) {
    if (!is_view_entry(entry) || implied_drops_.size() * defined_.size() > kRenameComparisonsMax) break;
    if (is_renamed(dropped->name) || dropped->pause) continue;
    Result<Reuse> match = find_continuation(*dropped, entry);
    if (match && match->continuation.kind == Continuation::Kind::kExact) matches.push_back(std::move(*match));
  }
  if (matches.size() > 1) std::erase_if(matches, [](const Reuse& match) { return match.continuation.discards; });
  if (matches.size() != 1) return cannot_continue("it is new");
  return std::move(matches.front());
}

bool EditPlanner::should_continue(const Subject& subject, const Reuse& reuse) const {
  if (keeps_history(subject.entry)) return true;
  const ObjectEntry& old = *reuse.version;
  const Continuation::Kind kind = reuse.continuation.kind;
  const auto is_continued_alike = [&](const std::string& view) {
    return continuations_.contains(view) && continuations_.at(view).kind == kind;
  };
  if (kind == Continuation::Kind::kFromNowOn)
    return old.sql == subject.entry.sql && std::ranges::any_of(inlined_by(old), is_continued_alike);
  const bool is_exact = kind == Continuation::Kind::kExact;
  if (is_output_entry(old) && (is_exact || effect_of(*subject.running, nullptr) != ObjectChange::Effect::kOverwritesRows))
    return true;
  // A rebuild from complete inputs also applies new limits to old records, and recovers omitted rows.
  return (is_exact && !request_.facts->dataflow(old.name).has_omissions) || !loss_of(old, subject.entry).empty();
}

bool EditPlanner::prefers_continuation(const Subject& subject, const Reuse& continued, const ObjectEntry& saved) const {
  if (request_.reverted.contains(saved.name)) return false;
  const bool is_exact = continued.continuation.kind == Continuation::Kind::kExact;
  if (!is_exact && !keeps_history(subject.entry)) return false;
  // With keep_history, a return to an earlier formula is one more edit from now on.
  const StateHistory& current = continued.version->history;
  return current.built_us < saved.history.built_us ||
         (current.built_us == saved.history.built_us && current.edited_us != saved.history.edited_us &&
          keeps_history(subject.entry));
}

std::string EditPlanner::loss_of(const ObjectEntry& old, const ObjectEntry& entry) const {
  if (request_.facts == nullptr || before_.dataflow(old) == nullptr) return "";
  const DataflowDefinition wanted =
      next_.definitions.for_job(entry.name, entry.kind == sql::ObjectKind::kSink ? not_inlined_by(entry, 0) : std::nullopt);
  // An alert or a sink that only forwards records needs no history.
  const bool needs_history = wanted.is_view() || (wanted.is_alert() ? !streams::is_append_only(*wanted.plan())
                                                                    : effect_of(*before_.dataflow(old), &wanted) ==
                                                                          ObjectChange::Effect::kOverwritesRows);
  return needs_history ? find_loss({before_, next_, plan_.new_dataflows, lossy_, *request_.facts, now_us_, request_.copied_table},
                                   old, wanted)
                       : "";
}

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
  if (is_output_entry(old) && receives_difference) subject.change.effect = effect_of(*subject.running, nullptr);
  if (!is_view_entry(old)) return;
  if (receives_difference) differing_.insert(subject.entry.name);
  if (sees_any_change(old, diverging_)) diverging_.insert(subject.entry.name);
  note_loss(subject, "");
}

void EditPlanner::restore(Subject& subject, const Reuse& reuse) {
  const ObjectEntry& saved = *reuse.version;
  ObjectEntry& entry = subject.entry;
  take_state_of(saved, reuse.recipe, entry);
  entry.since_us = now_us_;
  if (request_.reverted.contains(entry.name)) {
    std::tie(entry.owner, entry.host, entry.user) = std::tie(saved.owner, saved.host, saved.user);
    std::tie(entry.unit, entry.origin) = std::tie(saved.unit, saved.origin);
  }
  subject.change.action = ObjectChange::Action::kRestored;
  restored_[entry.name] = saved.frozen->since_us;
  replaced_.insert(entry.name);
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
  if (!is_view_entry(entry)) return;
  if (old.name != entry.name) subject.change.old_name = old.name;
  for (const std::string& name : {old.name, entry.name}) {
    if (!continuation.keeps_rows) differing_.insert(name);
    if (!is_exact || !continuation.keeps_rows) diverging_.insert(name);
  }
  if (!continuation.keeps_rows) replaced_.insert(entry.name);
  if (layout_of_view(wanted) != layout_of_view(*before_.dataflow(old))) reshaped_.insert(entry.name);
  entry.since_us = now_us_;
  if (!is_exact || continuation.discards)
    edit_.save(old, is_exact ? FrozenVersion::Cause::kNarrowed : FrozenVersion::Cause::kFromNowOn);
}

void EditPlanner::rebuild(Subject& subject) {
  ObjectEntry& entry = subject.entry;
  const ObjectEntry* const old = subject.old;
  subject.change.action = old == nullptr ? ObjectChange::Action::kCreated : ObjectChange::Action::kRebuilt;
  if (subject.running != nullptr && is_view_entry(entry)) {
    note_loss(subject, loss_of(*old, entry));
    if (subject.change.loses_records && request_.has_versions && !request_.dropped.contains(entry.name))
      edit_.save(*old, FrozenVersion::Cause::kRebuilt);
  } else if (subject.running != nullptr && is_output_entry(entry)) {
    const DataflowDefinition wanted = next_.definitions.for_job(entry.name, std::nullopt);
    subject.change.loss = loss_of(*old, entry);
    subject.change.loses_records = !subject.change.loss.empty();
    // An alert that reads only sources has no results to protect, and its new condition is wanted at once.
    if (subject.change.loses_records && !subject.is_accepted && (!wanted.is_alert() || !wanted.views.empty()))
      return wait(subject, {{entry.name, old->frozen ? old->frozen->since_us : edit_.id}});
    subject.change.effect = effect_of(*subject.running, &wanted);
    // It writes the same rows again, with the new columns of its views.
    if (subject.change.effect == ObjectChange::Effect::kOverwritesRows && old->sql == entry.sql && !old->frozen &&
        !subject.change.loses_records && wanted.sources.empty() && sees_any_change(*old, reshaped_) &&
        !sees_any_change(*old, differing_))
      subject.change.effect = ObjectChange::Effect::kNone;
  }
  start_fresh(entry, old);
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
  entry.recipe.not_inlined = not_inlined_by(entry, entry.job);
  plan_.new_dataflows.insert(entry.name);
  replaced_.insert(entry.name);
  if (old == nullptr) return;
  // The other causes of a pause concern the old plan or state.
  if (old->pause && old->pause->cause == Pause::Cause::kUser) entry.pause = old->pause;
  // Only a view is read, and only one that runs can serve those reads until its successor has caught up.
  if (before_.dataflow(*old) != nullptr && is_view_entry(*old) && !old->has_dropped_input())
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

void EditPlanner::finish() {
  for (const auto& [origin, job] : takeover_jobs_) next_.origins[job] = {origin.first, continued_};
  for (const ObjectEntry* const dropped : implied_drops_) {
    reshaped_.insert(dropped->name);
    if (!is_renamed(dropped->name)) edit_.save(*dropped, FrozenVersion::Cause::kDropped);
  }
  edit_.save_inputs([&](const std::string& view) { return reshaped_.contains(view) || request_.dropped.contains(view); });
  std::erase_if(next_.file.saved, [&](const ObjectEntry& saved) {
    return request_.dropped.contains(saved.name) && request_.discarded.contains(saved.name);
  });
  remove_restored_versions(restored_, next_.file);
  expire_saved_versions(next_, now_us_);
  for (ObjectChange& change : plan_.changes) {
    const ObjectEntry* const saved = next_.saved_version(change.old_name.empty() ? change.name : change.old_name, edit_.id);
    change.is_saved = saved != nullptr && saved->kind == change.kind && saved->frozen->cause != FrozenVersion::Cause::kInput;
  }
}

bool EditPlanner::is_renamed(const std::string& view) const {
  return std::ranges::any_of(continued_, [&](const ContinuedDataflow& one) { return one.old_name == view && one.name != view; });
}

bool EditPlanner::sees_change(const ObjectEntry& reader, const std::string& view, const Names& changed) const {
  if (!reader.frozen || !reader.frozen->inputs.contains(view)) return changed.contains(view);
  return !restored_.contains(view) || restored_.at(view) != reader.frozen->inputs.at(view);
}

bool EditPlanner::sees_any_change(const ObjectEntry& reader, const Names& changed) const {
  const DataflowDefinition* const running = before_.dataflow(reader);
  return running != nullptr && std::ranges::any_of(running->views, [&](const streams::ViewLayout& view) {
           return sees_change(reader, view.name, changed);
         });
}

std::vector<std::string> EditPlanner::upstream_among(const std::string& name, const Names& views) const {
  std::vector<std::string> found;
  if (!views.empty()) std::ranges::set_intersection(dependencies_of(next_.catalog, name), views, std::back_inserter(found));
  return found;
}

Names EditPlanner::inlined_by(const ObjectEntry& old) const {
  if (!old.recipe.not_inlined) return {};
  Names names = dependencies_of(before_.catalog, old.name, *old.recipe.not_inlined);
  std::erase_if(names,
                [&](const std::string& name) { return before_.entry(name) == nullptr || !is_view_entry(*before_.entry(name)); });
  return names;
}

bool EditPlanner::keeps_history(const ObjectEntry& entry) const {
  return next_.catalog.find(entry.name)->on_change == sql::OnChange::kKeepHistory;
}

}  // namespace weir::engine
