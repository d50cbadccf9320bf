#include <fmt/format.h>

#include "weir/coordinator/group/consumer/machine.h"
#include "weir/coordinator/group/consumer/member_update.h"
#include "weir/coordinator/group/modern/metadata_hash.h"
#include "weir/coordinator/group/stepper.h"

namespace weir::coordinator::consumer {
namespace {

using modern::DeadlineKind;

constexpr int32_t kMinIntervalMs = 500;

std::unexpected<Error> unknown(std::string_view member, const State& group) {
  return fail(ErrorCode::kUnknownMemberId, fmt::format("Member {} is not a member of group {}.", member, group.id));
}

Result<const Member*> static_requester(const State& group, const Heartbeat& event) {
  const Member* holder = group.static_member(*event.instance_id);
  if (holder == nullptr) return fail(ErrorCode::kUnknownMemberId, fmt::format("Instance id {} is unknown.", *event.instance_id));
  if (holder->id == event.member_id) return holder;
  return fail(ErrorCode::kFencedInstanceId, fmt::format("Static member {} with instance id {} was fenced by member {}.",
                                                        event.member_id, *event.instance_id, holder->id));
}

Result<Requester> requester_of(const State& group, const Heartbeat& event) {
  const bool joins = event.epoch == modern::kJoinEpoch;
  Member fresh;
  fresh.id = event.member_id;
  if (event.instance_id) {
    const Member* holder = group.static_member(*event.instance_id);
    if (!joins) {
      WEIR_TRY(holder, static_requester(group, event));
    } else if (holder == nullptr) {
      const Member* known = group.member(event.member_id);
      return Requester{known == nullptr ? fresh : *known, ""};
    } else if (holder->assignment.epoch != modern::kStaticLeaveEpoch && !holder->classic) {
      return fail(
          ErrorCode::kUnreleasedInstanceId,
          fmt::format("Static member {} with instance id {} cannot join the group because the instance id is owned by {} member.",
                      event.member_id, *event.instance_id, holder->id));
    } else {
      return replacement_for(*holder, event.member_id);
    }
    WEIR_CHECK(modern::check_epoch("consumer", holder->assignment, event.epoch, event.owned));
    return Requester{*holder, ""};
  }
  const Member* known = group.member(event.member_id);
  if (known == nullptr && !joins) return unknown(event.member_id, group);
  if (known == nullptr) return Requester{std::move(fresh), ""};
  WEIR_CHECK(modern::check_epoch("consumer", known->assignment, event.epoch, event.owned));
  return Requester{*known, ""};
}

MemberMetadata updated_metadata(const Member& before, const Heartbeat& event) {
  MemberMetadata member_metadata = static_cast<const MemberMetadata&>(before);
  if (event.instance_id) member_metadata.instance_id = event.instance_id;
  if (event.rack_id) member_metadata.rack_id = event.rack_id;
  if (event.rebalance_timeout_ms != -1) member_metadata.rebalance_timeout_ms = event.rebalance_timeout_ms;
  if (event.assignor) member_metadata.assignor = event.assignor;
  if (event.pattern) member_metadata.pattern = *event.pattern;
  if (event.topics) {
    member_metadata.topics = *event.topics;
    modern::sort_unique(member_metadata.topics);
  }
  member_metadata.client_id = event.client_id;
  member_metadata.client_host = event.client_host;
  member_metadata.classic.reset();
  return member_metadata;
}

Decision reject(const Error& reason) { return {.response = {.error = reason.code(), .error_message = reason.message()}}; }

Result<Decision> leave(const State& group, VolatileState& volatile_state, const HeartbeatContext& context,
                       const Heartbeat& event) {
  Decision left;
  left.response.member_id = event.member_id;
  left.response.epoch = event.epoch;
  left.applied_topics_offset = volatile_state.applied_topics_offset;
  const Member* member = group.member(event.member_id);
  if (event.instance_id) {
    WEIR_TRY(member, static_requester(group, event));
  }
  if (member == nullptr) return unknown(event.member_id, group);
  if (event.epoch != modern::kStaticLeaveEpoch) {
    volatile_state.cause = {"left", group::describe_member(*member)};
    left.records = remove(group, volatile_state, context, {member->id});
    return left;
  }
  // Keep the assignment for the next member with this instance ID, which can commit for it from epoch 0.
  MemberAssignment kept = member->assignment;
  kept.epoch = modern::kStaticLeaveEpoch;
  kept.revoking.clear();
  for (OwnedUnit<TopicPartition>& held : kept.owned) held.assignment_epoch = 0;
  left.records.push_back(assignment_record(group.id, member->id, kept));
  return left;
}

// With one heartbeat per interval, a rebalance would take several intervals, because members wait for partitions that others must
// revoke first. The interval is therefore shortened during a rebalance and for one interval after a new target.
int32_t next_interval_ms(const State& group, const HeartbeatContext& context, const MemberUpdate& member_update) {
  const int32_t interval_ms = context.config.heartbeat_interval_ms;
  const bool is_target_new =
      member_update.target_epoch() != group.target_epoch || context.now.wall - group.target_time < interval_ms;
  if (member_update.member().assignment.is_reconciled_to(member_update.epoch()) && !is_target_new) return interval_ms;
  const auto members =
      static_cast<int32_t>(std::min<size_t>(group.members.size(), INT32_MAX));  // limits the group to 1,000 heartbeats/s
  return std::min(std::max(members, kMinIntervalMs), interval_ms);
}

Result<Decision> report(const State& group, VolatileState& volatile_state, const HeartbeatContext& context,
                        const Heartbeat& event) {
  const GroupConfig& config = context.config;
  const bool is_known =
      group.member(event.member_id) != nullptr || (event.instance_id && group.static_member(*event.instance_id) != nullptr);
  if (group.members.size() >= static_cast<size_t>(config.members_max) && !is_known) {
    return fail(ErrorCode::kGroupMaxSizeReached,
                fmt::format("The consumer group has reached its maximum capacity of {} members.", config.members_max));
  }
  WEIR_TRY(const Requester requester, requester_of(group, event));
  Decision decision;
  MemberUpdate member_update(group, context, requester);
  WEIR_CHECK(member_update.update(updated_metadata(requester.member, event), volatile_state.applied_topics_offset));
  member_update.update_target();
  member_update.reconcile_member(event.owned ? &*event.owned : nullptr);
  const Member& member = member_update.member();

  HeartbeatResponse& response = decision.response;
  response.member_id = member.id;
  response.epoch = member.assignment.epoch;
  response.interval_ms = next_interval_ms(group, context, member_update);
  const bool is_full_request = event.rebalance_timeout_ms != -1 && (event.topics || event.pattern) && event.owned;
  Partitions owned = member.assignment.owned_units();
  if (event.epoch == modern::kJoinEpoch || is_full_request || owned != requester.member.assignment.owned_units())
    response.assignment = std::move(owned);

  volatile_state.deadlines.set(member.id, DeadlineKind::kHeartbeat, group::after(context.now.mono, config.session_timeout_ms));
  if (member.assignment.state != MemberState::kUnrevokedPartitions) {
    volatile_state.deadlines.cancel(member.id, DeadlineKind::kRevoke);
  } else if (member.assignment != requester.member.assignment) {
    volatile_state.deadlines.set(member.id, DeadlineKind::kRevoke, group::after(context.now.mono, member.rebalance_timeout_ms));
  }
  decision.records = std::move(member_update).finish(volatile_state);
  decision.applied_topics_offset = context.topics_change_offset;
  return decision;
}

}  // namespace

Decision heartbeat(const State& group, VolatileState& volatile_state, const HeartbeatContext& context, const Heartbeat& event) {
  const bool leaves = event.epoch == modern::kLeaveEpoch || event.epoch == modern::kStaticLeaveEpoch;
  Result<Decision> decision =
      leaves ? leave(group, volatile_state, context, event) : report(group, volatile_state, context, event);
  return decision ? std::move(*decision) : reject(decision.error());
}

Records remove(const State& group, VolatileState& volatile_state, const HeartbeatContext& context,
               const std::vector<std::string>& members) {
  Records records;
  if (members.empty()) return records;
  const std::set<std::string_view> leaving(members.begin(), members.end());
  std::map<std::string_view, int32_t> topics(group.subscriber_counts.begin(), group.subscriber_counts.end());
  for (const std::string& id : members) {
    add_member_tombstones(records, group.id, id);
    volatile_state.deadlines.remove(id);
    for (const std::string& topic : group.members.at(id).topics) --topics[topic];
  }
  for (const auto& [pattern, matched] : group.patterns) {
    const bool is_used = std::ranges::any_of(
        group.members, [&](const auto& row) { return row.second.pattern == pattern && !leaving.contains(row.first); });
    if (!is_used) add_pattern_tombstone(records, group.id, pattern);
    for (const std::string& topic : matched.topics) topics[topic] += is_used ? 1 : 0;
  }
  std::vector<std::string_view> read;
  for (const auto& [topic, count] : topics) {
    if (count > 0) read.push_back(topic);
  }
  records.push_back(epoch_record(group.id, group.epoch + 1, modern::metadata_hash(read, context.image)));
  return records;
}

CommitCheck check_commit(const State& group, std::string_view member_id, int32_t epoch, bool has_member_epoch) {
  if (epoch < 0 && group.members.empty()) return {};  // manual assignment or an admin client
  const Member* member = group.member(member_id);
  if (member == nullptr) return {ErrorCode::kUnknownMemberId};
  if (!member->classic && !has_member_epoch) return {ErrorCode::kUnsupportedVersion};
  if (epoch == member->assignment.epoch) return {};
  if (epoch > member->assignment.epoch) return {member->classic ? ErrorCode::kIllegalGeneration : ErrorCode::kStaleMemberEpoch};
  return {ErrorCode::kNone, member};
}

ErrorCode may_commit(const Member& member, int32_t epoch, const TopicPartition& partition) {
  const OwnedUnit<TopicPartition>* held = member.assignment.find(partition);
  if (held != nullptr && epoch >= held->assignment_epoch) return ErrorCode::kNone;
  return member.classic ? ErrorCode::kIllegalGeneration : ErrorCode::kStaleMemberEpoch;
}

ErrorCode check_fetch(const State& group, std::string_view member_id, int32_t epoch) {
  const Member* member = group.member(member_id);
  if (member == nullptr) return ErrorCode::kUnknownMemberId;
  if (epoch == member->assignment.epoch) return ErrorCode::kNone;
  return member->classic ? ErrorCode::kIllegalGeneration : ErrorCode::kStaleMemberEpoch;
}

std::string_view state_of(const State& group) {
  if (group.members.empty()) return "Empty";
  if (group.epoch > group.target_epoch) return "Assigning";
  const bool done = std::ranges::all_of(
      group.members, [&](const auto& row) { return row.second.assignment.is_reconciled_to(group.target_epoch); });
  return done ? "Stable" : "Reconciling";
}

}  // namespace weir::coordinator::consumer
