// Checks the identity and the epoch with which a member of a streams group sends a request.
#include <fmt/format.h>

#include "weir/coordinator/group/streams/machine.h"

namespace weir::coordinator::streams {
namespace {

std::unexpected<Error> unknown_member(const State& group, std::string_view member) {
  return fail(ErrorCode::kUnknownMemberId, fmt::format("Member {} is not a member of group {}.", member, group.id));
}

}  // namespace

Result<const Member*> find_sender(const State& group, const protocol::StreamsGroupHeartbeatRequest& request) {
  const Member* const known = group.member(request.member_id);
  const Member* const owner = request.instance_id ? group.static_member(*request.instance_id) : known;
  const bool joins = request.member_epoch == modern::kJoinEpoch;
  if (owner == nullptr && !joins) return unknown_member(group, request.member_id);
  if (owner == known) return known;
  if (owner != nullptr && (!joins || owner->assignment.epoch != modern::kStaticLeaveEpoch)) {
    return fail(joins ? ErrorCode::kUnreleasedInstanceId : ErrorCode::kFencedInstanceId,
                fmt::format("Member {} uses the instance ID {}. Give each instance its own group.instance.id.", owner->id,
                            *request.instance_id));
  }
  if (known != nullptr) return fail(ErrorCode::kInvalidRequest, "A member cannot change its instance ID.");
  return owner;
}

Result<void> check_description_sender(const State& group, const DescriptionUpdate& request) {
  if (group.member(request.member_id) == nullptr) return unknown_member(group, request.member_id);
  if (group.topology && group.topology->epoch == request.topology_epoch) return {};
  return fail(ErrorCode::kInvalidRequest, fmt::format("{} is not the topology epoch of the group.", request.topology_epoch));
}

CommitCheck check_commit(const State& group, std::string_view member_id, int32_t epoch, bool has_member_epoch) {
  if (epoch < 0 && group.members.empty()) return {};  // manual assignment or an admin client
  const Member* const member = group.member(member_id);
  if (member == nullptr) return {ErrorCode::kUnknownMemberId};
  if (!has_member_epoch) return {ErrorCode::kUnsupportedVersion};
  if (epoch == member->assignment.epoch) return {};
  if (epoch > member->assignment.epoch) return {ErrorCode::kStaleMemberEpoch};
  return {ErrorCode::kNone, member};
}

ErrorCode may_commit(const State& group, const Member& member, int32_t epoch, const std::string& topic,
                     PartitionIndex partition) {
  const std::string* const reader = group.topology ? find_subtopology(*group.topology, topic) : nullptr;
  if (reader == nullptr) return ErrorCode::kStaleMemberEpoch;
  const OwnedUnit<AssignedTask>* const held = member.assignment.find({Role::kActive, {*reader, partition}});
  return held != nullptr && epoch >= held->assignment_epoch ? ErrorCode::kNone : ErrorCode::kStaleMemberEpoch;
}

ErrorCode check_fetch(const State& group, std::string_view member_id, int32_t epoch) {
  const Member* const member = group.member(member_id);
  if (member == nullptr) return ErrorCode::kUnknownMemberId;
  return epoch == member->assignment.epoch ? ErrorCode::kNone : ErrorCode::kStaleMemberEpoch;
}

}  // namespace weir::coordinator::streams
