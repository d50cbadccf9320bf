// A hash table from each key in a section of a log to its last offset, like Kafka's offset map. Does no I/O.
//
// Owner: a CleaningPass, which uses it from one thread at a time.
//
// Invariants:
// - A slot has 20 bytes: a 128-bit keyed hash instead of the key, and a 32-bit offset relative to the start of the section.
// - The table holds at most `keys_max` keys. When it is full, put() fails and the pass ends at that offset.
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

  // Holds offsets from `begin` on. `load` is the maximum load factor. One slot always stays empty, so that a search terminates.
  KeyTable(HashSecret secret, Offset begin, size_t keys_max, double load);

  // Records that `key` was written at `offset`, which must exceed all earlier offsets. Returns false if the table is full or the
  // offset is too far from `begin`.
  bool put(const KeyHash& key, Offset offset);
  // Returns the last offset of `key`, or kNoOffset.
  Offset last(const KeyHash& key) const;
  // Hashes a key for put() and last(), and prefetches its slot. Hashing all keys of a batch first hides the memory latency.
  KeyHash hash(ByteView key) const;

  size_t size() const { return size_; }

 private:
  struct Slot {
    uint32_t distance = 0;  // offset - begin_ + 1; 0 marks an empty slot
    uint32_t hash[4] = {};
  };
  static_assert(sizeof(Slot) == kSlotBytes);
  const Slot& find(const KeyHash& hash) const;
  // Maps the hash to a slot without a division.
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
