// A plan that runs: its operators in order, with their tables.
//
// Owner    a view or an alert (part.h). Pure.
#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "weir/base/error.h"
#include "weir/streams/lost_rows.h"
#include "weir/streams/operator.h"
#include "weir/streams/plan.h"

namespace weir::streams {

class Graph {
 public:
  explicit Graph(const PlanNode& plan);
  ~Graph();

  // Names of the sources and views that it reads.
  const std::vector<std::string>& inputs() const;
  // Rows of one of them. Call again with the same batch on kFull.
  Step change(size_t input, const Batch& delta);
  // What has come out before the epoch is settled: it may still be taken back, unless the plan only adds rows.
  std::vector<Batch> take_result();
  // Settles every operator; the net changes of the plan's result are added to `out`. Call again on kFull.
  // Each operator gets the watermark of the inputs below it (Frontier::inputs).
  Step settle(const Frontier& at, Output& out);
  std::vector<Table*> tables();
  // Since it was constructed.
  const RowLosses& losses() const;
  // Memory outside its tables: batches between operators, results that were not taken, what operators hold for the epoch.
  size_t pending_bytes() const;
  // Frees all operators and their tables. It must not run afterwards.
  void release_state();
  size_t table_bytes() const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace weir::streams
