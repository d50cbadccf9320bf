// The implementation of Table: its entries in memory, their indexes and its spilled part. Private to streams/state.
//
// Invariants:
// - An erased entry stays, marked as erased, until its change is taken, because the log must record the deletion once. If it
//   supersedes a spilled row, it stays until it is spilled as a tombstone.
// - A key is in at most one of the index and the cache of spilled rows.
// - A call that throws SpillFailure has not changed the row of its key.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/streams/state/entry_allocator.h"
#include "weir/streams/state/hash_index.h"
#include "weir/streams/state/key_order.h"
#include "weir/streams/state/row_weights.h"
#include "weir/streams/state/table.h"

namespace weir::streams {

class SpilledRows;
class TableVersions;
enum class ScanDirection : uint8_t;

class TableRows {
 public:
  TableRows(std::string name, Table::Order order);
  TableRows(const TableRows&) = delete;
  TableRows& operator=(const TableRows&) = delete;
  ~TableRows();

  bool is_sorted() const { return is_sorted_; }
  size_t size() const { return size_; }
  // About the size of all rows in an image of the epoch log, including the spilled rows.
  uint64_t data_bytes() const { return data_bytes_; }

  // Puts or erases a recovered row, which is not a change. The ordered index is dropped, because building it once is faster.
  void restore(std::string_view key, std::optional<std::string_view> row);
  // Makes a table without changes behave as if recovery had filled it. Its owner must still exist.
  void mark_restored();
  // Called when these rows take the place of `replaced` in the table of another owner.
  void take_owner_of(const TableRows& replaced) {
    weight_ = replaced.weight_;
    running_weight_ = replaced.running_weight_;
  }
  // All that spill_cache.h must store after mark_restored(), apart from the runs.
  void visit_fields(auto& visit) {
    visit(size_);
    visit(data_bytes_);
    visit(restored_weight_);
  }
  // Saves the next access a read from disk. The table must have exactly this row.
  void assume_stored(std::string_view key, std::string_view row);
  // Like Table::put(), for a key that Table::scan() or scan_back() has returned. Needs no lookup if the row is changed already.
  void put_scanned(std::string_view key, std::string_view row);
  // Fills an empty table with the rows of `other`, which are not changes. The spilled rows are shared instead of copied.
  void copy_from(const TableRows& other);
  // Builds the ordered index of a sorted table, and makes restore() maintain it from now on.
  void keep_order();
  // The entries that are not erased. Builds the index if restore() has dropped it.
  const KeyOrder& order();
  // For OrderBuilder, which does that in steps.
  bool lacks_order() const { return is_sorted_ && order_ == nullptr; }
  void set_order(std::unique_ptr<KeyOrder> order) { order_ = std::move(order); }

  const HashIndex& index() const { return index_; }
  // Creates the spilled part if there is none.
  SpilledRows& spilled();
  // The memory that evict() frees.
  size_t evictable_bytes() const;
  // Frees all entries, whose rows must be spilled. There must be no changes.
  void evict();

  // Does nothing but return the object if the table has versions already.
  TableVersions& start_versions();
  // Null before start_versions().
  TableVersions* versions() const { return versions_.get(); }
  // No version may share the current entries.
  void stop_versions();

 private:
  friend class Table;
  friend class TableVersions;
  friend void set_row_weight(Table& table, RowWeight weight, Callback<int64_t> running_total);
  friend int64_t total_weight(const Table& table);

  // The entry of `key`, which may be erased, or null. A spilled row becomes an entry of the index.
  Entry* find_for_change(std::string_view key, uint64_t hash);
  // Tells the versions of a change, and returns `entry` or a copy that may be written.
  Entry* unshare(Entry* entry, std::string_view key, uint64_t hash);
  // The cached copy of a spilled row, or null if the key has none.
  Entry* find_spilled(std::string_view key, uint64_t hash);
  // Caches the spilled rows of `keys`, reading them in the order of the runs.
  void fetch_spilled(std::span<const std::string_view> keys);
  Entry* add_to_cache(std::string_view key, uint64_t hash, std::string_view row);
  // Returns the entry of `key` with a row of `row_size` bytes, which the caller fills. `entry` is from find_for_change().
  Entry* place(Entry* entry, std::string_view key, uint64_t hash, size_t row_size);
  Entry* resize(Entry* entry, uint64_t hash, size_t row_size);
  // Puts a new entry with an uninitialized row in the place of `entry`, which it does not free.
  Entry* replace(const Entry* entry, uint64_t hash, size_t row_size);
  void mark_changed(Entry* entry);
  void mark_erased(Entry* entry);
  // Frees an erased entry whose change was taken, or reduces it to a tombstone.
  void retire(Entry* entry, uint64_t hash);
  void free_entries(HashIndex& index);
  // With `keeps_rows`, the spilled rows that are visited are cached.
  void scan(ScanDirection direction, std::string_view start, Table::Visit visit, bool keeps_rows);
  // Returns false if `visit` did.
  bool scan_range(size_t range, Table::Visit visit) const;

  std::string name_;
  bool is_sorted_;
  EntryAllocator allocator_;
  HashIndex index_;
  std::unique_ptr<KeyOrder> order_;  // null in a hashed table, and after restore()
  std::vector<Entry*> changed_;
  std::unique_ptr<SpilledRows> spilled_;  // null if no row is on disk
  std::unique_ptr<TableVersions> versions_;
  std::string read_buffer_;
  size_t size_ = 0;
  uint64_t data_bytes_ = 0;
  RowWeight weight_ = nullptr;
  Callback<int64_t> running_weight_;
  int64_t restored_weight_ = 0;
  bool is_copy_ = false;  // the runs belong to another table
  bool keeps_order_ = false;
  bool was_changed_ = false;  // other than by restore()
};

}  // namespace weir::streams
