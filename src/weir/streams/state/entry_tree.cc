#include "weir/streams/state/entry_tree.h"

#include <algorithm>
#include <cstring>
#include <span>
#include <utility>

#include "weir/base/assert.h"
#include "weir/base/prefetch.h"
#include "weir/streams/state/key_hash.h"
#include "weir/streams/state/key_node.h"

namespace weir::streams {

struct alignas(Entry::kAlignment) EntryTree::Node {
  uint64_t created = 0;
};

// It has no part of the keys, so that it is cheap to copy. An update finds its slot by the address of the entry.
struct EntryTree::Leaf : Node {
  static constexpr Kind kKind = Kind::kLeaf;
  static constexpr size_t kSlots = 31;
  struct Slot {
    Entry* entry;
    uint64_t created;
  };

  std::span<const Slot> used() const { return {slots.data(), size}; }
  size_t lower_bound(std::string_view key) const {
    // Two rounds of parallel cache misses replace five dependent ones.
    constexpr size_t kStride = 6;
    for (size_t i = kStride - 1; i < size; i += kStride) prefetch_key(slots[i].entry);
    size_t low = 0;
    while (low + kStride <= size && slots[low + kStride - 1].entry->key() < key) low += kStride;
    const size_t high = std::min(low + kStride - 1, size);
    for (size_t i = low; i < high; ++i) prefetch_key(slots[i].entry);
    while (low < high && slots[low].entry->key() < key) ++low;
    return low;
  }
  bool has_at(size_t index, std::string_view key) const { return index < size && is_same_key(slots[index].entry->key(), key); }
  void insert(size_t index, std::span<const Slot> added) {
    std::copy_backward(slots.data() + index, slots.data() + size, slots.data() + size + added.size());
    std::ranges::copy(added, slots.data() + index);
    size += added.size();
  }

  size_t size = 0;
  std::array<Slot, kSlots> slots{};
};

// A separator is an entry whose row is the generation that created it.
struct EntryTree::Inner : Node {
  static constexpr Kind kKind = Kind::kInner;

