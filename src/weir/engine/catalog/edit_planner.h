// Chooses the outcome of an edit for each dataflow. Pure. The first of these that applies:
//
//   waiting    a sink or an alert whose input loses history keeps its old plan and its job
//   kept       it computes the same rows from the same state
//   restored   a saved version computes the same rows; it has the job of that version
//   continued  its state can be converted (continuation.h); it moves to a new job
//   rebuilt    it starts without state in a new job; an old view serves reads until the new one has caught up
//
// The old version of a view is saved whenever the edit could not be undone otherwise. An edit that would make a sink repeat rows
// is rejected, unless it is accepted.
//
// Owner: plan_change(), which calls place() in dependency order, and then finish().
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "weir/engine/catalog/change_plan.h"
#include "weir/engine/catalog/continuation.h"
#include "weir/engine/catalog/history_loss.h"
#include "weir/engine/catalog/saved_versions.h"
#include "weir/engine/catalog/target_guard.h"

namespace weir::engine {

class EditPlanner {
 public:
  EditPlanner(const Objects& before, const Names& defined, const EditRequest& request, int64_t now_us, ChangePlan& plan);

  // Sets the job and the recipe of a dataflow. `old` has the same name and kind, or is null.
  Result<ObjectChange> place(ObjectEntry& entry, const ObjectEntry* old);
  // Whether a view has another history than before, so that its readers receive a difference.
  bool is_replaced(const std::string& view) const { return replaced_.contains(view); }
  // Whether the edit continues this view under another name.
  bool is_renamed(const std::string& view) const;
  // Updates the saved versions, and notes them in ChangePlan::changes.
  void finish();

 private:
  struct Subject {
    ObjectEntry& entry;
    const ObjectEntry* old;
    const DataflowDefinition* running;  // of `old`; may be null
    ObjectChange change;
    bool is_accepted = false;  // a sink or an alert that must not wait
    bool must_rebuild = false;
  };
  struct Reuse {
    const ObjectEntry* version;
    PlanRecipe recipe;
    Continuation continuation = {};
  };

  Result<void> decide(Subject& subject);
  // Returns false if the dataflow has to be rebuilt.
  Result<bool> reuse_state(Subject& subject);

  LossContext loss_context() const;
  Result<void> check_new_sink(const ObjectEntry& entry) const;
  Result<void> check_no_renamed_output(const ObjectEntry& entry) const;
  VersionIds awaited_edits(Subject& subject) const;
  std::optional<PlanRecipe> kept_recipe(const ObjectEntry& version, const ObjectEntry& entry) const;
  std::optional<Reuse> find_saved_version(const Subject& subject, bool can_keep) const;
  Result<Reuse> find_continuation(const ObjectEntry& old, const ObjectEntry& entry) const;
  Result<Reuse> find_renamed_view(const ObjectEntry& entry) const;
  bool should_continue(const Subject& subject, const Reuse& reuse) const;
  bool prefers_continuation(const Subject& subject, const Reuse& continued, const ObjectEntry& saved) const;
  // Whether the rows that a target has kept through a recovery count. Their records are lost in any case.
  enum class RecoveredRows : uint8_t { kCount, kIgnore };
  std::string loss_of(const ObjectEntry& old, const ObjectEntry& entry, RecoveredRows recovered = RecoveredRows::kCount) const;

  void wait(Subject& subject, VersionIds awaited);
  void keep(Subject& subject, const Reuse& reuse);
  void restore(Subject& subject, const Reuse& reuse);
  void take_over(Subject& subject, const Reuse& reuse);
  Result<void> rebuild(Subject& subject);
  void pause_if_input_is_dropped(const ObjectEntry& waiting);
  void start_fresh(ObjectEntry& entry, const ObjectEntry* old);
  uint64_t new_job_for(const ObjectEntry& entry, const ObjectEntry* old);
  std::optional<std::vector<std::string>> not_inlined_by(const ObjectEntry& entry, uint64_t job) const;
  bool rereads_same_rows(const Subject& subject, const DataflowDefinition& wanted) const;
  ObjectChange::Effect effect_of_rebuild(const Subject& subject) const;
  Result<void> check_rebuild_keeps_rows(const Subject& subject) const;
  Result<void> check_no_repeated_rows(const Subject& subject) const;
  bool gets_old_rows(const std::string& name) const;
  bool has_appended_rows(const Subject& subject) const;
  bool rereads_records(const ObjectEntry& old, const std::string& name) const;
  void note_loss(Subject& subject, std::string loss);

  // Whether `reader` gets another version of the view than the one that it has read. `changed` has the candidates.
  bool sees_change(const ObjectEntry& reader, const std::string& view, const Names& changed) const;
  bool sees_any_change(const ObjectEntry& reader, const Names& changed) const;
  // Those of `views` that the object reads directly or indirectly.
  std::vector<std::string> upstream_among(const std::string& name, const Names& views) const;
  Names inlined_by(const ObjectEntry& old) const;
  bool shortens_ttl(const ObjectEntry& old, const ObjectEntry& entry) const;
  bool keeps_history(const ObjectEntry& entry) const;

  const Objects& before_;
  const Names& defined_;
  const EditRequest& request_;
  const int64_t now_us_;
  ChangePlan& plan_;
  Objects& next_ = plan_.next;
  const VersionEdit edit_{before_, next_, now_us_};
  TargetGuard targets_{before_, request_, plan_};
  std::vector<const ObjectEntry*> implied_drops_;    // the views that a file no longer defines
  std::vector<const ObjectEntry*> dropped_outputs_;  // likewise
  // Views, by what the edit does to them. Each of the last two sets includes those above it.
  Names lossy_;      // they lack history, for a reason of their own
  Names replaced_;   // see is_replaced()
  Names differing_;  // their rows may change now
  Names diverging_;  // their rows may change now, or be computed differently from now on
  Names reshaped_;   // or only their columns change
  VersionIds restored_;
  Continuations continuations_;
  std::vector<ContinuedDataflow> continued_;
  std::map<std::string, size_t> takeover_depths_;                  // the differences between it and the sources of its old job
  std::map<std::pair<uint64_t, size_t>, uint64_t> takeover_jobs_;  // by old job and depth
  std::map<uint64_t, uint64_t> new_jobs_;                          // by former job; key 0 is the job of the text
};

}  // namespace weir::engine
