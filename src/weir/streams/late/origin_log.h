// The origins of a view's changes, by the keys of its rows, until all readers of the view have consumed those changes. A reader
// may receive a change much later, netted with others or as the result of a comparison. Performs no I/O.
//
// Owner: the OriginTracer of the view. A job that subscribes to the view has a copy, which is not stored.
//
// Shard: add() and read_after() may run on the job's worker thread. All else runs on the shard.
//
// Invariants:
// - Chunks have ascending numbers. These follow the wall clock, so they also ascend across a rebuild of the view.
// - A chunk that all readers consume in its own epoch is never stored.
// - Beyond the size limit, the oldest chunks of earlier epochs are dropped, and an empty chunk takes their place.
#pragma once

#include <atomic>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "weir/streams/frontier.h"
#include "weir/streams/late/origin_index.h"
#include "weir/streams/state/table.h"

namespace weir::streams {

class OriginLog {
 public:
  void set_readers(const std::vector<std::string>& readers);
  void add_reader(const std::string& reader) { acknowledged_.try_emplace(reader); }
  bool has_readers() const { return has_readers_; }
  // Records that `reader` no longer needs the chunks up to `number`.
  void acknowledge(const std::string& reader, int64_t number);

  // `chunk` consists of keys and their origins, each written by append_sized(). An empty one stands for dropped origins.
  void add(std::string chunk);
  // Whether the current epoch is far above the size limit. The job usually ends it earlier.
  bool is_full(size_t more_bytes) const { return added_bytes_ + more_bytes > 4 * bytes_max_; }
  // Adds the chunks after `number` to `index`, and returns the number of the last one, or `number`.
  int64_t read_after(int64_t number, OriginIndex& index) const;
  void publish(const Frontier& at);
  // For a copy: takes the chunks of the changes that the view has published up to `epoch`, and returns the acknowledgements.
  void follow(OriginLog& original, uint64_t epoch = UINT64_MAX);

  Table& table() { return table_; }
  void on_restored();
  size_t bytes() const { return bytes_; }
  size_t added_bytes() const { return added_bytes_; }
  void limit(size_t bytes_max) { bytes_max_ = bytes_max; }

 private:
  struct Chunk {
    int64_t number;
    std::shared_ptr<const std::string> bytes;
    uint64_t epoch = 0;  // that published the changes
    bool is_held = false;
    bool is_stored = false;
  };
  void append(Chunk chunk);
  void drop_first();
  void drop_consumed();
  void drop_excess();

  Table table_{"late origins", Table::Order::kSorted};
  std::deque<Chunk> chunks_;
  std::deque<Chunk> added_;  // in the current epoch
  size_t bytes_ = 0;
  size_t added_bytes_ = 0;
  size_t bytes_max_ = kOriginBytesMax;
  int64_t last_number_ = 0;
  std::map<std::string, int64_t> acknowledged_;  // by reader
  std::atomic<bool> has_readers_ = false;
};

}  // namespace weir::streams
