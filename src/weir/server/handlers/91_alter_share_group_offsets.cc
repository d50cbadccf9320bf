// AlterShareGroupOffsets 0: sets the start offsets of an empty share group and discards its delivery state. A group that does
// not exist is created.
//
// Errors: NON_EMPTY_GROUP, GROUP_ID_NOT_FOUND (a group of another type); UNKNOWN_TOPIC_OR_PARTITION for a partition.
#include "weir/coordinator/group_coordinator.h"
#include "weir/coordinator/share/persister.h"
#include "weir/protocol/alter_share_group_offsets.h"
#include "weir/server/error_message.h"
#include "weir/server/handlers/handlers.h"
#include "weir/server/share_request.h"

namespace weir::server {
namespace {

using protocol::AlterShareGroupOffsetsResponse;
using ShareAlteredRow = AlterShareGroupOffsetsResponse::AlterShareGroupOffsetsResponsePartition;

constexpr Duration kAlterOffsetsTimeout = 10s;

// Bumps the state epoch, which fences a leader that still uses the old state.
Task<void> alter_one(HandlerContext* context, coordinator::share::ShareKey key, Offset start, ShareAlteredRow* row) {
  const rpc::Patience patience{Deadline::at(context->now() + kAlterOffsetsTimeout), context->request().stop};
  coordinator::share::Persister& persister = context->services().persister;
  const auto known = co_await persister.summary(key, patience);
  const Result<void> done =
      known ? co_await persister.initialize(key, known->state_epoch + 1, start, patience) : fail(known.error());
  if (!done) set_error(*row, done.error());
}

}  // namespace

Task<AlterShareGroupOffsetsResponse> alter_share_group_offsets(HandlerContext& context,
                                                               const protocol::AlterShareGroupOffsetsRequest& request) {
  AlterShareGroupOffsetsResponse response;
  const Result<void> may = check_empty_share_group(context, request.group_id, /*may_be_new=*/true);
  if (!may) co_return error_response<AlterShareGroupOffsetsResponse>(may.error());
  coordinator::modern::Partitions altered;
  runtime::TaskGroup asking(context.executor());
  response.responses.reserve(request.topics.size());
  for (const auto& topic : request.topics) {
    auto& result = response.responses.emplace_back();
    result.topic_name = topic.topic_name;
    const metadata::Topic* const known = context.image().topic(topic.topic_name);
    if (known != nullptr) result.topic_id = known->id;
    result.partitions.reserve(topic.partitions.size());
    for (const auto& requested : topic.partitions) {
      ShareAlteredRow& row = result.partitions.emplace_back();
      row.partition_index = requested.partition_index;
      if (known == nullptr || known->partition(requested.partition_index) == nullptr) {
        row.error_code = ErrorCode::kUnknownTopicOrPartition;
        row.error_message = "This server does not host this topic-partition.";
        continue;
      }
      altered.push_back({known->id, requested.partition_index});
      const coordinator::share::ShareKey key{request.group_id, known->id, requested.partition_index};
      asking.spawn(&alter_one, &context, key, requested.start_offset, &row);
    }
  }
  (void)co_await asking.join();
  for (const auto& topic : response.responses) {
    for (const auto& row : topic.partitions) {
      if (row.error_code != ErrorCode::kNone) std::erase(altered, ShareTopicPartition{topic.topic_id, row.partition_index});
    }
  }
  if (altered.empty()) co_return response;
  const Result<void> noted =
      co_await context.services().groups.share_groups().record_initialized(request.group_id, std::move(altered), {});
  if (!noted) response.error_code = noted.error().code();
  co_return response;
}

}  // namespace weir::server
