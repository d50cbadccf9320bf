#include "weir/tier/synchronizer.h"

#include <fmt/core.h>

#include "weir/tier/log_restore.h"
#include "weir/tier/segment_source.h"

namespace weir::tier {
namespace {

using replication::PartitionRef;

constexpr Duration kSweepIntervalMax = std::chrono::hours(24);

LocalHistory history_of(const storage::Log& log) {
  return {log.start_offset(), log.local_start_offset(), log.end_offset(), log.epochs()};
}

// A snapshot continues with terms from the time of its recovery, which tells its manifests from those of its original.
int64_t first_term_of(const Bucket& bucket) { return bucket.snapshot ? bucket.snapshot->began_at : 0; }
bool is_of_original(const Bucket& bucket, const Manifest& manifest) {
  return bucket.access == BucketAccess::kHeld || manifest.term < first_term_of(bucket);
}

// Removes what is not in the history of a snapshot. Until its fork is recorded, a log can adopt the original's later records,
// except those of a later leader epoch than its own.
void truncate_at_fork(const Bucket& bucket, const replication::Partition& partition, Manifest& manifest) {
  Offset fork = manifest.end();
  if (bucket.snapshot && !bucket.is_snapshot_unrecorded) {
    const TopicFork* const topic = bucket.snapshot->find_topic(partition.topic_id());
    fork = topic != nullptr ? topic->at(partition.name().partition).offset : Offset(0);
  } else {
    for (const auto& [epoch, offset] : manifest.epochs.entries()) {
      if (epoch > partition.leader_epoch()) fork = std::min(fork, offset);
    }
  }
  fork = std::max(fork, partition.log().local_start_offset());
  manifest.truncate_to(fork);
  manifest.start = std::min(manifest.start, fork);
  manifest.leader_epoch = std::min(manifest.leader_epoch, partition.leader_epoch());
}

}  // namespace

// Returns nullopt if the partition may begin with an empty manifest.
Task<Result<std::optional<Manifest>>> Synchronizer::replace_missing_manifest(ReplicaRole role) {
  WEIR_CO_TRY(const std::vector<RemoteSegment> stored, co_await objects_.stored_segments());
  WEIR_CO_TRY(const PartitionRef partition, role.pin());
  // The last manifest of this leader is complete unless a later leader has uploaded a segment.
  const auto is_later = [&](const RemoteSegment& one) { return one.term > written_->term; };
  if (written_ != nullptr && !stored.empty() && std::ranges::none_of(stored, is_later)) {
    bucket_.env.log.warning("log {}: the manifest has disappeared from tiered storage; writing it again",
                            partition->log().path());
    co_return *written_;
  }
  // With a new manifest, those objects would be deleted as orphans.
  const auto is_beyond_log = [&](const RemoteSegment& one) { return one.base >= partition->log_end_offset(); };
  if (config_.mode != TierMode::kDelete && std::ranges::any_of(stored, is_beyond_log))
    co_return fail(ErrorCode::kNotFound, "the manifest is missing, but its segments exist; run weir tier repair");
  co_return std::nullopt;
}

// Also restarts a log that is behind the manifest.
Task<Result<Manifest>> Synchronizer::load_for_leader(ReplicaRole role) {
  WEIR_CO_TRY(std::optional<Manifest> stored, co_await objects_.load());
  if (!stored) {
    WEIR_CO_TRY(stored, co_await replace_missing_manifest(role));
  }
  if (!stored) co_return Manifest();
  // The records that a mirror has truncated must not be restored. Their objects are deleted as orphans.
  if (const metadata::MirrorTruncation& truncation = config_.truncation; stored->leader_epoch < truncation.epoch) {
    stored->truncate_to(truncation.is_full ? kNoOffset : truncation.offset);
    stored->start = std::min(stored->start, truncation.offset);
  }
  {
    WEIR_CO_TRY(const PartitionRef partition, role.pin());
    if (const Offset end = stored->end(); is_of_original(bucket_, *stored)) {
      truncate_at_fork(bucket_, *partition, *stored);
      if (stored->end() < end && !bucket_.is_read_only())
        bucket_.env.log.warning(
            "log {}: deleting the tiered records from offset {} to {}, which only the original of this snapshot had",
            partition->log().path(), stored->end(), end);
    }
    const bool is_fenced = stored->leader_epoch > partition->leader_epoch() && bucket_.access != BucketAccess::kRead;
    if (is_fenced || !is_behind(history_of(partition->log()), *stored)) co_return std::move(*stored);
  }
  observer_.on_recovery(true);
  WEIR_CO_CHECK(co_await restart_after_tier(bucket_.env, role, objects_, *stored));
  co_return std::move(*stored);
}

Task<Result<void>> Synchronizer::claim(ReplicaRole role) {
  claimed_in_.reset();
  WEIR_CO_TRY(const Manifest stored, co_await load_for_leader(role));
  WEIR_CO_TRY(PartitionRef partition, role.pin());
  Manifest manifest = shared_part(history_of(partition->log()), stored);
  manifest.topic = partition->name().topic;
  // Reading works even if the store rejects writes.
  observer_.on_manifest(std::make_shared<const Manifest>(manifest));
  if (const Offset end = std::max(manifest.end(), partition->log_start_offset()); partition->is_only_remote(end)) {
    co_return fail(
        ErrorCode::kNotFound,
        fmt::format("the manifest in {2} lacks the records from offset {0} to {1}; run weir tier repair, or if their objects "
                    "are lost, delete the records before offset {1}",
                    end.value(), partition->log().local_start_offset().value(), bucket_.store->location()));
  }
  const LeaderEpoch epoch = partition->leader_epoch();
  const std::string path = partition->log().path();
  partition = {};
  WEIR_CO_CHECK(co_await check_.usable(role.stop()));
  manifest.term = std::max(manifest.term, first_term_of(bucket_));
  WEIR_CO_CHECK(co_await objects_.claim(manifest, epoch));
  if (manifest.segments.size() < stored.segments.size() && !bucket_.is_read_only()) {
    bucket_.env.log.error(
        "log {}: deleting the tiered records from offset {} to {}, because an unclean election has replaced them", path,
        manifest.end(), stored.end());
  }
  WEIR_CO_CHECK(co_await replace_lost_markers(bucket_.env, codecs_, role, objects_, manifest));
  WEIR_CO_CHECK(role.pin());
  publish_manifest();
  observer_.on_recovery(false);
  claimed_in_ = role.stop();
  next_sweep_ = bucket_.env.executor.now();
  sweep_interval_ = std::min(config_.task_interval, kSweepIntervalMax);
  co_return Result<void>();
}

Task<Result<void>> Synchronizer::commit(ReplicaRole role, Manifest manifest) {
  WEIR_ASSERT(objects_.manifest() != nullptr);  // no write has failed since the claim
  WEIR_CO_CHECK(role.pin());
  WEIR_CO_CHECK(co_await objects_.commit(std::move(manifest)));
  WEIR_CO_CHECK(role.pin());
  publish_manifest();
  co_return Result<void>();
}

void Synchronizer::publish_manifest() {
  written_ = objects_.has_claim() && !bucket_.is_read_only() ? objects_.manifest() : nullptr;
  observer_.on_manifest(objects_.manifest());
}

Task<Result<void>> Synchronizer::expire_objects(ReplicaRole role) {
  const std::shared_ptr<const Manifest> current = objects_.manifest();
  WEIR_CO_TRY(PartitionRef partition, role.pin());
  const Offset known_start = std::min(current->start, partition->high_watermark());
  if (known_start > partition->log_start_offset())
    WEIR_CO_CHECK(co_await partition->log().advance_start_offset(known_start, known_start));
  WEIR_CO_CHECK(co_await local_.apply_retention(role, current));
  const Offset start = partition->log_start_offset();
  // Saves the start offset, so that a restart does not offer deleted objects. A full disk must not prevent their deletion.
  if (partition->log().is_tiered()) (void)co_await partition->log().set_tiered(true);
  const bool deletes_all = config_.mode == TierMode::kDelete && !current->segments.empty();
  partition = {};
  if (start <= current->start && !deletes_all) co_return Result<void>();
  Manifest manifest = *current;
  manifest.advance_start(start);
  if (deletes_all) manifest.truncate_to(kNoOffset);
  co_return co_await commit(role, std::move(manifest));
}

Task<Result<void>> Synchronizer::upload(ReplicaRole role, storage::SegmentSummary local) {
  runtime::Executor& executor = bucket_.env.executor;
  WEIR_CO_CHECK(co_await bucket_.upload_permits.acquire(executor, 1, Deadline::never(), role.stop()));
  const runtime::HeldPermit permit(bucket_.upload_permits);
  WEIR_CO_CHECK(co_await bucket_.upload_rate.admit(executor, local.size_bytes, role.stop()));
  WEIR_CO_CHECK(co_await objects_.confirm());  // a former leader would leave an orphan
  Manifest manifest = *objects_.manifest();
  SegmentSource source(executor, role,
                       {.base = manifest.end(),
                        .end = local.next_offset,
                        .largest_timestamp = local.largest_timestamp,
                        .term = manifest.term,
                        .random = bucket_.env.random.word()});
  const Result<void> uploaded = co_await objects_.upload(source.segment(), source);
  {
    WEIR_CO_TRY(const PartitionRef partition, role.pin());
    bucket_.uploads.count(uploaded.has_value(), source.segment().bytes);
    WEIR_CO_CHECK(uploaded);
    manifest.append(source.segment(), partition->log().epochs());
  }
  co_return co_await commit(role, std::move(manifest));
}

// The upload of a former leader can complete at any time, but becomes ever less likely.
Task<Result<void>> Synchronizer::collect_garbage() {
  if (bucket_.env.executor.now() >= next_sweep_) {
    WEIR_CO_CHECK(co_await objects_.find_orphans());
    sweep_interval_ = std::min(4 * sweep_interval_, kSweepIntervalMax);
    next_sweep_ = bucket_.env.executor.now() + sweep_interval_;
  }
  co_return co_await objects_.delete_some_garbage();
}

Result<void> Synchronizer::delete_local(const ReplicaRole& role, Offset end, const Manifest& manifest) {
  WEIR_TRY(const PartitionRef partition, role.pin());
  if (end == kNoOffset || bucket_.is_read_only() || (partition->is_leader() && !objects_.has_claim())) return {};
  WEIR_ASSERT(end <= manifest.end(), end, manifest.end());
  WEIR_CHECK(check_.shared());
  partition->log().advance_local_start(end);
  return {};
}

Task<Result<Synchronizer::Next>> Synchronizer::lead(ReplicaRole role) {
  WEIR_CO_CHECK(check_.configured());
  if (!objects_.has_claim() || !claimed_in_ || claimed_in_->stop_requested()) WEIR_CO_CHECK(co_await claim(role));
  WEIR_CO_CHECK(co_await expire_objects(role));
  std::optional<storage::SegmentSummary> next;
  WEIR_CO_CHECK(co_await check_.usable(role.stop()));
  if (config_.mode == TierMode::kCopy && !bucket_.is_read_only()) {
    WEIR_CO_TRY(next, co_await local_.next_upload(role, objects_.manifest()->end()));
  }
  // A full bucket accepts uploads only after deletions, and a failed deletion must not stop the uploads.
  const Result<void> collected = co_await collect_garbage();
  if (next) WEIR_CO_CHECK(co_await upload(role, *next));
  WEIR_CO_TRY(const Offset expired, co_await local_.expired_end(role, objects_.manifest().get()));
  if (expired != kNoOffset && !next) WEIR_CO_CHECK(co_await objects_.confirm());
  const Result<void> deleted = delete_local(role, expired, *objects_.manifest());
  if (next) co_return Next::kRepeat;
  WEIR_CO_CHECK(collected);
  if (objects_.has_garbage()) co_return Next::kRepeat;
  WEIR_CO_CHECK(deleted);
  // While the bucket is only temporarily read-only, the objects have yet to be deleted.
  const bool is_stored = objects_.has_claim() && (!bucket_.is_read_only() || bucket_.access == BucketAccess::kRead);
  co_return !config_.is_enabled() && is_stored && objects_.manifest()->segments.empty() ? Next::kFinish : Next::kWait;
}

Task<Result<Synchronizer::Next>> Synchronizer::follow(ReplicaRole role, FollowerNeeds needs) {
  objects_.end_claim();
  written_.reset();
  WEIR_CO_CHECK(check_.configured());
  WEIR_CO_TRY(Offset expired, co_await local_.expired_end(role, nullptr));
  if (expired == kNoOffset && !needs.manifest && !needs.restart && config_.is_enabled()) {
    WEIR_CO_CHECK(co_await check_.usable(role.stop()));
    co_return Next::kWait;
  }
  WEIR_CO_TRY(std::optional<Manifest> stored, co_await objects_.load());
  WEIR_CO_TRY(PartitionRef partition, role.pin());
  const bool is_all_local = !partition->is_only_remote(partition->log_start_offset());
  if (!config_.is_enabled() && is_all_local && (!stored || stored->segments.empty())) co_return Next::kFinish;
  if (!stored) {
    WEIR_CO_CHECK(check_.shared());
    co_return fail(ErrorCode::kNotFound, fmt::format("{} has no manifest of this partition", bucket_.store->location()));
  }
  // Until the leader has claimed the manifest, it can have records that an unclean election has replaced.
  const bool is_foreign = is_of_original(bucket_, *stored);
  if (is_foreign) truncate_at_fork(bucket_, *partition, *stored);
  const bool is_current = (stored->leader_epoch == partition->leader_epoch() && !is_foreign) || bucket_.is_borrowed();
  partition = {};
  if (needs.restart && is_current) WEIR_CO_CHECK(co_await restart_after_tier(bucket_.env, role, objects_, *stored));
  WEIR_CO_TRY(partition, role.pin());
  const auto manifest = std::make_shared<const Manifest>(shared_part(history_of(partition->log()), *stored));
  observer_.on_manifest(manifest);
  if (!is_current) co_return Next::kWait;
  partition = {};
  WEIR_CO_CHECK(co_await check_.usable(role.stop()));
  WEIR_CO_TRY(expired, co_await local_.expired_end(role, manifest.get()));
  WEIR_CO_CHECK(delete_local(role, expired, *manifest));
  co_return Next::kWait;
}

}  // namespace weir::tier
