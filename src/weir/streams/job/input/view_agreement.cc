#include "weir/streams/job/input/view_agreement.h"

#include <utility>
#include <vector>

#include "weir/base/assert.h"

namespace weir::streams {
namespace {

constexpr Duration kReleaseAfterComparisonMax = 5s;

// Also true if the views do not depend on the database.
bool has_agreed_target(const CutTracker& cuts, const Cuts& agreed) {
  const auto found = agreed.find(cuts.checkpoint_topic());
  if (found == agreed.end()) return true;
  return found->second != nullptr && cuts.target() != nullptr && found->second->number == cuts.target()->number;
}

}  // namespace

bool ViewAgreement::plan(bool is_held, bool has_listeners) {
  WEIR_ASSERT(inputs_.view_count() > 0 && !is_comparing_);
  JobInputs& views = *inputs_.views;
  lookups_.update_databases();
  const bool has_left_view = lookups_.has_left_view();
  // In each of these cases, the job may have to stay at an earlier state of a view.
  if (lookups_.has_databases() || has_left_view || !views_agree_) views.keep_versions();
  if (!views.keeps_versions()) {
    WEIR_ASSERT(inputs_.trackers.empty() && !holds_epochs());
    views.take_latest();
    return views.has_new_barrier();
  }
  const std::optional<bool> needs_epoch = advance(has_listeners);
  const bool has_agreement = needs_epoch.has_value();
  // Without a new agreement the job stays at its current versions, which agree if they did before.
  views_agree_ = views_agree_ || has_agreement;
  update_comparison();
  // A view that changes faster than it can be followed must not keep the epochs held for ever.
  // So a held job with an agreement postpones the next comparison: until it has published, or for a limited time.
  const bool must_hold = !inputs_.is_at_cuts() || holds_epochs() || inputs_.is_repairing();
  const bool is_about_to_release =
      is_held && has_agreement && (!must_hold || inputs_.context.now() < last_comparison_ + kReleaseAfterComparisonMax);
  if (is_about_to_release || !views.needs_comparison()) return needs_epoch.value_or(false);
  views.take_latest();
  is_comparing_ = true;
  // The latest state of a single view is consistent, unless it must match a lookup table or a tracker.
  if (has_left_view || !inputs_.trackers.empty() || inputs_.view_count() > 1) views_agree_ = false;
  return true;
}

void ViewAgreement::on_published() {
  if (std::exchange(is_comparing_, false)) compared_at_ = last_comparison_ = inputs_.context.now();
}

InputVersions ViewAgreement::versions_to_take(size_t view) {
  const ViewVersions& versions = inputs_.views->versions(view);
  const size_t input = inputs_.topics.size() + view;
  // The table of a lookup may be ahead of the other views of its job.
  InputVersions found{{&versions.current().progress}, lookups_.is_table(input) ? nullptr : inputs_.views->followed_job(view)};
  for (const ViewVersions::Version& version : versions.waiting()) {
    // A version without rows looks nothing up, so it needs no barrier.
    if (version.rows > 0 && !lookups_.pass_tables(input, version.arrived_at)) break;
    found.versions.push_back(&version.progress);
  }
  return found;
}

std::optional<bool> ViewAgreement::advance(bool has_listeners) {
  std::vector<InputVersions> choices;
  for (size_t view = 0; view < inputs_.view_count(); ++view) choices.push_back(versions_to_take(view));
  // A tracker that can advance follows the views. The views wait for any other.
  InputProgress fixed{.is_known = true};
  std::vector<CutTracker*> following;
  std::vector<const CutTracker*> shared;
  for (CutTracker& cuts : inputs_.trackers) {
    if (!cuts.has_cuts() || !inputs_.is_shared(cuts)) continue;
    shared.push_back(&cuts);
    if (cuts.can_advance())
      following.push_back(&cuts);
    else
      fixed.cuts.emplace(cuts.checkpoint_topic(), cuts.target());
  }
  choices.push_back({{&fixed}});
  // Downstream jobs find a common cut at the marked ones. While epochs are held for the views, they would not see it.
  const std::optional<std::vector<size_t>> chosen = agreeing_versions(choices, has_listeners && views_agree_);
  if (!chosen) return std::nullopt;
  Cuts agreed;
  for (size_t view = 0; view < inputs_.view_count(); ++view) {
    const InputProgress& progress = *choices[view].versions[(*chosen)[view]];
    // A copy that was restored from a held epoch is in an unknown state, until its view is attached.
    if (progress.epoch == 0 && !views_agree_ && !inputs_.views->is_attached(view)) return std::nullopt;
    agreed.insert(progress.cuts.begin(), progress.cuts.end());
  }
  for (const CutTracker* const cuts : following) {
    const CutPtr& cut = agreed[cuts->checkpoint_topic()];
    // Records cannot be taken back, so the views must reach a known cut that the job has not passed.
    if (cut == nullptr || cut->number < cuts->least_number()) return std::nullopt;
  }
  bool needs_epoch = false;
  for (CutTracker* const cuts : following) needs_epoch = cuts->advance(agreed[cuts->checkpoint_topic()]) || needs_epoch;
  for (const CutTracker* const cuts : shared) WEIR_ASSERT(has_agreed_target(*cuts, agreed), cuts->checkpoint_topic());
  for (size_t view = 0; view < inputs_.view_count(); ++view) {
    ViewVersions& versions = inputs_.views->versions(view);
    versions.advance((*chosen)[view]);
    const bool has_new_cut =
        (*chosen)[view] > 0 && versions.current().progress.cuts != inputs_.published[inputs_.topics.size() + view].cuts;
    // A cut without rows matters only to downstream jobs.
    needs_epoch = needs_epoch || versions.has_current_rows() || (has_new_cut && has_listeners);
  }
  return needs_epoch;
}

void ViewAgreement::update_comparison() {
  bool has_passed = true;
  for (size_t input = inputs_.topics.size(); compared_at_ && input < inputs_.size(); ++input)
    has_passed = lookups_.pass_tables(input, *compared_at_) && has_passed;
  if (has_passed) compared_at_.reset();
}

}  // namespace weir::streams
