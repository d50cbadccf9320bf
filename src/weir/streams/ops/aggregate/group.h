// The GROUP BY operator. It emits one row per group: the keys, then the aggregates. Without keys there is exactly one group, even
// for no input.
//
// Invariants:
// - Result rows change only in finish_epoch(), which retracts the old row and inserts the new one if they differ.
// - A group is omitted while one of its rows, or its result, cannot be computed.
// - An empty group leaves nothing in any table, except that the single group without keys keeps its row.
// - The state of a group expires when its closing key closes, and later rows are late. Without a method, the state of a window
//   expires kWindowRetentionUs after the window, and Window skips the late rows. Result rows stay.
#pragma once

#include <memory>
#include <optional>

#include "weir/streams/operator.h"
#include "weir/streams/ops/aggregate/accumulator.h"
#include "weir/streams/ops/aggregate/arguments.h"
#include "weir/streams/ops/aggregate/group_distinct.h"
#include "weir/streams/ops/aggregate/group_numbers.h"
#include "weir/streams/ops/convertible.h"
#include "weir/streams/ops/time/closing.h"
#include "weir/streams/ops/time/event_time.h"
#include "weir/streams/ops/time/window_sweep.h"
#include "weir/streams/plan.h"

namespace weir::streams {

class Group final : public Operator, public GroupingOperator {
 public:
  // `plan` is of kind kGroup. The tables are named after `name`. `is_append_only` means that the input has no retractions.
  Group(const PlanNode& plan, const std::string& name, bool is_append_only);
  // For a step with a method. If `closing` is set, it applies to the key `closing_key`.
  Group(const PlanNode& plan, const std::string& name, bool is_append_only, std::optional<Closing> closing, size_t closing_key);
  ~Group() override;
  Step change(size_t input, const Batch& delta, Output& out) override;
  Step finish_epoch(const Frontier& at, Output& out) override;
  std::vector<Table*> tables() override;
  Step flush(const Frontier& at, Output& out) override { return finish_epoch(at, out); }
  bool pins_rows() const override { return !state_rows_.empty(); }
  size_t pending_bytes() const override { return number_bytes_ + touched_bytes_; }

  GroupLayout group_layout() override;
  // Not for a window_key, whose progress only the Window below stores. This and read_keys() require that no key is an array.
  void emit_open_rows(size_t range, Output& out) override;
  // The size of the group's key at the start of a key of any of its tables.
  size_t key_size(std::string_view key) const;
  // Decodes the keys of groups from their rows of GroupLayout::states.
  Batch read_keys(std::span<const std::string_view> table_keys, std::span<const std::string> rows) const;
  // The reverse, for the first row of `keys`: returns its table key, and appends to `state`.
  std::string write_keys(const Batch& keys, std::string& state) const;

 private:
  struct Result {
    AccumulatorPtr accumulator;
    std::optional<size_t> argument;  // nullopt for a plain count(*), which is the row count, and if distinct_ adds the rows
  };
  struct Touched;

  void add_result(const columnar::Aggregate& aggregate, const std::string& name, bool is_append_only, bool shares_distinct);
  // Removes the rows whose closing key has closed from rows_.
  void skip_late_rows(const columnar::Column& times, Output& out);
  void sweep(TimestampUs watermark);
  // Looks up the states of the new groups in numbers_, and creates the missing ones.
  void find_states(const std::vector<ColumnPtr>& keys);
  // Saves the results that the new groups in numbers_ had before this epoch.
  void touch(const std::vector<ColumnPtr>& keys, Output& out);
  // Appends the keys of `count` new groups, starting at `begin`.
  void add_keys(size_t begin, size_t count, const std::vector<ColumnPtr>& keys, columnar::BatchBuilder& into) const;
  void record_failed_rows(RowErrors errors, const Batch& delta, Output& out);
  void emit(Touched& touched, Output& out);
  // Whether the group has rows, and none of them has failed.
  bool has_result(std::string_view key, const char* state) const;

  SchemaPtr schema_;
  std::vector<ExpressionPtr> keys_;
  std::vector<size_t> key_order_;     // the order of the keys in the table key; a closing key comes first
  std::vector<size_t> variant_keys_;  // keys whose equal values may print differently, such as 1.0 and 1.00
  SchemaPtr variant_schema_;
  std::vector<Result> results_;
  std::vector<std::unique_ptr<SharedDistinct>> distinct_;
  Arguments arguments_;
  Table groups_;
  Table failure_counts_;  // the number of failed rows of each group
  size_t state_size_;
  std::optional<Closing> closing_;
  std::optional<WindowSweep> sweep_;    // set with closing_
  std::optional<StoredTime> progress_;  // the watermark; only for a closing key of a method

  // Per-epoch state.
  GroupNumbers numbers_;
  std::vector<std::string_view> state_keys_;  // indexed by group number
  std::vector<char*> state_rows_;
  std::vector<std::unique_ptr<Touched>> touched_;
  size_t emitted_ = 0;
  size_t number_bytes_ = 0;  // the size of numbers_, state_keys_ and state_rows_
  size_t touched_bytes_ = 0;
  // Per-batch state.
  std::vector<std::string_view> new_variants_;  // the stored variant_keys_ values of the new groups
  std::vector<uint32_t> rows_;
  std::vector<int64_t> weights_;
};

}  // namespace weir::streams
