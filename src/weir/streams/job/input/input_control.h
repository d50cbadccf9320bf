// Decides how far a job reads each of its inputs (input_set.h), and whether an epoch is held (Frontier::is_held).
//
// Between start() and close(), each epoch has these steps:
// 1. plan() chooses the next cut of each captured database, and the versions of the views (view_agreement.h). Once a choice needs
//    an epoch, it stays until step 4.
// 2. update() limits each topic to the least of its cut and what its lookups allow (lookup_barriers.h), or pauses it for a repair
//    (delete_repair.h). The job takes records, and repeats this step.
// 3. end_input() holds the epoch if a tracker is not at its cut, or if the views, a repair or omitted records require it.
// 4. on_published() stores whether the epoch was held. If it was not, downstream jobs get its progress.
//
// Owner: the job. Call close() before destruction.
//
// Invariants:
// - In an epoch that is not held, all inputs are at the same cut of each captured database. No reason to hold it begins or ends
//   between steps 3 and 4.
// - The epochs that downstream jobs see increase.
// - Whether the last epoch was held is stored with it. A gap that it has seen is not, so a restart then assumes one.
#pragma once

#include <optional>
#include <vector>

#include "weir/streams/job/input/view_agreement.h"

namespace weir::streams {

class InputControl {
 public:
  // The arguments outlive this object. `views` may be null.
  InputControl(TopicReaders& readers, SourceFeed& feed, JobDataflows& dataflows, JobInputs* views, PlantedBug planted);

  void on_restored();
  void start();
  runtime::Task<void> close();

  // Chooses the input of the next epoch. Call it only between two epochs.
  void plan();
  // Adopts the progress of the readers and barriers, and sets the limits of the feed.
  void update();
  // Whether an epoch is needed even if there are no records to take.
  bool needs_epoch() const;
  // Whether the epoch would be held because records of its cut have not arrived.
  bool awaits_records() const;
  // Readers do not report transaction markers, so while offsets are awaited, update() must be called by this time.
  MonoTime next_poll() const;
  // Call it when the dataflows have processed all records of the epoch. Returns whether it is held. It may queue further calls.
  bool end_input();
  void on_published(uint64_t epoch, bool has_records);

  // These are for downstream jobs. The progress is that of the last epoch that was not held.
  InputProgress progress(size_t dataflow) const;
  void request_barrier(size_t dataflow, MonoTime after);
  std::vector<JobListener*>& listeners() { return listeners_; }

  // Adds the reasons for which the dataflow waits.
  void amend(size_t dataflow, DataflowStatus& status) const;
  // Whether an ad hoc query has not reached its cuts yet.
  bool is_query_incomplete() const { return inputs_.is_query && !inputs_.is_at_cuts(); }
  // The results include all that upstream views had published before this epoch began.
  uint64_t input_epoch() const { return input_epoch_; }

 private:
  std::vector<size_t> alerts_reading(const CutTracker& cuts) const;
  std::optional<CutReader::History> history_for(const CutTracker& cuts) const;
  void store_targets();
  void on_gap(size_t topic);
  void update_limit(size_t topic);
  bool must_hold() const;

  runtime::StopSource stop_;
  InputContext context_;
  InputSet inputs_;
  LookupBarriers lookups_;
  ViewAgreement agreement_;
  std::vector<JobListener*> listeners_;
  bool is_running_ = false;
  bool is_forwarding_request_ = false;  // the previous versions of replaced views can form a cycle
  bool is_planned_ = false;             // the next epoch has input that it must not pass
  bool is_held_ = false;
  bool lacks_omitted_changes_ = false;  // at the last end_input()
  std::optional<MonoTime> held_since_;
  bool has_been_current_ = false;
  uint64_t published_epoch_ = 0;
  uint64_t input_epoch_ = 0;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::streams
