#include "weir/replication/mirror_truncation.h"

#include <algorithm>

#include "weir/protocol/weir/mirror_state.h"

namespace weir::replication {
namespace {

Task<void> run_mirror_truncation(runtime::Environment& environment, storage::LogManager& logs, const storage::Log& log,
                                 Task<Result<void>> truncation) {
  const Offset start = log.start_offset();
  Result<void> done = co_await std::move(truncation);
  // After a crash, a higher checkpoint would hide the new records.
  if (done && log.start_offset() < start) done = co_await logs.save_start_offsets();
  if (!done) environment.log.error("cannot truncate the mirrored log {}: {}", log.path(), done.error().describe());
}

}  // namespace

metadata::MirrorTruncation mirror_truncation_of(const metadata::MetadataImage& image, const MirrorTopic& topic, PartitionId id) {
  return metadata::find_mirror_partition(image, topic.mirror_id, id.topic_id, id.index).truncation;
}

bool has_truncated_records(const storage::Log& log, const metadata::MirrorTruncation& truncation) {
  const Offset first = truncation.is_full ? log.start_offset() : std::max(log.start_offset(), truncation.offset);
  // A gap at `first` counts as part of the preceding epoch, so the last record decides.
  return first < log.end_offset() && log.epoch_at(log.end_offset().prev()) < truncation.epoch;
}

Task<void> apply_mirror_truncation(runtime::Environment& environment, storage::LogManager& logs, Partition& partition,
                                   metadata::MirrorTruncation truncation) {
  if (std::max(partition.leader_epoch(), partition.log().latest_epoch()) >= truncation.epoch) co_return;
  co_await run_mirror_truncation(environment, logs, partition.log(),
                                 partition.truncate_mirrored(truncation.offset, truncation.is_full));
}

Task<void> apply_mirror_truncation(runtime::Environment& environment, storage::LogManager& logs, storage::Log& log,
                                   metadata::MirrorTruncation truncation) {
  const bool is_below = truncation.is_full && log.end_offset() < truncation.offset;
  if (!is_below && !has_truncated_records(log, truncation)) co_return;
  Task<Result<void>> work =
      truncation.is_full ? log.truncate_fully_and_start_at(truncation.offset) : log.truncate_to(truncation.offset);
  co_await run_mirror_truncation(environment, logs, log, std::move(work));
  log.note_high_watermark(std::clamp(log.noted_high_watermark(), log.local_start_offset(), log.end_offset()));
}

}  // namespace weir::replication
