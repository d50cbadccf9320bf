// The stored rows of one input of a join: for each join key, a list of packed rows in the order of their positions.
//
// The end of the list is the key's head, a row of a hashed table. Most keys have no more than that, and take one lookup. When a
// head outgrows kChunkBytes, its first records move to chunks in a sorted table. A change therefore rewrites and logs one head or
// one chunk, however long the list is, and a scan visits only the chunks of its range.
//
// Invariants:
// - The position of a record is its order, then a serial number unless duplicates are counted, then its row. Positions are unique
//   within a key, and none is a prefix of another.
// - A chunk's key is the join key, then an exclusive upper bound of its positions. The floor of a head is a lower bound of
//   its own positions, and at least the bound of each chunk.
// - A key with a due time is in the queue under that time. Other items of the queue are ignored.
//
// Format (numbers are varints):
// - Head: the due time in 8 bytes if keys expire, the number of chunks, the next serial number, the classes, the size of the
//   floor, the floor, then records.
// - Record: the size of the position, the size of the row, the weight, the matches in 8 bytes if they are counted, the position.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/function_ref.h"
#include "weir/streams/ops/time/expiry_queue.h"
#include "weir/streams/state/table.h"

namespace weir::streams {

// A time that the watermark never passes.
inline constexpr TimestampUs kEndOfTime = INT64_MAX;
// Greater than every position.
inline constexpr std::string_view kEndOfPositions = "\xFF";

class JoinStore {
 public:
  static constexpr size_t kChunkBytes = 1024;

  struct Options {
    bool counts_duplicates = true;
    bool counts_matches = false;
    bool expires = false;
  };
  // Heads and records refer to the tables, and are valid until their key is changed or the tables are spilled.
  struct Head {
    std::string_view key;
    std::string_view bytes = {};  // empty if the key has no rows
    TimestampUs due = kEndOfTime;
    uint64_t chunks = 0;
    uint64_t serial = 0;
    uint64_t classes = 0;  // a bit for each first byte that an order of this key has had
    std::string_view floor = {};
    std::string_view records = {};

    bool exists() const { return !bytes.empty(); }
  };
  struct Record {
    std::string_view bytes;  // the whole record
    std::string_view position;
    std::string_view row;
    int64_t weight = 0;  // may be negative within an epoch
  };
  // The head or chunk that contains a record.
  struct Container {
    std::string_view key;
    const char* begin = nullptr;
    bool is_head = false;
  };
  struct Change {
    std::string_view order;  // empty, or begins with a byte below 64
    std::string_view row;
    int64_t weight = 1;
    int64_t matches = 0;
  };

  JoinStore(const std::string& name, Options options);
  void list_tables(std::vector<Table*>& tables);

  void prefetch(std::span<const std::string_view> keys) const { heads_.prefetch(keys); }
  bool has_spilled_heads() const { return heads_.spilled_bytes() > 0; }
  bool has_spilled_rows() const { return has_spilled_heads() || chunks_.spilled_bytes() > 0; }
  // `key` must outlive the result.
  Head find(std::string_view key) const;
  // The record of a key that has exactly one, in its head.
  std::optional<Record> only_record(const Head& head) const;
  // Visits the records with `from` <= position < `before`. Returns false if `visit` stopped the scan by returning false.
  using Visit = FunctionRef<bool(const Record&, const Container&)>;
  bool scan(const Head& head, std::string_view from, std::string_view before, Visit visit);
  // These two ignore records whose weight is negative.
  std::optional<Record> first_from(const Head& head, std::string_view from);
  std::optional<Record> last_before(const Head& head, std::string_view before);

  // The total weight of the rows of the other input that match the record.
  static int64_t matches_of(const Record& record);
  // Changes the record in place, so all records stay valid.
  void add_matches(const Record& record, const Container& container, int64_t weight);

  // Applies `changes`, which it sorts, and makes the key due at `due` at the latest. Returns false if a weight overflowed.
  bool apply(std::string_view key, std::span<Change> changes, TimestampUs due = kEndOfTime);
  // Erases the first records of a range, up to a limit in bytes, and visits them before. Returns true if none remain.
  bool erase(std::string_view key, std::string_view from, std::string_view before, FunctionRef<void(const Record&)> visit);

  // Makes an existing key due at `due` at the latest.
  void schedule(std::string_view key, TimestampUs due);
  // Call this after apply() and schedule(), before the epoch ends. take_due() calls it.
  void flush_schedule() { queue_.flush(); }
  std::optional<TimestampUs> next_due() const { return queue_.next_time(); }
  // Visits some keys that are due before `before`, and clears their due times. Returns false if there are none.
  bool take_due(TimestampUs before, FunctionRef<void(std::string_view key, TimestampUs due)> visit);

 private:
  enum class ScanEnd : uint8_t { kExhausted, kPastRange, kStopped };

  // Removes the first record from `records`.
  Record take_record(std::string_view& records) const;
  void append_record(std::string& to, const Change& change, std::string_view serial) const;
  ScanEnd scan_records(std::string_view records, std::string_view from, std::string_view before, const Container& container,
                       Visit visit) const;
  std::optional<Record> last_record_before(std::string_view records, std::string_view before) const;
  std::string_view chunk_key(std::string_view key, std::string_view position);
  void set_due(std::string_view key, TimestampUs due);

  // Whether the records of changes_ follow all records of the key.
  bool are_changes_last(const Head& head) const;
  // These two add the records of changes_ to the key. append() requires are_changes_last().
  void append(Head head);
  void merge(Head head);
  // Merges those of `changes` that belong to one chunk, and removes them from `changes`.
  void merge_into_chunk(Head& head, std::string_view& changes);
  // Sets merged_ to `old` combined with the changes below `bound`, which it removes from `changes`. Returns whether they all
  // follow `old`.
  bool merge_records(std::string_view old, std::string_view& changes, std::string_view bound);
  // Moves the start of `rest` to new chunks until the remainder, which it returns, is small. Sets `bound` to that of the last
  // one.
  std::string_view split(Head& head, std::string_view rest, bool is_appended, std::string_view& bound);
  void put_head(const Head& head, std::string_view more_records = {});

  Options options_;
  Table heads_;
  Table chunks_;
  ExpiryQueue queue_;
  bool has_overflowed_ = false;
  // Buffers that are reused between calls.
  std::string changes_;
  std::string merged_;
  std::string chunk_key_;
  std::string head_;
};

}  // namespace weir::streams
