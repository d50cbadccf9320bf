// The last offset of each key in a stretch of a log: what tells a record that was written over from one that counts. Pure.
//
// Owner    one pass of the cleaner, which asks it from one thread at a time.
// Holds    - 20 bytes a slot: 128 bits of a keyed hash in place of the key, and 32 of the distance from the stretch's beginning
//          - never more than `keys_max` keys: then put() says no, and the pass ends there
#pragma once

#include <cstdint>
#include <vector>

#include "weir/base/bytes.h"
#include "weir/base/ids.h"
#include "weir/storage/clean/key_hash.h"

namespace weir::storage {

class KeyTable {
 public:
  static constexpr size_t kSlotBytes = 20;

  // For offsets from `begin` on. `load` is how full the table gets: below 1, or a search would never end.
  KeyTable(HashSecret secret, Offset begin, size_t keys_max, double load);

  // Notes that `key` was written at `offset`, which is above all before. False when there is no room for another key, or the
  // offset is too far from the beginning.
  bool put(const KeyHash& key, Offset offset);
  // Where `key` was written last; kNoOffset when it was not.
  Offset last(const KeyHash& key) const;
  // What the two ask for. Its place in the table comes near meanwhile: to hash the keys of a whole batch first saves the wait for
  // memory at each.
  KeyHash hash(ByteView key) const;

  size_t size() const { return size_; }
  size_t keys_max() const { return keys_max_; }

 private:
  struct Slot {
    uint32_t distance = 0;  // from begin_, and 1 more: 0 is an empty slot
    uint32_t hash[4] = {};
  };
  static_assert(sizeof(Slot) == kSlotBytes);
  const Slot& find(const KeyHash& hash) const;
  // Without a division.
  size_t slot_of(const KeyHash& hash) const {
    return static_cast<size_t>(static_cast<unsigned __int128>(hash.high) * slots_.size() >> 64);
  }

  SipHash secret_;
  Offset begin_;
  size_t keys_max_;
  size_t size_ = 0;
  std::vector<Slot> slots_;
};

}  // namespace weir::storage
