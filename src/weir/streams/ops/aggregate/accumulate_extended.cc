// Chooses the accumulator of an extended aggregate, and implements max_by and min_by.
#include "weir/streams/ops/aggregate/accumulate_extended.h"

#include <memory>
#include <optional>
#include <vector>

#include "weir/base/assert.h"
#include "weir/columnar/expression/aggregate_extension.h"
#include "weir/columnar/expression/collection.h"
#include "weir/columnar/expression/failure.h"

namespace weir::streams {
namespace {

// For append-only input. State: a table group -> the best packed argument.
class RunningExtremeBy final : public Accumulator {
 public:
  explicit RunningExtremeBy(const AccumulatorLayout& layout)
      : Accumulator(layout.offset), best_(layout.table, Table::Order::kHashed) {}

  std::vector<Table*> tables() override { return {&best_}; }
  void add(const ColumnPtr& values, const GroupedRows& rows, const GroupStates& groups) override {
    for (size_t i = 0; i < rows.rows.size(); ++i) offer(groups.keys[rows.groups[i]], values->text(rows.rows[i]));
  }
  void finish(const GroupStates& groups, ColumnBuilder& into, RowErrors&) const override {
    for (const std::string_view group : groups.keys) {
      const std::optional<std::string_view> best = best_.find(group);
      read_stored_cell(best ? columnar::unpack_collected(*best).cell : std::string_view(), into);
    }
  }
  bool can_merge() const override { return true; }
  void merge(std::string_view from_key, const char*, std::string_view into_key, char*) override {
    if (const std::optional<std::string_view> best = best_.find(from_key)) offer(into_key, std::string(*best));
  }

 private:
  static std::pair<std::string_view, std::string_view> order_of(std::string_view argument) {
    const columnar::CollectedItem item = columnar::unpack_collected(argument);
    return {item.sort_key, item.cell};
  }
  void offer(std::string_view group, std::string_view argument) {
    const std::optional<std::string_view> best = best_.find(group);
    if (!best || order_of(argument) < order_of(*best)) best_.put(group, argument);
  }

  Table best_;
};

// For input with retractions. The result is the first of the group's values.
class SortedExtremeBy final : public Accumulator {
 public:
  explicit SortedExtremeBy(const AccumulatorLayout& layout) : Accumulator(layout.offset), values_(layout.table) {}

  std::vector<Table*> tables() override { return {&values_.table()}; }
  void add(const ColumnPtr& values, const GroupedRows& rows, const GroupStates& groups) override {
    for (size_t i = 0; i < rows.rows.size(); ++i) {
      const columnar::CollectedItem item = columnar::unpack_collected(values->text(rows.rows[i]));
      key_.assign(groups.keys[rows.groups[i]]).append(item.sort_key).append(item.cell);
      values_.add(key_, item.cell.size(), rows.weights[i]);
    }
  }
  void finish(const GroupStates& groups, ColumnBuilder& into, RowErrors&) const override {
    for (const std::string_view group : groups.keys) {
      const auto best = values_.table().first_from(group, group);
      read_stored_cell(best ? CountedCells::entry_of(best->key, best->row).cell : std::string_view(), into);
    }
  }

 private:
  CountedCells values_;
  std::string key_;
};

// Returns the result of another aggregate without its error, or only that error.
class CaughtOverflow final : public Accumulator {
 public:
  CaughtOverflow(const columnar::Aggregate& inner, bool returns_failure, const AccumulatorLayout& layout)
      : Accumulator(layout.offset),
        inner_(make_accumulator(inner, layout)),
        type_(inner.type),
        returns_failure_(returns_failure) {}

  size_t size() const override { return inner_->size(); }
  void add(const ColumnPtr& values, const GroupedRows& rows, const GroupStates& groups) override {
    inner_->add(values, rows, groups);
  }
  void finish(const GroupStates& groups, ColumnBuilder& into, RowErrors& /*errors*/) const override {
    RowErrors caught;
    ColumnBuilder unused(type_);
    inner_->finish(groups, returns_failure_ ? unused : into, caught);
    if (!returns_failure_) return;
    const ColumnPtr failures = columnar::failure_column(caught, unused.rows());
    for (uint32_t group = 0; group < failures->rows; ++group) into.add_from(*failures, group);
  }
  std::vector<Table*> tables() override { return inner_->tables(); }
  const Table* key_table() const override { return inner_->key_table(); }

 private:
  AccumulatorPtr inner_;
  columnar::Type type_;
  bool returns_failure_;
};

}  // namespace

AccumulatorPtr make_extended(const columnar::Aggregate& aggregate, const AccumulatorLayout& layout) {
  using enum columnar::AggregateExtension::Function;
  switch (aggregate.extension->function) {
    case kMaxBy:
    case kMinBy:
      if (layout.is_append_only) return std::make_unique<RunningExtremeBy>(layout);
      return std::make_unique<SortedExtremeBy>(layout);
    case kApproxCountDistinct: {
      if (layout.is_append_only) return make_hyperloglog(layout);
      // A sketch cannot forget a value, so the count is exact.
      columnar::Aggregate count = aggregate;
      count.kind = columnar::AggregateKind::kCount;
      count.is_distinct = true;
      return make_accumulator(count, layout);
    }
    case kBitwise: return make_bit_counts(aggregate.extension->name, layout);
    case kVariance: return make_variance_sums(aggregate.extension->name, layout);
    case kPairStatistic: return make_pair_sums(aggregate.extension->name, layout);
    case kValueOrNull: return std::make_unique<CaughtOverflow>(*aggregate.extension->inner, false, layout);
    case kFailureOf: return std::make_unique<CaughtOverflow>(*aggregate.extension->inner, true, layout);
    case kApproxPercentile:
    case kPercentileCont:
    case kPercentileDisc: return make_percentile_cursor(aggregate, layout);
  }
  WEIR_UNREACHABLE(aggregate.text());
}

}  // namespace weir::streams
