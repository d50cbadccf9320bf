#include "weir/mirror/fetch/partition_copy.h"

#include <cstdlib>

#include <fmt/core.h>

#include "weir/base/backoff.h"
#include "weir/base/weir_topics.h"
#include "weir/mirror/reserved_ids.h"
#include "weir/record/builder.h"
#include "weir/record/control.h"
#include "weir/registry/failover.h"
#include "weir/replication/mirror_truncation.h"

namespace weir::mirror {
namespace {

constexpr size_t kUncommittedBytesMax = 16 << 20;  // so that followers stay in the ISR
constexpr int kSilentCopyFailuresMax = 4;
constexpr Backoff kCopyBackoff{.first = 100ms, .max = 2s};
constexpr Duration kCopyErrorLogInterval = 10s;
constexpr Duration kStartOffsetTimeout = 100ms;
constexpr Duration kSourceEndSaveInterval = 60s;
constexpr int64_t kCompletenessIntervalMsMin = 600'000;

// These are normal during an election, after retention or after a deletion, and are reported only if they persist.
bool is_routine_source_error(ErrorCode code) {
  using enum ErrorCode;
  return code == kNotLeaderOrFollower || code == kLeaderNotAvailable || code == kFencedLeaderEpoch ||
         code == kUnknownLeaderEpoch || code == kOffsetNotAvailable || code == kOffsetOutOfRange || code == kConnectionClosed ||
         code == kUnknownTopicId || code == kUnknownTopicOrPartition;
}

bool is_lasting_source_error(ErrorCode code) {
  using enum ErrorCode;
  return code == kInconsistentClusterId || code == kInconsistentTopicId || code == kUnsupportedForMessageFormat;
}

std::string describe_lost_range(const metadata::MirrorPartition& state) {
  return fmt::format("the source deleted offsets {} to {} before they were copied ({} offsets lost in total)", state.lost_start,
                     state.lost_end.prev(), state.lost_offsets);
}

}  // namespace

PartitionCopy::PartitionCopy(FetchContext& context, MirrorTopic topic, replication::PartitionId id, LeaderEpoch epoch,
                             const PartitionCopy* previous)
    : context_(context),
      topic_(std::move(topic)),
      id_(id),
      key_{topic_.name, id.index},
      epoch_(epoch),
      stored_(metadata::find_mirror_partition(*context.image, topic_.mirror_id, id.topic_id, id.index)),
      completeness_(stored_.complete_at),
      source_{kNoOffset, stored_.source_end} {
  if (previous == nullptr) return;
  source_.end = previous->source_.end;
  may_lack_deletions_ = previous->may_lack_deletions_;
  // Only the truncation that was stored for these batches has made room for them.
  if (previous->is_replaying() && previous->replacement_->epoch == stored_.truncation.epoch)
    replacement_ = previous->replacement_;
  if (topic_.phase == MirrorPhase::kStopping) source_.start = previous->source_.start;  // for the final warning
}

replication::PartitionRef PartitionCopy::pin() const {
  replication::PartitionRef partition = context_.services.partitions.find(id_.topic_id, id_.index);
  if (!partition || !partition->check_leader(epoch_) || partition->mirror() == nullptr) return {};
  return partition;
}

void PartitionCopy::warn(std::string_view text) const {
  context_.services.env.log.warning("mirror {}: {}-{}: {}", topic_.mirror, key_.topic, key_.index, text);
}

int64_t PartitionCopy::delete_retention_ms() const {
  const metadata::MetadataImage& image = *context_.image;
  return metadata::effective_topic_number({image, context_.services.config, context_.services.self},
                                          image.topic_config(key_.topic), "delete.retention.ms");
}

bool PartitionCopy::lacks_start(const replication::Partition& partition) const {
  return source_.start != kNoOffset && source_.start < partition.log_start_offset();
}

// Decided continuously, because the source's retention options arrive after the comparison.
bool PartitionCopy::must_restore_start(const replication::Partition& partition) const {
  if (!missing_until_ || !lacks_start(partition)) return false;
  const storage::Log& log = partition.log();
  const metadata::ConfigContext local{*context_.image, context_.services.config, context_.services.self};
  const auto& config = context_.image->topic_config(key_.topic);
  const std::string* const policy = config.find("cleanup.policy");
  if (policy == nullptr) return false;  // the synchronization always sets it
  const RetentionLimits limits{metadata::effective_topic_number(local, config, "retention.ms"),
                               metadata::effective_topic_number(local, config, "retention.bytes")};
  const int64_t bytes = log.local_start_offset() > log.start_offset() ? INT64_MAX : log.size_bytes();  // unknown if tiered
  return !policy->contains("delete") || !is_past_retention(limits, *missing_until_, bytes, context_.wall_ms());
}

// A chain is trimmed only to a complete cycle, so that cycle ends before any end offset that the source has had since.
Offset PartitionCopy::followed_start(const replication::Partition& partition) {
  if (!is_sql_log_topic(key_.topic)) return std::min(source_.start, partition.high_watermark());
  if (next_trim_.start <= partition.log_start_offset()) next_trim_ = source_;
  return partition.high_watermark() >= next_trim_.end ? next_trim_.start : partition.log_start_offset();
}

void PartitionCopy::reload() {
  stored_ = metadata::find_mirror_partition(*context_.image, topic_.mirror_id, id_.topic_id, id_.index);
  if (unsaved_ != stored_) return;
  unsaved_.reset();
  if (!has_saved_after_error_ || !uses_source()) clear_error();
}

void PartitionCopy::save(metadata::MirrorPartition state) {
  // The comparison of an attached topic discards the earlier state.
  WEIR_ASSERT(
      state.truncation == stored_.truncation || state.truncation.epoch == epoch_.next() || topic_.phase == MirrorPhase::kAttached,
      state.truncation.epoch, epoch_);
  state.saved_in = epoch_;
  state.source_end = source_.end;
  if (state != stored_) unsaved_ = state;
  start_over();
}

std::optional<metadata::MirrorPartitionUpdate> PartitionCopy::unsaved() const {
  if (!unsaved_) return std::nullopt;
  return metadata::MirrorPartitionUpdate{id_.topic_id, id_.index, epoch_, unsaved_->encode(),
                                         unsaved_->truncation.epoch > epoch_};
}

void PartitionCopy::restart_at(Offset offset, std::optional<OffsetRange> lost) {
  metadata::MirrorPartition state = stored_;
  state.is_attached = true;
  state.complete_at = context_.wall_ms();
  state.truncation = {epoch_.next(), offset, true};
  if (lost && stored_.is_attached) {  // nothing counts as lost before the copy has begun
    state.lost_start = lost->start;
    state.lost_end = lost->end;
    state.lost_offsets += lost->end - lost->start;
    warn(describe_lost_range(state));
  }
  save(state);
}

void PartitionCopy::truncate_to_common_end(const replication::Partition& partition) {
  WEIR_ASSERT(topic_.phase == MirrorPhase::kTruncating && has_diverged(), stored_.common_end);
  warn(fmt::format("truncating the log from offset {} to {}", partition.log_end_offset(), stored_.common_end));
  metadata::MirrorPartition state = stored_;
  const bool is_full = state.common_end < partition.log_start_offset();
  // On any replica, compaction may have removed earlier records in favor of the truncated ones.
  state.is_attached = state.common_end > partition.log_start_offset() && !partition.rules().keys_required;
  state.complete_at = 0;
  state.former_end = state.common_end;
  state.truncation = {epoch_.next(), std::exchange(state.common_end, kNoOffset), is_full};
  save(state);
}

Result<void> PartitionCopy::abort_transactions(replication::Partition& partition) {
  WEIR_ASSERT(topic_.phase == MirrorPhase::kStopping);
  for (const storage::ProducerInfo& producer : partition.log().producers()) {
    if (producer.transaction_start == kNoOffset) continue;
    const record::MarkerBatch marker{.type = record::ControlType::kAbort,
                                     .producer_id = producer.producer_id,
                                     .producer_epoch = producer.producer_epoch,
                                     .marker = {.coordinator_epoch = std::max(producer.coordinator_epoch, 0)},
                                     .timestamp = context_.wall_ms()};
    WEIR_TRY(Bytes batch, record::build_marker_batch(marker, context_.services.codecs));
    record::set_base_offset(batch, partition.log_end_offset());
    WEIR_CHECK(partition.append_mirrored(SharedBytes::copy_of(batch), epoch_, true));
    warn(fmt::format("aborted the open transaction of producer {} at offset {}", producer.producer_id,
                     producer.transaction_start));
  }
  clear_error();
  return {};
}

int32_t PartitionCopy::pending_reserved_id() const {
  const int32_t last = key_.topic == registry::kSchemasTopic ? find_last_reserved_id(*context_.image, topic_.mirror_id) : 0;
  return last > reserved_id_ ? last : 0;
}

// The next leader appends the same record again.
Result<void> PartitionCopy::reserve_schema_ids(replication::Partition& partition) {
  const int32_t last = pending_reserved_id();
  if (last == 0) return {};
  const registry::SchemasRecord reserved = registry::reserved_ids_record(last);
  record::BatchOptions options;
  options.base_offset = partition.log_end_offset();
  record::BatchBuilder builder(options);
  builder.add(context_.wall_ms(), as_bytes(reserved.key), as_bytes(*reserved.value));
  WEIR_TRY(const Bytes batch, std::move(builder).build(context_.services.codecs));
  WEIR_CHECK(partition.append_mirrored(SharedBytes::copy_of(batch), epoch_, true));
  reserved_id_ = last;
  return {};
}

// Copying continues meanwhile, because an older time is safe.
void PartitionCopy::save_completeness() {
  const int64_t unsaved_ms = completeness_.complete_at() - stored_.complete_at;  // negative after a step of the clock
  // Each save is a metadata record, so it waits until the stored time is old enough to matter.
  if (std::abs(unsaved_ms) < kCompletenessIntervalMsMin || (unsaved_ms > 0 && unsaved_ms < delete_retention_ms() / 4)) return;
  unsaved_ = stored_;
  unsaved_->complete_at = completeness_.complete_at();
}

void PartitionCopy::save_source_end(bool is_due) {
  if (unsaved_ || topic_.phase != MirrorPhase::kMirroring || source_.end == stored_.source_end) return;
  // The first error saves it at once, because the source may be gone and the next leader must still report the lag.
  if (!(error_ && !has_saved_after_error_) && !(is_due && context_.now() >= next_end_save_)) return;
  const replication::PartitionRef partition = pin();
  if (!partition || std::max(source_.end, stored_.source_end) <= partition->log_end_offset()) return;
  next_end_save_ = context_.now() + kSourceEndSaveInterval;
  has_saved_after_error_ = error_.has_value();
  unsaved_ = stored_;
  unsaved_->source_end = source_.end;
}

Task<bool> PartitionCopy::maintain() {
  const replication::PartitionRef partition = pin();
  if (!partition || unsaved_ || topic_.phase == MirrorPhase::kAttached) co_return false;
  Result<void> done;
  if (replication::has_truncated_records(partition->log(), stored_.truncation)) {
    if (partition->log().written_end() < partition->log_end_offset()) co_return false;  // it would fail again
    metadata::MirrorPartition state = stored_;
    state.truncation.epoch = epoch_.next();
    if (is_replaying()) replacement_->epoch = epoch_.next();
    save(state);
  } else if (is_replaying()) {
    done = co_await replay(*partition);
  } else if (topic_.phase == MirrorPhase::kTruncating && has_diverged()) {
    const metadata::Partition* const assigned = context_.image->partition(id_.topic_id, id_.index);
    // Only compaction can have made the replicas differ below the common end.
    if (partition->rules().keys_required && assigned != nullptr && assigned->replicas.size() > 1 &&
        stored_.common_end > partition->log_start_offset())
      done = co_await rewrite_common_records(*partition);
    else
      truncate_to_common_end(*partition);
  } else if (topic_.phase == MirrorPhase::kStopping) {
    done = abort_transactions(*partition);
    if (done) done = reserve_schema_ids(*partition);
    co_await start_flush(*partition);  // nothing can be fetched again after the promotion
  }
  if (!done) on_error(done.error());
  if (step_ != Step::kCopy) co_return false;
  if (is_held(*partition)) {
    start_over();
    co_return false;
  }
  if (must_restore_start(*partition)) {
    copy_again(*partition,
               fmt::format("only the source has offsets {} to {}", source_.start, partition->log_start_offset().prev()));
    co_return false;
  }
  if (partition->rules().keys_required) save_completeness();
  const Offset start = followed_start(*partition);
  if (start <= partition->log_start_offset()) co_return false;
  const Result<void> moved =
      co_await partition->log().advance_start_offset(start, start, Deadline::at(context_.now() + kStartOffsetTimeout));
  co_return moved.has_value();
}

bool PartitionCopy::uses_source() const {
  return topic_.phase == MirrorPhase::kAttached ? !is_compared() : topic_.phase == MirrorPhase::kMirroring && !has_diverged();
}

bool PartitionCopy::is_held(const replication::Partition& partition) const {
  return topic_.phase == MirrorPhase::kMirroring && (context_.definition.is_paused || partition.is_under_min_isr());
}

PartitionCopy::Need PartitionCopy::need() const {
  if (!uses_source()) return Need::kNothing;
  if (context_.now() < ready_at_) return Need::kTime;
  if (source_leader_ == kNoBroker) return Need::kLeader;
  const replication::PartitionRef partition = pin();
  // A comparison depends on the stored state. Copying does not, because it saves only times and the end of the source.
  if (!partition || is_replaying() || (unsaved_ && step_ != Step::kCopy)) return Need::kTime;
  if (step_ == Step::kLocate) return Need::kOffsets;
  const bool is_ahead = bytes_after_target_ > kUncommittedBytesMax && partition->high_watermark() < commit_target_;
  return is_ahead ? Need::kTime : Need::kFetch;
}

void PartitionCopy::start_over() {
  step_ = Step::kLocate;
  ++attempt_;
}

void PartitionCopy::set_source_leader(BrokerId leader, LeaderEpoch epoch) {
  if (leader == source_leader_ && epoch == source_leader_epoch_) return;
  source_leader_ = leader;
  source_leader_epoch_ = epoch;
  start_over();
}

void PartitionCopy::clear_error() {
  failures_ = 0;
  has_saved_after_error_ = false;
  error_.reset();
}

// The next Metadata response checks the IDs of the cluster and the topic again.
void PartitionCopy::on_error(const Error& error) {
  start_over();
  source_leader_ = kNoBroker;
  failures_ = std::min(failures_ + 1, 2 * kSilentCopyFailuresMax);
  ready_at_ = context_.now() + kCopyBackoff.after(failures_);
  if (is_routine_source_error(error.code()) && failures_ <= kSilentCopyFailuresMax) return;
  ++context_.errors;
  if (error_ != error && context_.now() >= context_.next_error_log) {
    context_.next_error_log = context_.now() + kCopyErrorLogInterval;
    warn(error.describe());
  }
  error_ = error;
}

void PartitionCopy::on_source_absent() {
  if (topic_.phase == MirrorPhase::kAttached)
    return on_error({ErrorCode::kInconsistentTopicId, "the source has deleted the topic"});
  start_over();
  source_leader_ = kNoBroker;
  ready_at_ = context_.now() + kCopyBackoff.max;
  if (!is_replaying()) replacement_.reset();
  if (const replication::PartitionRef partition = pin()) source_ = {kNoOffset, partition->log_end_offset()};
  clear_error();
}

Task<void> PartitionCopy::wait_written(Deadline deadline) {
  if (const replication::PartitionRef partition = pin())
    (void)co_await partition->log().written(partition->log_end_offset(), deadline);
}

Task<void> PartitionCopy::start_flush(replication::Partition& partition) {
  (void)co_await partition.log().durable(partition.log_end_offset(), Deadline::at(context_.now() + 1ms));
}

bool PartitionCopy::is_ready(const replication::Partition& partition) const {
  const Offset end = partition.log_end_offset();
  // The phase must not change while a change of the log is pending or not replicated.
  if (unsaved_ || replacement_ != nullptr || partition.high_watermark() < end ||
      replication::has_truncated_records(partition.log(), stored_.truncation))
    return false;
  if (topic_.phase == MirrorPhase::kAttached) return is_compared();
  if (topic_.phase == MirrorPhase::kTruncating) return !has_diverged();
  // The last stable offset does not show a transaction whose records are all deleted.
  const auto is_open = [](const storage::ProducerInfo& producer) { return producer.transaction_start != kNoOffset; };
  if (std::ranges::any_of(partition.log().producers(), is_open)) return false;
  if (topic_.phase == MirrorPhase::kStopping) return partition.log().durable_end() >= end && pending_reserved_id() == 0;
  return step_ == Step::kCopy && !error_ && partition.log_start_offset() >= source_.start && !must_restore_start(partition);
}

std::string PartitionCopy::warning(const replication::Partition& partition) const {
  const bool is_final = topic_.phase == MirrorPhase::kStopping;
  std::string text;
  const auto add = [&](std::string_view one) { text.append(text.empty() ? "" : "; ").append(one); };
  if (stored_.lost_offsets > 0) add(describe_lost_range(stored_));
  if (may_lack_deletions_)
    add("the first copy took longer than delete.retention.ms, so it may have records that the source has deleted since");
  if (awaits_new_copy()) {
    add(is_final ? "the truncated log was not copied again, so it may lack earlier records"
                 : "the truncated log may lack earlier records until it is copied again");
  } else if (partition.high_watermark() < stored_.former_end) {
    add(fmt::format("the log was emptied to be copied again, and {} offsets {} to {}", is_final ? "lacks" : "still lacks",
                    partition.high_watermark(), stored_.former_end.prev()));
  } else if (lacks_start(partition)) {
    const bool is_expired = missing_until_ && !must_restore_start(partition);
    add(fmt::format("only the source has offsets {} to {}{}", source_.start, partition.log_start_offset().prev(),
                    is_expired ? "; they are not copied, because they are past the topic's retention" : ""));
  } else if (replacement_ != nullptr && !is_replaying()) {
    add("it is being copied again, and keeps its records until the new copy is complete");
  }
  return text;
}

admin::MirrorPartitionStatus PartitionCopy::status() const {
  admin::MirrorPartitionStatus status{.partition = id_.index, .leader = context_.services.self, .source_end = source_.end};
  const replication::PartitionRef partition = context_.services.partitions.find(id_.topic_id, id_.index);
  if (!partition || partition->is_retired()) {
    status.error = "the local log is not available";
    return status;
  }
  status.local_end = partition->high_watermark();
  status.warning = warning(*partition);
  if (topic_.phase == MirrorPhase::kMirroring && !has_diverged()) {
    // Until the source has responded, its end is the stored one, which the copy may have passed.
    if (source_.start == kNoOffset && source_.end != kNoOffset) status.source_end = std::max(source_.end, status.local_end);
    const Confirmations::End confirmed = confirmations_.reached(status.local_end);
    status.confirmed_end = confirmed.offset;
    status.confirmed_age_ms = (context_.now() - confirmed.at) / 1ms;
    if (awaits_new_copy() || is_replaying()) status.local_end = kNoOffset;  // the lag is unknown, not 0
  }
  if (topic_.phase == MirrorPhase::kTruncating && stored_.truncation.epoch > topic_.phase_epoch)
    status.common_end = stored_.former_end;
  const Result<void> leads = partition->check_leader(epoch_);
  status.is_ready = leads && is_ready(*partition);
  if (topic_.phase == MirrorPhase::kAttached && is_compared())
    status.common_end = has_diverged() ? stored_.common_end : partition->log_end_offset();
  if (topic_.phase == MirrorPhase::kMirroring && has_diverged()) {
    status.common_end = stored_.common_end;
    status.is_failed = true;
    status.error = fmt::format(
        "the source has diverged from the copy at offset {}; promote the copy with --force, or remove its later "
        "records with weir mirror create --replace --truncate",
        stored_.common_end);
  } else if (!leads) {
    status.error = leads.error().message();
  } else if (partition->is_under_min_isr() && (!status.is_ready || topic_.phase == MirrorPhase::kMirroring)) {
    status.error = "waiting for the local partition to have min.insync.replicas replicas in sync";
  } else if (error_) {
    status.is_failed = is_lasting_source_error(error_->code());
    status.error = error_->message().empty() ? error_->describe() : error_->message();
  }
  return status;
}

}  // namespace weir::mirror
