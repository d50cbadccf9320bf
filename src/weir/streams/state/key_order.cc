#include "weir/streams/state/key_order.h"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <cstring>
#include <numeric>
#include <optional>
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

// Fewer entries than this are sorted by comparisons.
constexpr size_t kRadixSortedMin = 16;
constexpr size_t kRadixBitsMax = 11;
constexpr size_t kSampledKeysMax = 64;

struct HeadedEntry {
  uint64_t head = 0;  // eight bytes of the key, without those that all keys share
  Entry* entry = nullptr;
};

// An in-place radix sort that begins at the highest bit in which the heads differ.
void radix_sort_by_head(std::span<HeadedEntry> items) {
  if (items.size() < kRadixSortedMin)
    return std::sort(items.begin(), items.end(), [](const HeadedEntry& a, const HeadedEntry& b) { return a.head < b.head; });
  uint64_t differing = 0;
  for (const HeadedEntry& item : items) differing |= item.head ^ items.front().head;
  if (differing == 0) return;
  const auto width = static_cast<size_t>(std::bit_width(differing));
  const size_t bits = std::min({width, kRadixBitsMax, static_cast<size_t>(std::bit_width(items.size())) - 1});
  const size_t digits = size_t{1} << bits;
  const auto digit_of = [shift = width - bits, digits](const HeadedEntry& item) { return item.head >> shift & (digits - 1); };
  std::vector<size_t> next(digits);
  std::vector<size_t> ends(digits);
  for (const HeadedEntry& item : items) ++ends[digit_of(item)];
  std::exclusive_scan(ends.begin(), ends.end(), next.begin(), size_t{0});
  std::inclusive_scan(ends.begin(), ends.end(), ends.begin());
  // Each swap puts one item into its bucket. The swaps of one sweep do not depend on each other, so their cache misses overlap.
  for (bool is_placed = false; !is_placed;) {
    is_placed = true;
    for (size_t digit = 0; digit < digits; ++digit) {
      for (size_t i = next[digit]; i < ends[digit]; ++i) std::swap(items[i], items[next[digit_of(items[i])]++]);
      is_placed = is_placed && next[digit] == ends[digit];
    }
  }
  size_t begin = 0;
  for (const size_t end : ends) {
    if (end - begin > 1) radix_sort_by_head(items.subspan(begin, end - begin));
    begin = end;
  }
}

// The bytes of a key from some position on, padded with zeros.
using KeyPart = std::array<uint8_t, 32>;
using KeyWords = std::array<uint64_t, 4>;

KeyPart key_part(std::string_view key, size_t from) {
  KeyPart part{};
  if (key.size() >= from + part.size()) {
    std::memcpy(part.data(), key.data() + from, part.size());
  } else if (key.size() > from) {
    std::memcpy(part.data(), key.data() + from, key.size() - from);
  }
  return part;
}

// The positions of the first bytes that are not zero, as many as fit into a head.
std::vector<size_t> head_positions(const KeyPart& differing) {
  std::vector<size_t> positions;
  positions.reserve(sizeof(uint64_t));
  for (size_t at = 0; at < differing.size() && positions.size() < sizeof(uint64_t); ++at) {
    if (differing[at] != 0) positions.push_back(at);
  }
  return positions;
}

// Sets the heads to the first bytes from `depth` on in which the keys differ; integers and timestamps have many in which they do
// not. Returns the position up to which keys with equal heads are equal, or nullopt if no key has a byte at `depth`.
std::optional<size_t> set_heads(std::span<HeadedEntry> items, size_t depth) {
  const size_t sample_step = items.size() / kSampledKeysMax + 1;
  for (size_t i = 0; i < items.size(); i += sample_step) prefetch_key(items[i].entry);
  const KeyPart first = key_part(items.front().entry->key(), depth);
  KeyPart differing{};
  bool has_bytes = false;
  const auto read = [&](const HeadedEntry& item) {
    const KeyPart part = key_part(item.entry->key(), depth);
    auto words = std::bit_cast<KeyWords>(differing);
    for (size_t i = 0; i < words.size(); ++i) words[i] |= std::bit_cast<KeyWords>(part)[i] ^ std::bit_cast<KeyWords>(first)[i];
    differing = std::bit_cast<KeyPart>(words);
    has_bytes = has_bytes || item.entry->key_size > depth;
    return part;
  };
  // The positions are taken from a sample. If other keys differ elsewhere, all are read a second time.
  for (size_t i = 0; i < items.size(); i += sample_step) read(items[i]);
  std::vector<size_t> positions;
  do {
    positions = head_positions(differing);
    for (size_t i = 0; i < items.size(); ++i) {
      if (i + kEntriesAhead < items.size()) prefetch_key(items[i + kEntriesAhead].entry);
      const KeyPart part = read(items[i]);
      uint64_t head = 0;
      for (const size_t at : positions) head = head << 8 | part[at];
      items[i].head = head;
    }
  } while (positions != head_positions(differing));
  if (!has_bytes) return std::nullopt;
  return depth + (positions.size() == sizeof(uint64_t) ? positions.back() + 1 : first.size());
}

}  // namespace