  KeyNode keys;
  std::array<Node*, KeyNode::kKeysMax + 1> children{};
};

EntryTree::Leaf* EntryTree::descend(const Root& root, std::optional<std::string_view> key, Path& path) {
  Node* node = root.node;
  for (size_t level = 0; level < root.height; ++level) {
    auto* const inner = static_cast<Inner*>(node);
    if (level > 1) prefetch_object(*inner);
    path[level] = {inner, key ? inner->keys.upper_bound(*key) : inner->keys.size()};
    node = inner->children[path[level].child];
  }
  auto* const leaf = static_cast<Leaf*>(node);
  if (leaf != nullptr) prefetch_object(*leaf);
  return leaf;
}

const Entry* EntryTree::Root::find(std::string_view key) const {
  Path path;
  const Leaf* const leaf = descend(*this, key, path);
  if (leaf == nullptr) return nullptr;
  const size_t index = leaf->lower_bound(key);
  return leaf->has_at(index, key) ? leaf->slots[index].entry : nullptr;
}

void EntryTree::Cursor::seek(const Root& root, std::optional<std::string_view> key) {
  height_ = root.height;
  leaf_ = descend(root, key, path_);
  if (leaf_ != nullptr) index_ = key ? leaf_->lower_bound(*key) : leaf_->size;
}

bool EntryTree::Cursor::change_leaf(bool is_forward) {
  const auto is_last = [&](const Turn& turn) { return turn.child == (is_forward ? turn.node->keys.size() : 0); };
  const auto following = [&](const Turn& turn) { return is_forward ? turn.child + 1 : turn.child - 1; };
  size_t level = height_;
  while (level > 0 && is_last(path_[level - 1])) --level;
  if (level == 0) return false;
  path_[level - 1].child = following(path_[level - 1]);
  for (; level < height_; ++level) {
    auto* const inner = static_cast<Inner*>(path_[level - 1].node->children[path_[level - 1].child]);
    path_[level] = {inner, is_forward ? 0 : inner->keys.size()};
  }
  const Turn& parent = path_[height_ - 1];
  leaf_ = static_cast<const Leaf*>(parent.node->children[parent.child]);
  index_ = is_forward ? 0 : leaf_->size;
  for (const Leaf::Slot& slot : leaf_->used()) prefetch_key(slot.entry);
  if (!is_last(parent)) prefetch_object(*static_cast<const Leaf*>(parent.node->children[following(parent)]));
  return true;
}

const Entry* EntryTree::Cursor::next() {
  return leaf_ == nullptr || (index_ == leaf_->size && !change_leaf(true)) ? nullptr : leaf_->slots[index_++].entry;
}

const Entry* EntryTree::Cursor::previous() {
  return leaf_ == nullptr || (index_ == 0 && !change_leaf(false)) ? nullptr : leaf_->slots[--index_].entry;
}

EntryTree::~EntryTree() {
  collect();
  WEIR_ASSERT(versions_.empty(), versions_.size());
  if (root_.node != nullptr) free_subtree(root_.node, root_.height);
  WEIR_ASSERT(!adopted_ || adopted_->bytes() == 0);
}

void EntryTree::free_subtree(Node* node, size_t height) {
  if (height == 0) {
    auto* const leaf = static_cast<Leaf*>(node);
    if (adopted_) {
      for (const Leaf::Slot& slot : leaf->used()) prefetch_key(slot.entry);
      for (const Leaf::Slot& slot : leaf->used()) allocator_->free(slot.entry);
    }
    delete leaf;
    return;
  }
  auto* const inner = static_cast<Inner*>(node);
  for (size_t i = 0; i < inner->keys.size(); ++i) Entry::free(inner->keys.entry(i));
  for (size_t i = 0; i <= inner->keys.size(); ++i) free_subtree(inner->children[i], height - 1);
  delete inner;
}

template <typename Type>
Type* EntryTree::make_node(const Type& from) {
  auto* const node = new Type(from);
  node->created = generation_;
  node_bytes_ += sizeof(Type);
  return node;
}

template <typename Type>
Type* EntryTree::writable(Node*& slot) {
  if (auto* const frozen = static_cast<Type*>(slot); frozen->created != generation_) {
    slot = make_node(*frozen);
    retire(Type::kKind, frozen, frozen->created, sizeof(Type));
  }
  return static_cast<Type*>(slot);
}

void EntryTree::set(std::string_view key, Entry* entry, const Entry* previous) {
  if (root_.node == nullptr && entry == nullptr) return;
  if (root_.node == nullptr) root_.node = make_node<Leaf>();
  Path path;
  Leaf* leaf = descend(root_, key, path);
  const std::span<const Leaf::Slot> slots = leaf->used();
  const size_t index = previous == nullptr
                           ? leaf->lower_bound(key)
                           : static_cast<size_t>(std::ranges::find(slots, previous, &Leaf::Slot::entry) - slots.begin());
  const bool exists = previous != nullptr || leaf->has_at(index, key);
  if (!exists && entry == nullptr) return;
  Node** link = &root_.node;
  for (Turn& turn : std::span(path).first(root_.height)) {
    turn.node = writable<Inner>(*link);
    link = &turn.node->children[turn.child];
  }
  leaf = writable<Leaf>(*link);
  if (!exists) return insert(path, leaf, index, entry);
  WEIR_ASSERT(index < leaf->size, index);
  const Leaf::Slot old = std::exchange(leaf->slots[index], {entry, generation_});
  retire(Kind::kEntry, old.entry, old.created, old.entry->bytes());
  if (entry != nullptr) return;
  std::copy(leaf->slots.data() + index + 1, leaf->slots.data() + leaf->size, leaf->slots.data() + index);
  --leaf->size;
  --root_.entries;
  shrink(path, leaf);
}

void EntryTree::insert(Path& path, Leaf* leaf, size_t index, Entry* entry) {
  const Leaf::Slot slot{entry, generation_};
  ++root_.entries;
  if (leaf->size < Leaf::kSlots) return leaf->insert(index, {&slot, 1});
  // Ascending keys fill their leaves.
  const auto is_last = [](const Turn& turn) { return turn.child == turn.node->keys.size(); };
  const bool appends = index == leaf->size && std::ranges::all_of(std::span(path).first(root_.height), is_last);
  const size_t kept = appends ? index : leaf->size / 2;
  auto* const right = make_node<Leaf>();
  right->insert(0, leaf->used().subspan(kept));
  leaf->size = kept;
  index < kept ? leaf->insert(index, {&slot, 1}) : right->insert(index - kept, {&slot, 1});
  Entry* const separator =
      Entry::make(shortest_separator(leaf->used().back().entry->key(), right->slots[0].entry->key()), sizeof generation_);
  std::memcpy(separator->row_begin(), &generation_, sizeof generation_);
  node_bytes_ += separator->bytes();
  add_child(path, separator, right);
}

// A node is split as soon as it is full, so there is always room.
void EntryTree::add_child(const Path& path, Entry* separator, Node* child) {
  constexpr size_t kKept = KeyNode::kKeysMax / 2;
  for (size_t level = root_.height; level-- > 0;) {
    const auto [node, at] = path[level];
    Node** const children = node->children.data();
    node->keys.insert(at, separator);
    std::copy_backward(children + at + 1, children + node->keys.size(), children + node->keys.size() + 1);
    children[at + 1] = child;
    if (!node->keys.is_full()) return;
    auto* const right = make_node<Inner>();
    std::copy(children + kKept + 1, children + node->children.size(), right->children.data());
    node->keys.split(kKept + 1, right->keys);
    separator = node->keys.entry(kKept);
    node->keys.erase(kKept);
    child = right;
  }
  WEIR_ASSERT(root_.height < kHeightMax, root_.entries);
  auto* const top = make_node<Inner>();
  top->keys.insert(0, separator);
  top->children = {root_.node, child};
  root_.node = top;
  ++root_.height;
}

// Removes an empty leaf, or merges a small one with a sibling.
void EntryTree::shrink(Path& path, Leaf* leaf) {
  if (leaf->size > 0) {
    if (leaf->size > Leaf::kSlots / 4 || root_.height == 0) return;
    const auto [parent, at] = path[root_.height - 1];
    if (parent->keys.size() == 0) return;
    Node*& link = parent->children[at == 0 ? 1 : at - 1];
    if (static_cast<Leaf*>(link)->size + leaf->size > Leaf::kSlots * 3 / 4) return;
    auto* const sibling = writable<Leaf>(link);
    sibling->insert(at == 0 ? 0 : sibling->size, leaf->used());
  }
  retire(Kind::kLeaf, leaf, leaf->created, sizeof(Leaf));
  remove_child(path);
  while (root_.height > 0 && static_cast<Inner*>(root_.node)->keys.size() == 0) {
    auto* const top = static_cast<Inner*>(root_.node);
    root_.node = top->children[0];
    --root_.height;
    retire(Kind::kInner, top, top->created, sizeof(Inner));
  }
}

// The keys of the child go to its left sibling, or else to the right one.
void EntryTree::remove_child(const Path& path) {
  for (size_t level = root_.height; level-- > 0;) {
    const auto [node, at] = path[level];
    if (node->keys.size() == 0) {
      retire(Kind::kInner, node, node->created, sizeof(Inner));
      continue;
    }
    Node** const children = node->children.data();
    std::copy(children + at + 1, children + node->keys.size() + 1, children + at);
    const size_t index = at == 0 ? 0 : at - 1;
    Entry* const separator = node->keys.entry(index);
    node->keys.erase(index);
    return retire(Kind::kSeparator, separator, key_hash::load_8(separator->row_begin()), separator->bytes());
  }
  root_ = {};
}

void EntryTree::retire(Kind kind, void* object, uint64_t created, size_t bytes) {
  const OldObject old{object, created, static_cast<uint32_t>(bytes / Entry::kAlignment), kind};
  if (kind != Kind::kEntry) node_bytes_ -= bytes;
  (kind == Kind::kEntry ? old_entry_bytes_ : old_other_bytes_) += bytes;
  old_other_bytes_ += sizeof old;
  if (versions_.empty() || created > versions_.back().generation) return free_old(old);
  versions_.back().old.push_back(old);
}

void EntryTree::free_old(const OldObject& old) {
  (old.kind == Kind::kEntry ? old_entry_bytes_ : old_other_bytes_) -= old.units * Entry::kAlignment;
  old_other_bytes_ -= sizeof old;
  switch (old.kind) {
    case Kind::kEntry: allocator_->free(static_cast<Entry*>(old.object)); break;
    case Kind::kSeparator: Entry::free(static_cast<Entry*>(old.object)); break;
    case Kind::kLeaf: delete static_cast<Leaf*>(old.object); break;
    case Kind::kInner: delete static_cast<Inner*>(old.object); break;
  }
}

std::atomic<bool>& EntryTree::freeze() {
  Version& version = versions_.emplace_back();
  version.generation = generation_++;
  return version.is_released;
}

void EntryTree::collect() {
  Version* older = nullptr;
  for (auto version = versions_.begin(); version != versions_.end();) {
    if (!version->is_released.load(std::memory_order_acquire)) {
      older = &*version++;
      continue;
    }
    const std::vector<OldObject>& old = version->old;
    for (size_t i = 0; i < old.size(); ++i) {
      if (i + kEntriesAhead < old.size()) __builtin_prefetch(old[i + kEntriesAhead].object);
      older != nullptr&& old[i].created <= older->generation ? older->old.push_back(old[i]) : free_old(old[i]);
    }
    version = versions_.erase(version);
  }
}

void EntryTree::adopt() { allocator_ = &adopted_.emplace(std::exchange(*allocator_, {})); }

size_t EntryTree::old_bytes() const { return old_other_bytes_ + (adopted_ ? adopted_->bytes() + node_bytes_ : old_entry_bytes_); }

}  // namespace weir::streams
