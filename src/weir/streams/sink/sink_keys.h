// Tracks the keys that have a value in a sink's topic, so that a replacement sink can delete the keys that it does not write.
// Performs no I/O.
//
// Owner: TopicSink.
//
// Format: two tables.
// - keys: a record's key -> empty if this sink wrote it, "stale" if only a replaced sink did.
// - key notes: "tracked" -> empty, present if `keys` has every key that this sink has written.
//
// Invariants: a sink that was stored without the "tracked" entry never tracks its keys, because the keys that it wrote earlier
// are unknown.
#pragma once

#include <string_view>
#include <vector>

#include "weir/streams/state/table.h"

namespace weir::streams {

class SinkKeys {
 public:
  using VisitKey = FunctionRef<void(std::string_view key)>;

  SinkKeys();

  std::vector<Table*> tables() { return {&keys_, &metadata_}; }
  const Table& key_table() const { return keys_; }
  Table& key_table() { return keys_; }
  void on_restored();

  // Must be called before the sink's first record.
  void start_tracking();
  // The keys that are already listed stay, so a replacement still deletes those.
  void stop_tracking();
  bool is_tracked() const { return is_tracked_; }
  // Records that the sink writes a record with this key.
  void track(std::string_view key, bool is_tombstone);
  // Visits the keys of one of the kRanges ranges, including stale ones.
  void for_each_key(size_t range, VisitKey visit) const;

  // Must be called before the sink's first record.
  void add_stale(std::string_view key);
  size_t stale() const { return stale_; }
  // Removes some of the stale keys, possibly none, and calls `visit` for them. kRanges calls cover all keys.
  void take_stale(VisitKey visit);

 private:
  Table keys_{"keys", Table::Order::kHashed};
  Table metadata_{"key notes", Table::Order::kHashed};
  bool is_tracked_ = false;
  size_t stale_ = 0;
  size_t next_range_ = 0;
};

}  // namespace weir::streams
