#include "weir/streams/ops/rank/rank_frame.h"

#include <algorithm>
#include <memory>
#include <span>
#include <variant>

#include "weir/base/assert.h"
#include "weir/columnar/expression/finite_offset.h"
#include "weir/columnar/row.h"
#include "weir/streams/ops/rank/rank_row.h"

namespace weir::streams {
namespace {

bool is_negative_offset(const columnar::Value& offset) {
  if (const double* const number = std::get_if<double>(&offset.datum)) return *number < 0;
  std::string key;
  std::string zero;
  append_key(key, offset);
  append_key(zero, columnar::Value{{columnar::TypeKind::kBigint}, int64_t{0}});
  return key < zero;  // the keys of numerics and intervals begin with an integer
}

}  // namespace

RowRange rows_frame(const RankFunction::Frame& frame, size_t row, RowRange rows) {
  const auto at = static_cast<int64_t>(row);
  const auto first = static_cast<int64_t>(rows.begin);
  const auto last = static_cast<int64_t>(rows.end);
  // A frame offset may be any bigint.
  const int64_t begin = frame.begin ? std::clamp<int64_t>(at + std::min(*frame.begin, last), first, last) : first;
  const int64_t end = frame.end ? std::clamp<int64_t>(at + std::min(*frame.end, last) + 1, begin, last) : last;
  return {static_cast<size_t>(begin), static_cast<size_t>(end)};
}

std::optional<size_t> nth_row(RowRange frame, int64_t number) {
  const auto begin = static_cast<int64_t>(frame.begin);
  const auto end = static_cast<int64_t>(frame.end);
  const int64_t row = number > 0 ? begin + number - 1 : end + number;
  return row >= begin && row < end ? std::optional(static_cast<size_t>(row)) : std::nullopt;
}

RangeBound::RangeBound(const columnar::SortKey& order, const ExpressionPtr& offset) : order_(order.order) {
  const Result<ExpressionPtr> sum = columnar::make_call("+", {columnar::make_column(0, order.value->type(), "value"), offset});
  WEIR_ASSERT(sum.has_value() && offset->literal() != nullptr, offset->text());
  sum_ = *sum;
  const bool is_negative = is_negative_offset(*offset->literal());
  if (dynamic_cast<const columnar::FiniteOffset*>(offset.get()) != nullptr) {
    ColumnBuilder last_finite(sum_->type());
    last_finite.add(int64_t{is_negative ? INT64_MIN + 1 : INT64_MAX - 1});
    append_ordered_key(overflow_key_, *last_finite.finish(), 0, order_);
    return;
  }
  // The first bytes of the keys of values lie strictly between these, and that of NULL outside.
  const char overflow = is_negative ? '\0' : '\xFD';
  if (order_.is_descending != order_.has_nulls_first) overflow_key_ += order_.has_nulls_first ? '\1' : '\0';
  overflow_key_ += order_.is_descending ? static_cast<char>(~overflow) : overflow;
}

void RangeBound::append_keys(const ColumnPtr& values, KeyList& keys) const {
  const auto schema = std::make_shared<const columnar::Schema>(columnar::Schema{{{"value", values->type}}});
  RowErrors overflows;
  const ColumnPtr sums =
      sum_->evaluate({.schema = schema, .columns = {values}, .weights = {}, .rows = values->rows}, nullptr, overflows);
  for (uint32_t row = 0; row < values->rows; ++row) {
    if (sums->is_null(row) && !values->is_null(row)) {
      keys.next() += overflow_key_;
    } else {
      append_ordered_key(keys.next(), *sums, row, order_);
    }
    keys.keep();
  }
}

FrameAggregate::FrameAggregate(const RankFunction& function)
    : accumulator_(
          make_accumulator(*function.aggregate, {.offset = 0, .is_append_only = !function.frame.begin, .table = "values"})),
      tables_(accumulator_->tables()),
      state_(accumulator_->size() + 1) {}

GroupStates FrameAggregate::states() const { return {std::span(&key_, 1), std::span(&state_begin_, 1)}; }

void FrameAggregate::add(const ColumnPtr& values, RowRange rows, int64_t weight) {
  rows_.clear();
  for (auto row = static_cast<uint32_t>(rows.begin); row < rows.end; ++row) {
    if (values == nullptr || !values->is_null(row)) rows_.push_back(row);
  }
  if (rows_.empty()) return;
  weights_.assign(rows_.size(), weight);
  groups_.resize(rows_.size());
  accumulator_->add(values, {rows_, weights_, groups_}, states());
}

void FrameAggregate::finish(ColumnBuilder& into, RowErrors& errors) const { accumulator_->finish(states(), into, errors); }

// An exact sum has long runs of the bytes 0 and 0xFF, so each of these is followed by the length of its run.
void FrameAggregate::save(std::string& state) const {
  for (const Table* const table : tables_) append_sized(state, table->find(key_).value_or(""));
  for (size_t at = 0; at < state_.size();) {
    const size_t begin = at;
    const char byte = state_[at++];
    state += byte;
    if (byte != '\0' && byte != '\xFF') continue;
    while (at < state_.size() && state_[at] == byte) ++at;
    append_count(state, at - begin);
  }
}

void FrameAggregate::restore(std::string_view state) {
  for (Table* const table : tables_) {
    const std::string_view row = state.empty() ? state : take_sized(state);
    if (row.empty()) {
      table->erase(key_);
    } else {
      table->put(key_, row);
    }
  }
  if (state.empty()) std::ranges::fill(state_, '\0');
  for (size_t at = 0; !state.empty();) {
    const char byte = state.front();
    state.remove_prefix(1);
    const size_t count = byte != '\0' && byte != '\xFF' ? 1 : take_count(state);
    WEIR_ASSERT(count <= state_.size() - at, count, at);
    std::fill_n(state_begin_ + at, count, byte);
    at += count;
  }
}

void FrameAggregate::release_removed() {
  for (Table* const table : tables_) table->take_changes([](std::string_view, std::optional<std::string_view>) {});
}

}  // namespace weir::streams
