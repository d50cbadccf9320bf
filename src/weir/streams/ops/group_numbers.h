// Numbers the groups that rows belong to, from 0 in the order of their first rows, over all batches until clear(): so that what
// costs is done once a group and epoch.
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
  // Groups `rows` by `columns`, whose types are the same each time; none: all rows are one group.
  void assign(std::span<const columnar::ColumnPtr> columns, std::span<const uint32_t> rows);
  void clear();

  // Of each row of the last batch.
  std::span<const uint32_t> of_rows() const { return numbers_; }
  // Of each group that the last batch brought: its key, and the first of its rows. They have the last numbers.
  std::span<const std::string_view> new_keys() const { return new_keys_; }
  std::span<const uint32_t> first_rows() const { return first_rows_; }

 private:
  template <typename T>
  void assign_integers(const columnar::Column& column, std::span<const uint32_t> rows);
  void assign_keyed(std::span<const columnar::ColumnPtr> columns, std::span<const uint32_t> rows);
  void assign_any(std::span<const columnar::ColumnPtr> columns, std::span<const uint32_t> rows);
  // The number of the group with this hash for which `is_same(number)`; the next one when there is none.
  template <typename IsSame>
  uint32_t find(uint64_t hash, IsSame is_same) const;
  void add(uint64_t hash, uint32_t row);
  void make_room(size_t groups);

  std::vector<uint32_t> slots_;  // number + 1 by hash; 0: none
  std::vector<uint64_t> hashes_;
  std::vector<int64_t> values_;          // of groups by one whole number; 0 for NULL
  std::optional<uint32_t> null_number_;  // of the group of NULL, among those
  KeyList keys_;
  std::vector<uint32_t> numbers_;
  std::vector<uint32_t> first_rows_;
  std::vector<std::string_view> new_keys_;
};

}  // namespace weir::streams
