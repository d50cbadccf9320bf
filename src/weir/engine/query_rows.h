// The rows that a query has found: those that are wanted, in their order.
//
// Owner    what runs the query. Pure.
// Rules    - without ORDER BY, records of a topic come as they lie in it when there are at most kTidyRowsMax, else as they are
//            found
//          - a row with a weight is held once, and repeated only as it is taken
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "weir/columnar/batch.h"
#include "weir/sql/prepare.h"
#include "weir/streams/operator.h"

namespace weir::engine {

class QueryRows {
 public:
  static constexpr size_t kLogOrderRowsMax = 10'000;

  // `log_order_bytes_max`: without ORDER BY, rows come as they are found once they take more. 0: they always do.
  QueryRows(const sql::SelectRows& statement, size_t log_order_bytes_max);

  // Of the plan's schema; rows that only come.
  void add(const columnar::Batch& found);
  // Whether no later row changes what is wanted.
  bool has_enough() const;
  // There are no more: one step of sorting. Call again on kFull.
  streams::Step finish();
  // The next rows that are certain, with the columns that were asked for and without weights.
  std::optional<columnar::Batch> take();
  bool has_ready() const { return !ready_.empty(); }
  // Frees all rows.
  void discard();

  size_t bytes() const { return ready_bytes_ + collected_bytes_ + entries_.capacity() * sizeof(SortEntry); }
  size_t ready_bytes() const { return ready_bytes_; }
  const columnar::SchemaPtr& schema() const { return shown_; }

 private:
  struct SortEntry {
    std::string key;  // sorts as the rows shall come
    uint32_t batch;
    uint32_t row;
    friend auto operator<=>(const SortEntry&, const SortEntry&) = default;
  };
  // A sorted range of places_.
  struct Run {
    size_t next;
    size_t end;
  };
  void collect(const columnar::Batch& found);
  // Forgets rows that come behind all that are wanted.
  void prune(size_t wanted);
  void drop_collected();
  void emit(const columnar::Batch& rows);
  void emit_merged();
  columnar::Batch take_copies();

  columnar::SchemaPtr shown_;
  std::vector<sql::SelectRows::Order> order_;
  bool is_ordered_;
  size_t log_order_bytes_max_;
  std::optional<uint64_t> left_;  // that may still be given; none: all
  uint64_t skipped_;              // that are still to be left out

  std::vector<columnar::Batch> batches_;
  std::vector<SortEntry> entries_;
  uint64_t collected_rows_ = 0;  // with their copies
  size_t collected_bytes_ = 0;   // of batches_ and the keys
  size_t pruned_bytes_ = 0;      // the same after the last pruning
  size_t sorted_ = 0;            // places that are in a run
  std::vector<Run> runs_;        // a heap: the run with the least place first

  std::deque<columnar::Batch> ready_;
  size_t ready_bytes_ = 0;
  // Of the first ready batch, if it has weights.
  uint32_t next_row_ = 0;
  int64_t taken_copies_ = 0;
};

}  // namespace weir::engine
