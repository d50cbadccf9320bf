// The ordered index of a sorted table. Private to table.cc.
#pragma once

#include <set>
#include <string_view>

#include "weir/base/assert.h"
#include "weir/streams/state/table_entry.h"

namespace weir::streams {

class KeyOrder {
 public:
  // Keys often arrive in ascending order, which the hint makes a constant-time operation.
  void insert(Entry* entry) { entries_.insert(entries_.end(), Node(entry)); }
  void erase(Entry* entry) {
    const auto first = entries_.begin();
    const auto at = first != entries_.end() && first->entry == entry ? first : entries_.find(Node(entry));
    WEIR_ASSERT(at != entries_.end());
    entries_.erase(at);
  }
  // `replacement` must have the same key as `old`.
  void replace(Entry* old, Entry* replacement) {
    const auto at = entries_.find(Node(old));
    WEIR_ASSERT(at != entries_.end());
    at->entry = replacement;
  }
  size_t bytes() const { return entries_.size() * kNodeBytes; }

  template <typename Visit>
  void scan(std::string_view from, Visit visit) const {
    for (auto at = entries_.lower_bound(from); at != entries_.end() && visit(at->entry); ++at) {
    }
  }
  template <typename Visit>
  void scan_back(std::string_view before, Visit visit) const {
    for (auto at = entries_.lower_bound(before); at != entries_.begin() && visit((--at)->entry);) {
    }
  }

 private:
  static constexpr size_t kNodeBytes = 48;
  struct Node {
    explicit Node(Entry* of) : entry(of) {
      const std::string_view key = entry->key();
      for (size_t i = 0; i < sizeof prefix; ++i) prefix = prefix << 8 | (i < key.size() ? static_cast<uint8_t>(key[i]) : 0);
    }
    uint64_t prefix = 0;   // the first eight bytes of the key, which decide most comparisons without a cache miss
    mutable Entry* entry;  // may be replaced by an entry with the same key
  };
  struct ByKey {
    using is_transparent = void;
    bool operator()(const Node& a, const Node& b) const {
      return a.prefix != b.prefix ? a.prefix < b.prefix : a.entry->key() < b.entry->key();
    }
    bool operator()(const Node& a, std::string_view b) const { return a.entry->key() < b; }
    bool operator()(std::string_view a, const Node& b) const { return a < b.entry->key(); }
  };
  std::set<Node, ByKey> entries_;
};

}  // namespace weir::streams
