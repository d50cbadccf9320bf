// Replaces the log of a PartitionCopy. The new batches are staged first, so the source is not needed once the log is emptied.
#include <fmt/core.h>

#include "weir/mirror/fetch/partition_copy.h"

namespace weir::mirror {
namespace {

constexpr size_t kReplacedBytesPerStepMax = 16 << 20;  // so that followers stay in the ISR
constexpr int32_t kReplacementReadBytes = 1 << 20;
constexpr std::string_view kNoSpaceForStaging = "emptying the log first, because the disk has no space for a second copy";

}  // namespace

void PartitionCopy::begin_replacement(const replication::Partition& partition, Offset start) {
  replacement_ = std::make_shared<Replacement>(Replacement{StagedLog(context_.services.env.disk, partition.log().path(), start),
                                                           source_.end, source_leader_epoch_, context_.wall_ms()});
}

// Empties the log on all replicas. replay() fills it in the next epoch.
void PartitionCopy::commit_replacement(Offset former_end, bool is_from_source) {
  WEIR_ASSERT(replacement_ != nullptr);
  metadata::MirrorPartition state = stored_;
  state.is_attached = is_from_source;
  state.complete_at = is_from_source ? replacement_->began_at : 0;
  state.common_end = kNoOffset;
  state.former_end = former_end;
  state.truncation = {epoch_.next(), replacement_->log.start(), true};
  replacement_->epoch = epoch_.next();
  save(state);
}

void PartitionCopy::copy_again(const replication::Partition& partition, std::string_view reason) {
  warn(fmt::format("copying the partition again, because {}", reason));
  may_lack_deletions_ = false;
  begin_replacement(partition, source_.start);
  start_over();
  step_ = Step::kDownload;
  // There is nothing to keep, or nothing to stage.
  if (partition.log_start_offset() == partition.log_end_offset() || source_.start == source_.end)
    commit_replacement(source_.end, true);
}

// Within one leader epoch, the source cannot have diverged from the staged batches.
bool PartitionCopy::can_resume_download() const {
  return replacement_ != nullptr && replacement_->source_epoch == source_leader_epoch_ &&
         source_.start <= replacement_->log.end() && source_.end >= replacement_->target &&
         context_.wall_ms() - replacement_->began_at < delete_retention_ms();
}

Task<Result<void>> PartitionCopy::download(replication::Partition& partition, std::span<const record::BatchView> batches) {
  const std::shared_ptr<Replacement> own = replacement_;
  const uint64_t attempt = attempt_;
  if (own->log.is_empty()) {
    own->began_at = context_.wall_ms();
  } else if (has_removed_records(batches, own->log.end()) && context_.wall_ms() - own->began_at >= delete_retention_ms()) {
    // The source may have removed a tombstone for a record that is already staged.
    may_lack_deletions_ = true;
  }
  const Result<void> staged = co_await own->log.append(batches);
  if (attempt != attempt_) co_return Result<void>();
  WEIR_ASSERT(step_ == Step::kDownload && replacement_ == own);
  if (staged) {
    for (const record::BatchView& batch : batches) context_.copied_bytes += batch.size_bytes();
    append_order_ = context_.copied_bytes;
    clear_error();
    if (own->log.end() < own->target) co_return staged;
  } else if (staged.error().code() == ErrorCode::kNoSpace) {
    warn(kNoSpaceForStaging);
    begin_replacement(partition, source_.start);
  } else {
    replacement_.reset();
    co_return staged;
  }
  commit_replacement(own->target, true);
  co_return Result<void>();
}

// Each replica may have compacted other records in favor of the truncated ones, so all get those of the leader.
Task<Result<void>> PartitionCopy::rewrite_common_records(replication::Partition& partition) {
  const Offset end = stored_.common_end;
  if (partition.high_watermark() < end || partition.is_under_min_isr()) co_return Result<void>();
  if (replacement_ == nullptr) begin_replacement(partition, partition.log_start_offset());
  size_t bytes = 0;
  for (Offset from = kNoOffset; from < replacement_->log.end() && replacement_->log.end() < end;) {
    if (bytes >= kReplacedBytesPerStepMax) co_return Result<void>();
    from = replacement_->log.end();
    WEIR_CO_TRY(const replication::FetchedRecords read,
                co_await partition.fetch(from, replication::Isolation::kReadUncommitted, kReplacementReadBytes, true));
    for (const SharedBytes& slice : read.slices) {
      std::vector<record::BatchView> batches;
      WEIR_CO_CHECK(split_batches(slice, batches));
      while (!batches.empty() && batches.back().next_offset() > end) batches.pop_back();
      const Result<void> staged = co_await replacement_->log.append(batches);
      bytes += slice.size();
      if (staged) continue;
      if (staged.error().code() != ErrorCode::kNoSpace) co_return staged;
      warn(kNoSpaceForStaging);
      begin_replacement(partition, partition.log_start_offset());  // which ends the outer loop too
      break;
    }
  }
  warn(fmt::format("truncating the log from offset {} to {}, and rewriting it on all replicas", partition.log_end_offset(), end));
  commit_replacement(end, false);
  co_return Result<void>();
}

Task<Result<void>> PartitionCopy::replay(replication::Partition& partition) {
  WEIR_ASSERT(is_replaying());
  if (partition.high_watermark() < partition.log_end_offset()) co_return Result<void>();
  const std::shared_ptr<Replacement> own = replacement_;
  for (size_t bytes = 0; !own->log.is_empty() && own->log.start() == partition.log_end_offset(); own->log.pop_front()) {
    if (bytes >= kReplacedBytesPerStepMax) co_return Result<void>();
    Result<SharedBytes> batches = co_await own->log.read_front();
    if (!batches) {
      replacement_.reset();
      co_return fail(batches.error());
    }
    bytes += batches->size();
    WEIR_CO_CHECK(partition.append_mirrored(std::move(*batches), epoch_));
  }
  replacement_.reset();
  completeness_.on_empty(own->began_at);
  completeness_.on_deferred(context_.wall_ms());
  clear_error();
  co_await start_flush(partition);
  co_return Result<void>();
}

}  // namespace weir::mirror
