// The rows of a view as its readers see them, and how they are found.
//
// Owner    view.cc.
// Format   the key's columns as a key (columnar/row.h) -> the row. A view without a key has all columns for it, and before the
//          row how many equal ones there are, 8 bytes. A row that equals a stored one but prints differently (1.00 beside 1.0)
//          has its own bytes appended to that key.
// Holds    - the result of apply() depends on the sum of the changes alone, not on their order
//          - an order that somebody has read is kept up to date for a while: a page that shows the first ten of a million rows
//            looks at all of them once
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
  // `key`: columns; none: equal rows may come more than once.
  PublishedRows(SchemaPtr schema, std::vector<size_t> key);

  Table& table() { return table_; }
  // After its table was filled.
  void restored();
  void apply(const std::vector<Batch>& changes);
  std::vector<std::vector<columnar::Value>> read(const ReadRequest& request);
  // As View::snapshot.
  std::vector<Batch> snapshot(const ReadRequest& request);
  // Equal ones count each.
  size_t size() const { return static_cast<size_t>(size_ > 0 ? size_ : 0); }

 private:
  // An order that is kept up to date.
  struct CachedOrder {
    RowOrder order;
    RankedRows rows;
    size_t unread = 0;  // epochs since it was read
  };

  // Applies the rows of `batch` that come, or those that go. With `unmatched`, a row goes only if exactly that row is stored;
  // the others are added there.
  void apply(const Batch& batch, bool is_insert, std::vector<Batch>* unmatched = nullptr);
  // The key under which the row in `bytes_` is stored, or would be. Valid until the next call.
  std::string_view stored_key(std::string_view key, bool is_insert);
  bool is_stored(std::string_view key, int64_t copies) const;
  void count(std::string_view key, int64_t weight);
  bool has_copies(std::string_view key) const;
  void update_cached_orders(std::string_view key, const Batch& batch, uint32_t row, bool is_present);
  std::optional<std::string> full_key(const RowOrder& order) const;
  RankedRows& ranked(const RowOrder& order, size_t limit);
  // The first `charged` rows that are added are charged as memory.
  void rank_all(const RowOrder& order, RankedRows& into, size_t charged = 0) const;
  // Calls `visit` for the requested rows, in order, until it returns false.
  void each_row(const ReadRequest& request, FunctionRef<bool(std::string_view row, int64_t copies)> visit);

  SchemaPtr schema_;
  std::vector<size_t> key_;
  bool is_counted_;
  bool has_variants_ = false;  // counted, and equal rows may print differently
  Table table_;
  int64_t size_ = 0;
  std::vector<CachedOrder> cached_orders_;
  // Of the batch at hand.
  std::vector<uint32_t> rows_;
  KeyList keys_;
  std::string bytes_;    // of the row at hand
  std::string variant_;  // its key, if that has the row appended
  std::string scratch_;
};

}  // namespace weir::streams
