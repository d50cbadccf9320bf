// The stored rows of incremental window functions, and the rules for which of them a change reaches.
//
// Format: a sorted table of chunks (over_chunk.h). The key of a row is a RankKey that ends with a copy number, so each of several
// equal rows has its own result.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "weir/streams/ops/rank/over_chunk.h"
#include "weir/streams/ops/rank/over_function.h"
#include "weir/streams/ops/rank/rank_changes.h"
#include "weir/streams/state/table.h"

namespace weir::streams {

// The rows of a block (over_blocks.h). A shorter frame is loaded as a whole.
inline constexpr size_t kOverBlockRows = 128;

// How far from a row the bounded parts of its frames extend, over all functions of a step.
struct OverReach {
  uint64_t rows_before = 0;
  uint64_t rows_after = 0;
  bool has_range = false;              // a frame extends to the row's peers, or to its bounds
  std::vector<ExpressionPtr> offsets;  // the distinct offsets of RANGE
  // The same without the starts of the frames that have blocks.
  uint64_t loaded_rows_before = 0;
  std::vector<bool> is_loaded;  // for each of `offsets`

  explicit OverReach(std::span<const RankFunction> functions);
  // Whether `row` reaches a row with the key of ORDER BY `order` that is `distance` rows before it, or after it.
  bool reaches_back(const OverRow& row, std::string_view order, uint64_t distance) const;
  bool reaches_ahead(const OverRow& row, std::string_view order, uint64_t distance) const;
  // Like reaches_back(), but without the frames that have blocks.
  bool must_load(const OverRow& row, std::string_view order, uint64_t distance) const;
};

class OverRows {
 public:
  static constexpr size_t kCopyNumberBytes = 8;

  OverRows(const PlanNode& step, const std::string& name, size_t chunk_rows_max)
      : reach_(step.ranks), table_(name + ".over", Table::Order::kSorted), editor_(table_, chunk_rows_max) {}

  const OverReach& reach() const { return reach_; }
  Table& table() { return table_; }

  // The encoded values (rank_row.h) of a stored row.
  static std::string_view values_of(const OverRow& row) {
    return row.key.row().substr(0, row.key.row().size() - kCopyNumberBytes);
  }
  static bool is_first_copy(const OverRow& row) { return copy_number_of(row) == 0; }

  // Each series of the following changes is in key order, and must end with flush() before the table is used otherwise.
  // Moves past the copies of the row with `key`, which has no copy number, and returns their number.
  uint64_t seek(const RankKey& key);
  // These add a copy without a result, or erase the last copy, of the row of the last seek(). They return the key of that copy,
  // which is valid until the next call.
  RankKey insert_copy(const RankKey& key, uint64_t number, std::string_view bounds);
  RankKey erase_copy(const RankKey& key, uint64_t number, FunctionRef<void(const OverRow&)> before_erasing);
  // `row` is from scan() or load_before(). The rows before it become invalid.
  void set_result(const OverRow& row, std::string_view result);
  // Erases the rows that precede `row` in its chunk.
  void trim_chunk(const OverRow& row);
  void flush();
  // The size of the chunks that these changes have read since the last call. Spilled ones stay in memory until the step ends.
  size_t take_read_bytes() { return std::exchange(read_bytes_, 0); }

  // Calls visit(row) for the rows of `partition` from the key `from` on, until it returns false. `previous` is the last row of
  // the partition before `from`, if there is one.
  template <typename Visit>
  void scan(std::string_view partition, std::string_view from, std::optional<OverRow> previous, Visit visit) const {
    const auto visit_after = [&](OverRow& row) {
      while (advance_in_chunk(row)) {
        if (!visit(row)) return false;
      }
      return true;
    };
    if (previous && !visit_after(*previous)) return;
    table_.scan(from, [&](std::string_view key, std::string_view value) {
      if (!key.starts_with(partition)) return false;
      OverRow row = first_row_of({key, value});
      return visit(row) && visit_after(row);
    });
  }
  // Calls visit(row) for the rows of `partition` before the key `before`, from the last one, until it returns false. It must not
  // be called again within `visit`.
  void scan_back(std::string_view partition, std::string_view before, FunctionRef<bool(const OverRow&)> visit) const;
  // Appends rows that precede `position` to `rows`, in order: those that reach it if it `is_change`, the row before these, and
  // the rows which that one reaches. Returns the number of the first kind, which come last. With `is_cut`, it omits the earlier
  // rows of long frames that have blocks, and reports whether there are any.
  size_t load_before(const RankKey& position, bool is_change, std::vector<OverRow>& rows, bool* is_cut = nullptr);

 private:
  static uint64_t copy_number_of(const OverRow& row);
  RankKey key_of_copy(const RankKey& key, uint64_t number);
  void move_before(const RankKey& position);
  bool is_in_open_chunk(const RankKey& position);

  OverReach reach_;
  Table table_;
  OverChunkEditor editor_;
  std::string opened_at_;                       // the position for which move_before() has opened the editor, or empty
  std::optional<std::string_view> next_chunk_;  // the first key of the table after that, once known; empty if there is none
  size_t read_bytes_ = 0;
  // Buffers.
  std::string copy_key_;
  mutable std::vector<OverRow> chunk_rows_;
};

}  // namespace weir::streams
