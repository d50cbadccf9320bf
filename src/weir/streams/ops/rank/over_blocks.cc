#include "weir/streams/ops/rank/over_blocks.h"

#include <algorithm>
#include <utility>

#include "weir/base/assert.h"
#include "weir/base/memory_charge.h"

namespace weir::streams {

OverBlocks::OverBlocks(const RankFunction& function, const OverRows& rows, const SchemaPtr& schema)
    : function_(function), rows_(rows), codec_(schema), aggregate_(function) {
  for (const columnar::Field& field : schema->fields) builders_.emplace_back(field.type);
  RankFunction running = function;
  running.frame.begin.reset();
  using enum columnar::AggregateKind;
  if (function.aggregate->kind == kMin || function.aggregate->kind == kMax) extreme_.emplace(running);
}

void OverBlocks::select(Partitions::iterator partition) {
  selected_ = partition;
  aggregate_->select(partition->first, partition->second.state);
}

void OverBlocks::release() {
  aggregate_->release_removed();
  if (selected_->second.list.empty()) partitions_.erase(selected_);
}

ColumnPtr OverBlocks::arguments_of(std::span<const OverRow> rows) {
  if (!function_.argument) return nullptr;
  for (const OverRow& row : rows) codec_.read(OverRows::values_of(row), builders_);
  ColumnPtr arguments = builders_[*function_.argument].finish();
  for (ColumnBuilder& builder : builders_) builder.truncate(0);
  return arguments;
}

// `rows` are in ascending or descending order.
OverBlocks::Block OverBlocks::apply_block(std::span<const OverRow> rows, int64_t weight) {
  WEIR_ASSERT(rows.size() == kOverBlockRows, rows.size());
  ColumnPtr values = arguments_of(rows);
  if (extreme_) {
    ColumnBuilder extreme(values->type);
    RowErrors none;
    extreme_->restore({});
    extreme_->add(values, {0, rows.size()}, 1);
    extreme_->finish(extreme, none);
    extreme_->release_removed();
    values = extreme.finish();
  }
  aggregate_->add(values, {0, extreme_ ? 1 : rows.size()}, weight);
  const auto [first, last] = std::ranges::minmax(rows.front().key, rows.back().key, {}, &RankKey::bytes);
  const size_t bytes = kBlockBytes + first.bytes.size() + last.bytes.size();
  bytes_ = weight > 0 ? bytes_ + bytes : bytes_ - bytes;
  return {std::string(first.bytes), std::string(first.order()), std::string(last.bytes)};
}

void OverBlocks::drop_block(bool is_first) {
  std::deque<Block>& list = selected_->second.list;
  const Block& block = is_first ? list.front() : list.back();
  std::vector<OverRow> rows;
  rows_.scan_back(selected_->first, block.last_key + '\0', [&](const OverRow& row) {
    rows.push_back(row);
    return rows.size() < kOverBlockRows;
  });
  const Block read = apply_block(rows, -1);
  WEIR_ASSERT(read.first_key == block.first_key && read.last_key == block.last_key);
  is_first ? list.pop_front() : list.pop_back();
}

void OverBlocks::keep_between(std::string_view partition, std::string_view from, std::string_view before) {
  const auto found = partitions_.find(partition);
  if (found == partitions_.end()) return;
  select(found);
  const std::deque<Block>& list = found->second.list;
  while (!list.empty() && list.back().last_key >= before) drop_block(false);
  while (!list.empty() && list.front().first_key < from) drop_block(true);
  release();
}

void OverBlocks::clear() {
  if (partitions_.empty()) return;
  partitions_.clear();
  aggregate_.emplace(function_);
  bytes_ = 0;
}

// Adds blocks up to `key`, and returns the rows that remain before it. Drops all blocks instead if that reads fewer rows.
std::vector<OverRow> OverBlocks::extend_to(std::string_view key) {
  std::deque<Block>& list = selected_->second.list;
  std::vector<OverRow> rows;
  if (list.empty()) return rows;
  const size_t rows_max = (list.size() + 1) * kOverBlockRows;
  rows_.scan_back(selected_->first, key, [&](const OverRow& row) {
    if (row.key.bytes <= list.back().last_key) return false;
    rows.push_back(row);
    return rows.size() < rows_max;
  });
  while (rows.size() == rows_max && !list.empty()) drop_block(true);
  for (; !list.empty() && rows.size() >= kOverBlockRows; rows.resize(rows.size() - kOverBlockRows))
    list.push_back(apply_block(std::span(rows).last(kOverBlockRows), 1));
  return rows;
}

FrameAggregate& OverBlocks::begin(const RankKey& loaded, InFrame in_first, InFrame in_last) {
  keep_between(loaded.partition(), {}, loaded.bytes);
  select(partitions_.try_emplace(std::string(loaded.partition())).first);
  std::deque<Block>& list = selected_->second.list;
  others_ = extend_to(loaded.bytes);
  const auto found_rows = [&] { return list.size() * kOverBlockRows + others_.size(); };
  while (!list.empty() && !in_last(list.front().first_order, found_rows())) drop_block(true);
  if (list.empty()) others_.clear();
  const size_t later_rows = others_.size();
  const std::string position(list.empty() ? loaded.bytes : list.front().first_key);
  rows_.scan_back(loaded.partition(), position, [&](const OverRow& row) {
    if (!in_first(row.key.order(), found_rows() + 1)) return false;
    others_.push_back(row);
    if (others_.size() == later_rows + kOverBlockRows && in_last(row.key.order(), found_rows())) {
      list.push_front(apply_block(std::span(others_).last(kOverBlockRows), 1));
      others_.resize(later_rows);
    }
    return charge_memory(sizeof row + row.key.bytes.size());
  });
  if (is_memory_denied()) others_.clear();
  other_arguments_ = arguments_of(others_);
  aggregate_->add(other_arguments_, {0, others_.size()}, 1);
  return *aggregate_;
}

// The blocks, and the rows after them, are in the frames of all targets.
void OverBlocks::advance(InFrame in_frame) {
  const size_t block_rows = selected_->second.list.size() * kOverBlockRows;
  const size_t before = others_.size();
  while (!others_.empty() && !in_frame(others_.back().key.order(), block_rows + others_.size())) others_.pop_back();
  aggregate_->add(other_arguments_, {others_.size(), before}, -1);
}

void OverBlocks::end() {
  aggregate_->add(std::exchange(other_arguments_, nullptr), {0, others_.size()}, -1);
  others_ = std::vector<OverRow>();
  release();
}

}  // namespace weir::streams
