#include "weir/engine/catalog/edit_planner.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/engine/catalog/file_edit.h"
#include "weir/engine/catalog/history_loss.h"
#include "weir/engine/catalog/output_effects.h"
#include "weir/engine/catalog/state_reuse.h"
#include "weir/streams/sink/connector_sink_definition.h"
#include "weir/streams/takeover/step_values.h"

namespace weir::engine {
namespace {

// Each new view of a file is compared with each view that the file drops.
constexpr size_t kRenameComparisonsMax = 100'000;

using streams::cannot_continue;

}  // namespace

EditPlanner::EditPlanner(const Objects& before, const Names& defined, const EditRequest& request, int64_t now_us,
                         ChangePlan& plan)
    : before_(before), defined_(defined), request_(request), now_us_(now_us), plan_(plan) {
  discard_saved_versions(request.discarded, next_.file);
  for (size_t i = 0; request.has_versions() && i < before.file.objects.size(); ++i) {
    const ObjectEntry& old = before.file.objects[i];
    if ((!old.is_view() && !old.is_output()) || request.dropped.contains(old.name)) continue;
    const ObjectEntry* const now = std::as_const(next_).entry(old.name, i);
    if (now == nullptr || now->kind != old.kind) (old.is_view() ? implied_drops_ : dropped_outputs_).push_back(&old);
  }
}

Result<ObjectChange> EditPlanner::place(ObjectEntry& entry, const ObjectEntry* old) {
  Subject subject{entry, old, old == nullptr ? nullptr : before_.dataflow(*old), {entry.name, entry.kind}};
  entry.recipe = {};
  entry.frozen.reset();
  WEIR_CHECK(decide(subject));
  WEIR_CHECK(check_no_repeated_rows(subject));
  if (entry.kind == sql::ObjectKind::kSink && request_.has_versions()) WEIR_CHECK(targets_.check(entry, old, loss_context()));
  if (subject.change.effect != ObjectChange::Effect::kNone) subject.change.target = target_name_of(*subject.running);
  if (replaced_.contains(entry.name) && !continuations_.contains(entry.name)) differing_.insert(entry.name);
  if (differing_.contains(entry.name)) diverging_.insert(entry.name);
  if (diverging_.contains(entry.name)) reshaped_.insert(entry.name);
  return std::move(subject.change);
}

Result<void> EditPlanner::decide(Subject& subject) {
  const std::string& name = subject.entry.name;
  subject.must_rebuild = request_.rebuilt.contains(name);
  if (subject.old != nullptr && subject.entry.is_output()) {
    if (VersionIds awaited = awaited_edits(subject); !awaited.empty()) {
      wait(subject, std::move(awaited));
      return {};
    }
    for (const std::string& view : inlined_by(*subject.old))
      subject.must_rebuild = subject.must_rebuild || request_.rebuilt.contains(view);
  }
  WEIR_TRY(const bool is_reused, subject.must_rebuild ? Result<bool>(false) : reuse_state(subject));
  if (is_reused) return {};
  if (subject.old == nullptr && subject.entry.kind == sql::ObjectKind::kSink && !request_.accepts_all)
    WEIR_CHECK(check_new_sink(subject.entry));
  if (subject.old == nullptr && subject.entry.is_output() && !request_.accepts_all)
    WEIR_CHECK(check_no_renamed_output(subject.entry));
  return rebuild(subject);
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
  } else if (continued && (should_continue(subject, *continued) || (!kept && has_appended_rows(subject)))) {
    take_over(subject, *continued);
  } else if (kept) {
    keep(subject, {old, *kept});
  } else {
    // The option does not override an explicit request, and does not let one user block the edits of another.
    const auto has_same_owner = [&](const std::string& name) {
      return next_.entry(name) != nullptr && next_.entry(name)->owner == entry.owner;
    };
    if (continued || old == nullptr || !keeps_history(entry) || request_.switches_table() ||
        request_.dropped.contains(entry.name) || !request_.reverted.empty() || !request_.rebuilt.empty() ||
        (old->frozen && subject.is_accepted) || std::ranges::none_of(defined_, has_same_owner))
      return false;
    return cannot_continue(fmt::format(
        "cannot keep the history of {} \"{}\": {}; to rebuild it, remove on_change = 'keep_history', or add {} to this request",
        name_of(entry.kind), entry.name, continued.error().message(), alter_statement(entry, "REBUILD")));
  }
  return true;
}

