// Chooses a version of each view of another job, so that the views agree with each other and with the job's captured tables.
//
// A job without captured databases and without a view on the left of a lookup takes the latest state of its views, unless it
// starts from a held epoch. Any other job keeps their versions (view_versions.h), and before each epoch:
// 1. finds the versions of each view whose lookup tables have passed a barrier,
// 2. advances to the newest of them that agree (cut_agreement.h), and makes their cuts the targets of the trackers,
// 3. if a view is new or has changed too much, lets the epoch compare the copies with the latest state of all views instead.
//
// After step 3 the views may be at different cuts, and ahead of their lookup tables. Epochs are then held until step 2 succeeds
// again, and until those tables have passed a barrier after the comparison.
//
// Owner: InputControl.
//
// Invariants:
// - After step 2, a tracker whose database the views have has their cut as its target.
// - A job that keeps no versions has no trackers, and holds no epochs for its views.
// - No versions are chosen between planning a comparison and publishing its epoch.
#pragma once

#include <optional>

#include "weir/streams/job/input/cut_agreement.h"
#include "weir/streams/job/input/lookup_barriers.h"

namespace weir::streams {

class ViewAgreement {
 public:
  ViewAgreement(InputSet& inputs, LookupBarriers& lookups) : inputs_(inputs), lookups_(lookups) {}

  // `is_held`: the job's state is that of a held epoch.
  void start(bool is_held) { views_agree_ = !is_held || inputs_.view_count() == 0; }
  // Returns whether the next epoch has input that it must not pass. Requires a view. `has_listeners`: other jobs read this one.
  bool plan(bool is_held, bool has_listeners);
  void on_published();

  bool views_agree() const { return views_agree_; }
  bool holds_epochs() const { return !views_agree_ || compared_at_; }

 private:
  InputVersions versions_to_take(size_t view);
  // Returns nullopt if the inputs have no common cut, and otherwise whether an epoch is needed.
  std::optional<bool> advance(bool has_listeners);
  void update_comparison();

  InputSet& inputs_;
  LookupBarriers& lookups_;
  bool views_agree_ = true;    // with each other and with the targets of the trackers
  bool is_comparing_ = false;  // the next epoch compares the copies with the views
  MonoTime last_comparison_;
  std::optional<MonoTime> compared_at_;  // views were taken whole, without waiting for the tables of lookups
};

}  // namespace weir::streams
