#include "weir/coordinator/share/share_state_partition.h"

#include <algorithm>

#include "weir/protocol/internal/share_snapshot.h"
#include "weir/protocol/internal/share_update.h"
#include "weir/protocol/versioned.h"
#include "weir/record/builder.h"

namespace weir::coordinator::share {
namespace {

constexpr int16_t kStateValueVersion = 0;
// Old snapshots are rewritten when more than this many records, plus four per state, are retained.
constexpr int64_t kObsoleteRecordsMax = 1'000;

template <typename Key>
ShareKey share_key_of(const Key& key) {
  return {key.group_id, key.topic_id, key.partition};
}

template <typename Key>
Result<SharedBytes> encoded_key(const ShareKey& key) {
  return protocol::encode_key(Key{.group_id = key.group, .topic_id = key.topic, .partition = key.partition});
}

void warn_of_discarded_dead_letters(const Logger& log, const ShareKey& key, const SavedState& state) {
  int64_t count = 0;
  for (const StateBatch& batch : state.batches)
    count += batch.state == RecordState::kArchiving ? batch.last - batch.first + 1 : 0;
  if (count > 0) log.warning("share state {} was reset or deleted; discarding {} pending dead letters", key.text(), count);
}

}  // namespace

std::string ShareKey::text() const { return fmt::format("{}:{}:{}", group, topic, partition); }

ShareStatePartition::ShareStatePartition(WriterPlace place, codec::Codecs& codecs, int32_t updates_per_snapshot)
    : clock_(place.environment.clock),
      codecs_(codecs),
      log_(place.environment.log),
      updates_per_snapshot_(updates_per_snapshot),
      name_(place.partition),
      epoch_(place.epoch),
      writer_(std::move(place)) {}

const SavedState* ShareStatePartition::find(const ShareKey& key) const {
  const auto found = entries_.find(key);
  return found == entries_.end() ? nullptr : &found->second.state;
}

Result<Offset> ShareStatePartition::write(SharedBytes key, const std::optional<SharedBytes>& value) {
  record::BatchBuilder builder(record::BatchOptions{});
  builder.add(clock_.wall_ms(), key.view(), value ? std::optional(value->view()) : std::nullopt);
  WEIR_TRY(const Bytes batch, std::move(builder).build(codecs_));
  WEIR_TRY(const Offset offset, writer_.write(SharedBytes::copy_of(batch)));
  end_ = offset.next();
  return offset;
}

Result<Offset> ShareStatePartition::write_snapshot(const ShareKey& key, Entry& entry) {
  const SavedState& state = entry.state;
  protocol::ShareSnapshotValue value;
  value.snapshot_epoch = entry.snapshot_epoch;
  value.state_epoch = state.state_epoch;
  value.leader_epoch = state.leader_epoch;
  value.start_offset = state.start;
  value.delivery_complete_count = state.delivery_complete_count;
  value.write_timestamp = clock_.wall_ms();
  value.create_timestamp = entry.create_time == kNoTimestamp ? value.write_timestamp : entry.create_time;
  put_batches(state.batches, value.state_batches);
  WEIR_TRY(SharedBytes key_bytes, encoded_key<protocol::ShareSnapshotKey>(key));
  WEIR_TRY(const SharedBytes value_bytes, protocol::encode_value(value, kStateValueVersion));
  WEIR_TRY(const Offset offset, write(std::move(key_bytes), value_bytes));
  entry.create_time = value.create_timestamp;
  entry.updates = 0;
  entry.snapshot = entry.last_offset = offset;
  return offset;
}

Result<Offset> ShareStatePartition::write_change(const ShareKey& key, Entry& entry, const StateUpdate& update,
                                                 LeaderEpoch leader_epoch) {
  if (entry.updates >= updates_per_snapshot_) {
    Entry next = entry;
    next.state.leader_epoch = leader_epoch;
    next.state.apply(update);
    ++next.snapshot_epoch;
    WEIR_TRY(const Offset offset, write_snapshot(key, next));
    entry = std::move(next);
    return offset;
  }
  protocol::ShareUpdateValue value;
  value.snapshot_epoch = entry.snapshot_epoch;
  value.leader_epoch = leader_epoch;
  value.start_offset = update.start;
  value.delivery_complete_count = update.delivery_complete_count;
  put_batches(update.batches, value.state_batches);
  WEIR_TRY(SharedBytes key_bytes, encoded_key<protocol::ShareUpdateKey>(key));
  WEIR_TRY(const SharedBytes value_bytes, protocol::encode_value(value, kStateValueVersion));
  WEIR_TRY(const Offset offset, write(std::move(key_bytes), value_bytes));
  entry.state.leader_epoch = leader_epoch;
  entry.state.apply(update);
  ++entry.updates;
  entry.last_offset = offset;
  return offset;
}

Result<Offset> ShareStatePartition::initialize(const ShareKey& key, int32_t state_epoch, Offset start) {
  const auto found = entries_.find(key);
  Entry next;
  if (found != entries_.end()) {
    const SavedState& known = found->second.state;
    if (known.state_epoch > state_epoch) return fail(ErrorCode::kFencedStateEpoch);
    // A retry must not reset the state, because a leader may have started reading.
    if (known.state_epoch == state_epoch && start == kNoOffset) return found->second.last_offset;
    next.snapshot_epoch = found->second.snapshot_epoch + 1;
    next.create_time = found->second.create_time;
  }
  next.state.state_epoch = state_epoch;
  next.state.start = start;
  next.state.delivery_complete_count = start == kNoOffset ? -1 : 0;
  WEIR_TRY(const Offset offset, write_snapshot(key, next));
  if (found != entries_.end()) warn_of_discarded_dead_letters(log_, key, found->second.state);
  entries_.insert_or_assign(key, std::move(next));
  return offset;
}

Result<Offset> ShareStatePartition::update_leader_epoch(const ShareKey& key, LeaderEpoch leader_epoch) {
  const auto found = entries_.find(key);
  if (found == entries_.end()) return kNoOffset;
  Entry& entry = found->second;
  if (leader_epoch < entry.state.leader_epoch) return fail(ErrorCode::kFencedLeaderEpoch);
  if (leader_epoch == entry.state.leader_epoch) return entry.last_offset;
  return write_change(key, entry,
                      {.start = entry.state.start, .delivery_complete_count = entry.state.delivery_complete_count, .batches = {}},
                      leader_epoch);
}

Result<Offset> ShareStatePartition::update(const ShareKey& key, int32_t state_epoch, LeaderEpoch leader_epoch,
                                           const StateUpdate& update) {
  const auto found = entries_.find(key);
  if (found == entries_.end()) return fail(ErrorCode::kInvalidRequest, "the share partition state is not initialized");
  const SavedState& state = found->second.state;
  if (leader_epoch < state.leader_epoch) return fail(ErrorCode::kFencedLeaderEpoch);
  if (state_epoch != state.state_epoch) return fail(ErrorCode::kFencedStateEpoch);
  if (update.start == kNoOffset || update.start >= state.start) return write_change(key, found->second, update, leader_epoch);
  // As in Kafka 4.4, a late write does not move the start offset back.
  return write_change(key, found->second, {state.start, state.delivery_complete_count, update.batches}, leader_epoch);
}

Result<Offset> ShareStatePartition::remove(const ShareKey& key) {
  const auto found = entries_.find(key);
  if (found == entries_.end()) return end_.prev();
  WEIR_TRY(SharedBytes key_bytes, encoded_key<protocol::ShareSnapshotKey>(key));
  WEIR_TRY(const Offset offset, write(std::move(key_bytes), std::nullopt));
  warn_of_discarded_dead_letters(log_, key, found->second.state);
  entries_.erase(found);
  return offset;
}

void ShareStatePartition::delete_topic(Uuid topic) {
  if (!is_open_) return deleted_topics_.push_back(topic);
  std::vector<ShareKey> deleted;
  for (const auto& [key, entry] : entries_) {
    if (key.topic == topic) deleted.push_back(key);
  }
  for (const ShareKey& key : deleted) {
    const Result<Offset> removed = remove(key);
    if (!removed) log_.warning("could not delete share state {} of a deleted topic: {}", key.text(), removed.error().describe());
  }
}

Offset ShareStatePartition::first_required_offset() {
  const auto oldest = [&] {
    Offset first = end_;
    for (const auto& [key, entry] : entries_) first = std::min(first, entry.snapshot);
    return first;
  };
  const int64_t kept = end_ - oldest();
  if (kept > kObsoleteRecordsMax + 4 * static_cast<int64_t>(entries_.size())) {
    const Offset old = end_ + (-kept / 2);
    for (auto& [key, entry] : entries_) {
      if (entry.snapshot >= old) continue;
      ++entry.snapshot_epoch;
      if (!write_snapshot(key, entry)) break;
    }
  }
  return oldest();
}

Result<void> ShareStatePartition::read(const record::Record& one) {
  if (!one.key) return {};
  WEIR_TRY(const int16_t type, protocol::leading_number(*one.key));
  if (type == protocol::ShareSnapshotKey::kType) {
    WEIR_TRY(const auto key, protocol::decode_key<protocol::ShareSnapshotKey>(*one.key));
    if (!one.value) {
      entries_.erase(share_key_of(key));
      return {};
    }
    WEIR_TRY(const auto value, protocol::decode_value<protocol::ShareSnapshotValue>(*one.value));
    Entry& entry = entries_[share_key_of(key)];
    entry = {.state = {.state_epoch = value.state_epoch,
                       .leader_epoch = value.leader_epoch,
                       .start = value.start_offset,
                       .delivery_complete_count = value.delivery_complete_count,
                       .batches = state_batches_of(value.state_batches)},
             .snapshot_epoch = value.snapshot_epoch,
             .create_time = value.create_timestamp,
             .snapshot = one.offset,
             .last_offset = one.offset};
  } else if (type == protocol::ShareUpdateKey::kType && one.value) {
    WEIR_TRY(const auto key, protocol::decode_key<protocol::ShareUpdateKey>(*one.key));
    WEIR_TRY(const auto value, protocol::decode_value<protocol::ShareUpdateValue>(*one.value));
    const auto found = entries_.find(share_key_of(key));
    if (found == entries_.end()) return {};  // the state was deleted, or its snapshot comes later
    Entry& entry = found->second;
    entry.state.apply({.start = value.start_offset,
                       .delivery_complete_count = value.delivery_complete_count,
                       .batches = state_batches_of(value.state_batches)});
    entry.state.leader_epoch = value.leader_epoch;
    entry.last_offset = one.offset;
    ++entry.updates;
  }
  return {};
}

void ShareStatePartition::on_record(const record::BatchView& batch, const record::Record& one) {
  end_ = one.offset.next();
  if (batch.is_control()) return;
  const Result<void> done = read(one);
  if (!done) log_.error("{}-{}: record {}: {}", name_.topic, name_.partition, one.offset, done.error().describe());
}

void ShareStatePartition::on_unloaded() {
  is_open_ = false;
  writer_.close();
}

void ShareStatePartition::on_loaded() {
  is_open_ = true;
  for (const Uuid& topic : std::exchange(deleted_topics_, {})) delete_topic(topic);
}

}  // namespace weir::coordinator::share
