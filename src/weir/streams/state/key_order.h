// The ordered index of a sorted table: a B+ tree of its entries. Private to streams/state.
//
// Invariants:
// - Only the root may be an empty leaf.
// - Child i of an inner node has the keys from separator i - 1 up to, but not including, separator i.
#pragma once

#include <array>
#include <cstddef>
#include <string_view>
#include <vector>

#include "weir/streams/state/key_node.h"
#include "weir/streams/state/table_entry.h"

namespace weir::streams {

// Sorts entries whose keys are distinct.
void sort_by_key(std::vector<Entry*>& entries);

class KeyOrder {
  struct Leaf : KeyNode {
    Leaf* previous = nullptr;
    Leaf* next = nullptr;
  };

 public:
  // A position in the order. Any change of the order invalidates it.
  class Cursor {
   public:
    // Null past either end.
    Entry* entry() const { return leaf_ != nullptr ? leaf_->entry(index_) : nullptr; }
    void next();
    void previous();

   private:
    friend class KeyOrder;
    const Leaf* leaf_ = nullptr;
    size_t index_ = 0;
  };

  KeyOrder();
  KeyOrder(const KeyOrder&) = delete;
  KeyOrder& operator=(const KeyOrder&) = delete;
  ~KeyOrder();

  void insert(Entry* entry);
  void erase(const Entry* entry);
  // `replacement` must have the same key as `entry`.
  void replace(const Entry* entry, Entry* replacement);
  size_t bytes() const { return bytes_; }

  Cursor first_from(std::string_view key) const;
  Cursor last_before(std::string_view key) const;

 private:
  static constexpr size_t kHeightMax = 20;
  // Its keys are separators: entries without a row, which the node owns.
  struct Inner : KeyNode {
    std::array<KeyNode*, kKeysMax + 1> children{};
  };
  struct Turn {
    Inner* node;
    size_t child;
  };
  using Path = std::array<Turn, kHeightMax>;  // from the root down; height_ elements are set

  struct Place {
    Leaf* leaf;
    size_t index;  // the number of its keys that are less
  };

  Place locate(std::string_view key) const;
  Leaf* descend(std::string_view key, Path& path) const;
  void add_child(const Path& path, Entry* separator, KeyNode* child);
  void remove_leaf(const Path& path, Leaf* leaf);
  void merge_with_sibling(Path& path);
  template <typename Node>
  Node* make_node();
  template <typename Node>
  void free_node(Node* node);
  void free_separator(Entry* separator);
  void free_subtree(KeyNode* node, size_t height);

  size_t bytes_ = 0;
  size_t height_ = 0;  // the number of levels of inner nodes
  Leaf* first_;
  Leaf* last_;
  KeyNode* root_;
  mutable Leaf* recent_ = first_;  // where the last search ended
};

}  // namespace weir::streams
