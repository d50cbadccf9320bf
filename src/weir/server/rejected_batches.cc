#include "weir/server/rejected_batches.h"

#include <functional>
#include <optional>

#include "weir/record/batch.h"
#include "weir/record/sequence.h"

namespace weir::server {
namespace {

// An entry remains if the producer continues at another leader.
constexpr size_t kRejectedBatchesMax = 4096;

std::optional<record::BatchHeader> idempotent_header(ByteView records) {
  if (records.size() < record::kHeaderBytes) return std::nullopt;
  const record::BatchHeader header = record::BatchHeader::unchecked(records);
  if (header.magic() != record::kMagicV2 || !header.has_producer_id() || header.is_transactional()) return std::nullopt;
  return header;
}

}  // namespace

RejectedBatches::Key RejectedBatches::key_of(const Target& target, ProducerId producer) {
  return {producer, target.index, target.topic_id, std::hash<std::string_view>()(target.topic)};
}

Result<void> RejectedBatches::check(const Target& target, ByteView records) const {
  if (latest_.empty()) return {};
  const std::optional<record::BatchHeader> batch = idempotent_header(records);
  if (!batch) return {};
  const auto found = latest_.find(key_of(target, batch->producer_id()));
  if (found == latest_.end()) return {};
  const Rejection& rejection = found->second;
  if (rejection.epoch != batch->producer_epoch() || rejection.next_sequence != batch->base_sequence()) return {};
  return fail(rejection.error, "the previous batch of this producer was rejected");
}

void RejectedBatches::note(const Target& target, ByteView records, ErrorCode outcome) {
  if (outcome == ErrorCode::kNone && latest_.empty()) return;
  const std::optional<record::BatchHeader> batch = idempotent_header(records);
  if (!batch) return;
  const Key key = key_of(target, batch->producer_id());
  latest_.erase(key);
  // librdkafka does not retry after CORRUPT_MESSAGE.
  if (!is_retriable(outcome) || outcome == ErrorCode::kCorruptMessage || batch->last_offset_delta() < 0) return;
  if (latest_.size() == kRejectedBatchesMax) latest_.clear();
  const int32_t next_sequence = record::sequence_after(batch->base_sequence(), int64_t{batch->last_offset_delta()} + 1);
  latest_.emplace(key, Rejection{batch->producer_epoch(), next_sequence, outcome});
}

}  // namespace weir::server
