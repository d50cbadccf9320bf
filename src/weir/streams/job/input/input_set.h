// The inputs of a job, and how far it has read them. An input is an index: the topics of its SourceFeed come first, followed by
// its views of other jobs.
//
// Owner: InputControl, which shares it with its parts.
#pragma once

#include <algorithm>
#include <deque>
#include <set>
#include <vector>

#include "weir/streams/job/input/delete_repair.h"
#include "weir/streams/job/input/lookup_order.h"
#include "weir/streams/job/job_inputs.h"
#include "weir/streams/source/cut_tracker.h"

namespace weir::streams {

struct InputSet {
  struct Topic {
    TopicBarrier barrier;
    CutTracker* cuts = nullptr;
    std::vector<DeleteRepair*> repairs = {};
  };

  InputSet(InputContext& input_context, JobDataflows& job_dataflows, JobInputs* job_views);
  InputSet(const InputSet&) = delete;
  InputSet& operator=(const InputSet&) = delete;

  size_t size() const { return published.size(); }
  size_t view_count() const { return views != nullptr ? views->size() : 0; }
  bool is_topic(size_t input) const { return input < topics.size(); }
  InputState state(size_t dataflow) const { return dataflows.progress().input_state(dataflow); }

  InputProgress current_progress(size_t input) const;
  MonoTime complete_before(size_t input) const;
  // As TopicBarrier::pass().
  bool pass_barrier(size_t input, MonoTime time);
  // Whether a view depends on the tracker's database, or may.
  bool is_shared(const CutTracker& cuts) const;
  bool is_at_cuts() const { return std::ranges::all_of(trackers, &CutTracker::is_at_cut); }
  bool is_repairing() const { return std::ranges::any_of(repairs, &DeleteRepair::holds_epochs); }

  InputContext& context;
  JobDataflows& dataflows;
  JobInputs* views;  // may be null
  bool is_query = false;
  std::deque<Topic> topics;
  std::deque<CutTracker> trackers;
  std::deque<DeleteRepair> repairs;
  std::vector<std::set<size_t>> inputs_of;        // by dataflow, including indirect ones
  std::vector<std::set<InputLookup>> lookups_of;  // the same
  std::vector<InputProgress> published;           // by input, as of the last epoch that was not held

 private:
  void find_inputs();
};

}  // namespace weir::streams
