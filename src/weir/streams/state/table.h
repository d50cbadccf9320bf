// A key-value table of byte strings (columnar/row.h) that tracks its changes for the epoch log. All state of a job that must
// survive a restart is stored in tables. Between two steps the job may move the rows to disk (spill.h).
//
// Owner: an operator or a dataflow.
//
// Shard: one thread at a time, even for const calls. Different tables may be used concurrently.
//
// Invariants:
// - Keys are unique. A sorted table iterates in bytewise key order.
// - The keys changed since the last take_changes() are tracked, so that the epoch log can write them.
// - Each key belongs to one of kRanges ranges by its hash. The log checkpoints one range at a time.
// - The address of a row is stable until the row is erased or resized, or the table is spilled. A spilled row that find(),
//   edit(), scan() or scan_back() returns therefore stays in memory. peek(), scan_all() and scan_range() keep nothing in memory.
//
// Errors: if a spilled row cannot be read, the call does not return; see catch_spill_failure() in spill.h.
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

class TableRows;

class Table {
 public:
  enum class Order : uint8_t { kHashed, kSorted };
  using Visit = FunctionRef<bool(std::string_view key, std::string_view row)>;

  // `name` is unique within its dataflow. The epoch log stores it, so it must never change.
  Table(std::string name, Order order);
  Table(const Table&) = delete;
  Table& operator=(const Table&) = delete;
  ~Table();

  const std::string& name() const;
  // The row of `key`, or nullopt.
  std::optional<std::string_view> find(std::string_view key) const;
  // Like find(), for readers outside an epoch. The result may point into `buffer`.
  std::optional<std::string_view> peek(std::string_view key, std::string& buffer) const;
  // `row` must not point into this table.
  void put(std::string_view key, std::string_view row);
  // Returns false if the key did not exist.
  bool erase(std::string_view key);
  // Erases the rows of one range for which `matches` is true.
  void erase_in_range(size_t range, Visit matches);
  void clear();
  size_t size() const;
  size_t bytes() const;            // memory usage
  uint64_t spilled_bytes() const;  // disk usage

  // edit() returns the row of `key` for modification in place, and first inserts `size` zero bytes if the key does not exist.
  // This is the fastest way to update a counter.
  struct RowRef {
    std::string_view key;  // the table's own copy
    std::span<char> row;
    bool is_new = false;
  };
  RowRef edit(std::string_view key, size_t size);
  // Prefetches the rows of these keys into the CPU cache, ahead of many lookups.
  void prefetch(std::span<const std::string_view> keys) const;

  // Calls `visit` for each row, starting at `from`, until it returns false. Sorted tables only. The table must not change
  // meanwhile.
  void scan(std::string_view from, Visit visit) const;
  // Like scan(), in descending order, starting at the last key below `before`.
  void scan_back(std::string_view before, Visit visit) const;
  // The first row that scan() or scan_back() would visit, if its key begins with `prefix`.
  struct Found {
    std::string_view key;
    std::string_view row;
  };
  std::optional<Found> first_from(std::string_view from, std::string_view prefix = {}) const;
  std::optional<Found> last_before(std::string_view before, std::string_view prefix = {}) const;
  // Visits every row: in key order for a sorted table, otherwise in no particular order. The key and the row are valid only
  // during the visit.
  void scan_all(Visit visit) const;
  // Visits every row of one range, in no particular order. The key and the row are valid only during the visit.
  void scan_range(size_t range, Visit visit) const;
  static size_t range_of(std::string_view key);

  // take_changes() visits each key that was put, edited or erased since the last call once, with its current row or nullopt.
  using VisitChange = FunctionRef<void(std::string_view key, std::optional<std::string_view> row)>;
  void take_changes(VisitChange visit);
  size_t changes() const;  // the number of keys that take_changes() would visit

  // The implementation, for spilling and recovery.
  TableRows& rows() const { return *rows_; }
  // From now on, this object is another handle of `other`, whose rows live until the last handle is destroyed.
  void share_rows(const Table& other) { rows_ = other.rows_; }

 private:
  std::shared_ptr<TableRows> rows_;
};

}  // namespace weir::streams
