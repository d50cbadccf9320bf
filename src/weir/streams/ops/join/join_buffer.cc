#include "weir/streams/ops/join/join_buffer.h"

#include <algorithm>
#include <array>
#include <bit>
#include <functional>
#include <utility>

#include "weir/base/assert.h"
#include "weir/streams/ops/join/join_pairs.h"

namespace weir::streams {

const JoinBuffer::Rows& JoinBuffer::add_batch(Rows rows) {
  WEIR_ASSERT(applied_ == 0, applied_);
  const size_t count = rows.packed.size();
  bytes_ += sizeof(BatchChanges) + rows.packed.memory_bytes() + count * sizeof(JoinStore::Change);
  BatchChanges& batch = *batches_.emplace_back(std::make_unique<BatchChanges>());
  batch.rows = std::move(rows);
  batch.changes.reserve(count);
  reserve_slots(keys_.size() + count);
  return batch.rows;
}

void JoinBuffer::reserve_slots(size_t keys) {
  if (2 * keys < slots_.size()) return;
  const std::vector<Slot> old = std::exchange(slots_, std::vector<Slot>(std::bit_ceil(2 * keys + 1)));
  bytes_ += (slots_.size() - old.size()) * sizeof(Slot);
  const size_t mask = slots_.size() - 1;
  for (const Slot& slot : old) {
    if (slot.key == kNone) continue;
    size_t at = slot.hash & mask;
    while (slots_[at].key != kNone) at = (at + 1) & mask;
    slots_[at] = slot;
  }
}

JoinBuffer::Slot& JoinBuffer::find_slot(std::string_view key) {
  const auto hash = static_cast<uint32_t>(std::hash<std::string_view>()(key));
  const size_t mask = slots_.size() - 1;
  size_t at = hash & mask;
  while (slots_[at].key != kNone && (slots_[at].hash != hash || keys_[slots_[at].key] != key)) at = (at + 1) & mask;
  slots_[at].hash = hash;
  return slots_[at];
}

void JoinBuffer::add(std::string_view key, std::span<const JoinStore::Change> changes, TimestampUs due) {
  std::vector<JoinStore::Change>& stored = batches_.back()->changes;
  WEIR_ASSERT(!changes.empty() && stored.size() + changes.size() <= stored.capacity(), stored.size(), changes.size());
  Slot& slot = find_slot(key);
  if (slot.key == kNone) {
    slot.key = static_cast<uint32_t>(keys_.size());
    keys_.add(key);
    runs_of_key_.emplace_back();
    bytes_ += key.size() + sizeof(size_t) + sizeof(RunList);
  }
  RunList& list = runs_of_key_[slot.key];
  const auto run = static_cast<uint32_t>(runs_.size());
  (list.first == kNone ? list.first : runs_[list.last].next) = run;
  list.last = run;
  list.due = std::min(list.due, due);
  runs_.push_back({stored.data() + stored.size(), static_cast<uint32_t>(changes.size())});
  bytes_ += sizeof(Run);
  for (const JoinStore::Change& change : changes) {
    stored.push_back(change);
    bytes_ += sizeof(size_t) + change.order.size();
  }
}

size_t JoinBuffer::apply_key(size_t key, JoinStore& store, Output& out) {
  const RunList list = std::exchange(runs_of_key_[key], {});
  collected_.clear();
  for (uint32_t run = list.first; run != kNone; run = runs_[run].next)
    collected_.insert(collected_.end(), runs_[run].begin, runs_[run].begin + runs_[run].size);
  if (!collected_.empty() && !store.apply(keys_[key], collected_, list.due)) out.failed_rows.push_back(join_weight_overflow());
  return collected_.size();
}

void JoinBuffer::apply(std::span<const std::string_view> keys, JoinStore& store, Output& out) {
  if (is_empty()) return;
  for (const std::string_view key : keys) {
    if (const uint32_t number = find_slot(key).key; number != kNone) apply_key(number, store, out);
  }
}

void JoinBuffer::apply_some(JoinStore& store, Output& out) {
  constexpr size_t kPrefetchedKeys = 64;
  std::array<std::string_view, kPrefetchedKeys> keys;
  for (size_t changes = 0; applied_ < keys_.size(); ++applied_) {
    if (changes >= columnar::kBatchRowsMax) return;
    if (applied_ % keys.size() == 0) {
      const size_t count = std::min(keys.size(), keys_.size() - applied_);
      for (size_t i = 0; i < count; ++i) keys[i] = keys_[applied_ + i];
      store.prefetch(std::span(keys).first(count));
    }
    changes += apply_key(applied_, store, out);
  }
  store.flush_schedule();
  const JoinBuffer released = std::exchange(*this, {});
}

}  // namespace weir::streams
