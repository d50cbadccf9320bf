// The keys that have a value in a sink's topic, so that the sink that replaces it can delete those that it does not write.
//
// Owner       TopicSink. Pure.
// Tables      keys: a record's key -> empty if this sink wrote it, "stale" if only a replaced sink did
//             key notes: "tracked" -> empty, if every key that this sink has written is in `keys`
// Invariants  a sink that was stored without the note never tracks its keys: it does not know the earlier ones
#pragma once

#include <string_view>
#include <vector>

#include "weir/streams/state/table.h"

namespace weir::streams {

class SinkKeys {
 public:
  using VisitKey = FunctionRef<void(std::string_view key)>;

  std::vector<Table*> tables() { return {&keys_, &notes_}; }
  void restored();

  // Before the sink's first record.
  void start_tracking();
  bool is_tracked() const { return is_tracked_; }
  // The sink writes a record with this key.
  void note_record(std::string_view key, bool is_tombstone);
  // Stale ones too.
  void each_key(VisitKey visit) const;

  // Before the sink's first record.
  void add_stale(std::string_view key);
  size_t stale() const { return stale_; }
  // Forgets some of the stale keys, possibly none, and calls `visit` for them. kRanges calls cover all.
  void take_stale(VisitKey visit);

 private:
  Table keys_{"keys", Table::Order::kHashed};
  Table notes_{"key notes", Table::Order::kHashed};
  bool is_tracked_ = false;
  size_t stale_ = 0;
  size_t next_range_ = 0;
};

}  // namespace weir::streams
