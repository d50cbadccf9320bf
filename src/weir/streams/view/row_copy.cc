#include "weir/streams/view/row_copy.h"

#include <cstring>
#include <numeric>
#include <string>
#include <utility>

#include "weir/base/assert.h"
#include "weir/columnar/row.h"
#include "weir/streams/batch_bytes.h"

namespace weir::streams {
namespace {

// A stored row of a view: without a key, it begins with the number of equal rows.
struct CountedRow {
  std::string_view values;
  int64_t count = 0;
};

CountedRow counted_row(std::optional<std::string_view> row, bool has_key) {
  if (!row) return {};
  if (has_key) return {*row, 1};
  CountedRow counted{row->substr(sizeof(int64_t))};
  std::memcpy(&counted.count, row->data(), sizeof counted.count);
  return counted;
}

}  // namespace

RowCopy::RowCopy(ViewLayout layout)
    : layout_(std::move(layout)), key_columns_(layout_.key), rows_("rows", Table::Order::kHashed), builder_(layout_.schema) {
  if (!key_columns_.empty()) return;
  key_columns_.resize(layout_.schema->fields.size());
  std::iota(key_columns_.begin(), key_columns_.end(), 0);
}

void RowCopy::mark_all_dirty() {
  next_range_ = 0;
  dirty_.clear();
  dirty_bytes_ = 0;
}

void RowCopy::mark_dirty(const std::vector<Batch>& changes) {
  if (next_range_ == 0) return;
  for (const Batch& batch : changes) {
    dirty_.push_back(batch);
    dirty_bytes_ += memory_bytes(batch);
  }
  // A comparison in progress is never restarted: under constant change it would not end. Its steps drain the noted changes.
  if (dirty_bytes_ > kDirtyBytesMax && !needs_comparison()) mark_all_dirty();
}

void RowCopy::compare_range(const Table& view) {
  WEIR_ASSERT(needs_comparison());
  const size_t range = next_range_++;
  std::vector<std::string> gone;
  rows_.scan_range(range, [&](std::string_view key, std::string_view) {
    if (!view.find(key)) gone.emplace_back(key);
    return true;
  });
  for (const std::string& key : gone) update(key, std::nullopt);
  view.scan_range(range, [&](std::string_view key, std::string_view row) {
    update(key, row);
    return true;
  });
  if (dirty_bytes_ > kDirtyBytesMax) compare_dirty(view);
}

void RowCopy::compare_dirty(const Table& view) {
  std::string key;
  for (const Batch& batch : std::exchange(dirty_, {})) {
    for (uint32_t row = 0; row < batch.rows; ++row) {
      key.clear();
      append_key(key, batch, row, key_columns_);
      update(key, view.find(key));
    }
  }
  dirty_bytes_ = 0;
}

void RowCopy::update(std::string_view key, std::optional<std::string_view> row) {
  const std::optional<std::string_view> stored = rows_.find(key);
  if (stored == row) return;
  const CountedRow before = counted_row(stored, !layout_.key.empty());
  const CountedRow after = counted_row(row, !layout_.key.empty());
  if (before.values == after.values) {
    emit(after.values, after.count - before.count);
  } else {
    emit(before.values, -before.count);
    emit(after.values, after.count);
  }
  if (row)
    rows_.put(key, *row);
  else
    rows_.erase(key);
}

void RowCopy::emit(std::string_view row, int64_t weight) {
  if (weight == 0) return;
  const Result<void> read = read_row(row, builder_, weight);
  WEIR_ASSERT(read, layout_.name, read.error().message());  // only views of this layout are followed
  if (builder_.is_full()) finish_batch();
}

void RowCopy::finish_batch() {
  if (builder_.rows() == 0) return;
  changes_.push_back(builder_.finish());
  change_bytes_ += memory_bytes(changes_.back());
}

std::vector<Batch> RowCopy::take_changes() {
  finish_batch();
  change_bytes_ = 0;
  return std::exchange(changes_, {});
}

}  // namespace weir::streams
