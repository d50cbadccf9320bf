#include "weir/storage/producer_state.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/base/crc32c.h"
#include "weir/base/reader.h"
#include "weir/base/writer.h"
#include "weir/record/sequence.h"

namespace weir::storage {
namespace {

constexpr int16_t kSnapshotVersion = 1;
constexpr size_t kSnapshotCrcFrom = 6;  // after version and CRC
constexpr size_t kSnapshotEntryBytes = 46;
constexpr int8_t kVersionWithEpochs = 2;  // of transactions: each has an epoch of its own, and its marker the next one

}  // namespace

int32_t RememberedBatch::first_sequence() const { return record::sequence_before(last_sequence, offset_delta); }

Result<std::optional<RememberedBatch>> ProducerState::check(const record::BatchHeader& batch, TransactionGuard guard) const {
  WEIR_ASSERT(batch.has_producer_id() && !batch.is_control(), batch.producer_id());
  const auto found = producers_.find(batch.producer_id());
  if (found == producers_.end()) {  // all its records are gone, or it is new: any sequence is taken
    WEIR_CHECK(check_guard(batch, guard));
    WEIR_CHECK(check_first_sequence(batch));
    return std::nullopt;
  }
  const ProducerEntry& entry = found->second;
  if (batch.producer_epoch() == entry.epoch) {
    for (size_t i = 0; i < entry.batch_count; ++i) {
      const RememberedBatch& remembered = entry.batches[i];
      if (remembered.first_sequence() == batch.base_sequence() && remembered.last_sequence == batch.last_sequence()) {
        return remembered;
      }
    }
  }
  WEIR_CHECK(check_epoch(batch));
  WEIR_CHECK(check_guard(batch, guard));
  WEIR_CHECK(check_first_sequence(batch));
  const bool new_epoch = batch.producer_epoch() != entry.epoch;
  const bool in_sequence = new_epoch ? batch.base_sequence() == 0 || entry.epoch == kNoProducerEpoch
                                     : batch.base_sequence() == record::sequence_after(entry.last_sequence(), 1);
  if (!in_sequence) {
    return fail(ErrorCode::kOutOfOrderSequenceNumber,
                fmt::format("out of order sequence number for producer {} epoch {}: {} does not follow {}", batch.producer_id(), batch.producer_epoch(),
                            batch.base_sequence(), new_epoch ? -1 : entry.last_sequence()));
  }
  if (entry.transaction_start != kNoOffset && !batch.is_transactional()) {
    return fail(ErrorCode::kInvalidTxnState,
                fmt::format("producer {} sent a non-transactional batch while its transaction at offset {} is open", batch.producer_id(),
                            entry.transaction_start));
  }
  return std::nullopt;
}

Result<void> ProducerState::check_epoch(const record::BatchHeader& batch) const {
  const auto found = producers_.find(batch.producer_id());
  if (found == producers_.end() || batch.producer_epoch() >= found->second.epoch) return {};
  return fail(ErrorCode::kInvalidProducerEpoch, fmt::format("producer {} has epoch {}, but the batch has the older epoch {}",
                                                            batch.producer_id(), found->second.epoch, batch.producer_epoch()));
}

Result<void> ProducerState::check_guard(const record::BatchHeader& batch, TransactionGuard guard) const {
  if (!batch.is_transactional() || guard == TransactionGuard::kUnchecked) return {};
  if (is_in_transaction(batch.producer_id(), batch.producer_epoch())) return {};
  const auto asked = asked_.find(batch.producer_id());
  if (guard != TransactionGuard::kNone && asked != asked_.end() && asked->second.guard == guard) return {};
  return fail(ErrorCode::kInvalidTxnState,
              fmt::format("producer {} has no open transaction in this partition: the transaction ended before its first "
                          "batch arrived",
                          batch.producer_id()));
}

Result<void> ProducerState::check_first_sequence(const record::BatchHeader& batch) const {
  if (!batch.is_transactional() || asked_.empty()) return {};
  const auto asked = asked_.find(batch.producer_id());
  if (asked == asked_.end()) return {};
  const auto known = producers_.find(batch.producer_id());
  const bool is_unknown = known == producers_.end() || known->second.batch_count == 0;
  const int32_t latest = is_unknown && asked->second.begins_at_zero ? 0 : asked->second.lowest_sequence;
  if (batch.base_sequence() <= latest) return {};
  return fail(ErrorCode::kOutOfOrderSequenceNumber,
              fmt::format("out of order sequence number for producer {} epoch {}: {} arrived before {}", batch.producer_id(), batch.producer_epoch(),
                          batch.base_sequence(), latest));
}

Result<void> ProducerState::check_positions(const record::BatchHeader& batch, TransactionGuard guard) const {
  WEIR_CHECK(check_epoch(batch));
  return check_guard(batch, guard);
}

bool ProducerState::is_in_transaction(ProducerId id, ProducerEpoch epoch) const {
  const auto found = producers_.find(id);
  return found != producers_.end() && found->second.transaction_start != kNoOffset && found->second.epoch == epoch;
}

std::optional<TransactionGuard> ProducerState::guard(const TransactionOpening& opening, TimestampMs now) {
  if (is_in_transaction(opening.producer_id, opening.producer_epoch)) return std::nullopt;
  const auto [place, is_new] = asked_.try_emplace(opening.producer_id);
  Asked& asked = place->second;
  if (is_new) asked.guard = TransactionGuard{++last_guard_};
  if (is_new || asked.epoch < opening.producer_epoch) {
    asked.epoch = opening.producer_epoch;
    asked.lowest_sequence = opening.base_sequence;
  } else if (asked.epoch == opening.producer_epoch) {
    asked.lowest_sequence = std::min(asked.lowest_sequence, opening.base_sequence);
  }
  asked.begins_at_zero = opening.begins_at_zero;
  asked.since = now;
  return asked.guard;
}

Result<void> ProducerState::check_marker(const record::BatchHeader& batch, const record::EndTxnMarker& marker,
                                         int8_t transaction_version) const {
  WEIR_CHECK(check_epoch(batch));
  const auto found = producers_.find(batch.producer_id());
  if (found == producers_.end()) return {};
  // With nothing open it is the marker that was written before, sent again.
  const bool is_late = batch.producer_epoch() == found->second.epoch && found->second.transaction_start != kNoOffset;
  if (transaction_version >= kVersionWithEpochs && is_late) {
    return fail(ErrorCode::kInvalidProducerEpoch,
                fmt::format("producer {} has an open transaction in epoch {}, which a marker of an "
                            "earlier transaction cannot end",
                            batch.producer_id(), found->second.epoch));
  }
  if (marker.coordinator_epoch < found->second.coordinator_epoch) {
    return fail(ErrorCode::kTransactionCoordinatorFenced,
                fmt::format("the current coordinator epoch is {}, but the marker has the older epoch {}", found->second.coordinator_epoch,
                            marker.coordinator_epoch));
  }
  return {};
}

ProducerEntry& ProducerState::entry_for(ProducerId id, ProducerEpoch epoch) {
  ProducerEntry& entry = producers_[id];
  if (entry.epoch != epoch) {
    entry.epoch = epoch;
    entry.batch_count = 0;
  }
  return entry;
}

void ProducerState::record(const record::BatchHeader& batch, Offset base_offset) {
  WEIR_ASSERT(batch.has_producer_id() && !batch.is_control(), batch.producer_id());
  ProducerEntry& entry = entry_for(batch.producer_id(), batch.producer_epoch());
  const Offset last_offset = base_offset + batch.last_offset_delta();
  if (batch.base_sequence() >= 0) {
    if (entry.batch_count == kBatchesRemembered) {
      std::copy(entry.batches.begin() + 1, entry.batches.end(), entry.batches.begin());
      --entry.batch_count;
    }
    entry.batches[entry.batch_count++] = {batch.last_sequence(), last_offset, batch.last_offset_delta(), batch.max_timestamp()};
  }
  entry.last_timestamp = batch.max_timestamp();
  if (!batch.is_transactional()) return;
  if (!asked_.empty()) asked_.erase(batch.producer_id());
  if (entry.transaction_start == kNoOffset) {
    entry.transaction_start = base_offset;
    const bool inserted = open_.emplace(base_offset, batch.producer_id()).second;
    WEIR_ASSERT(inserted, base_offset);
  }
}

std::optional<EndedTransaction> ProducerState::record_marker(const record::BatchHeader& batch, Offset offset,
                                                             record::ControlType type, const record::EndTxnMarker& marker) {
  asked_.erase(batch.producer_id());
  ProducerEntry& entry = entry_for(batch.producer_id(), batch.producer_epoch());
  entry.coordinator_epoch = marker.coordinator_epoch;
  entry.marker_offset = offset;
  entry.last_timestamp = batch.max_timestamp();
  if (entry.transaction_start == kNoOffset) return std::nullopt;
  EndedTransaction ended{batch.producer_id(), entry.transaction_start, offset, offset.next(),
                         type == record::ControlType::kAbort};
  entry.transaction_start = kNoOffset;
  open_.erase(ended.first_offset);
  if (!open_.empty()) ended.last_stable_offset = open_.begin()->first;
  unreplicated_[ended.first_offset] = ended.last_offset;
  return ended;
}

std::optional<Offset> ProducerState::first_unstable(Offset high_watermark) {
  while (!unreplicated_.empty() && unreplicated_.begin()->second < high_watermark) unreplicated_.erase(unreplicated_.begin());
  std::optional<Offset> first;
  if (!open_.empty()) first = open_.begin()->first;
  for (const auto& [begin, last] : unreplicated_) {
    if (first && *first <= begin) break;
    if (last >= high_watermark) return begin;
  }
  return first;
}

void ProducerState::expire(TimestampMs since) {
  std::erase_if(producers_, [&](const auto& item) {
    return item.second.transaction_start == kNoOffset && item.second.last_timestamp <= since;
  });
  std::erase_if(asked_, [&](const auto& item) { return item.second.since <= since; });
}

void ProducerState::forget_below(Offset offset) {
  std::erase_if(producers_, [&](const auto& item) {
    const ProducerEntry& entry = item.second;
    const Offset last = entry.batch_count > 0 ? entry.batches[entry.batch_count - 1].last_offset : entry.marker_offset;
    return entry.transaction_start == kNoOffset && last < offset;
  });
  for (auto& [id, entry] : producers_) {
    if (entry.marker_offset < offset) entry.coordinator_epoch = -1;
    for (; entry.batch_count > 1 && entry.batches[0].last_offset < offset; --entry.batch_count)
      std::copy(entry.batches.begin() + 1, entry.batches.end(), entry.batches.begin());
  }
}

void ProducerState::forget_sequences() {
  expire(INT64_MAX);
  for (auto& [id, entry] : producers_) entry.batch_count = 0;
}

void ProducerState::clear() {
  producers_.clear();
  asked_.clear();
  open_.clear();
  unreplicated_.clear();
}

Bytes ProducerState::snapshot() const {
  std::vector<ProducerId> ids;
  ids.reserve(producers_.size());
  for (const auto& [id, entry] : producers_) ids.push_back(id);
  std::sort(ids.begin(), ids.end());
  Writer out(kSnapshotCrcFrom + 4 + ids.size() * kBatchesRemembered * kSnapshotEntryBytes);
  out.i16(kSnapshotVersion);
  out.u32(0);
  out.i32(0);
  int32_t entries = 0;
  const auto write = [&](ProducerId id, const ProducerEntry& producer, const RememberedBatch& batch, TimestampMs timestamp) {
    out.i64(id.value());
    out.i16(producer.epoch.value());
    out.i32(batch.last_sequence);
    out.i64(batch.last_offset.value());
    out.i32(batch.offset_delta);
    out.i64(timestamp);
    out.i32(producer.coordinator_epoch);
    out.i64(producer.transaction_start.value());
    ++entries;
  };
  for (const ProducerId id : ids) {
    const ProducerEntry& producer = producers_.at(id);
    for (size_t i = 0; i + 1 < producer.batch_count; ++i) write(id, producer, producer.batches[i], producer.batches[i].timestamp);
    const RememberedBatch last = producer.batch_count == 0 ? RememberedBatch{} : producer.batches[producer.batch_count - 1];
    write(id, producer, last, producer.last_timestamp);
  }
  out.patch(kSnapshotCrcFrom, entries);
  out.patch(2, crc32c(out.view().subspan(kSnapshotCrcFrom)));
  return std::move(out).take();
}

Result<void> ProducerState::load(ByteView snapshot, Offset end) {
  Reader in(snapshot);
  const int16_t version = in.i16();
  const uint32_t crc = in.u32();
  const int32_t count = in.i32();
  if (in.failed()) return fail(ErrorCode::kMalformedFile, "producer snapshot is truncated");
  if (version != kSnapshotVersion)
    return fail(ErrorCode::kMalformedFile, fmt::format("producer snapshot has unsupported version {}", version));
  if (crc32c(snapshot.subspan(kSnapshotCrcFrom)) != crc)
    return fail(ErrorCode::kMalformedFile, "producer snapshot has a CRC mismatch");
  if (count < 0 || in.remaining() != static_cast<size_t>(count) * kSnapshotEntryBytes) {
    return fail(ErrorCode::kMalformedFile,
                fmt::format("producer snapshot has entry count {} but {} bytes of entries", count, in.remaining()));
  }
  clear();
  map_end_ = end;
  for (int32_t i = 0; i < count; ++i) {
    const ProducerId id(in.i64());
    ProducerEntry entry;
    entry.epoch = ProducerEpoch(in.i16());
    RememberedBatch last;
    last.last_sequence = in.i32();
    last.last_offset = Offset(in.i64());
    last.offset_delta = in.i32();
    entry.last_timestamp = in.i64();
    last.timestamp = entry.last_timestamp;
    entry.coordinator_epoch = in.i32();
    entry.marker_offset = end.prev();
    entry.transaction_start = Offset(in.i64());
    // Another entry of the same producer and epoch before this one: an older batch that it may still resend.
    const auto known = producers_.find(id);
    if (known != producers_.end() && known->second.epoch == entry.epoch && known->second.batch_count < kBatchesRemembered) {
      entry.batches = known->second.batches;
      entry.batch_count = known->second.batch_count;
    }
    if (entry.batch_count > 0 && last.last_offset <= entry.batches[entry.batch_count - 1].last_offset) {
      return fail(ErrorCode::kMalformedFile, fmt::format("producer snapshot has batches of producer {} out of order", id));
    }
    if (last.last_offset >= Offset(0)) entry.batches[entry.batch_count++] = last;
    if (entry.transaction_start >= Offset(0)) open_[entry.transaction_start] = id;
    producers_[id] = entry;
  }
  return {};
}

}  // namespace weir::storage
