// Finds the entries of a table by key. Each range of keys is a hash table with open addressing and linear probing. Ranges grow
// independently, so no epoch has to rehash a whole large table.
//
// Owner: the table, which also owns the entries. Private to streams/state.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "weir/streams/state/key_hash.h"
#include "weir/streams/state/table.h"
#include "weir/streams/state/table_entry.h"

namespace weir::streams {

class HashIndex {
 public:
  // In all calls, `hash` is hash_of_key() of the key.
  Entry* find(std::string_view key, uint64_t hash) const {
    const Range& range = ranges_[range_of_hash(hash)];
    if (range.slots.empty()) return nullptr;
    for (size_t i = range.home(hash);; i = range.after(i)) {
      const uint64_t slot = range.slots[i];
      if (slot == kEmpty) return nullptr;
      if (has_tag(slot, hash) && is_same_key(entry_of(slot)->key(), key)) return entry_of(slot);
    }
  }
  // The key must be new.
  void insert(Entry* entry, uint64_t hash);
  void replace(const Entry* entry, Entry* replacement, uint64_t hash);
  void erase(const Entry* entry, uint64_t hash);
  void clear();

  void prefetch_slot(uint64_t hash) const {
    const Range& range = ranges_[range_of_hash(hash)];
    if (!range.slots.empty()) __builtin_prefetch(&range.slots[range.home(hash)]);
  }
  // Prefetches the key and the start of the row. Returns false if the key does not exist.
  bool prefetch_entry(uint64_t hash, size_t key_size) const {
    const Range& range = ranges_[range_of_hash(hash)];
    if (range.slots.empty()) return false;
    for (size_t i = range.home(hash); range.slots[i] != kEmpty; i = range.after(i)) {
      if (!has_tag(range.slots[i], hash)) continue;
      const auto* const entry = reinterpret_cast<const char*>(entry_of(range.slots[i]));
      __builtin_prefetch(entry);
      __builtin_prefetch(entry + sizeof(Entry) + key_size / 2);
      __builtin_prefetch(entry + sizeof(Entry) + key_size + kPrefetchedRowBytes);
      return true;
    }
    return false;
  }

  // Visits the entries of a range until `visit` returns false, and returns false in that case.
  template <typename Visit>
  bool each(size_t range, Visit visit) const {
    const std::vector<uint64_t>& slots = ranges_[range].slots;
    if (slots.empty()) return true;
    // Collecting the entries without a branch avoids a misprediction for every other slot.
    std::array<Entry*, 4 * kEntriesAhead> entries{};
    for (size_t begin = 0; begin < slots.size(); begin += entries.size()) {
      size_t count = 0;
      for (size_t i = begin; i < std::min(begin + entries.size(), slots.size()); ++i) {
        entries[count] = entry_of(slots[i]);
        count += slots[i] > kDeleted ? 1 : 0;
      }
      for (size_t i = 0; i < count; ++i) prefetch_key(entries[i]);
      for (size_t i = 0; i < count; ++i) {
        if (!visit(entries[i])) return false;
      }
    }
    return true;
  }
  template <typename Visit>
  void for_all(Visit visit) const {
    for (size_t range = 0; size_ > 0 && range < kRanges; ++range) {
      each(range, [&](Entry* entry) {
        visit(entry);
        return true;
      });
    }
  }

  size_t size() const { return size_; }
  size_t bytes() const { return slot_bytes_; }

 private:
  // A slot holds an entry's address above the low bits of its hash, so that a lookup rarely has to compare a different key.
  static constexpr uint64_t kEmpty = 0;
  static constexpr uint64_t kDeleted = 1;  // an erased slot, which a lookup probes past
  static constexpr int kTagBits = 20;
  static constexpr uint64_t kTagMask = (uint64_t{1} << kTagBits) - 1;
  // Up to this size the tag alone selects the slot, so a range grows without reading its entries.
  static constexpr size_t kSlotsByTagMax = size_t{1} << (kTagBits - 3);

  static constexpr size_t kPrefetchedRowBytes = 16;

  struct Range {
    std::vector<uint64_t> slots;  // the size is a power of two, or 0
    uint32_t used = 0;            // slots that are not kEmpty
    uint32_t live = 0;

    // Each size has its own order of slots. Otherwise, copying a larger range in its order would build very long probe sequences.
    size_t home(uint64_t hash) const {
      constexpr uint64_t kMultiplier = 0x9e3779b97f4a7c15;
      const uint64_t mixed = ((slots.size() <= kSlotsByTagMax ? hash & kTagMask : hash) + slots.size()) * kMultiplier;
      return ((mixed ^ mixed >> 32) * kMultiplier >> 32) & (slots.size() - 1);
    }
    size_t after(size_t index) const { return (index + 1) & (slots.size() - 1); }
    size_t index_of(const Entry* entry, uint64_t hash) const;
  };

  static Entry* entry_of(uint64_t slot) { return reinterpret_cast<Entry*>((slot >> kTagBits) * Entry::kAlignment); }
  static uint64_t slot_of(const Entry* entry, uint64_t hash);
  static bool has_tag(uint64_t slot, uint64_t hash) { return ((slot ^ hash) & kTagMask) == 0 && slot != kDeleted; }
  void rebuild(Range& range, size_t entries);

  std::array<Range, kRanges> ranges_;
  size_t size_ = 0;
  size_t slot_bytes_ = 0;
};

}  // namespace weir::streams
