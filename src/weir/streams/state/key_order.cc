#include "weir/streams/state/key_order.h"

#include <algorithm>
#include <cstdint>
#include <numeric>
#include <span>
#include <utility>

#include "weir/base/assert.h"

namespace weir::streams {
namespace {

// A leaf with fewer keys is merged with its sibling, if the result leaves room for insertions.
constexpr size_t kSparseLeafKeys = KeyNode::kKeysMax / 4;
constexpr size_t kMergedLeafKeysMax = KeyNode::kKeysMax * 3 / 4;
// The prefetch distance of a cursor. Many scans end after a few rows.
constexpr size_t kCursorEntriesAhead = 4;

struct HeadedEntry {
  uint64_t high = 0;
  uint64_t low = 0;
  Entry* entry = nullptr;

  KeyHead head() const { return KeyHead{high} << 64 | low; }
};

void compare_sort_by_head(std::span<HeadedEntry> items) {
  std::sort(items.begin(), items.end(), [](const HeadedEntry& a, const HeadedEntry& b) { return a.head() < b.head(); });
}

// A radix sort over the first bytes of the heads that differ. Keys of integers and timestamps have many bytes that do not.
void radix_sort_by_head(std::span<HeadedEntry> items) {
  constexpr size_t kItemsMin = 256;
  constexpr size_t kPassesMax = 5;
  if (items.size() < kItemsMin) return compare_sort_by_head(items);
  KeyHead differing = 0;
  for (const HeadedEntry& item : items) differing |= item.head() ^ items.front().head();
  std::vector<unsigned> shifts;
  for (unsigned shift = 0; shift < 8 * sizeof differing; shift += 8) {
    if (static_cast<uint8_t>(differing >> shift) != 0) shifts.push_back(shift);
  }
  if (shifts.empty()) return;
  if (shifts.size() > kPassesMax) shifts.erase(shifts.begin(), shifts.end() - kPassesMax);
  std::vector<HeadedEntry> scratch(items.size());
  std::span<HeadedEntry> from = items;
  std::span<HeadedEntry> to = scratch;
  for (const unsigned shift : shifts) {
    const auto digit = [shift](const HeadedEntry& item) {
      return static_cast<uint8_t>((shift < 64 ? item.low : item.high) >> (shift % 64));
    };
    std::array<size_t, 256> next{};
    for (const HeadedEntry& item : from) ++next[digit(item)];
    std::exclusive_scan(next.begin(), next.end(), next.begin(), size_t{0});
    for (const HeadedEntry& item : from) to[next[digit(item)]++] = item;
    std::swap(from, to);
  }
  if (from.data() != items.data()) std::copy(from.begin(), from.end(), items.begin());
  for (size_t begin = 0, end = 0; begin < items.size(); begin = end) {
    while (end < items.size() && (items[end].head() ^ items[begin].head()) >> shifts.front() == 0) ++end;
    if (end - begin > 1) compare_sort_by_head(items.subspan(begin, end - begin));
  }
}

// Sorts by the 16 bytes from `depth` on. Returns false if no key has such bytes; the keys then differ only in trailing zeros.
bool sort_by_head(std::span<HeadedEntry> items, size_t depth) {
  bool has_bytes = false;
  for (size_t i = 0; i < std::min(kEntriesAhead, items.size()); ++i) prefetch_key(items[i].entry);
  for (size_t i = 0; i < items.size(); ++i) {
    if (i + kEntriesAhead < items.size()) prefetch_key(items[i + kEntriesAhead].entry);
    const std::string_view key = items[i].entry->key();
    const KeyHead head = head_of(key, depth);
    items[i].high = static_cast<uint64_t>(head >> 64);
    items[i].low = static_cast<uint64_t>(head);
    has_bytes = has_bytes || key.size() > depth;
  }
  if (!has_bytes) {
    for (HeadedEntry& item : items) item.low = item.entry->key_size;
  }
  radix_sort_by_head(items);
  return has_bytes;
}

}  // namespace

// Comparing the keys themselves would miss the cache twice per comparison.
void sort_by_key(std::vector<Entry*>& entries) {
  std::vector<HeadedEntry> items;
  items.reserve(entries.size());
  for (Entry* const entry : entries) items.push_back({.entry = entry});
  struct Unsorted {
    std::span<HeadedEntry> items;
    size_t depth;  // the keys are equal up to here
  };
  std::vector<Unsorted> groups = {{items, 0}};
  while (!groups.empty()) {
    const Unsorted group = groups.back();
    groups.pop_back();
    if (!sort_by_head(group.items, group.depth)) continue;
    for (size_t begin = 0, end = 0; begin < group.items.size(); begin = end) {
      while (end < group.items.size() && group.items[end].head() == group.items[begin].head()) ++end;
      if (end - begin > 1) groups.push_back({group.items.subspan(begin, end - begin), group.depth + sizeof(KeyHead)});
    }
  }
  std::ranges::transform(items, entries.begin(), &HeadedEntry::entry);
}

void KeyOrder::Cursor::next() {
  if (++index_ >= leaf_->size()) {
    leaf_ = leaf_->next;
    index_ = 0;
  } else if (index_ + kCursorEntriesAhead < leaf_->size()) {
    prefetch_key(leaf_->entry(index_ + kCursorEntriesAhead));
  }
}

void KeyOrder::Cursor::previous() {
  if (index_ == 0) {
    leaf_ = leaf_->previous;
    if (leaf_ != nullptr) index_ = leaf_->size() - 1;
  } else if (--index_ >= kCursorEntriesAhead) {
    prefetch_key(leaf_->entry(index_ - kCursorEntriesAhead));
  }
}

template <typename Node>
Node* KeyOrder::make_node() {
  bytes_ += sizeof(Node);
  return new Node;
}

template <typename Node>
void KeyOrder::free_node(Node* node) {
  bytes_ -= sizeof(Node);
  delete node;
}

void KeyOrder::free_separator(Entry* separator) {
  bytes_ -= separator->bytes();
  Entry::free(separator);
}

KeyOrder::KeyOrder(std::vector<Entry*> entries) : first_(make_node<Leaf>()), last_(first_), root_(first_) {
  sort_by_key(entries);
  for (size_t i = 0; i < entries.size(); ++i) {
    if (i + kEntriesAhead < entries.size()) prefetch_key(entries[i + kEntriesAhead]);
    insert(entries[i]);
  }
}

KeyOrder::~KeyOrder() { free_subtree(root_, height_); }

void KeyOrder::free_subtree(KeyNode* node, size_t height) {
  if (height == 0) return free_node(static_cast<Leaf*>(node));
  auto* const inner = static_cast<Inner*>(node);
  for (size_t i = 0; i < inner->size(); ++i) free_separator(inner->entry(i));
  for (size_t i = 0; i <= inner->size(); ++i) free_subtree(inner->children[i], height - 1);
  free_node(inner);
}

KeyOrder::Leaf* KeyOrder::descend(std::string_view key, Path& path) const {
  KeyNode* node = root_;
  for (size_t level = 0; level < height_; ++level) {
    auto* const inner = static_cast<Inner*>(node);
    path[level] = {inner, inner->upper_bound(key)};
    node = inner->children[path[level].child];
    if (level + 2 >= height_) node->prefetch();  // the upper levels are in the cache
  }
  return static_cast<Leaf*>(node);
}

void KeyOrder::insert(Entry* entry) {
  const std::string_view key = entry->key();
  // Keys often arrive in ascending order.
  const bool is_last = last_->size() == 0 || last_->key(last_->size() - 1) < key;
  if (is_last && !last_->is_full()) return last_->insert(last_->size(), entry);

  Path path;
  Leaf* const leaf = descend(key, path);
  const size_t index = leaf->lower_bound(key);
  if (!leaf->is_full()) return leaf->insert(index, entry);

  Leaf* const right = make_node<Leaf>();
  right->previous = leaf;
  right->next = leaf->next;
  (leaf->next != nullptr ? leaf->next->previous : last_) = right;
  leaf->next = right;
  const size_t kept = is_last ? KeyNode::kKeysMax : KeyNode::kKeysMax / 2;
  leaf->split(kept, *right);
  if (index < kept) {
    leaf->insert(index, entry);
  } else {
    right->insert(index - kept, entry);
  }
  Entry* const separator = Entry::make(shortest_separator(leaf->key(leaf->size() - 1), right->key(0)), 0);
  bytes_ += separator->bytes();
  add_child(path, separator, right);
}

// Adds `child` after the leaf that `path` leads to.
void KeyOrder::add_child(const Path& path, Entry* separator, KeyNode* child) {
  const auto add = [&](Inner* node, size_t index) {
    KeyNode** const children = node->children.data();
    std::copy_backward(children + index + 1, children + node->size() + 1, children + node->size() + 2);
    children[index + 1] = child;
    node->insert(index, separator);
  };
  for (size_t level = height_; level > 0; --level) {
    const auto [node, index] = path[level - 1];
    if (!node->is_full()) return add(node, index);
    constexpr size_t kMiddle = KeyNode::kKeysMax / 2;
    Inner* const right = make_node<Inner>();
    std::copy(node->children.begin() + kMiddle + 1, node->children.end(), right->children.begin());
    node->split(kMiddle + 1, *right);
    Entry* const promoted = node->entry(kMiddle);
    node->erase(kMiddle);
    if (index <= kMiddle) {
      add(node, index);
    } else {
      add(right, index - kMiddle - 1);
    }
    separator = promoted;
    child = right;
  }
  WEIR_ASSERT(height_ < kHeightMax, height_);
  Inner* const root = make_node<Inner>();
  root->children[0] = root_;
  add(root, 0);
  root_ = root;
  ++height_;
}

void KeyOrder::erase(const Entry* entry) {
  // Queues and timers erase their first keys.
  if (first_->entry(0) == entry && first_->size() > 1) return first_->erase(0);
  Path path;
  Leaf* const leaf = descend(entry->key(), path);
  leaf->erase(leaf->index_of(entry));
  if (height_ == 0 || leaf->size() >= kSparseLeafKeys) return;
  if (leaf->size() == 0) return remove_leaf(path, leaf);
  merge_with_sibling(path);
}

void KeyOrder::merge_with_sibling(Path& path) {
  Turn& parent = path[height_ - 1];
  if (parent.node->size() == 0) return;
  parent.child = std::max<size_t>(parent.child, 1);
  auto* const left = static_cast<Leaf*>(parent.node->children[parent.child - 1]);
  auto* const right = static_cast<Leaf*>(parent.node->children[parent.child]);
  if (left->size() + right->size() > kMergedLeafKeysMax) return;
  for (size_t i = 0; i < right->size(); ++i) prefetch_key(right->entry(i));
  for (size_t i = 0; i < right->size(); ++i) left->insert(left->size(), right->entry(i));
  remove_leaf(path, right);
}

// Inner nodes are not merged. They are few, and each is freed with its last child.
void KeyOrder::remove_leaf(const Path& path, Leaf* leaf) {
  (leaf->previous != nullptr ? leaf->previous->next : first_) = leaf->next;
  (leaf->next != nullptr ? leaf->next->previous : last_) = leaf->previous;
  free_node(leaf);
  size_t level = height_ - 1;
  for (; path[level].node->size() == 0; --level) free_node(path[level].node);  // the root has two children or more
  const auto [node, child] = path[level];
  KeyNode** const children = node->children.data();
  std::copy(children + child + 1, children + node->size() + 1, children + child);
  const size_t separator = std::max<size_t>(child, 1) - 1;
  free_separator(node->entry(separator));
  node->erase(separator);
  for (; height_ > 0 && root_->size() == 0; --height_) {
    auto* const root = static_cast<Inner*>(root_);
    root_ = root->children[0];
    free_node(root);
  }
}

void KeyOrder::replace(const Entry* entry, Entry* replacement) {
  Path path;
  Leaf* const leaf = descend(entry->key(), path);
  leaf->replace(leaf->index_of(entry), replacement);
}

KeyOrder::Cursor KeyOrder::first_from(std::string_view key) const {
  Path path;
  Cursor cursor;
  cursor.leaf_ = key.empty() ? first_ : descend(key, path);
  cursor.index_ = cursor.leaf_->lower_bound(key);
  if (cursor.index_ == cursor.leaf_->size()) cursor.next();
  return cursor;
}

KeyOrder::Cursor KeyOrder::last_before(std::string_view key) const {
  Path path;
  Cursor cursor;
  cursor.leaf_ = descend(key, path);
  cursor.index_ = cursor.leaf_->lower_bound(key);
  cursor.previous();
  return cursor;
}

}  // namespace weir::streams