LossContext EditPlanner::loss_context() const {
  return {before_, next_, plan_.new_dataflows, lossy_, *request_.facts, now_us_, request_.copied_table, request_.truncated_table};
}

// A new sink has no version to wait on, so it must not overwrite the history that a dropped one has written.
Result<void> EditPlanner::check_new_sink(const ObjectEntry& entry) const {
  std::vector<const ObjectEntry*> earlier = dropped_outputs_;
  for (const ObjectEntry& saved : before_.file.saved) {
    if (saved.is_output() && saved.owner == entry.owner) earlier.push_back(&saved);
  }
  for (const ObjectEntry* const old : earlier) {
    const DataflowDefinition* const dropped = before_.dataflow(*old);
    if (dropped == nullptr || !has_same_target(*dropped, next_.definitions.for_job(entry.name, std::nullopt))) continue;
    if (upstream_among(entry.name, lossy_).empty() && loss_of(*old, entry).empty()) continue;
    return cannot_continue(
        fmt::format("sink \"{}\" lacks history that sink \"{}\" has written to {}; keep the name and the definition of that "
                    "sink, or accept the loss with weir sql load --yes",
                    entry.name, old->name, target_name_of(*dropped)));
  }
  return {};
}

// A file that has another name for a sink or an alert would make it send its rows again.
Result<void> EditPlanner::check_no_renamed_output(const ObjectEntry& entry) const {
  for (const ObjectEntry* const old : dropped_outputs_) {
    const DataflowDefinition* const dropped = before_.dataflow(*old);
    if (dropped == nullptr || old->kind != entry.kind) continue;
    const DataflowDefinition wanted = next_.definitions.for_job(entry.name, std::nullopt);
    const bool repeats = wanted.is_alert() ? notifies_old_rows(wanted) && has_common_receiver(*dropped, wanted)
                                           : has_same_target(*dropped, wanted) &&
                                                 effect_of(*dropped, &wanted) == ObjectChange::Effect::kRepeatsRecords;
    if (!repeats || !rereads_records(*old, entry.name)) continue;
    return cannot_continue(fmt::format(
        "{0} \"{1}\" would send rows again that {0} \"{2}\" has sent; keep that name, or accept it with weir sql load --yes",
        name_of(entry.kind), entry.name, old->name));
  }
  return {};
}

VersionIds EditPlanner::awaited_edits(Subject& subject) const {
  const std::string& name = subject.entry.name;
  const bool is_released = subject.must_rebuild || request_.accepted.contains(name) || request_.dropped.contains(name);
  subject.is_accepted = is_released || request_.accepts_all || !request_.has_versions();
  const std::vector<std::string> lossy = upstream_among(name, lossy_);
  if (!subject.old->frozen && (lossy.empty() || subject.running == nullptr)) return {};
  if (subject.running != nullptr && !may_have_same_target(*subject.running, next_.definitions.for_job(name, std::nullopt)))
    return {};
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
    if (saved.name != entry.name || saved.kind != entry.kind || (entry.is_output() && subject.old != nullptr) ||
        next_.saved_version(saved.name, saved.frozen->since_us) == nullptr)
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
  const DataflowDefinition* const running = before_.dataflow(old);
  if (!request_.has_versions() || running == nullptr || (!old.is_view() && !old.is_output()) || old.has_dropped_input() ||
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
    if (!entry.is_view() || implied_drops_.size() * defined_.size() > kRenameComparisonsMax) break;
    if (is_renamed(dropped->name) || dropped->pause) continue;
    Result<Reuse> match = find_continuation(*dropped, entry);
    if (match && match->continuation.kind == Continuation::Kind::kExact) matches.push_back(std::move(*match));
  }
  if (matches.size() > 1) std::erase_if(matches, [](const Reuse& match) { return match.continuation.discards; });
  if (matches.size() != 1) return cannot_continue("it is new");
  return std::move(matches.front());
}

