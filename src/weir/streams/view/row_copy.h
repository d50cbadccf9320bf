// A copy of the needed rows of a view, which computes the changes that bring it up to date. Performs no I/O.
//
// Format: the same as that of the view (stored_rows.h), so that a view's stored rows can become a copy when a job is split. The
// columns that are not needed are NULL. The table may have more than is needed, until the next comparison.
//
// Invariants:
// - The batches that take_changes() has returned add up to the needed rows of the copy, as far as the readers can tell.
// - Every key whose row differs from the view's is in a dirty batch, or in a range that is still to be compared.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "weir/streams/operator.h"
#include "weir/streams/view/needed_rows.h"
#include "weir/streams/view/row_batch_decoder.h"
#include "weir/streams/view/stored_rows.h"
#include "weir/streams/view/top_rows_cache.h"

namespace weir::streams {

class RowCopy {
 public:
  // Beyond this size, dirty batches are dropped in favor of a full comparison.
  static constexpr size_t kDirtyBytesMax = size_t{16} << 20;

  explicit RowCopy(ViewLayout layout, NeededRows needed = {});

  const ViewLayout& layout() const { return format_.layout(); }
  Table& table() { return rows_; }
  const Table& table() const { return rows_; }

  // Bounds the memory that one step needs for the dirty keys. Beyond it, even a comparison in progress starts again.
  void set_limit(size_t bytes) { step_bytes_max_ = bytes; }
  // Schedules a full comparison, because any row may differ.
  void mark_all_dirty();
  // Marks the keys of changes that the view has applied as dirty.
  void mark_dirty(const std::vector<Batch>& changes);
  bool needs_comparison() const { return next_range_ < kRanges; }
  bool is_current() const { return !needs_comparison() && dirty_.empty(); }

  // Performs one step of the full comparison with the view's table.
  void compare_range(const Table& view);
  // Updates the rows of the dirty keys. Without a comparison pending, the copy then equals the view.
  void compare_dirty(const Table& view);
  // Passes one entry of the view, or its absence. It may take effect only in take_changes().
  void update(std::string_view key, std::optional<std::string_view> row);
  const StoredRows& format() const { return format_; }
  std::vector<Batch> take_changes();
  size_t change_bytes() const { return change_bytes_; }
  size_t pending_bytes() const { return dirty_bytes_ + dirty_row_bytes_ + queued_.bytes + change_bytes_; }

 private:
  std::vector<uint32_t> needed_rows(const Batch& rows) const;  // ascending
  void apply_queued();
  void apply(std::string_view key, std::optional<std::string_view> row, bool is_needed);
  std::string_view needed_columns(std::string_view row, std::string& buffer) const;
  void emit(std::string_view row, int64_t weight);
  void finish_batch();

  StoredRows format_;
  const NeededRows needed_;
  const RowBatchDecoder decoder_;
  EntryChunk queued_;  // the updates for which the conditions are still to be evaluated
  Table rows_;
  size_t next_range_ = 0;
  std::vector<Batch> dirty_;
  size_t dirty_bytes_ = 0;
  size_t dirty_row_bytes_ = 0;  // what their rows may add to the table
  size_t step_bytes_max_ = SIZE_MAX;
  columnar::BatchBuilder builder_;
  std::vector<Batch> changes_;
  size_t change_bytes_ = 0;
};

}  // namespace weir::streams
