#include "weir/server/share_request.h"

#include <algorithm>

#include "weir/coordinator/group_coordinator.h"

namespace weir::server {
namespace {

using coordinator::share::AckType;
using coordinator::share::SharePartitionDriver;

constexpr size_t kMemberIdMax = 36;
constexpr Duration kShareStateTimeout = 10s;

// Maps the share coordinator's errors, which concern the partition leader, to errors that a member can handle.
ErrorCode error_for_member(ErrorCode code) {
  switch (code) {
    case ErrorCode::kFencedStateEpoch:
    case ErrorCode::kFencedLeaderEpoch: return ErrorCode::kNotLeaderOrFollower;
    default: return static_cast<int>(code) < 1000 ? code : ErrorCode::kCoordinatorNotAvailable;
  }
}

bool has_renewals(const PartitionAcks& acks) {
  return std::ranges::any_of(acks.batches, [](const coordinator::share::Acknowledgement& batch) {
    return std::ranges::find(batch.ack_types, static_cast<int8_t>(AckType::kRenew)) != batch.ack_types.end();
  });
}

}  // namespace

Result<coordinator::share::MemberKey> member_of(const std::optional<std::string>& group,
                                                const std::optional<std::string>& member) {
  if (!group || group->empty() || !member || member->empty() || member->size() > kMemberIdMax)
    return fail(ErrorCode::kInvalidRequest);
  return coordinator::share::MemberKey{*group, *member};
}

bool share_groups_enabled(const HandlerContext& context) { return context.image().feature_level("share.version") > 0; }

bool may_read_topic_id(const HandlerContext& context, Uuid topic) {
  const metadata::Topic* const found = context.image().topic(topic);
  return found == nullptr || context.may(security::Operation::kRead, security::topic(found->name));
}

Result<void> check_empty_share_group(const HandlerContext& context, const std::string& group, bool may_be_new) {
  if (!share_groups_enabled(context)) return fail(ErrorCode::kUnsupportedVersion, std::string(kShareGroupsDisabled));
  if (group.empty()) return fail(ErrorCode::kInvalidGroupId);
  WEIR_TRY(const coordinator::GroupEntry* const entry, context.services().groups.find(group));
  if (entry == nullptr && may_be_new) return {};
  if (entry == nullptr) return fail(ErrorCode::kGroupIdNotFound, fmt::format("Group {} not found.", group));
  const auto* const found = coordinator::group_as<coordinator::share::ShareGroup>(entry);
  if (found == nullptr) return fail(ErrorCode::kGroupIdNotFound, fmt::format("Group {} is not a share group.", group));
  if (found->member_count() > 0) return fail(ErrorCode::kNonEmptyGroup, fmt::format("Group {} is not empty.", group));
  return {};
}

int32_t lock_ms_of(HandlerContext& context, std::string_view group) {
  const Duration lock = coordinator::share::settings_of(context.config(), group).limits.lock;
  return static_cast<int32_t>(std::chrono::duration_cast<std::chrono::milliseconds>(lock).count());
}

Task<std::vector<Error>> acknowledge_all(HandlerContext& context, const coordinator::share::Session& session,
                                         const std::vector<PartitionAcks>& acks, bool is_renewal) {
  const rpc::Patience patience{Deadline::at(context.now() + kShareStateTimeout), context.request().stop};
  std::vector<Error> ends(acks.size(), Error(ErrorCode::kNone));
  std::vector<std::shared_ptr<SharePartitionDriver::Save>> saves(acks.size());
  for (size_t i = 0; i < acks.size(); ++i) {
    const auto end = [&](const Error& error) { ends[i] = Error(error_for_member(error.code()), error.message()); };
    if (!may_read_topic_id(context, acks[i].partition.topic)) {
      end(Error(ErrorCode::kTopicAuthorizationFailed));
      continue;
    }
    const auto shared = context.services().shares.find({session.key.group, acks[i].partition.topic, acks[i].partition.partition});
    if (!shared) {
      end(shared.error());
      continue;
    }
    const Result<void> ready = co_await (*shared)->wait_loaded(patience);
    if (!ready) {
      end(ready.error());
      continue;
    }
    if (has_renewals(acks[i]) && (!is_renewal || !(*shared)->settings().may_renew)) {
      end(is_renewal ? Error(ErrorCode::kInvalidRecordState, "Renewing acquisition locks is not enabled for the group.")
                     : Error(ErrorCode::kInvalidRequest, "RENEW acknowledgements require IsRenewAck"));
      continue;
    }
    auto save = (*shared)->acknowledge(session.holder, acks[i].batches);
    if (!save) {
      end(save.error());
      continue;
    }
    saves[i] = std::move(*save);
    context.services().shares.ack_counts().add(acks[i].batches);
  }
  // The writes run concurrently, so waiting for them in order adds no latency.
  for (size_t i = 0; i < saves.size(); ++i) {
    if (saves[i] == nullptr) continue;
    const Result<void> done = co_await saves[i]->done.wait(context.executor(), patience.deadline, patience.stop);
    const ErrorCode code = done ? saves[i]->error : ErrorCode::kRequestTimedOut;
    if (code != ErrorCode::kNone) ends[i] = Error(error_for_member(code));
  }
  co_return ends;
}

}  // namespace weir::server