bool EditPlanner::should_continue(const Subject& subject, const Reuse& reuse) const {
  const ObjectEntry& old = *reuse.version;
  // A sink has no saved version, so it waits before its rows expire earlier.
  if (old.kind == sql::ObjectKind::kSink && !subject.is_accepted && shortens_ttl(old, subject.entry) &&
      !loss_of(old, subject.entry).empty())
    return false;
  if (keeps_history(subject.entry)) return true;
  const Continuation::Kind kind = reuse.continuation.kind;
  const auto is_continued_alike = [&](const std::string& view) {
    return continuations_.contains(view) && continuations_.at(view).kind == kind;
  };
  if (kind == Continuation::Kind::kFromNowOn)
    return old.sql == subject.entry.sql && std::ranges::any_of(inlined_by(old), is_continued_alike);
  const bool is_exact = kind == Continuation::Kind::kExact;
  if (old.is_output() && (is_exact || effect_of(*subject.running, nullptr) != ObjectChange::Effect::kOverwritesRows)) return true;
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

std::string EditPlanner::loss_of(const ObjectEntry& old, const ObjectEntry& entry, RecoveredRows recovered) const {
  if (request_.facts == nullptr || before_.dataflow(old) == nullptr) return "";
  const DataflowDefinition wanted = next_.definitions.for_job(entry.name, std::nullopt);
  // An alert or a sink that only forwards records needs no history, unless it delays them.
  const auto* const alert = std::get_if<alert::Definition>(&before_.dataflow(old)->definition);
  // A sink that moves to another table would take only a part of its rows along, and its state would be gone.
  const bool moves_state = old.sql != entry.sql && wanted.connector() != nullptr && !wanted.connector()->is_append_only &&
                           has_other_location(*before_.dataflow(old), wanted);
  const bool needs_history =
      wanted.is_view() || moves_state ||
      (alert != nullptr ? alert->delay_us > 0 || !streams::is_append_only(*wanted.plan())
                        : effect_of(*before_.dataflow(old), &wanted) == ObjectChange::Effect::kOverwritesRows);
  if (recovered == RecoveredRows::kCount && needs_history && wanted.connector() != nullptr) {
    const DataflowFacts sink = request_.facts->dataflow(old.name);
    // A restored sink may be pointed at another target before it resumes.
    if (sink.may_keep_recovered_rows || (sink.predates_lossy_recovery && !has_other_location(*before_.dataflow(old), wanted)))
      return "its target may have rows from before a recovery, whose records are lost";
    if (old.former_rows == streams::FormerRows::kIrreplaceable && !sink.has_no_commit)
      return "its target may have rows of an earlier sink, whose records are lost";
  }
  // A rebuilt sink must compute those rows again. One that a load has dropped does not report whether it has any.
  const bool has_undelivered_rows = request_.facts->dataflow(old.name).has_undelivered_rows;
  const bool is_saved_sink = before_.dataflow(old)->connector() != nullptr && before_.entry(old.name) != &old;
  if (!needs_history && !has_undelivered_rows && !is_saved_sink) return "";
  std::string loss = find_loss(loss_context(), old, wanted);
  if (loss.empty() && has_undelivered_rows && needs_history && wanted.connector() != nullptr &&
      wanted.connector()->writes_documents())
    return "its index has yet to accept changes, and a rebuilt sink deletes no documents";
  if (has_undelivered_rows && !loss.empty()) loss += ", and the rows that its target has yet to accept would be discarded";
  return loss;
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
                [&](const std::string& name) { return before_.entry(name) == nullptr || !before_.entry(name)->is_view(); });
  return names;
}

bool EditPlanner::shortens_ttl(const ObjectEntry& old, const ObjectEntry& entry) const {
  const sql::ObjectPtr running = (old.frozen ? catalog_of(old.recipe) : before_.catalog).find(old.name);
  return next_.catalog.find(entry.name)->state_options.ttl_us.value_or(INT64_MAX) <
         running->state_options.ttl_us.value_or(INT64_MAX);
}

bool EditPlanner::keeps_history(const ObjectEntry& entry) const {
  return next_.catalog.find(entry.name)->on_change == sql::OnChange::kKeepHistory;
}

}  // namespace weir::engine
