#include "weir/streams/ops/join/join_keys.h"

#include <bit>
#include <functional>
#include <utility>

#include "weir/columnar/row.h"
#include "weir/columnar/value_limit.h"

namespace weir::streams {

KeyedRows::KeyedRows(const PlanNode& join, size_t input) {
  for (const JoinKey& key : join.join_keys) {
    expressions_.push_back(input == 0 ? key.left : key.right);
    nulls_equal_.push_back(key.nulls_equal ? 1 : 0);
  }
}

void KeyedRows::evaluate(const Batch& batch, Output& out) {
  columnar::HeldValues held;
  columnar::RowErrors errors;
  groups_.assign(batch.rows, 0);
  columns_.clear();
  for (size_t i = 0; i < expressions_.size(); ++i) {
    const columnar::Column& column = *columns_.emplace_back(held.hold(expressions_[i]->evaluate(batch, nullptr, errors)));
    if (nulls_equal_[i] != 0 || column.valid.empty()) continue;
    for (uint32_t row = 0; row < batch.rows; ++row) {
      if (column.is_null(row)) groups_[row] = kUnmatchable;
    }
  }
  skip_failed(std::move(errors), batch, out);
}

void KeyedRows::skip_failed(columnar::RowErrors errors, const Batch& batch, Output& out) {
  for (columnar::RowError& error : errors) {
    if (std::exchange(groups_[error.row], kSkipped) != kSkipped)
      out.failed_rows.push_back({std::move(error.reason), batch.weight(error.row), error.state, error.row});
  }
}

void KeyedRows::skip_late(const columnar::Column& times, TimestampUs limit, Output& out) {
  for (uint32_t row = 0; row < times.rows; ++row) {
    // A row that cannot match needs no state, so it is never late.
    if (times.get<TimestampUs>(row) >= limit || times.is_null(row) || !has_key(row)) continue;
    groups_[row] = kSkipped;
    out.add_late(row, "the join had already discarded the rows that it could match");
  }
}

template <typename IsEqual>
uint32_t& KeyedRows::find_slot(uint64_t hash, IsEqual is_equal) {
  const size_t mask = slots_.size() - 1;
  size_t slot = hash & mask;
  while (slots_[slot] != kSkipped && !is_equal(slots_[slot])) slot = (slot + 1) & mask;
  return slots_[slot];
}

void KeyedRows::number_by_integer() {
  constexpr uint64_t kMultiplier = 0x9e3779b97f4a7c15;
  const columnar::Column& column = *columns_.front();
  integers_.clear();
  for (uint32_t row = 0; row < groups_.size(); ++row) {
    if (!has_key(row)) continue;
    const auto value = column.get<int64_t>(row);
    const uint64_t hash = static_cast<uint64_t>(value) * kMultiplier >> (64 - std::countr_zero(slots_.size()));
    uint32_t& group = find_slot(hash, [&](uint32_t known) { return integers_[known] == value; });
    if (group == kSkipped) {
      group = static_cast<uint32_t>(keys_.size());
      integers_.push_back(value);
      append_key(keys_.next(), column, row);
      keys_.keep();
    }
    groups_[row] = group;
  }
}

void KeyedRows::number_by_bytes() {
  for (uint32_t row = 0; row < groups_.size(); ++row) {
    if (!has_key(row)) continue;
    for (const columnar::ColumnPtr& column : columns_) append_key(keys_.next(), *column, row);
    const std::string_view key = keys_.pending();
    uint32_t& group = find_slot(std::hash<std::string_view>()(key), [&](uint32_t known) { return keys_[known] == key; });
    if (group == kSkipped) {
      group = static_cast<uint32_t>(keys_.size());
      keys_.keep();
    } else {
      keys_.drop();
    }
    groups_[row] = group;
  }
}

void KeyedRows::group() {
  keys_.clear();
  slots_.assign(std::bit_ceil(2 * groups_.size() + 2), kSkipped);
  if (columns_.size() == 1 && columns_.front()->type.kind == columnar::TypeKind::kBigint && nulls_equal_.front() == 0)
    number_by_integer();
  else
    number_by_bytes();
  columns_.clear();
  views_ = keys_.views();
  // A counting sort. Each group's end moves down to its start.
  starts_.assign(keys_.size() + 1, 0);
  for (const uint32_t group : groups_) {
    if (group < kUnmatchable) ++starts_[group];
  }
  for (size_t group = 1; group < starts_.size(); ++group) starts_[group] += starts_[group - 1];
  rows_.resize(starts_.back());
  for (auto row = static_cast<uint32_t>(groups_.size()); row-- > 0;) {
    if (has_key(row)) rows_[--starts_[groups_[row]]] = row;
  }
}

}  // namespace weir::streams
