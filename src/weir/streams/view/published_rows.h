// The published rows of a view and their indexes.
//
// Owner: View.
//
// Format: see stored_rows.h and view_indexes.h.
//
// Invariants: the result of apply() depends only on the sum of the changes, not on their order.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/streams/operator.h"
#include "weir/streams/ops/key_list.h"
#include "weir/streams/plan.h"
#include "weir/streams/state/table.h"
#include "weir/streams/view/stored_rows.h"
#include "weir/streams/view/top_rows_cache.h"
#include "weir/streams/view/view_indexes.h"

namespace weir::streams {

class PublishedRows {
 public:
  // With `has_exact_retractions`, each retraction is of the row that its key has after the earlier batches.
  explicit PublishedRows(ViewLayout layout, bool has_exact_retractions = false);

  Table& table() { return table_; }
  ViewIndexes& indexes() { return indexes_; }
  // See ViewIndexes::work.
  void work_on_indexes() { indexes_.work(table_, format_); }
  // Called after recovery has filled the tables.
  void on_restored();
  void apply(const std::vector<Batch>& changes);
  // The cache is told of each write to the table; it may be null.
  void set_top_rows(TopRowsCache* cache) { top_rows_ = cache; }
  TopRowsCache* top_rows() const { return top_rows_; }
  void note_write(std::string_view key, std::string_view value) {
    if (top_rows_ != nullptr) top_rows_->on_write(key, value);
  }
  // A copy for readers, which shares the spilled rows.
  std::unique_ptr<PublishedRows> copy();
  size_t bytes() const { return table_.bytes() + indexes_.table().bytes(); }
  // See ReplicatedResult::before_replicated_row(). finish_replicated_epoch() returns the change.
  void before_replicated_row(std::string_view key, std::optional<std::string_view> row);
  std::vector<Batch> finish_replicated_epoch();
  // Removes the batches of that change which are complete.
  std::vector<Batch> take_replicated_batches();
  // The number of rows, including duplicates.
  size_t size() const { return static_cast<size_t>(size_ > 0 ? size_ : 0); }

 private:
  // The changes of the epoch that a follower is applying.
  struct ReplicatedChanges {
    columnar::BatchBuilder builder;
    std::vector<Batch> batches = {};
  };

  void add_replicated_change(std::string_view values, int64_t weight);
  // Applies either the insertions or the retractions of `batch`. With `unmatched`, a retraction is applied only if exactly that
  // row is stored; the others are appended to `unmatched`.
  void apply(const Batch& batch, bool is_insert, std::vector<Batch>* unmatched = nullptr);
  // Applies the retractions of `batch` without reading the rows from disk.
  void retract_unread(const Batch& batch);
  // The key under which the row in `bytes_` is stored, or would be. Valid until the next call.
  std::string_view stored_key(std::string_view key, bool is_insert);
  bool is_stored(std::string_view key, int64_t copies) const;
  void count(std::string_view key, int64_t weight);
  bool has_copies(std::string_view key) const;

  const StoredRows format_;
  const SchemaPtr schema_;
  const bool is_counted_;
  const bool is_row_the_key_;
  const bool has_variants_;  // equal rows may print differently, and have the same plain key
  const bool has_exact_retractions_;
  Table table_;
  ViewIndexes indexes_;
  int64_t size_ = 0;
  TopRowsCache* top_rows_ = nullptr;
  std::unique_ptr<ReplicatedChanges> replicated_;
  // Scratch space for the current batch.
  std::vector<uint32_t> rows_;
  KeyList keys_;
  std::string bytes_;    // the current row
  std::string variant_;  // the row's key with the row appended, if needed
};

}  // namespace weir::streams