// Comparing the keys themselves would miss the cache twice per comparison.
void sort_by_key(std::vector<Entry*>& entries) {
  std::vector<HeadedEntry> items;
  items.reserve(entries.size());
  for (Entry* const entry : entries) items.push_back({.entry = entry});
  struct Unsorted {
    std::span<HeadedEntry> items;
    size_t depth;  // the keys are equal up to here, if they are padded with zeros
  };
  std::vector<Unsorted> groups = {{items, 0}};
  while (!groups.empty()) {
    const Unsorted group = groups.back();
    groups.pop_back();
    const std::optional<size_t> depth = group.items.size() < kRadixSortedMin ? std::nullopt : set_heads(group.items, group.depth);
    if (!depth) {
      std::sort(group.items.begin(), group.items.end(),
                [](const HeadedEntry& a, const HeadedEntry& b) { return a.entry->key() < b.entry->key(); });
      continue;
    }
    radix_sort_by_head(group.items);
    for (size_t begin = 0, end = 0; begin < group.items.size(); begin = end) {
      while (end < group.items.size() && group.items[end].head == group.items[begin].head) ++end;
      if (end - begin > 1) groups.push_back({group.items.subspan(begin, end - begin), *depth});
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

KeyOrder::KeyOrder() : first_(make_node<Leaf>()), last_(first_), root_(first_) {}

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
  recent_ = static_cast<Leaf*>(node);
  return recent_;
}

// Operators apply their changes in key order, so a key is often between two keys of the same leaf as the previous one.
KeyOrder::Place KeyOrder::locate(std::string_view key) const {
  if (const size_t index = recent_->lower_bound(key); index > 0 && index < recent_->size()) return {recent_, index};
  Path path;
  Leaf* const leaf = descend(key, path);
  return {leaf, leaf->lower_bound(key)};
}

void KeyOrder::insert(Entry* entry) {
  const std::string_view key = entry->key();
  // Keys often arrive in ascending order.
  const bool is_last = last_->size() == 0 || last_->key(last_->size() - 1) < key;
  if (is_last && !last_->is_full()) return last_->insert(last_->size(), entry);

  const auto [leaf, index] = locate(key);
  if (!leaf->is_full()) return leaf->insert(index, entry);

  Path path;
  descend(key, path);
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
  recent_ = first_;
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
  for (size_t index = 0; index < recent_->size(); ++index) {
    if (recent_->entry(index) == entry) return recent_->replace(index, replacement);
  }
  Path path;
  Leaf* const leaf = descend(entry->key(), path);
  leaf->replace(leaf->index_of(entry), replacement);
}

KeyOrder::Cursor KeyOrder::first_from(std::string_view key) const {
  const Place place = key.empty() ? Place{first_, 0} : locate(key);
  Cursor cursor;
  cursor.leaf_ = place.leaf;
  cursor.index_ = place.index;
  if (cursor.index_ == cursor.leaf_->size()) cursor.next();
  return cursor;
}

KeyOrder::Cursor KeyOrder::last_before(std::string_view key) const {
  const Place place = locate(key);
  Cursor cursor;
  cursor.leaf_ = place.leaf;
  cursor.index_ = place.index;
  cursor.previous();
  return cursor;
}

}  // namespace weir::streams
