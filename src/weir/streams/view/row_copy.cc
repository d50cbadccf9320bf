#include "weir/streams/view/row_copy.h"

#include <string>
#include <utility>

#include "weir/base/assert.h"
#include "weir/columnar/row.h"
#include "weir/streams/batch_bytes.h"

namespace weir::streams {

RowCopy::RowCopy(ViewLayout layout)
    : format_(std::move(layout)), rows_("rows", Table::Order::kHashed), builder_(format_.layout().schema) {}

void RowCopy::mark_all_dirty() {
  next_range_ = 0;
  dirty_.clear();
  dirty_bytes_ = dirty_row_bytes_ = 0;
}

void RowCopy::mark_dirty(const std::vector<Batch>& changes) {
  if (next_range_ == 0) return;
  for (const Batch& batch : changes) {
    dirty_.push_back(batch);
    dirty_bytes_ += memory_bytes(batch);
    dirty_row_bytes_ += value_bytes(batch) + batch.rows * kMapEntryBytes;
  }
  // A comparison in progress is restarted only to save memory, because under constant change it would not end. Its steps drain
  // the dirty keys.
  if ((dirty_bytes_ > kDirtyBytesMax && !needs_comparison()) || dirty_bytes_ + dirty_row_bytes_ > step_bytes_max_)
    mark_all_dirty();
}

void RowCopy::compare_range(const Table& view) {
  WEIR_ASSERT(needs_comparison());
  const size_t range = next_range_++;
  std::vector<std::string> gone;
  std::string buffer;
  rows_.scan_range(range, [&](std::string_view key, std::string_view) {
    if (!view.peek(key, buffer)) gone.emplace_back(key);
    return true;
  });
  for (const std::string& key : gone) update(key, std::nullopt);
  view.scan_range(range, [&](std::string_view key, std::string_view row) {
    update(key, row);
    return true;
  });
  if (dirty_bytes_ > kDirtyBytesMax || dirty_row_bytes_ > step_bytes_max_ / 8) compare_dirty(view);
}

void RowCopy::compare_dirty(const Table& view) {
  std::string key;
  std::string buffer;
  for (const Batch& batch : std::exchange(dirty_, {})) {
    for (uint32_t row = 0; row < batch.rows; ++row) {
      key.clear();
      format_.append_table_key(key, batch, row);
      update(key, view.peek(key, buffer));
    }
  }
  dirty_bytes_ = dirty_row_bytes_ = 0;
}

void RowCopy::update(std::string_view key, std::optional<std::string_view> row) {
  // A comparison visits every row in one epoch, so spilled rows that are unchanged must stay on disk.
  std::string buffer;
  const std::optional<std::string_view> stored = rows_.peek(key, buffer);
  if (stored == row) return;
  const StoredRow before = stored ? format_.row_of(key, *stored) : StoredRow();
  const StoredRow after = row ? format_.row_of(key, *row) : StoredRow();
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
  WEIR_ASSERT(read, layout().name, read.error().message());  // only views of this layout are followed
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
