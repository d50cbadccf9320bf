// A durable queue of byte strings, usually table keys, each of which is due at a time.
//
// An item cannot be moved or removed. Add a key once, when its state is created, and keep its latest time in that state. When the
// item is due, add it again if the state has been touched since. Touching a key then costs nothing here.
//
// Owner: an operator, which lists table() among its tables.
//
// Format: a sorted table. A row packs many items; its key is their earliest time and a sequence number.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/function_ref.h"
#include "weir/streams/state/table.h"
#include "weir/streams/watermark.h"

namespace weir::streams {

class ExpiryQueue {
 public:
  explicit ExpiryQueue(std::string name);

  // The item is buffered until the next flush() or take().
  void add(TimestampUs time, std::string_view item);
  // Writes the buffered items to the table. Call it, or take(), before finish_epoch() returns kDone.
  void flush();
  // Removes items that are due at or before `until` and visits them, in no particular order. Returns false if it stopped after
  // about `count` items, and more may be due. `visit` may add items with a time after `until`; they are flushed.
  using Visit = FunctionRef<void(TimestampUs time, std::string_view item)>;
  bool take(TimestampUs until, size_t count, Visit visit);
  // Visits the flushed items in one key range of the table.
  void scan_range(size_t range, Visit visit) const;
  // The earliest time of the flushed items.
  std::optional<TimestampUs> next_time() const;

  Table& table() { return table_; }
  size_t pending_bytes() const { return bytes_.size() + buffered_.size() * sizeof(Buffered); }

 private:
  struct Buffered {
    TimestampUs time;
    size_t begin;  // in bytes_
    size_t size;
  };
  // Stores `items`, of which the earliest is due at `time`, as one row.
  void put(TimestampUs time, std::string_view items);

  Table table_;
  std::vector<Buffered> buffered_;
  std::string bytes_;
};

}  // namespace weir::streams
