// ShareAcknowledge 1-2: acknowledges records that a share group member has acquired. The response is sent once the new state is
// persisted.
// - It uses the ShareFetch session and cannot open one. Epoch -1 closes the session and releases the member's records.
// - One type per batch or per record: 0 gap, 1 accept, 2 release, 3 reject, 4 renew (version 2, with is_renew_ack).
// - Errors are per partition: INVALID_REQUEST (never acquired), INVALID_RECORD_STATE (not held by the member, the lock
//   expired, or the group does not allow renewal), UNKNOWN_TOPIC_ID, NOT_LEADER_OR_FOLLOWER with the leader.
#include "weir/protocol/share_acknowledge.h"
#include "weir/server/error_message.h"
#include "weir/server/handlers/handlers.h"
#include "weir/server/share_request.h"

namespace weir::server {
namespace {

using protocol::ShareAcknowledgeRequest;
using protocol::ShareAcknowledgeResponse;
namespace share = coordinator::share;

}  // namespace

Task<ShareAcknowledgeResponse> share_acknowledge(HandlerContext& context, const ShareAcknowledgeRequest& request) {
  if (!share_groups_enabled(context))
    co_return error_response<ShareAcknowledgeResponse>(Error(ErrorCode::kUnsupportedVersion, std::string(kShareGroupsDisabled)));
  const Result<share::MemberKey> member = member_of(request.group_id, request.member_id);
  if (!member) co_return error_response<ShareAcknowledgeResponse>(member.error());
  if (request.share_session_epoch == share::kInitialSessionEpoch)
    co_return error_response<ShareAcknowledgeResponse>(Error(ErrorCode::kInvalidShareSessionEpoch));
  share::SharePartitionManager& shares = context.services().shares;
  const Result<share::SessionRef> session = shares.begin(*member, request.share_session_epoch, context.request().stop);
  if (!session) co_return error_response<ShareAcknowledgeResponse>(session.error());

  const std::vector<PartitionAcks> acks = collect_acks(request.topics);
  const std::vector<Error> ends = co_await acknowledge_all(context, **session, acks, request.is_renew_ack);
  if (request.share_session_epoch == share::kFinalSessionEpoch) shares.close(*session);

  ShareAcknowledgeResponse response;
  response.acquisition_lock_timeout_ms = lock_ms_of(context, member->group);
  for (size_t i = 0; i < acks.size(); ++i) {
    const ShareTopicPartition& at = acks[i].partition;
    if (response.responses.empty() || response.responses.back().topic_id != at.topic)
      response.responses.emplace_back().topic_id = at.topic;
    auto& row = response.responses.back().partitions.emplace_back();
    row.partition_index = at.partition;
    set_error(row, ends[i]);
    add_share_leader_hint(context, at, row, response);
  }
  co_return response;
}

}  // namespace weir::server
