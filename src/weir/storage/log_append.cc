// Appending to a log: producer checks, segment rolls and queueing.
#include <utility>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/base/weir_topics.h"
#include "weir/record/control.h"
#include "weir/storage/log_core.h"
#include "weir/storage/producer_replay.h"

namespace weir::storage {
namespace {

constexpr size_t kQueuedBatchesMax = 1 << 20;  // per log; the server's request limits apply much earlier
constexpr size_t kJobControlBatchBytesMax = 1 << 10;

Error reserve_reached_error(const LogDirectory& directory) {
  return {ErrorCode::kKafkaStorageError, fmt::format("the disk of log directory {} is nearly full", directory.path())};
}

}  // namespace

std::unique_ptr<Bytes> Log::Core::roll(Offset base, TimestampMs now) {
  const Offset end = context_.offsets.end;
  WEIR_ASSERT(base >= end, base, end);
  WEIR_ASSERT(producers_.map_end() == end, producers_.map_end(), end);
  producers_.expire(now - context_.options.producer_id_expiration_ms);
  auto snapshot = std::make_unique<Bytes>(producers_.snapshot());
  segments_.roll(base, now);
  return snapshot;
}

Result<void> Log::Core::check_appendable() const {
  WEIR_CHECK(context_.status.check_open());
  if (segments_.is_truncating())
    return fail(ErrorCode::kKafkaStorageError, fmt::format("log {} is being truncated", context_.path()));
  if (writer_.queue().size() >= kQueuedBatchesMax) {
    return fail(ErrorCode::kKafkaStorageError, fmt::format("log {} has too many unwritten batches", context_.path()));
  }
  return {};
}

Result<void> Log::Core::reserve_space(size_t bytes, size_t largest_batch_bytes) {
  LogDirectory& directory = context_.services.directory;
  if (directory.take_room(bytes)) return {};
  // DROP and PAUSE must work on a full disk. They write to the catalog and status topics, hand jobs over with small records, and
  // may copy the state of a job.
  const std::string_view name = context_.files.name();
  const std::string_view topic = name.substr(0, name.rfind('-'));
  if (topic_rules(topic).is_sql_control) return {};
  if (is_sql_log_topic(topic) && (largest_batch_bytes <= kJobControlBatchBytesMax || directory.take_reserve_room(bytes)))
    return {};
  return fail(reserve_reached_error(directory));
}

void Log::Core::assign_epoch(LeaderEpoch epoch, Offset start) {
  const LeaderEpoch promotion = context_.options.promotion_epoch;
  if (epochs_.cache().latest() < promotion && epoch >= promotion) producers_.forget_below(start);
  epochs_.assign(epoch, start);
}

void Log::Core::forget_mirrored_producers() {
  const LeaderEpoch promotion = context_.options.promotion_epoch;
  if (promotion == kNoLeaderEpoch) return;
  for (const auto& [epoch, start] : epochs_.cache().entries()) {
    if (epoch >= promotion) return producers_.forget_below(start);
  }
}

// Cannot fail: the caller has run all checks.
void Log::Core::enqueue(SharedBytes batch, const BatchInfo& info, TimestampMs now) {
  LogOffsets& offsets = context_.offsets;
  const LogOptions& options = context_.options;
  WEIR_ASSERT(info.base >= offsets.end && info.last >= info.base, info.base, info.last, offsets.end);
  QueuedBatch queued;
  queued.base_offset = info.base;
  queued.next_offset = info.last.next();
  if (segments_.active().must_roll(options, batch.size(), info.max_timestamp, info.last, now))
    queued.roll_snapshot = roll(info.base, now);
  Segment& active = segments_.active();
  if (info.epoch != kNoLeaderEpoch) assign_epoch(info.epoch, info.base);
  if (info.producer) {
    if (const auto aborted = apply_to_producers(producers_, *info.producer, batch.view(), info.base))
      active.add_aborted(*aborted);
  }
  producers_.set_map_end(info.last.next());
  active.on_append(info.last, info.max_timestamp, batch.size(), options.index_interval_bytes);
  offsets.end = info.last.next();

  queued.bytes = reader_.cache(info.base, info.last, std::move(batch));
  writer_.enqueue(std::move(queued));
  WEIR_ASSERT(offsets.written < offsets.end && offsets.durable <= offsets.written, offsets.durable, offsets.written, offsets.end);
}

Result<AppendResult> Log::Core::append(SharedBytes batch, const AppendInfo& info) {
  WEIR_ASSERT(batch.size() >= record::kHeaderBytes, batch.size());
  const record::BatchHeader header = record::BatchHeader::unchecked(batch.view());
  WEIR_ASSERT(header.magic() == record::kMagicV2 && header.size_bytes() == batch.size(), header.magic(), header.size_bytes(),
              batch.size());
  WEIR_CHECK(check_appendable());
  const bool from_client = info.origin == AppendOrigin::kClient;
  if (writer_.is_stalled() && info.origin != AppendOrigin::kRaftLeader) return fail(writer_.stalled_error());
  if (static_cast<int64_t>(batch.size()) > context_.options.segment_bytes) {
    return fail(ErrorCode::kRecordListTooLarge,
                fmt::format("batch of {} bytes exceeds segment.bytes = {}", batch.size(), context_.options.segment_bytes));
  }

  if (info.origin != AppendOrigin::kRaftLeader && header.has_producer_id()) {
    if (header.is_control()) {
      WEIR_TRY(const record::BatchView whole, record::BatchView::parse(batch));
      WEIR_TRY(const std::optional<record::Marker> marker, record::parse_marker(whole));
      if (marker) WEIR_CHECK(producers_.check_marker(header, marker->marker, info.transaction_version));
    } else if (from_client) {
      const TransactionGuard guard = context_.options.planted_guard_ignored ? TransactionGuard::kUnchecked : info.guard;
      Result<std::optional<RememberedBatch>> checked = producers_.check(header, guard);
      // The batches behind one that a full disk has rejected get the same error. On a sequence error, librdkafka bumps its epoch
      // and sends the unacknowledged batches of all partitions again, which duplicates them.
      const LogDirectory& directory = context_.services.directory;
      if (!checked && checked.error().code() == ErrorCode::kOutOfOrderSequenceNumber && directory.is_full())
        return fail(reserve_reached_error(directory));
      WEIR_TRY(const std::optional<RememberedBatch> repeated, std::move(checked));
      if (repeated) return AppendResult{repeated->first_offset(), repeated->last_offset, repeated->timestamp, true};
    } else {
      WEIR_CHECK(producers_.check_positions(header, info.guard));
    }
  }

  // This check comes last, so that a rejected batch reserves no space.
  if (from_client) WEIR_CHECK(reserve_space(batch.size(), batch.size()));

  const Offset base = context_.offsets.end;
  const Offset last = base + header.last_offset_delta();
  record::set_base_offset(batch.mutable_view(), base);
  record::set_leader_epoch(batch.mutable_view(), info.leader_epoch);
  AppendResult result{base, last, kNoTimestamp, false};
  if (header.timestamp_type() == record::TimestampType::kLogAppendTime) result.append_time = header.max_timestamp();
  BatchInfo appended{base, last, header.max_timestamp(), info.leader_epoch, std::nullopt};
  if (info.origin != AppendOrigin::kRaftLeader) appended.producer = header;
  enqueue(std::move(batch), appended, info.now);
  return result;
}

}  // namespace weir::storage
