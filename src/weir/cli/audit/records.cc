#include "weir/cli/audit/records.h"

#include "weir/base/internal_topics.h"

namespace weir::cli {

using runtime::Task;

namespace {

constexpr PartitionIndex kOnly{0};
constexpr Duration kPollTimeout = 500ms;  // an empty poll still updates the position

}  // namespace

Task<Result<void>> read_audit(command::ClientContext* context, client::Start start, bool follow,
                              std::function<void(Offset, std::string_view)> on_record) {
  const std::string topic(kAuditTopic);
  const auto found = co_await context->cluster.topic(topic, context->patience());
  if (!found && found.error().code() == ErrorCode::kUnknownTopicOrPartition) {
    co_return fail(ErrorCode::kUnknownTopicOrPartition,
                   "the audit log does not exist or you lack permission to read it; it requires authentication to be enabled "
                   "(see docs/security.md)");
  }
  if (!found) co_return fail(found.error());
  WEIR_CO_TRY(const auto ends, co_await context->admin.list_offsets(topic, {kOnly}, client::kLatest, context->patience()));
  const Offset end = ends.empty() ? Offset(0) : ends.front().offset;
  client::Consumer consumer(context->cluster, {.reset = client::Start::Kind::kBeginning});
  consumer.assign(topic, kOnly, start);
  Result<void> outcome;
  while (!context->stop.stop_requested()) {
    const std::optional<Offset> at = consumer.position(topic, kOnly);
    if (!follow && (end == Offset(0) || (at && *at >= end))) break;
    auto batch = co_await consumer.poll({Deadline::at(context->env.executor.now() + kPollTimeout), context->stop});
    if (!batch) {
      if (!context->stop.stop_requested()) outcome = fail(batch.error());
      break;
    }
    if (!*batch) continue;
    for (const record::Record& record : (*batch)->records) {
      if (record.value && (follow || record.offset < end)) on_record(record.offset, as_text(*record.value));
    }
  }
  co_await consumer.close();
  co_return outcome;
}

}  // namespace weir::cli
