// The stored rows of incremental window functions, and the rules for which of them a change reaches.
//
// Format: a sorted table. A key is a RankKey whose row ends with a copy number, so each of several equal rows has its own result.
// A value is the sizes of the key's partition and order, the row's bounds as a sized field (rank_row.h), and its result.
// Until the end of the epoch that inserts it, a row may have zero bytes instead of a result, which never begins with one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "weir/streams/ops/over_function.h"
#include "weir/streams/ops/rank_changes.h"
#include "weir/streams/state/table.h"

namespace weir::streams {

// How far from a row the bounded parts of its frames extend, over all functions of a step.
struct OverReach {
  uint64_t rows_before = 0;
  uint64_t rows_after = 0;
  bool has_range = false;              // a frame extends to the row's peers, or to its bounds
  std::vector<ExpressionPtr> offsets;  // the distinct offsets of RANGE

  explicit OverReach(std::span<const RankFunction> functions);
  // Whether `row` reaches a row with the key of ORDER BY `order` that is `distance` rows before it, or after it.
  bool reaches_back(const OverRow& row, std::string_view order, uint64_t distance) const;
  bool reaches_ahead(const OverRow& row, std::string_view order, uint64_t distance) const;
};

class OverRows {
 public:
  static constexpr size_t kCopyNumberBytes = 8;

  OverRows(const PlanNode& step, const std::string& name) : reach_(step.ranks), table_(name + ".over", Table::Order::kSorted) {}

  const OverReach& reach() const { return reach_; }
  Table& table() { return table_; }

  // The encoded values (rank_row.h) of a stored row.
  static std::string_view values_of(const OverRow& row) {
    return row.key.row().substr(0, row.key.row().size() - kCopyNumberBytes);
  }
  // The number of stored copies of the row with `key`, which has no copy number.
  uint64_t copies_of(std::string_view key);
  // `key` with a copy number. The result is valid until the next call.
  RankKey key_of_copy(RankKey key, uint64_t number);
  std::optional<OverRow> find(std::string_view key) const;
  // Inserts a row without a result. It gets room for one, so that it rarely has to move.
  void insert(const RankKey& key, std::string_view bounds);
  // `row` is from scan() or load_before(), and becomes invalid.
  void set_result(const OverRow& row, std::string_view result);

  // Calls visit(row) for the rows of `partition` from the key `from` on, until it returns false.
  template <typename Visit>
  void scan(std::string_view partition, std::string_view from, Visit visit) const {
    table_.scan(from, [&](std::string_view key, std::string_view value) {
      return key.starts_with(partition) && visit(decode(key, value));
    });
  }
  // Appends rows that precede `position` to `rows`, in order: those that reach it if it `is_change`, the row before these, and
  // the rows which that one reaches. Returns the number of the first kind, which come last.
  size_t load_before(const RankKey& position, bool is_change, std::vector<OverRow>& rows) const;

 private:
  static OverRow decode(std::string_view key, std::string_view value);
  void begin_value(const RankKey& key, std::string_view bounds);

  OverReach reach_;
  Table table_;
  std::string copy_key_;
  std::string value_;
  size_t result_bytes_ = 0;  // the expected size of a result
};

}  // namespace weir::streams
