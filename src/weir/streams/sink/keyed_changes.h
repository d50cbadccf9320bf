// Sums the encoded changes of a sink's rows by key, so that a change that is undone within an epoch produces no record.
//
// Owner: TopicSink.
//
// Invariants: nothing is added from the first take() until it has returned nullopt.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "weir/streams/ops/key_list.h"

namespace weir::streams {

class KeyedChanges {
 public:
  // The value of a key before and after its changes. At most one is absent.
  struct Change {
    std::string_view key;
    std::optional<std::string_view> before = {};
    std::optional<std::string_view> after = {};
  };

  void add(std::string_view key, std::string_view value, int64_t weight);
  // Returns the changed keys in ascending order. The result is valid until the next call.
  std::optional<Change> take();
  size_t bytes() const { return bytes_; }

 private:
  struct Row {
    size_t text;  // the index of its key in texts_, which its value follows
    int64_t weight;
  };
  void sort();

  KeyList texts_;
  std::vector<Row> rows_;
  size_t taken_ = 0;  // of rows_, which are sorted unless it is 0
  size_t bytes_ = 0;
};

}  // namespace weir::streams
