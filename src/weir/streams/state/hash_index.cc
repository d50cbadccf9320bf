#include "weir/streams/state/hash_index.h"

#include <bit>

#include "weir/base/assert.h"

namespace weir::streams {
namespace {

constexpr size_t kRangeSlotsMin = 4;

}  // namespace

uint64_t HashIndex::slot_of(const Entry* entry, uint64_t hash) {
  const uint64_t slot = reinterpret_cast<uint64_t>(entry) / Entry::kAlignment << kTagBits | (hash & kTagMask);
  WEIR_ASSERT(entry_of(slot) == entry, slot);
  return slot;
}

size_t HashIndex::Range::index_of(const Entry* entry, uint64_t hash) const {
  const uint64_t slot = slot_of(entry, hash);
  size_t i = home(hash);
  for (; slots[i] != slot; i = after(i)) WEIR_ASSERT(slots[i] != kEmpty, hash);
  return i;
}

void HashIndex::insert(Entry* entry, uint64_t hash) {
  Range& range = ranges_[range_of_hash(hash)];
  if ((size_t{range.used} + 1) * 4 > range.slots.size() * 3) rebuild(range, range.live + 1);
  size_t i = range.home(hash);
  while (range.slots[i] > kDeleted) i = range.after(i);
  if (range.slots[i] == kEmpty) ++range.used;
  range.slots[i] = slot_of(entry, hash);
  ++range.live;
  ++size_;
}

void HashIndex::replace(const Entry* entry, Entry* replacement, uint64_t hash) {
  Range& range = ranges_[range_of_hash(hash)];
  range.slots[range.index_of(entry, hash)] = slot_of(replacement, hash);
}

void HashIndex::erase(const Entry* entry, uint64_t hash) {
  Range& range = ranges_[range_of_hash(hash)];
  std::vector<uint64_t>& slots = range.slots;
  const size_t index = range.index_of(entry, hash);
  slots[index] = kDeleted;
  // Deleted slots directly before an empty slot are not needed for probing, and become empty.
  if (slots[range.after(index)] == kEmpty) {
    for (size_t i = index; slots[i] == kDeleted; i = (i - 1) & (slots.size() - 1)) {
      slots[i] = kEmpty;
      --range.used;
    }
  }
  --range.live;
  --size_;
  if (size_t{range.live} * 8 < slots.size() && slots.size() > kRangeSlotsMin) rebuild(range, range.live);
}

void HashIndex::clear() {
  if (slot_bytes_ == 0) return;
  for (Range& range : ranges_) range = Range();
  size_ = 0;
  slot_bytes_ = 0;
}

void HashIndex::rebuild(Range& range, size_t entries) {
  std::vector<uint64_t> old(entries > 0 ? std::max(kRangeSlotsMin, std::bit_ceil(entries * 2)) : 0);
  old.swap(range.slots);
  slot_bytes_ += range.slots.size() * sizeof(uint64_t);
  slot_bytes_ -= old.size() * sizeof(uint64_t);
  range.used = range.live;
  size_t count = 0;
  for (const uint64_t slot : old) {
    old[count] = slot;
    count += slot > kDeleted ? 1 : 0;
  }
  const bool is_by_tag = range.slots.size() <= kSlotsByTagMax;
  for (size_t at = 0; at < count; ++at) {
    if (!is_by_tag && at + kEntriesAhead < count) prefetch_key(entry_of(old[at + kEntriesAhead]));
    size_t i = range.home(is_by_tag ? old[at] : hash_of_key(entry_of(old[at])->key()));
    while (range.slots[i] != kEmpty) i = range.after(i);
    range.slots[i] = old[at];
  }
}

}  // namespace weir::streams
