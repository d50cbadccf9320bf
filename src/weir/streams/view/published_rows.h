// The published rows of a view, with lookups and ordered reads.
//
// Owner: View.
//
// Format: the key columns, encoded as a key (columnar/row.h) -> the row. A view without a key uses all columns as the key, and
// prefixes the row with the 8-byte count of equal rows. A row that equals a stored row but prints differently (1.00 and 1.0) has
// its own bytes appended to that key.
//
// Invariants:
// - The result of apply() depends only on the sum of the changes, not on their order.
// - The first rows of each recently requested sort order are cached and maintained incrementally, so repeated top-N reads scan
//   the table only once.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/streams/ops/key_list.h"
#include "weir/streams/state/table.h"
#include "weir/streams/view/ranked_rows.h"
#include "weir/streams/view/row_order.h"
#include "weir/streams/view/view.h"

namespace weir::streams {

class PublishedRows {
 public:
  // `key`: the key columns. If it is empty, the view may have duplicate rows.
  PublishedRows(SchemaPtr schema, std::vector<size_t> key);

  Table& table() { return table_; }
  // Called after recovery has filled the table.
  void on_restored();
  void apply(const std::vector<Batch>& changes);
  std::vector<std::vector<columnar::Value>> read(const ReadRequest& request);
  // See View::snapshot.
  std::vector<Batch> snapshot(const ReadRequest& request);
  // The number of rows, including duplicates.
  size_t size() const { return static_cast<size_t>(size_ > 0 ? size_ : 0); }

 private:
  // The first rows in one order, maintained incrementally.
  struct CachedOrder {
    RowOrder order;
    RankedRows rows;
    size_t unread = 0;  // epochs since the last read
  };

  // Applies either the insertions or the retractions of `batch`. With `unmatched`, a retraction is applied only if exactly that
  // row is stored; the others are appended to `unmatched`.
  void apply(const Batch& batch, bool is_insert, std::vector<Batch>* unmatched = nullptr);
  // The key under which the row in `bytes_` is stored, or would be. Valid until the next call.
  std::string_view stored_key(std::string_view key, bool is_insert);
  bool is_stored(std::string_view key, int64_t copies) const;
  void count(std::string_view key, int64_t weight);
  bool has_copies(std::string_view key) const;
  void update_cached_orders(std::string_view key, const Batch& batch, uint32_t row, bool is_present);
  std::optional<std::string> full_key(const RowOrder& order) const;
  RankedRows& ranked(const RowOrder& order, size_t limit);
  // Calls charge_memory() for the first `charged` rows that are added.
  void rank_all(const RowOrder& order, RankedRows& into, size_t charged = 0) const;
  // Calls `visit` for the requested rows, in order, until it returns false.
  void for_each_row(const ReadRequest& request, FunctionRef<bool(std::string_view row, int64_t copies)> visit);

  SchemaPtr schema_;
  std::vector<size_t> key_;
  bool is_counted_;
  bool has_variants_ = false;  // no key, and equal rows may print differently
  Table table_;
  int64_t size_ = 0;
  std::vector<CachedOrder> cached_orders_;
  // Scratch space for the current batch.
  std::vector<uint32_t> rows_;
  KeyList keys_;
  std::string bytes_;    // the current row
  std::string variant_;  // the row's key with the row appended, if needed
  std::string scratch_;
};

}  // namespace weir::streams
