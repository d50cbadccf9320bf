#include "weir/replication/follower_state.h"

#include <vector>

#include "weir/base/assert.h"
#include "weir/record/batches.h"

namespace weir::replication {
namespace {

// Stops at the first batch that cannot be parsed. The log validates the batches when it appends them.
std::vector<FetchedBatch> batches_of(ByteView records) {
  std::vector<FetchedBatch> found;
  record::Batches batches(records);
  for (;;) {
    const Result<std::optional<record::AnyBatch>> batch = batches.next();
    if (!batch || !*batch) return found;
    found.push_back({(*batch)->first_offset(), (*batch)->next_offset(), (*batch)->leader_epoch()});
  }
}

size_t bytes_of(ByteView records, size_t batches) {
  record::Batches rest(records);
  for (size_t i = 0; i < batches; ++i) (void)rest.next();
  return rest.position();
}

}  // namespace

FollowerLog FollowerState::view(Offset high_watermark) const {
  return {log_.start_offset(), log_.end_offset(),   log_.durable_end(),
          high_watermark,      log_.latest_epoch(), !is_required_ && log_.is_disk_full()};
}

LogChange FollowerState::begin(Offset high_watermark) const {
  WEIR_ASSERT(!is_initialized_, epoch_);
  return plan_.begin(view(high_watermark));
}

std::optional<FetchPosition> FollowerState::next_fetch(Offset high_watermark) const {
  if (!is_initialized_) return std::nullopt;
  // The fetch offset acknowledges the records below it, and unwritten records would not survive a crash of this process.
  if (log_.written_end() < log_.end_offset() || log_.latest_epoch() > epoch_) return std::nullopt;
  return plan_.next(view(high_watermark), log_.options().flush_on_ack, executor_.now());
}

LogUpdate FollowerState::handle_response(const FetchPosition& requested, const LeaderResponse& response, Offset high_watermark) {
  const SharedBytes records = response.records.joined();
  FetchOutcome outcome{.error = response.error,
                       .diverging = {},
                       .batches = batches_of(records),
                       .log_start = response.log_start,
                       .log_end = response.log_end,
                       .high_watermark = response.high_watermark};
  if (response.diverging) outcome.diverging = {*response.diverging, log_.end_offset_for_epoch(response.diverging->leader_epoch)};
  const LogChange change = plan_.handle_response(requested, outcome, view(high_watermark), executor_.now());
  WEIR_ASSERT(change.append <= outcome.batches.size(), change.append, outcome.batches.size());
  return {change, change.append > 0 ? records.slice(0, bytes_of(records, change.append)) : SharedBytes(), response.checksums};
}

void FollowerState::on_update_failed(const FetchPosition& requested, ErrorCode error, Offset high_watermark) {
  (void)plan_.handle_response(requested, {.error = error}, view(high_watermark), executor_.now());
}

}  // namespace weir::replication
