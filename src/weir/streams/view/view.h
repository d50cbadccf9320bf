// A materialized view: maintains the result of a plan as a table, and publishes it atomically after each epoch.
//
// Changes that are too large for memory are applied in steps, while readers see the previous rows.
//
// Owner: the job.
//
// Shard: runs on the job's shard. Other threads read its snapshots, and may borrow rows that nobody reads (row_loan.h).
#pragma once

#include <array>
#include <optional>
#include <utility>

#include "weir/base/callback.h"
#include "weir/streams/graph.h"
#include "weir/streams/job/dataflow.h"
#include "weir/streams/view/view_layout.h"

namespace weir::streams {

class RowLoan;
class SnapshotSource;
class ViewPublication;
class ViewSnapshot;

// Rows that are missing from a view because they, or their group, cannot be computed.
struct MissingRows {
  int64_t count = 0;
  std::string reason;  // the most recent error: "division by zero in view \"shares\""
};

// Receives the changes of a view after they have been applied to its rows.
class ViewObserver {
 public:
  virtual void on_view_changed(const std::vector<Batch>& changes) = 0;
  // Called instead if the changes of the epoch do not fit into memory. Any row may have changed.
  virtual void on_view_replaced() = 0;
  // Called when the view is destroyed. The observer must not use it afterwards, not even to remove itself.
  virtual void on_view_closed() {}

 protected:
  ~ViewObserver() = default;
};

class View final : public Dataflow {
 public:
  explicit View(ViewDefinition definition);
  ~View() override;

  const ViewDefinition& definition() const;
  const columnar::Schema& schema() const;
  ViewLayout layout() const { return layout_of(definition()); }
  // See view_snapshot.h. A view outside a job publishes its own snapshots.
  std::shared_ptr<SnapshotSource> snapshots() const;
  // The rows of the last published epoch. For a large view, call prepare_snapshot() first, or this does all of its work at once.
  // Of the calls of an observer, only on_view_closed() may use it.
  std::shared_ptr<const ViewSnapshot> pin() const;
  ViewPublication& publication() const;
  size_t rows() const;
  // The epoch that last changed a row.
  uint64_t changed_epoch() const;
  MissingRows missing() const;
  // Counts rows that a takeover could not compute, or that it has restored.
  void add_missing(const std::vector<FailedRow>& rows);

  // The published rows, in the format of stored_rows.h.
  const Table& row_table() const;
  // Sets the columns of each index. The next epochs build the missing indexes and delete the others (view_indexes.h).
  void set_indexes(std::vector<std::vector<size_t>> indexes);
  // An observer must be removed before it is destroyed.
  void add_observer(ViewObserver& observer);
  void remove_observer(ViewObserver& observer);

  // Whether nobody has read or observes the rows, so that they may be lent.
  bool can_lend_rows() const;
  // Lends the tables of the rows and of the indexes. Every call that needs them takes them back, except that rows() may lag
  // behind if `is_catching_up`.
  std::shared_ptr<RowLoan> lend_rows(Callback<> work, bool is_catching_up);
  // Like publish(), but the loan applies the changes.
  std::shared_ptr<RowLoan> publish_later(const Frontier& at, bool is_catching_up);
  void take_back_rows() const;
  std::array<Table*, 2> lendable_tables() const;

  const std::string& name() const override;
  DataflowKind kind() const override { return DataflowKind::kView; }
  std::string plan_text() const override;
  IdleDefault idle_default() const override { return definition().idle_default; }
  const std::vector<std::string>& inputs() const override;
  WorkerCalls worker_calls() const override;
  Step change(size_t input, const Batch& delta) override;
  Step finish_epoch(const Frontier& at) override;
  const std::vector<Batch>& changes() const override;
  std::vector<Batch> take_early_changes() override;
  void publish(const Frontier& at) override;
  std::vector<Table*> tables() override;
  std::vector<Table*> spillable_tables() override;
  std::vector<Table*> tables_to_spill_now() override;
  void limit_buffers(size_t bytes) override;
  void limit_epoch(size_t bytes) override;
  void begin_replicated_parts() override;
  void on_restored() override;
  std::vector<Table*> result_tables() override;
  void before_replicated_row(const Table& table, std::string_view key, std::optional<std::string_view> row) override;
  void publish_replicated(uint64_t epoch) override;
  bool needs_epoch(TimestampUs now) const override;
  // The steps of the plan, then the published rows with their indexes.
  std::vector<StepStatistics> statistics() const override;
  size_t pending_bytes() const override;
  void release_state() override;
  size_t releasable_bytes() const override;
  DroppedRowCounts dropped_rows() const override;
  Graph* graph() override;
  OriginLog* origin_log() override;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

// Null if the dataflow is of another kind.
inline const View* as_view(const Dataflow& dataflow) {
  return dataflow.kind() == DataflowKind::kView ? static_cast<const View*>(&dataflow) : nullptr;
}
inline View* as_view(Dataflow& dataflow) { return const_cast<View*>(as_view(std::as_const(dataflow))); }

}  // namespace weir::streams
