#include "weir/cli/mirror/batch_reader.h"

#include <fmt/format.h>

#include "weir/admin/partitions.h"
#include "weir/command/client_command.h"
#include "weir/protocol/fetch.h"

namespace weir::cli {

Task<Result<const record::BatchView*>> BatchReader::peek(Offset end) {
  while (!current_ && next_ < end) {
    WEIR_CO_TRY(const std::optional<record::AnyBatch> batch, batches_.next());
    if (!batch) {
      WEIR_CO_CHECK(co_await fetch());
      continue;
    }
    if (batch->next_offset() <= next_) continue;
    if (batch->v2() == nullptr) co_return fail(ErrorCode::kUnsupportedForMessageFormat, "the records have message format 0 or 1");
    if (!batch->crc_matches())
      co_return fail(ErrorCode::kCorruptMessage,
                     fmt::format("the batch at offset {} has a wrong checksum", batch->first_offset().value()));
    next_ = batch->next_offset();
    if (batch->v2()->record_count() > 0) current_ = *batch->v2();
  }
  co_return current_ && current_->base_offset() < end ? &*current_ : nullptr;
}

Task<Result<void>> BatchReader::fetch() {
  const client::Patience patience = admin::within(cluster_, command::kCommandTimeout);
  for (int attempt = 0;; ++attempt) {
    const Result<void> fetched = co_await fetch_once(cluster_.one_attempt(patience));
    if (fetched) co_return fetched;
    const ErrorCode code = fetched.error().code();
    if (!client::is_transport_failure(code) && client::reaction_to(code) == client::Reaction::kFail) co_return fetched;
    cluster_.forget(key_.topic);
    WEIR_CO_CHECK(co_await cluster_.back_off(attempt, fetched.error(), patience));
  }
}

Task<Result<void>> BatchReader::fetch_once(client::Patience patience) {
  constexpr int16_t kLastVersionWithNames = 12;
  WEIR_CO_TRY(const client::TopicPtr topic, co_await cluster_.topic(key_.topic, patience));
  const client::Partition* const partition = topic->partition(key_.index);
  if (partition == nullptr || partition->leader == kNoBroker) co_return fail(ErrorCode::kLeaderNotAvailable);
  protocol::FetchRequest request;
  request.max_wait_ms = 500;
  request.min_bytes = 1;
  request.topics.emplace_back().topic = key_.topic;
  auto& wanted = request.topics.back().partitions.emplace_back();
  wanted.partition = key_.index;
  wanted.fetch_offset = next_;
  wanted.partition_max_bytes = 8 << 20;
  protocol::FetchResponse response;
  WEIR_CO_CHECK(co_await admin::call_broker(&cluster_, partition->leader, {request, response}, patience, kLastVersionWithNames));
  if (response.error_code != ErrorCode::kNone) co_return fail(response.error_code);
  for (auto& of_topic : response.responses) {
    for (auto& row : of_topic.partitions) {
      if (row.error_code != ErrorCode::kNone) co_return fail(row.error_code);
      bytes_ = row.records.empty() ? SharedBytes() : row.records.joined();
      batches_ = record::Batches(bytes_.view());
      for (record::Batches scan = batches_;;) {
        WEIR_CO_TRY(const std::optional<record::AnyBatch> batch, scan.next());
        if (!batch) break;
        if (batch->next_offset() > next_) co_return Result<void>();
      }
    }
  }
  // A quota, tiered storage or a new leader can delay the records.
  co_return fail(ErrorCode::kRequestTimedOut, fmt::format("the broker returned no batch at offset {}", next_.value()));
}

}  // namespace weir::cli
