#include "weir/storage/clean/key_table.h"

#include <algorithm>
#include <cstring>

#include "weir/base/assert.h"

namespace weir::storage {

KeyTable::KeyTable(HashSecret secret, Offset begin, size_t keys_max, double load)
    : secret_(secret),
      begin_(begin),
      keys_max_(keys_max),
      slots_(std::max<size_t>(keys_max + 1, static_cast<size_t>(static_cast<double>(keys_max) / load))) {
  WEIR_ASSERT(load > 0 && load <= 1 && keys_max > 0, load, keys_max);
}

const KeyTable::Slot& KeyTable::find(const KeyHash& hash) const {
  size_t at = slot_of(hash);
  for (;;) {
    const Slot& slot = slots_[at];
    if (slot.distance == 0 || std::memcmp(slot.hash, &hash, sizeof hash) == 0) return slot;
    if (++at == slots_.size()) at = 0;
  }
}

KeyHash KeyTable::hash(ByteView key) const {
  const KeyHash hash = secret_.hash(key);
  const Slot* const slot = &slots_[slot_of(hash)];
  __builtin_prefetch(slot);
  __builtin_prefetch(slot + 1);
  return hash;
}

bool KeyTable::put(const KeyHash& key, Offset offset) {
  WEIR_ASSERT(offset >= begin_, offset, begin_);
  const int64_t distance = offset - begin_ + 1;
  if (distance > UINT32_MAX) return false;
  Slot& slot = const_cast<Slot&>(find(key));
  if (slot.distance == 0) {
    if (size_ == keys_max_) return false;
    ++size_;
    std::memcpy(slot.hash, &key, sizeof key);
  }
  WEIR_ASSERT(distance > slot.distance, offset);
  slot.distance = static_cast<uint32_t>(distance);
  return true;
}

Offset KeyTable::last(const KeyHash& key) const {
  const Slot& slot = find(key);
  return slot.distance == 0 ? kNoOffset : begin_ + (static_cast<int64_t>(slot.distance) - 1);
}

}  // namespace weir::storage
