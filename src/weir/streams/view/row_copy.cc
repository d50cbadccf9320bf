#include "weir/streams/view/row_copy.h"

#include <algorithm>
#include <string>
#include <utility>

#include "weir/base/assert.h"
#include "weir/columnar/expression/column_merger.h"
#include "weir/columnar/row.h"
#include "weir/streams/batch_bytes.h"

namespace weir::streams {

RowCopy::RowCopy(ViewLayout layout, NeededRows needed)
    : format_(std::move(layout)),
      needed_(std::move(needed)),
      decoder_(format_.layout().schema),
      rows_("rows", Table::Order::kHashed),
      builder_(format_.layout().schema) {
  WEIR_ASSERT(!needed_.columns || !format_.is_counted(), format_.layout().name);
}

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
  apply_queued();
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
  apply_queued();
  dirty_bytes_ = dirty_row_bytes_ = 0;
}

void RowCopy::update(std::string_view key, std::optional<std::string_view> row) {
  if (needed_.conditions.empty()) return apply(key, row, true);
  queued_.add(key, row.value_or(""));
  if (queued_.is_full()) apply_queued();
}

std::vector<uint32_t> RowCopy::needed_rows(const Batch& rows) const {
  std::vector<uint32_t> needed;
  columnar::RowErrors errors;
  for (const columnar::ExpressionPtr& condition : needed_.conditions)
    std::ranges::copy(rows_where_true(*condition->evaluate(rows, nullptr, errors), nullptr), std::back_inserter(needed));
  for (const columnar::RowError& error : errors) needed.push_back(error.row);  // the reader counts it
  std::ranges::sort(needed);
  needed.erase(std::ranges::unique(needed).begin(), needed.end());
  return needed;
}

void RowCopy::apply_queued() {
  const EntryChunk queued = std::exchange(queued_, {});
  std::vector<std::string_view> values;
  for (size_t i = 0; i < queued.keys.size(); ++i) {
    if (!queued.values[i].empty()) values.push_back(format_.row_of(queued.keys[i], queued.values[i]).values);
  }
  const auto needed = values.empty() ? std::vector<uint32_t>() : needed_rows(decoder_.decode(values, needed_.columns));
  for (uint32_t i = 0, decoded = 0; i < queued.keys.size(); ++i) {
    if (queued.values[i].empty())
      apply(queued.keys[i], std::nullopt, false);
    else
      apply(queued.keys[i], queued.values[i], std::ranges::binary_search(needed, decoded++));
  }
}

std::string_view RowCopy::needed_columns(std::string_view row, std::string& buffer) const {
  if (!needed_.columns) return row;
  decoder_.append_columns(buffer, row, *needed_.columns);
  return buffer;
}

void RowCopy::apply(std::string_view key, std::optional<std::string_view> row, bool is_needed) {
  // A comparison visits every row in one epoch, so spilled rows that are unchanged must stay on disk.
  std::string buffer;
  const std::optional<std::string_view> stored = rows_.peek(key, buffer);
  // One row stays even if it is not needed, because an empty copy counts as one that was never filled.
  if (!is_needed && rows_.size() > (stored ? 1 : 0)) row.reset();
  std::string narrowed;
  if (row) row = needed_columns(*row, narrowed);
  if (stored == row) return;
  if (std::string old; stored && row && needed_columns(*stored, old) == *row) {
    if (!needed_.has_verbatim_reader) rows_.put(key, *row);
    return;
  }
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
  Batch batch = builder_.finish();
  if (!needed_.conditions.empty()) {
    const std::vector<uint32_t> needed = needed_rows(batch);
    if (needed.empty()) return;
    if (needed.size() < batch.rows) batch = pick(batch, needed);
  }
  change_bytes_ += memory_bytes(batch);
  changes_.push_back(std::move(batch));
}

std::vector<Batch> RowCopy::take_changes() {
  apply_queued();
  finish_batch();
  change_bytes_ = 0;
  return std::exchange(changes_, {});
}

}  // namespace weir::streams
