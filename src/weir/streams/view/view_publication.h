// Makes the snapshots of one view, from its first read until it has not been read for a while.
//
// Owner: the view.
//
// Shard: runs on the job's shard, also while a worker runs the view's operators.
#pragma once

#include <memory>

#include "weir/streams/view/view_snapshot.h"

namespace weir::streams {

class PublishedRows;
class SnapshotPublisher;
class View;

inline constexpr Duration kSnapshotIdleTime = 600s;

// The rows of some table keys, and a number of arbitrary rows.
struct RowSelection {
  std::vector<std::string> keys = {};
  uint64_t any_rows = 0;
};

class ViewPublication {
 public:
  // While `previous` is set, readers see it instead of `rows`. The arguments outlive this object.
  ViewPublication(const View& view, PublishedRows& rows, const std::unique_ptr<PublishedRows>& previous);
  ViewPublication(const ViewPublication&) = delete;
  ViewPublication& operator=(const ViewPublication&) = delete;
  ~ViewPublication();

  // Called before the first read. The caller then calls SnapshotPublisher::publish() after each epoch.
  void join(std::shared_ptr<SnapshotPublisher> publisher);
  const std::shared_ptr<SnapshotPublisher>& publisher();
  // Called after each step that changes the rows.
  void on_changed();

  // Null if the view has no snapshot.
  const ViewSnapshotPtr& current() const { return current_; }
  // Whether the view has no snapshot, and making one takes several steps.
  bool is_slow_to_prepare() const;
  // Whether copy_rows() takes no longer than a step.
  bool may_copy(const RowSelection& selection) const;
  // A snapshot with only these rows and no indexes; null if a spilled row cannot be read. Once such copies have cost about as
  // much as the view's own snapshot, that is prepared in the background.
  ViewSnapshotPtr copy_rows(const RowSelection& selection);
  // The memory that readers cause, apart from old versions.
  size_t bytes() const;

  // The rest is for the publisher.
  const std::string& name() const;
  // Returns false if refresh() can make a snapshot.
  bool prepare_step();
  // Returns true if current() has changed.
  bool refresh();
  // Frees old versions.
  void collect();
  // Returns true if it should be called again at once.
  bool maintain(MonoTime now);
  // Whether the view does anything for readers.
  bool is_active() const { return is_active_; }

 private:
  size_t entries_in_memory() const;
  ViewSnapshot::Summary make_summary(bool is_spilled) const;
  ViewSnapshotPtr make_snapshot() const;

  const View& view_;
  PublishedRows& rows_;
  const std::unique_ptr<PublishedRows>& previous_;
  std::shared_ptr<SnapshotPublisher> publisher_;
  bool is_alone_ = false;  // the view is not in a job
  bool is_active_ = false;
  std::shared_ptr<ViewReaders> readers_;  // null while the view is not being read
  MonoTime read_at_;
  size_t copying_work_ = 0;  // of copy_rows(); adding one entry to a tree counts as 1
  ViewSnapshotPtr current_;
};

}  // namespace weir::streams
