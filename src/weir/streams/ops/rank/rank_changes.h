// The changes of one epoch to a table of ranked rows, which are read back in key order with the weights of equal keys summed.
// They are sorted in short runs and merged while they are read, so no call takes long.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

namespace weir::streams {

// A table key: the key of the partition, the key of ORDER BY, and the row (rank_row.h).
struct RankKey {
  std::string_view bytes;
  uint32_t partition_size = 0;
  uint32_t order_size = 0;

  std::string_view partition() const { return bytes.substr(0, partition_size); }
  std::string_view order() const { return bytes.substr(partition_size, order_size); }
  std::string_view row() const { return bytes.substr(size_t{partition_size} + order_size); }
};

class RankChanges {
 public:
  struct Change {
    RankKey key;
    std::string_view payload;  // equal for equal keys
    int64_t weight = 0;
  };

  // Copies `change`. Must not be called between the first peek() and clear().
  void add(const Change& change);
  // The change with the smallest key and a weight other than zero, or null. Its bytes are valid until clear().
  const Change* peek();
  void pop() { next_.reset(); }
  void clear() { *this = {}; }
  size_t bytes() const { return bytes_; }

 private:
  struct Run {
    std::unique_ptr<char[]> bytes;
    size_t capacity = 0;
    size_t size = 0;
    std::vector<Change> changes;
    size_t next = 0;
    std::string_view next_key;
  };
  void close_run();
  const Change& take();

  std::vector<std::unique_ptr<Run>> runs_;
  bool has_open_run_ = false;
  std::vector<Run*> heap_;  // the closed runs that have unread changes
  std::optional<Change> next_;
  size_t bytes_ = 0;
};

}  // namespace weir::streams
