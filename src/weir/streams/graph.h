// The executable form of a plan: its operators in order, with their tables. Performs no I/O.
//
// Owner: a dataflow (job/dataflow.h) or an ad hoc query.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "weir/base/error.h"
#include "weir/streams/dropped_rows.h"
#include "weir/streams/operator.h"
#include "weir/streams/plan.h"
#include "weir/streams/result_options.h"
#include "weir/streams/step_statistics.h"

namespace weir::streams {

class OriginTracer;  // late/origin_tracer.h
class ResultBuffer;  // result_buffer.h

class Graph {
 public:
  explicit Graph(const PlanNode& plan);
  // For a view or a sink: the result is returned only at the end of an epoch that is not held (result_buffer.h).
  Graph(const PlanNode& plan, ResultOptions result);
  ~Graph();

  // The names of the sources and views that the plan reads.
  const std::vector<std::string>& inputs() const;
  // A join with FOR SYSTEM_TIME AS OF, and the inputs below each of its sides.
  struct Lookup {
    std::set<size_t> rows = {};
    std::set<size_t> tables = {};
    bool has_versions = false;
  };
  const std::vector<Lookup>& lookups() const;
  // The table in which an Upsert keeps the rows of this input, or null.
  const Table* rows_by_key(size_t input) const;
  // Processes a batch of one input. On kMoreOutput, call again with the same batch.
  Step change(size_t input, const Batch& delta);
  // Returns and clears the rows produced so far in this epoch. They may still be retracted, unless the plan is append-only.
  std::vector<Batch> take_result();
  // Finishes the epoch in every operator and adds the net changes of the result to `out`. Call again on kMoreOutput. Each
  // operator receives the watermark of its upstream inputs (Frontier::inputs).
  Step finish_epoch(const Frontier& at, Output& out);
  // Whether the last finish_epoch() has returned all changes of some keys, and no others.
  bool is_releasing() const;
  // See MemoryConsumer::limit_epoch().
  void limit_epoch(size_t bytes);

  // See plan_cost.h.
  bool may_compute_long() const { return may_compute_long_; }
  // Lets the job compute on a worker for a dataflow that must itself stay on the shard. While this is set, change() and
  // finish_epoch() only store their arguments and return kMoreOutput. The job calls step_deferred_call() as long as
  // has_deferred_call(), and the repeated call then returns the result.
  void defer_calls(bool defers) { defers_calls_ = defers; }
  bool has_deferred_call() const { return deferred_ && !deferred_->result; }
  void step_deferred_call();

  std::vector<Table*> tables();
  // The operator of a line of the plan's text, from 0; null if it has none.
  Operator* operator_at(size_t line);
  // Null without ResultOptions.
  ResultBuffer* result_buffer();
  // The tables that may be spilled before the next call.
  std::vector<Table*> spillable_tables();
  // Call it when recovery has filled the tables.
  void on_restored();
  // Whether a result changes at `now` even without input.
  bool needs_epoch(TimestampUs now) const;
  // The earliest timer of an operator, by now() or by the watermark. For an alert, both are its event time.
  std::optional<TimestampUs> next_event_timer() const;
  // One element for each line of the plan's text, in that order.
  std::vector<StepStatistics> statistics() const;
  // Shows the rows of every step to `tracer`, which must exist while the graph runs. Call it before the first epoch.
  void set_tracer(OriginTracer& tracer);
  OriginTracer* tracer() const;
  // The rows dropped since construction.
  const DroppedRowCounts& dropped_rows() const;
  // Memory outside the tables: batches between operators, results not yet taken, and the per-epoch state of operators.
  size_t pending_bytes() const;
  // Frees all operators and their tables. The graph must not run afterwards.
  void release_state();
  size_t table_bytes() const;

 private:
  struct State;
  struct DeferredCall {
    size_t input = 0;
    std::optional<Batch> delta = {};  // nullopt for finish_epoch()
    Frontier at = {};
    bool was_releasing = false;
    Output out = {};
    std::optional<Step> result = {};
  };

  Step change_now(size_t input, const Batch& delta);
  Step finish_epoch_now(const Frontier& at, Output& out);
  Step take_deferred_result();

  std::unique_ptr<State> state_;
  std::optional<DeferredCall> deferred_;
  bool may_compute_long_;
  bool defers_calls_ = false;
};

}  // namespace weir::streams
