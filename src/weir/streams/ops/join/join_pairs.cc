#include "weir/streams/ops/join/join_pairs.h"

#include <algorithm>
#include <functional>
#include <numeric>
#include <utility>

#include "weir/base/assert.h"
#include "weir/columnar/expression/conjuncts.h"
#include "weir/streams/ops/join/join_rows.h"
#include "weir/streams/ops/map.h"

namespace weir::streams {
namespace {

bool is_every_probe_row(std::span<const uint32_t> rows, uint32_t count) {
  return rows.size() == count && std::ranges::adjacent_find(rows, std::greater_equal()) == rows.end();
}

template <typename T>
void keep_selected_pairs(std::vector<T>& values, std::span<const uint32_t> selected) {
  for (size_t i = 0; i < selected.size(); ++i) values[i] = values[selected[i]];
  values.resize(selected.size());
}

}  // namespace

FailedRow join_weight_overflow() { return {"a join has more than 2^63 rows", 1, SqlState::kNumericValueOutOfRange}; }

JoinPairs::JoinPairs(const PlanNode& join, std::vector<bool> output)
    : schema_(join.schema), output_(std::move(output)), conditions_(conjuncts_of(join.condition)) {
  sides_[1].first = join.inputs.at(0)->schema->fields.size();
  WEIR_ASSERT(
      output_.size() == schema_->fields.size() && output_.size() == sides_[1].first + join.inputs.at(1)->schema->fields.size(),
      output_.size(), schema_->fields.size());
  std::vector<size_t> read;
  if (join.condition != nullptr) join.condition->collect_columns(read);
  std::vector<bool> is_read(output_.size());
  for (const size_t column : read) is_read[column] = true;
  for (const bool is_condition : {true, false}) {
    for (size_t column = 0; column < output_.size(); ++column) {
      if (is_condition ? !is_read[column] : is_read[column] || !output_[column]) continue;
      Side& side = sides_[column < sides_[1].first ? 0 : 1];
      side.packed.push_back(column - side.first);
      if (is_condition) ++side.condition_columns;
    }
  }
}

void JoinPairs::begin(size_t input, const Batch& probe) {
  WEIR_ASSERT(weights_.empty(), weights_.size());
  input_ = input;
  probe_bytes_.assign(probe.rows, sizeof(int64_t) * output_.size());
  for (const size_t index : sides_[input].packed) {
    const columnar::Column& column = *probe.columns[index];
    if (column.heap.empty()) continue;
    for (uint32_t row = 0; row < probe.rows; ++row) probe_bytes_[row] += column.text(row).size();
  }
}

Batch JoinPairs::empty_pairs(size_t rows) const {
  return {.schema = schema_, .columns = std::vector<columnar::ColumnPtr>(output_.size()), .rows = static_cast<uint32_t>(rows)};
}

Batch JoinPairs::completed(Batch pairs) const {
  for (size_t i = 0; i < pairs.columns.size(); ++i) {
    if (pairs.columns[i] == nullptr) pairs.columns[i] = null_column(schema_->fields[i].type, pairs.rows);
  }
  return pairs;
}

void JoinPairs::emit(Batch pairs, std::vector<int64_t> weights, Output& out) const {
  // A column that only the condition reads must not distinguish a retraction from its insertion.
  for (size_t i = 0; i < output_.size(); ++i) {
    if (!output_[i]) pairs.columns[i] = nullptr;
  }
  if (std::ranges::any_of(weights, [](int64_t weight) { return weight != 1; })) pairs.weights = std::move(weights);
  out.batches.push_back(completed(std::move(pairs)));
}

void JoinPairs::unpack(size_t input, size_t from, size_t to, std::span<const char*> cursors, Batch& pairs) const {
  for (size_t i = from; i < to; ++i) {
    const size_t column = sides_[input].first + sides_[input].packed[i];
    pairs.columns[column] = unpack_column(schema_->fields[column].type, cursors);
  }
}

void JoinPairs::copy_probe_columns(const Batch& probe, std::span<const uint32_t> rows, size_t from, size_t to,
                                   Batch& pairs) const {
  const bool is_shared = is_every_probe_row(rows, probe.rows);
  const Side& side = sides_[input_];
  for (size_t i = from; i < to; ++i) {
    const columnar::ColumnPtr& column = probe.columns[side.packed[i]];
    pairs.columns[side.first + side.packed[i]] = is_shared ? column : pick(*column, rows);
  }
}

Batch JoinPairs::filter(const Batch& probe, Output& out) {
  Batch pairs = empty_pairs(weights_.size());
  selected_.resize(pairs.rows);
  std::iota(selected_.begin(), selected_.end(), 0);
  if (conditions_.empty() || pairs.rows == 0) return pairs;
  copy_probe_columns(probe, probe_rows_, 0, sides_[input_].condition_columns, pairs);
  unpack(1 - input_, 0, sides_[1 - input_].condition_columns, cursors_, pairs);
  Batch tested = completed(pairs);
  tested.weights = weights_;
  const size_t known_failures = out.failed_rows.size();
  std::vector<uint32_t> passed;
  for (size_t i = 0; i < conditions_.size() && !selected_.empty(); ++i) {
    columnar::RowErrors errors;
    const columnar::Selection rows = selected_.size() < pairs.rows ? &selected_ : nullptr;
    select_true(*conditions_[i]->evaluate(tested, rows, errors), rows, passed);
    drop_failed_rows(std::move(errors), tested, passed, out);
    selected_.swap(passed);
  }
  for (FailedRow& failed : std::span(out.failed_rows).subspan(known_failures)) failed.row = probe_rows_[failed.row.value_or(0)];
  if (selected_.size() == pairs.rows) return pairs;
  keep_selected_pairs(probe_rows_, selected_);
  keep_selected_pairs(cursors_, selected_);
  keep_selected_pairs(weights_, selected_);
  pairs.rows = static_cast<uint32_t>(selected_.size());
  for (size_t i = 0; i < output_.size(); ++i) {
    if (pairs.columns[i] != nullptr && output_[i]) pairs.columns[i] = pick(*pairs.columns[i], selected_);
  }
  return pairs;
}

std::span<const uint32_t> JoinPairs::flush(const Batch& probe, Output& out) {
  Batch pairs = filter(probe, out);
  if (pairs.rows > 0) {
    const Side& own = sides_[input_];
    const Side& other = sides_[1 - input_];
    copy_probe_columns(probe, probe_rows_, own.condition_columns, own.packed.size(), pairs);
    unpack(1 - input_, other.condition_columns, other.packed.size(), cursors_, pairs);
    pairs.origins = pick_origins(probe, probe_rows_);
    emit(std::move(pairs), weights_, out);
  }
  probe_rows_.clear();
  cursors_.clear();
  weights_.clear();
  bytes_ = 0;
  return selected_;
}

void JoinPairs::emit_unmatched(const Batch& probe, std::span<const uint32_t> rows, Output& out) const {
  if (rows.empty()) return;
  Batch pairs = empty_pairs(rows.size());
  copy_probe_columns(probe, rows, 0, sides_[input_].packed.size(), pairs);
  std::vector<int64_t> weights;
  weights.reserve(rows.size());
  for (const uint32_t row : rows) weights.push_back(probe.weight(row));
  pairs.origins = pick_origins(probe, rows);
  emit(std::move(pairs), std::move(weights), out);
}

void JoinPairs::emit_unmatched(size_t input, std::span<const char*> cursors, std::vector<int64_t> weights, Output& out) const {
  Batch pairs = empty_pairs(cursors.size());
  unpack(input, 0, sides_[input].packed.size(), cursors, pairs);
  emit(std::move(pairs), std::move(weights), out);
}

}  // namespace weir::streams
