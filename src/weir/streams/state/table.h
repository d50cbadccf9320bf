// Rows that must survive a restart: key -> row, both bytes (columnar/row.h). All state of a job lies in tables.
//
// Owner    an operator, a view or an alert. Shard    the job's.
// Holds    - keys are unique; iteration is in the order of their bytes where the table is sorted
//          - the keys changed since the last take_changes() are known: the epoch log writes them
//          - a key belongs to one of kRanges ranges by its hash: the log writes images range by range
//          - a row's bytes stay where they are until that row is erased or gets another size
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "weir/base/function_ref.h"

namespace weir::streams {

inline constexpr size_t kRanges = 256;

class Table {
 public:
  enum class Order : uint8_t { kHashed, kSorted };

  // `name` is unique within its part and the same after a restart.
  Table(std::string name, Order order);
  ~Table();

  const std::string& name() const;
  // The row's bytes; none when there is no such key.
  std::optional<std::string_view> find(std::string_view key) const;
  // `row` is not of this table.
  void put(std::string_view key, std::string_view row);
  // False when there was none.
  bool erase(std::string_view key);
  void clear();
  size_t size() const;
  size_t bytes() const;  // of memory

  // The row of `key`, to be changed in place; made of `size` zeros when there was none. The fastest way to count something.
  struct RowRef {
    std::string_view key;  // the table's own copy
    std::span<char> row;
    bool is_new = false;
  };
  RowRef edit(std::string_view key, size_t size);
  // Brings the rows of these keys near the processor: for who is about to look at many.
  void prefetch(std::span<const std::string_view> keys) const;

  // Calls `visit` for each row from `from` on, until it returns false. Sorted tables only. The table must not change meanwhile.
  using Visit = FunctionRef<bool(std::string_view key, std::string_view row)>;
  void scan(std::string_view from, Visit visit) const;
  // The same backwards, from the last row below `before` on.
  void scan_back(std::string_view before, Visit visit) const;
  // Every row, in no order (sorted tables: in theirs).
  void scan_all(Visit visit) const;
  // Every row of one range, in no order.
  void scan_range(size_t range, Visit visit) const;
  static size_t range_of(std::string_view key);

  // Visits every key put, edited or erased since the last call, each once, with its row as it is now: none when it is gone.
  using VisitChange = FunctionRef<void(std::string_view key, std::optional<std::string_view> row)>;
  void take_changes(VisitChange visit);
  size_t changes() const;  // how many it would visit

 private:
  struct Rows;
  std::unique_ptr<Rows> rows_;
};

}  // namespace weir::streams
