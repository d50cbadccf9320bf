// The published rows of a view, with lookups and ordered reads.
//
// Owner: View.
//
// Format: see stored_rows.h and view_indexes.h.
//
// Invariants:
// - The result of apply() depends only on the sum of the changes, not on their order.
// - The first rows of each recently requested sort order are cached and maintained incrementally, so repeated top-N reads scan
//   the table only once.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/streams/ops/key_list.h"
#include "weir/streams/state/table.h"
#include "weir/streams/view/ranked_rows.h"
#include "weir/streams/view/row_order.h"
#include "weir/streams/view/stored_rows.h"
#include "weir/streams/view/view.h"
#include "weir/streams/view/view_indexes.h"

namespace weir::streams {

class PublishedRows {
 public:
  explicit PublishedRows(ViewLayout layout);

  Table& table() { return table_; }
  ViewIndexes& indexes() { return indexes_; }
  // See ViewIndexes::work.
  void work_on_indexes() { indexes_.work(table_, format_); }
  // Called after recovery has filled the tables.
  void on_restored();
  void apply(const std::vector<Batch>& changes);
  // A copy for readers, which shares the spilled rows and takes over the cached orders.
  std::unique_ptr<PublishedRows> snapshot();
  size_t bytes() const { return table_.bytes() + indexes_.table().bytes(); }
  // See Dataflow::before_replicated_row(). With `collects`, finish_replicated_epoch() returns the change.
  void before_replicated_row(std::string_view key, std::optional<std::string_view> row, bool collects);
  std::vector<Batch> finish_replicated_epoch();
  // Removes the batches of that change which are complete.
  std::vector<Batch> take_replicated_batches();
  std::vector<std::vector<columnar::Value>> read(const ReadRequest& request);
  // See View::scan.
  void scan(const ReadRequest& request, FunctionRef<bool(Batch rows)> consume);
  // The number of rows, including duplicates.
  size_t size() const { return static_cast<size_t>(size_ > 0 ? size_ : 0); }

 private:
  // The first rows in one order, maintained incrementally.
  struct CachedOrder {
    RowOrder order;
    RankedRows rows;
    size_t unread = 0;  // epochs since the last read
  };

  // The changes of the epoch that a follower is applying.
  struct ReplicatedChanges {
    columnar::BatchBuilder builder;
    bool is_collected;
    KeyList keys = {};                  // of the rows in the builder
    std::vector<bool> is_present = {};  // whether the view has each of them afterwards
    std::vector<Batch> batches = {};
  };

  void add_replicated_change(std::string_view key, std::string_view values, int64_t weight, bool is_present);
  void finish_replicated_batch();
  // Updates what is derived from the tables, except the cached orders.
  void refresh();
  void age_cached_orders();
  // Applies either the insertions or the retractions of `batch`. With `unmatched`, a retraction is applied only if exactly that
  // row is stored; the others are appended to `unmatched`.
  void apply(const Batch& batch, bool is_insert, std::vector<Batch>* unmatched = nullptr);
  // The key under which the row in `bytes_` is stored, or would be. Valid until the next call.
  std::string_view stored_key(std::string_view key, bool is_insert);
  bool is_stored(std::string_view key, int64_t copies) const;
  void count(std::string_view key, int64_t weight);
  bool has_copies(std::string_view key) const;
  // Appends the bytes that place a row in `order`, except for its table key. Returns false if the filter excludes the row.
  bool append_place(std::string& place, const RowOrder& order, const Batch& batch, uint32_t row) const;
  void update_cached_orders(std::string_view key, const Batch& batch, uint32_t row, bool is_present);
  std::optional<std::string> full_key(const RowOrder& order) const;
  RankedRows& ranked(const RowOrder& order, size_t limit);
  // Visits the rows that pass the filter of `order`, in any order, until `visit` returns false. `place` is a row's sort key,
  // followed from `key_begin` on by its key in the table.
  void for_each_match(const RowOrder& order, FunctionRef<bool(std::string_view place, size_t key_begin)> visit) const;
  // Calls charge_memory() for the first `charged` rows that are added.
  void rank_all(const RowOrder& order, RankedRows& into, size_t charged = 0) const;
  // Visits at least the entries of the table that pass the filter of `order`.
  void scan_candidates(const RowOrder& order, Table::Visit visit) const;
  // Calls `visit` for the requested rows, in order, until it returns false.
  void for_each_row(const ReadRequest& request, FunctionRef<bool(std::string_view row, int64_t copies)> visit);

  const StoredRows format_;
  const SchemaPtr schema_;
  const bool is_counted_;
  const bool is_row_the_key_;
  const bool has_variants_;  // equal rows may print differently, and have the same plain key
  Table table_;
  ViewIndexes indexes_;
  int64_t size_ = 0;
  std::vector<CachedOrder> cached_orders_;
  std::unique_ptr<ReplicatedChanges> replicated_;
  bool is_replica_ = false;  // a follower has filled the tables, and has kept the cached orders up to date
  // Scratch space for the current batch.
  std::vector<uint32_t> rows_;
  KeyList keys_;
  std::string bytes_;    // the current row
  std::string variant_;  // the row's key with the row appended, if needed
  std::string scratch_;
};

}  // namespace weir::streams
