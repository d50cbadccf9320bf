#include "weir/tier/log_restore.h"

#include "weir/record/control.h"
#include "weir/storage/producer_state.h"

namespace weir::tier {
namespace {

std::vector<storage::ProducerInfo> producers_without_marker(const storage::Log& log) {
  if (log.local_start_offset() == log.start_offset() || log.options().is_mirrored) return {};
  std::vector<storage::ProducerInfo> producers = log.producers();
  std::erase_if(producers, [&](const storage::ProducerInfo& producer) {
    return producer.transaction_start == kNoOffset || producer.transaction_start >= log.local_start_offset();
  });
  return producers;
}

// A cluster that has returned to a snapshot assigns the producer IDs of its later records again. Only an upload of the current
// leader is known to have that leader's producers.
Result<Bytes> trusted_producers(Bytes snapshot, const Manifest& manifest, bool is_leader) {
  if (manifest.segments.empty() || (!is_leader && manifest.segments.back().term == manifest.term)) return snapshot;
  storage::ProducerState producers;
  WEIR_CHECK(producers.load(snapshot, manifest.end()));
  producers.forget_sequences();
  return producers.snapshot();
}

}  // namespace

Task<Result<void>> restart_after_tier(runtime::Environment& env, ReplicaRole role, PartitionObjects& objects,
                                      const Manifest& manifest) {
  Result<SegmentFooter> footer = SegmentFooter{{}, {}, storage::ProducerState().snapshot()};
  storage::TieredHistory history{manifest.start, manifest.end(), manifest.epochs, footer->producers};
  if (!manifest.segments.empty()) footer = co_await objects.load_footer(manifest.segments.back());
  WEIR_CO_TRY(const replication::PartitionRef partition, role.pin());
  const storage::Log& log = partition->log();
  if (partition->is_truncating() || log.end_offset() >= manifest.end()) co_return Result<void>();
  if (footer) {
    WEIR_CO_TRY(history.producers, trusted_producers(std::move(footer->producers), manifest, partition->is_leader()));
  } else {
    // A follower can wait for the next upload, but a leader would stay unavailable.
    const ErrorCode code = footer.error().code();
    if (!partition->is_leader() || (code != ErrorCode::kNotFound && code != ErrorCode::kMalformedFile))
      co_return fail(footer.error());
    env.log.error("log {}: continuing without the producer state: {}", log.path(), footer.error().describe());
  }
  history.start = std::max(history.start, log.start_offset());
  if (partition->is_leader()) {
    env.log.warning("log {} ends at offset {}; continuing after the tiered records at offset {}, without any later ones",
                    log.path(), log.end_offset(), history.end);
  } else {
    env.log.info("log {}: replicating from offset {}, after the tiered records", log.path(), history.end);
  }
  co_return co_await partition->restart_after(std::move(history));
}

bool has_lost_markers(const storage::Log& log) { return !producers_without_marker(log).empty(); }

Task<Result<void>> replace_lost_markers(runtime::Environment& env, codec::Codecs& codecs, ReplicaRole role,
                                        PartitionObjects& objects, const Manifest& manifest) {
  WEIR_CO_TRY(replication::PartitionRef partition, role.pin());
  if (!has_lost_markers(partition->log()) || manifest.segments.empty()) co_return Result<void>();
  partition = {};
  // The transactions are open at the end of the log, so they overlap the last object.
  WEIR_CO_TRY(const SegmentFooter footer, co_await objects.load_footer(manifest.segments.back()));
  WEIR_CO_TRY(partition, role.pin());
  storage::Log& log = partition->log();
  for (const storage::ProducerInfo& producer : producers_without_marker(log)) {
    const bool was_aborted = std::ranges::any_of(footer.aborted, [&](const storage::AbortedTransaction& one) {
      return one.producer_id == producer.producer_id && one.last_offset >= producer.transaction_start;
    });
    const record::MarkerBatch marker{.type = was_aborted ? record::ControlType::kAbort : record::ControlType::kCommit,
                                     .producer_id = producer.producer_id,
                                     .producer_epoch = producer.producer_epoch,
                                     .marker = {.coordinator_epoch = std::max(producer.coordinator_epoch, 0)},
                                     .timestamp = env.clock.wall_ms()};
    WEIR_CO_TRY(const Bytes batch, record::build_marker_batch(marker, codecs));
    WEIR_CO_CHECK(log.append(SharedBytes::copy_of(batch),
                             {partition->leader_epoch(), marker.timestamp, storage::AppendOrigin::kCoordinator}));
    env.log.warning("log {}: replaced the lost {} marker of the transaction at offset {}, which may lack its last records",
                    log.path(), was_aborted ? "abort" : "commit", producer.transaction_start);
  }
  co_return Result<void>();
}

}  // namespace weir::tier
