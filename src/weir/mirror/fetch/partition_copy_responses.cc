// Applies the responses of the source to a PartitionCopy.
#include <fmt/core.h>

#include "weir/base/weir_topics.h"
#include "weir/mirror/fetch/partition_copy.h"
#include "weir/replication/mirror_truncation.h"

namespace weir::mirror {
namespace {

constexpr int32_t kPartitionFetchBytes = 1 << 20;
constexpr int16_t kFirstFetchWithLastEpoch = 12;
constexpr Duration kHeldPollInterval = 1s;
constexpr Duration kLocalRetryInterval = 100ms;

// A batch without records can stand for a gap that spans several epochs.
LeaderEpoch epoch_at_end_of(const record::BatchView& batch) {
  return batch.record_count() > 0 ? batch.leader_epoch() : kNoLeaderEpoch;
}

}  // namespace

void PartitionCopy::on_offsets(OffsetRange source, Offset promotion_offset) {
  WEIR_ASSERT(step_ == Step::kLocate);
  const replication::PartitionRef partition = pin();
  source_ = source;
  end_seen_at_ = context_.now();
  if (!partition) return;
  if (is_held(*partition)) {  // only the lag is kept current
    completeness_.on_paused();
    ready_at_ = context_.now() + kHeldPollInterval;
    return clear_error();
  }
  OffsetRange local{partition->log_start_offset(), partition->log_end_offset()};
  // Only a log that is committed, and has no truncation pending, is the same on the next leader.
  if (partition->high_watermark() < local.end || replication::has_truncated_records(partition->log(), stored_.truncation)) {
    ready_at_ = context_.now() + kLocalRetryInterval;
    return;
  }
  if (can_resume_download()) {
    step_ = Step::kDownload;
    return;
  }
  replacement_.reset();
  if (topic_.phase == MirrorPhase::kMirroring && awaits_new_copy())
    return copy_again(*partition, "the truncated log may lack earlier records");
  assumed_common_end_ = source.start;
  bool is_expected_equal = stored_.is_attached && !is_suspect_;
  if (topic_.phase == MirrorPhase::kAttached) {
    // A log does not know where an epoch began before its start offset.
    is_expected_equal = promotion_offset > source.start;
    assumed_common_end_ = std::max(promotion_offset, source.start);
    if (is_expected_equal) local.end = std::clamp(promotion_offset, local.start, local.end);
  }
  step_ = Step::kCompare;
  if (search_.emplace(local, source, is_expected_equal).is_done()) finish_comparison(*partition);
}

void PartitionCopy::finish_comparison(const replication::Partition& partition) {
  WEIR_ASSERT(step_ == Step::kCompare && search_->is_done());
  const Offset end = partition.log_end_offset();
  Offset common_end = search_->common_end();
  // The logs may have diverged in records that are deleted here.
  if (common_end <= partition.log_start_offset() &&
      (topic_.phase == MirrorPhase::kAttached || common_end < end || (stored_.is_attached && source_.end < end)))
    common_end = std::min(common_end, assumed_common_end_);
  const bool is_empty = partition.log_start_offset() == end;
  if (topic_.phase == MirrorPhase::kAttached)
    return save(
        {.mirror_id = topic_.mirror_id, .is_attached = !is_empty, .common_end = common_end < end ? common_end : kNoOffset});
  metadata::MirrorPartition state = stored_;
  // A source that ends before the copy has lost records, even if no compared record differs.
  if (common_end < end || (state.is_attached && source_.end < end)) {
    warn(fmt::format("stopping, because the source has diverged from the copy at offset {}", common_end));
    state.common_end = common_end;
    return save(state);
  }
  // The log is a prefix of the source. An empty one that begins elsewhere is moved first.
  if (!state.is_attached && (!is_empty || source_.start == end)) {
    state.is_attached = true;
    if (is_empty) state.complete_at = context_.wall_ms();
    return save(state);
  }
  if (is_empty && source_.start < end) return restart_at(source_.start);
  // If the source has records, its first batch decides, because that can begin before its log start offset.
  if (source_.start > end && source_.start == source_.end) return restart_at(source_.start, OffsetRange{end, source_.start});
  is_suspect_ = false;
  missing_until_.reset();
  // A log that this mirror has copied from the start lacks only records that the source had deleted too.
  const bool is_inherited = context_.definition.is_failback && !stored_.truncation.is_full;
  step_ = is_inherited && lacks_start(partition) ? Step::kReadMissing : Step::kCopy;
}

client::FetchSession::Wanted PartitionCopy::next_fetch(int16_t version) const {
  WEIR_ASSERT(step_ != Step::kLocate && (step_ != Step::kDownload || replacement_ != nullptr));
  const Offset end = pin()->log_end_offset();
  Offset offset = step_ == Step::kCompare ? search_->probe() : std::max(end, source_.start);
  if (step_ == Step::kReadMissing) offset = pin()->log_start_offset().prev();
  if (step_ == Step::kDownload) offset = replacement_->log.end();
  // The source then reports a divergence. The epoch is that of the last local batch, so it applies only at the end of the log.
  const bool sends_epoch = step_ != Step::kDownload && offset == end && version >= kFirstFetchWithLastEpoch;
  return {key_,
          topic_.source_id,
          {.partition = id_.index,
           .current_leader_epoch = source_leader_epoch_,
           .fetch_offset = offset,
           .last_fetched_epoch = sends_epoch ? last_source_epoch_ : kNoLeaderEpoch,
           .partition_max_bytes = kPartitionFetchBytes}};
}

Task<void> PartitionCopy::on_response(Response response) {
  WEIR_ASSERT(step_ != Step::kLocate, attempt_);  // the attempt of the request has not ended
  const replication::PartitionRef partition = pin();
  if (!partition || is_held(*partition)) co_return start_over();
  if (response.diverging_epoch.end_offset != kNoOffset) {
    is_suspect_ = true;
    response.error_code = ErrorCode::kOffsetOutOfRange;
  }
  if (const ErrorCode code = response.error_code; code != ErrorCode::kNone) {
    if (code == ErrorCode::kOffsetOutOfRange) last_source_epoch_ = kNoLeaderEpoch;
    const std::string_view fix =
        code == ErrorCode::kTopicAuthorizationFailed ? "; its user needs the Read permission on the topic" : "";
    co_return on_error({code, fmt::format("cannot fetch from the source: {}{}", name_of(code), fix)});
  }
  source_ = {std::max(source_.start, response.log_start_offset), std::max(source_.end, response.high_watermark)};
  const SharedBytes records = response.records.joined();
  std::vector<record::BatchView> batches;
  Result<void> done = split_batches(records, batches);
  if (done && !batches.empty()) {
    if (step_ == Step::kCompare) {
      done = co_await compare(*partition, batches);
    } else if (step_ == Step::kDownload) {
      done = co_await download(*partition, batches);
    } else if (step_ == Step::kReadMissing) {
      missing_until_ = batches.front().max_timestamp();
      step_ = Step::kCopy;
    } else {
      done = append(*partition, records, batches);
    }
  }
  if (done) co_return;
  on_error(done.error());
  // Deleting records is how a full disk gets space.
  if (partition->log().is_disk_full() && topic_.phase == MirrorPhase::kMirroring && search_ && search_->is_done() && pin()) {
    const Offset start = followed_start(*partition);
    (void)co_await partition->log().advance_start_offset(start, start, Deadline::at(context_.now() + kLocalRetryInterval));
  }
}

void PartitionCopy::on_fetched(TimestampMs requested_at, MonoTime responded_at) {
  end_seen_at_ = context_.now();
  const replication::PartitionRef partition = pin();
  if (!partition || step_ != Step::kCopy) return;
  if (partition->log_end_offset() >= source_.end) clear_error();
  confirmations_.add({source_.end, responded_at}, partition->high_watermark());
  completeness_.on_progress(partition->high_watermark(), source_.end, requested_at);
  // The source has deleted all remaining records, so no batch will show the gap. The comparison does.
  if (source_.start > partition->log_end_offset() && source_.start >= source_.end) start_over();
}

Task<Result<void>> PartitionCopy::compare(replication::Partition& partition, std::span<const record::BatchView> source) {
  const uint64_t attempt = attempt_;
  WEIR_CO_TRY(const replication::FetchedRecords read,
              co_await partition.fetch(search_->probe(), replication::Isolation::kReadUncommitted, kPartitionFetchBytes, true));
  if (attempt != attempt_ || !pin()) co_return Result<void>();
  std::vector<record::BatchView> local;
  for (const SharedBytes& slice : read.slices) WEIR_CO_CHECK(split_batches(slice, local));
  if (local.empty()) {  // the download from tiered storage has begun
    ready_at_ = context_.now() + kLocalRetryInterval;
    co_return Result<void>();
  }
  WEIR_CO_TRY(const BatchComparison comparison, compare_batches(local, source, context_.services.codecs));
  // Later fetches carry the epoch of the last batch, once that is known to be equal.
  if (source.front().next_offset() == partition.log_end_offset() && comparison.equal_end == partition.log_end_offset())
    last_source_epoch_ = epoch_at_end_of(source.front());
  search_->on_compared(comparison);
  if (search_->is_done()) finish_comparison(partition);
  co_return Result<void>();
}

bool PartitionCopy::must_copy_again(std::span<const record::BatchView> batches, Offset end) {
  const TimestampMs now = context_.wall_ms();
  if (!has_removed_records(batches, end) || !completeness_.is_overdue(delete_retention_ms(), now)) return false;
  if (!completeness_.would_repeat(now)) return true;
  may_lack_deletions_ = true;
  return false;
}

Result<void> PartitionCopy::append(replication::Partition& partition, const SharedBytes& records,
                                   std::span<const record::BatchView> batches) {
  WEIR_ASSERT(step_ == Step::kCopy && search_ && search_->is_done());
  WEIR_ASSERT(topic_.phase == MirrorPhase::kMirroring);
  const Offset end = partition.log_end_offset();
  const Offset first = batches.front().base_offset();
  const bool is_empty = partition.log_start_offset() == end;
  if (first < end && !is_empty) {
    is_suspect_ = true;
    return fail(ErrorCode::kOffsetOutOfRange, fmt::format("the copy ends at offset {}, inside a batch of the source", end));
  }
  // An empty log must begin where the first batch does. A gap is a loss only below the log start offset of the source; above it,
  // compaction has left it.
  if (first < end || (first == end && !stored_.is_attached)) {
    restart_at(first);
  } else if (first > end && source_.start > end && is_sql_log_topic(key_.topic)) {
    // The newer cycle replaces the deleted records, but only once it is complete.
    if (is_empty)
      restart_at(std::min(first, source_.start));
    else
      copy_again(partition, "the source has deleted the cycles that follow the copy");
  } else if (first > end && source_.start > end) {
    restart_at(std::min(first, source_.start), OffsetRange{end, source_.start});
  } else if (!is_empty && partition.rules().keys_required && must_copy_again(batches, end)) {
    copy_again(partition, "it was behind for delete.retention.ms and the source has compacted it");
  }
  if (step_ != Step::kCopy) return {};

  const LeaderEpoch last_epoch = epoch_at_end_of(batches.back());  // the append overwrites it
  const size_t bytes = static_cast<size_t>(batches.back().bytes().data() - records.data()) + batches.back().size_bytes();
  WEIR_CHECK(partition.append_mirrored(records.slice(0, bytes), epoch_));
  last_source_epoch_ = last_epoch;
  context_.copied_bytes += bytes;
  append_order_ = context_.copied_bytes;
  if (is_empty) completeness_.on_empty(context_.wall_ms());
  bytes_after_target_ += bytes;
  if (partition.high_watermark() >= commit_target_) {
    commit_target_ = partition.log_end_offset();
    bytes_after_target_ = 0;
  }
  clear_error();
  return {};
}

}  // namespace weir::mirror
