// Maintains the top N rows of a large, changing set in a given sort order.
//
// Invariants:
// - It holds at most `capacity` rows, each as a sort key: bytes that sort like the rows and end with the row's table key.
// - The rows are a prefix of the order: any row that is missing sorts after all of them.
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <string_view>

namespace weir::streams {

class RankedRows {
 public:
  explicit RankedRows(size_t capacity) : capacity_(capacity) {}

  void add(std::string_view sort_key, size_t key_begin) {
    if (!is_complete_ && (sort_keys_.empty() || sort_key > sort_keys_.rbegin()->bytes)) return;
    sort_keys_.insert({std::string(sort_key), key_begin});
    if (sort_keys_.size() <= capacity_) return;
    sort_keys_.erase(std::prev(sort_keys_.end()));
    is_complete_ = false;
  }
  void remove(std::string_view sort_key) {
    const auto found = sort_keys_.find(sort_key);
    if (found != sort_keys_.end()) sort_keys_.erase(found);
  }

  // Whether the first `count` rows are present. If not, the caller must rebuild the set from all rows.
  bool covers_limit(size_t count) const { return is_complete_ || sort_keys_.size() >= count; }
  // Calls `visit` for the keys, in order, until it returns false.
  template <typename Visit>
  void for_each_key(Visit visit) const {
    for (const SortKey& sort_key : sort_keys_) {
      if (!visit(std::string_view(sort_key.bytes).substr(sort_key.key_begin))) return;
    }
  }

 private:
  struct SortKey {
    std::string bytes;
    size_t key_begin;
  };
  struct ByBytes {
    using is_transparent = void;
    bool operator()(const SortKey& a, const SortKey& b) const { return a.bytes < b.bytes; }
    bool operator()(const SortKey& a, std::string_view b) const { return a.bytes < b; }
    bool operator()(std::string_view a, const SortKey& b) const { return a < b.bytes; }
  };

  size_t capacity_;
  std::set<SortKey, ByBytes> sort_keys_;
  bool is_complete_ = true;  // no row is missing
};

}  // namespace weir::streams
