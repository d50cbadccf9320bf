// GROUP BY: one row a group, its keys and then its aggregates. Without keys there is one group, which is there without rows too.
//
// Holds    - result rows change only in settle: the old one goes, the new one comes, nothing when they are equal
//          - a group is absent while one of its rows, or its result, cannot be computed
//          - a group without rows leaves nothing in any table (the one group of a total keeps its row)
//          - state that belongs to a window goes kWindowKeepUs after the window; its result stands for ever
#pragma once

#include <memory>
#include <optional>

#include "weir/streams/operator.h"
#include "weir/streams/ops/accumulator.h"
#include "weir/streams/ops/arguments.h"
#include "weir/streams/ops/group_numbers.h"
#include "weir/streams/ops/window_sweep.h"
#include "weir/streams/plan.h"

namespace weir::streams {

class Group final : public Operator {
 public:
  // A node of kind kGroup. Its tables are named after `name`. `is_append_only`: no row of its input ever goes.
  Group(const PlanNode& plan, const std::string& name, bool is_append_only);
  ~Group() override;
  Step change(size_t input, const Batch& delta, Output& out) override;
  Step settle(const Frontier& at, Output& out) override;
  std::vector<Table*> tables() override;
  size_t pending_bytes() const override { return number_bytes_ + touched_bytes_; }

 private:
  struct Result {
    AccumulatorPtr accumulator;
    std::optional<size_t> argument;  // none: it is the number of rows, which is known anyway
  };
  struct Touched;

  void add_result(const columnar::Aggregate& aggregate, const std::string& name, bool is_append_only);
  // Finds the states of the new groups in numbers_, and makes those that are missing.
  void find_states(const std::vector<ColumnPtr>& keys);
  // Remembers the results of the new groups in numbers_ as they were before this epoch.
  void touch(const std::vector<ColumnPtr>& keys, Output& out);
  // Those of `count` new groups from `begin` on.
  void add_keys(size_t begin, size_t count, const std::vector<ColumnPtr>& keys, columnar::BatchBuilder& into) const;
  void note_faults(RowErrors errors, const Batch& delta, Output& out);
  void emit(Touched& touched, Output& out);
  // Whether the group has a result, as far as its rows go.
  bool has_result(std::string_view key, const char* state) const;

  SchemaPtr schema_;
  std::vector<ExpressionPtr> keys_;
  std::vector<size_t> key_order_;  // as they stand in the table's keys: a window comes first
  std::vector<size_t> form_keys_;  // keys whose equal values may look different: 1.0 and 1.00
  SchemaPtr form_schema_;
  std::vector<Result> results_;
  Arguments arguments_;
  Table groups_;
  Table faults_;  // how many rows of a group could not be computed
  size_t state_size_;
  std::optional<WindowSweep> sweep_;

  // Of the epoch.
  GroupNumbers numbers_;
  std::vector<std::string_view> state_keys_;  // by number
  std::vector<char*> state_rows_;
  std::vector<std::unique_ptr<Touched>> touched_;
  size_t emitted_ = 0;
  size_t number_bytes_ = 0;  // of numbers_, state_keys_ and state_rows_
  size_t touched_bytes_ = 0;
  // Of the batch at hand.
  std::vector<std::string_view> new_forms_;  // of its new groups
  std::vector<uint32_t> rows_;
  std::vector<int64_t> weights_;
};

}  // namespace weir::streams
