// Assigns dense numbers to groups, from 0 in order of first appearance, across all batches until clear(). Expensive work can then
// be done once per group and epoch.
#pragma once

#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "weir/columnar/column.h"
#include "weir/streams/ops/key_list.h"

namespace weir::streams {

class GroupNumbers {
 public:
  // Groups `rows` by `columns`, which have the same types in every call. Without columns, all rows form one group.
  void assign(std::span<const columnar::ColumnPtr> columns, std::span<const uint32_t> rows);
  void clear();

  // The group number of each row of the last batch.
  std::span<const uint32_t> row_groups() const { return numbers_; }
  // The key and the first row of each group that was new in the last batch. These groups have the highest numbers.
  std::span<const std::string_view> new_keys() const { return new_keys_; }
  std::span<const uint32_t> first_rows() const { return first_rows_; }

 private:
  template <typename T>
  void assign_integers(const columnar::Column& column, std::span<const uint32_t> rows);
  void assign_keyed(std::span<const columnar::ColumnPtr> columns, std::span<const uint32_t> rows);
  // For integers and strings, which are equal if their bytes are. Only the keys of new groups are encoded.
  void assign_words(std::span<const columnar::ColumnPtr> columns, std::span<const uint32_t> rows);
  void assign_any(std::span<const columnar::ColumnPtr> columns, std::span<const uint32_t> rows);
  // The number of the group with this hash for which `is_same(number)` is true, or the next unused number.
  template <typename IsSame>
  uint32_t find(uint64_t hash, IsSame is_same) const;
  void add(uint64_t hash, uint32_t row);
  void reserve_slots(size_t groups);

  std::vector<uint32_t> slots_;  // the hash table: group number + 1, or 0 if empty
  std::vector<uint64_t> hashes_;
  std::vector<int64_t> values_;          // the keys, when grouping by one integer; 0 for NULL
  std::optional<uint32_t> null_number_;  // the number of the NULL group in that case
  // For assign_words(). A key is a word for each column, which for a string is its hash, and then a word with a bit for each
  // NULL.
  std::vector<uint64_t> group_words_;
  std::vector<uint64_t> row_words_;
  KeyList group_texts_;  // the strings of each group
  KeyList keys_;
  std::vector<uint32_t> numbers_;
  std::vector<uint32_t> first_rows_;
  std::vector<std::string_view> new_keys_;
};

}  // namespace weir::streams
