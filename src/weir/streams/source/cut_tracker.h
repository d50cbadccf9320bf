// Leads one job from cut to cut (cut.h) through the tables of one captured database.
//
// - The job reads no record after its target, so a transaction that is still being written does not hold its epochs.
// - A job that is at a cut stays there while newer cuts lack rows or columns that it reads.
// - Compaction may have removed a record of the cut in favor of a later one. After a gap in the offsets, a cut therefore counts
// only
//   if it includes the end offsets that were requested afterwards.
// - A job with an alert that is behind stops at a cut of each second, so that the alert sees the states that it has missed.
// - An ad hoc query reads up to one cut. If there is none that it can use, it reads all records, and warns.
//
// Owner: the InputSet of InputControl. Call close() before destruction.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/streams/job/dataflow_status.h"
#include "weir/streams/source/cut_reader.h"
#include "weir/streams/source/topic_barrier.h"

namespace weir::streams {

class CutTracker {
 public:
  CutTracker(InputContext& context, std::string checkpoint_topic) : context_(context), name_(std::move(checkpoint_topic)) {}
  CutTracker(const CutTracker&) = delete;
  CutTracker& operator=(const CutTracker&) = delete;
  ~CutTracker();

  const std::string& checkpoint_topic() const { return name_; }
  void add_table(size_t topic, TopicBarrier& barrier) { tables_.push_back({topic, &barrier}); }
  // `is_at_cut`: the job's state is that of an epoch that was not held.
  // `history` is for a job with an alert, and needs no topics.
  void start(bool is_at_cut, std::optional<CutReader::History> history);
  void close();
  // False for a job that has not read the tables yet.
  bool has_positions() const;

  void on_gap(size_t topic);
  // Compares the target with the positions of the job.
  void update();
  // Whether the next target may be chosen.
  bool can_advance() const;
  // The oldest cut that the job is known not to have passed. Requires can_advance().
  int64_t least_number() const { return target_ != nullptr ? target_->number : first_number_; }
  // Sets the target to `cut`, or if that is null to a new cut of the source. Returns whether it has changed.
  bool advance(CutPtr cut = nullptr);

  // False for a source whose checkpoints have no cuts, as before version 0.4.
  bool has_cuts() const { return has_cuts_; }
  // Null until the first one is chosen.
  const CutPtr& target() const { return target_; }
  // Null if the job may take all records.
  const EndOffsets* limit(size_t topic) const;
  // Set while the job has not reached the target.
  std::optional<MonoTime> reading_since() const { return is_reached_ ? std::nullopt : std::optional(advanced_at_); }
  // Whether the taken records may be shown.
  bool is_at_cut() const { return is_at_cut_; }
  bool is_catching_up() const { return has_cuts_ && (target_ == nullptr || obstacle_); }
  void add_warnings(size_t topic, std::vector<InputWarning>& warnings) const;
  std::optional<Error> error() const { return reader_ != nullptr ? reader_->error() : std::nullopt; }

 private:
  struct Table {
    size_t topic;
    TopicBarrier* barrier;
    EndOffsets ends = {};
    std::optional<MonoTime> gap_at = {};
  };
  bool is_query() const { return context_.feed.scan(tables_.front().topic).range.stops_at_log_end; }
  // Null if the cut does not describe the topic that the job reads.
  const TableCut* find(const Cut& cut, size_t topic) const;
  // Why the job cannot show this cut.
  std::optional<InputWarning> obstacle_in(const Cut& cut) const;
  CutPtr next_cut();
  bool has_passed_gaps();
  void compare_positions();
  void update_query();

  InputContext& context_;
  std::string name_;
  std::vector<Table> tables_;
  std::shared_ptr<CutReader> reader_;
  uint64_t subscription_ = 0;
  bool has_cuts_ = true;
  int64_t first_number_ = 0;
  CutPtr target_;
  MonoTime advanced_at_;
  bool is_reached_ = true;
  bool is_at_cut_ = false;
  std::optional<InputWarning> obstacle_;  // of the last cut that was considered
};

}  // namespace weir::streams
