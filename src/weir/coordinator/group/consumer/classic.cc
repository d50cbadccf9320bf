#include "weir/coordinator/group/consumer/classic.h"

#include <fmt/format.h>

#include "weir/coordinator/group/consumer/member_update.h"
#include "weir/coordinator/group/stepper.h"
#include "weir/protocol/internal/consumer_protocol_assignment.h"
#include "weir/protocol/internal/consumer_protocol_subscription.h"

namespace weir::coordinator::consumer {
namespace {

using modern::DeadlineKind;
using Subscription = protocol::ConsumerProtocolSubscription;

Result<Subscription> subscription_of(const std::vector<group::Protocol>& protocols) {
  if (protocols.empty()) return fail(ErrorCode::kInconsistentGroupProtocol);
  return protocol::decode_growing_value<Subscription>(protocols.front().metadata.view());
}

// Whether the joining member supports a protocol that all classic members of the group support.
bool fits(const State& group, const group::Join& event) {
  if (event.protocol_type != "consumer" || event.protocols.empty()) return false;
  return std::ranges::any_of(event.protocols, [&](const group::Protocol& offered) {
    return std::ranges::all_of(group.members, [&](const auto& row) {
      const auto& classic = row.second.classic;
      return !classic || std::ranges::find(classic->protocols, offered.name, &group::Protocol::name) != classic->protocols.end();
    });
  });
}

Result<Requester> classic_requester(const State& group, const group::Join& event, const std::string& id) {
  Member fresh;
  fresh.id = id;
  const Member* known = group.member(id);
  const Member* holder = event.instance_id ? group.static_member(*event.instance_id) : nullptr;
  if (holder == nullptr) return Requester{known == nullptr ? fresh : *known, ""};
  if (!event.member_id.empty()) {
    if (holder->id != event.member_id) return fail(ErrorCode::kFencedInstanceId);
    return Requester{*holder, ""};
  }
  return replacement_for(*holder, id);
}

MemberMetadata updated_metadata(const Member& before, const group::Join& event, const Subscription& subscription) {
  MemberMetadata member_metadata = static_cast<const MemberMetadata&>(before);
  if (event.instance_id) member_metadata.instance_id = event.instance_id;
  if (subscription.rack_id && !subscription.rack_id->empty()) member_metadata.rack_id = subscription.rack_id;
  if (event.rebalance_timeout_ms != -1) member_metadata.rebalance_timeout_ms = event.rebalance_timeout_ms;
  member_metadata.topics = subscription.topics;
  modern::sort_unique(member_metadata.topics);
  member_metadata.pattern.clear();  // classic clients resolve patterns themselves
  member_metadata.client_id = event.client_id;
  member_metadata.client_host = event.client_host;
  member_metadata.classic = ClassicMetadata{event.session_timeout_ms, event.protocols};
  return member_metadata;
}

// Converts from {topic, partitions} rows. Omits the topics that do not exist.
Partitions partitions_in(const auto& rows, const metadata::MetadataImage& image) {
  Partitions partitions;
  for (const auto& row : rows) {
    const metadata::Topic* topic = image.topic(row.topic);
    if (topic == nullptr) continue;
    for (const PartitionIndex partition : row.partitions) partitions.push_back({topic->id, partition});
  }
  std::ranges::sort(partitions);
  return partitions;
}

Result<JoinDecision> try_join(const State& group, VolatileState& volatile_state, const HeartbeatContext& context,
                              const group::Join& event) {
  const GroupConfig& config = context.config;
  const std::string& id = event.member_id.empty() ? event.fresh_id : event.member_id;
  if (!config.may_upgrade && !config.may_downgrade) return fail(ErrorCode::kInconsistentGroupProtocol);
  const bool is_member = group.member(id) != nullptr || (event.instance_id && group.static_member(*event.instance_id) != nullptr);
  if (group.members.size() >= static_cast<size_t>(config.members_max) && !is_member) {
    return fail(ErrorCode::kGroupMaxSizeReached);
  }
  if (!fits(group, event)) return fail(ErrorCode::kInconsistentGroupProtocol);
  JoinDecision decision;
  if (event.member_id.empty() && !event.instance_id && event.requires_known_id) {
    decision.reply = {.error = ErrorCode::kMemberIdRequired, .member_id = id};
    return decision;
  }
  const Result<Subscription> subscription = subscription_of(event.protocols);
  if (!subscription) return fail(ErrorCode::kInconsistentGroupProtocol);
  WEIR_TRY(const Requester requester, classic_requester(group, event, id));
  if (!requester.replaces.empty()) volatile_state.deadlines.remove(requester.replaces);
  MemberUpdate member_update(group, context, requester);
  WEIR_CHECK(
      member_update.update(updated_metadata(requester.member, event, *subscription), volatile_state.applied_topics_offset));
  member_update.update_target();
  const Partitions owned = partitions_in(subscription->owned_partitions, context.image);
  member_update.reconcile_member(&owned);
  decision.reply = {.member_id = id,
                    .generation = member_update.member().assignment.epoch,
                    .protocol_type = "consumer",
                    .protocol = event.protocols.front().name};
  volatile_state.deadlines.cancel(id, DeadlineKind::kJoin);
  volatile_state.deadlines.set(id, DeadlineKind::kHeartbeat, group::after(context.now.mono, event.session_timeout_ms));
  volatile_state.deadlines.set(id, DeadlineKind::kSync, group::after(context.now.mono, event.rebalance_timeout_ms));
  decision.records = std::move(member_update).finish(volatile_state);
  decision.applied_topics_offset = context.topics_change_offset;
  return decision;
}

// Returns the classic member that sent the request. Errors: kUnknownMemberId, kFencedInstanceId, kIllegalGeneration.
Result<const Member*> requester_of(const State& group, const group::Identity& identity, int32_t generation) {
  const Member* member = identity.instance_id ? group.static_member(*identity.instance_id) : group.member(identity.member_id);
  if (member == nullptr) return fail(ErrorCode::kUnknownMemberId);
  if (member->id != identity.member_id) return fail(ErrorCode::kFencedInstanceId);
  if (!member->classic) return fail(ErrorCode::kUnknownMemberId);
  if (member->assignment.epoch != generation) return fail(ErrorCode::kIllegalGeneration);
  return member;
}

SharedBytes assignment_for(const Partitions& partitions, const group::Protocol& protocol, const metadata::MetadataImage& image) {
  protocol::ConsumerProtocolAssignment assignment;
  for (const TopicPartition& one : partitions) {
    const metadata::Topic* topic = image.topic(one.topic);
    if (topic == nullptr) continue;
    if (assignment.assigned_partitions.empty() || assignment.assigned_partitions.back().topic != topic->name) {
      assignment.assigned_partitions.emplace_back().topic = topic->name;
    }
    assignment.assigned_partitions.back().partitions.push_back(one.partition);
  }
  const int16_t client_version = protocol::leading_number(protocol.metadata.view()).value_or(0);
  const auto version = std::clamp<int16_t>(client_version, 0, protocol::ConsumerProtocolAssignment::kVersions.last);
  return protocol::encode_value(assignment, version).value_or(SharedBytes());
}

// Whether all the partitions that the member is waiting for have been released.
bool can_proceed(const State& group, const Member& member) {
  return std::ranges::none_of(group.target(member.id), [&](const TopicPartition& one) {
    return member.assignment.find(one) == nullptr && group.is_owned_by_other(one, member.id);
  });
}

// Errors: decoding errors such as kMalformedFrame; kUnsupportedVersion if a custom assignor added user data, which would be lost.
Result<Partitions> assigned(const group::Member& member, const metadata::MetadataImage& image) {
  if (member.assignment.view().empty()) return Partitions();
  WEIR_TRY(const auto assignment, protocol::decode_growing_value<protocol::ConsumerProtocolAssignment>(member.assignment.view()));
  if (assignment.user_data && !assignment.user_data->view().empty()) return fail(ErrorCode::kUnsupportedVersion);
  return partitions_in(assignment.assigned_partitions, image);
}

}  // namespace

JoinDecision join(const State& group, VolatileState& volatile_state, const HeartbeatContext& context, const group::Join& event) {
  Result<JoinDecision> decision = try_join(group, volatile_state, context, event);
  if (decision) return std::move(*decision);
  return {.reply = {.error = decision.error().code(), .member_id = event.member_id},
          .records = {},
          .applied_topics_offset = volatile_state.applied_topics_offset};
}

group::SyncReply sync(const State& group, VolatileState& volatile_state, const HeartbeatContext& context,
                      const group::Sync& event) {
  const Result<const Member*> requester = requester_of(group, {event.member_id, event.instance_id}, event.generation);
  if (!requester) return {.error = requester.error().code()};
  const Member& member = **requester;
  const group::Protocol& protocol = member.classic->protocols.front();
  if ((event.protocol_type && event.protocol_type != "consumer") || (event.protocol && event.protocol != protocol.name)) {
    return {.error = ErrorCode::kInconsistentGroupProtocol};
  }
  if (group.target_epoch > member.assignment.epoch && member.assignment.state != MemberState::kUnrevokedPartitions) {
    volatile_state.deadlines.set_if_none(member.id, DeadlineKind::kJoin,
                                         group::after(context.now.mono, member.rebalance_timeout_ms));
    return {.error = ErrorCode::kRebalanceInProgress};
  }
  volatile_state.deadlines.cancel(member.id, DeadlineKind::kSync);
  volatile_state.deadlines.set(member.id, DeadlineKind::kHeartbeat,
                               group::after(context.now.mono, member.classic->session_timeout_ms));
  return {.protocol_type = event.protocol_type,
          .protocol = event.protocol,
          .assignment = assignment_for(member.assignment.owned_units(), protocol, context.image)};
}

ErrorCode heartbeat(const State& group, VolatileState& volatile_state, const HeartbeatContext& context,
                    const group::Identity& identity, int32_t generation) {
  const Result<const Member*> requester = requester_of(group, identity, generation);
  if (!requester) return requester.error().code();
  const Member& member = **requester;
  volatile_state.deadlines.set(member.id, DeadlineKind::kHeartbeat,
                               group::after(context.now.mono, member.classic->session_timeout_ms));
  const MemberAssignment& assignment = member.assignment;
  const bool waits = assignment.state == MemberState::kUnreleasedPartitions && !can_proceed(group, member);
  if (assignment.epoch >= group.target_epoch && (assignment.state == MemberState::kStable || waits)) return ErrorCode::kNone;
  volatile_state.deadlines.set_if_none(member.id, DeadlineKind::kJoin,
                                       group::after(context.now.mono, member.rebalance_timeout_ms));
  return ErrorCode::kRebalanceInProgress;
}

Result<std::string> resolve_leaving_member(const State& group, const group::Identity& identity) {
  const Member* member = identity.instance_id ? group.static_member(*identity.instance_id) : group.member(identity.member_id);
  if (member == nullptr) return fail(ErrorCode::kUnknownMemberId);
  if (identity.instance_id && !identity.member_id.empty() && identity.member_id != member->id)
    return fail(ErrorCode::kFencedInstanceId);
  return member->id;
}

Result<State> to_consumer_group(const group::GroupState& group, const HeartbeatContext& context) {
  const auto reject = [&](std::string_view reason) {
    return fail(ErrorCode::kGroupIdNotFound,
                fmt::format("Cannot upgrade classic group {} to consumer group because {}.", group.id, reason));
  };
  if (!context.config.may_upgrade) return reject("online upgrade is disabled");
  if (!group.uses_consumer_protocol()) return reject("the group does not use the consumer embedded protocol");
  if (group.members.size() > static_cast<size_t>(context.config.members_max)) {
    return reject("the group size exceeds the consumer group maximum size");
  }
  State next;
  next.id = group.id;
  next.epoch = group.generation;
  next.target_epoch = group.generation;
  for (const auto& [id, classic] : group.members) {
    const group::Protocol* chosen = classic.protocol(group.protocol.value_or(""));
    const group::Protocol& protocol = chosen == nullptr ? classic.protocols.front() : *chosen;
    const auto subscription = protocol::decode_growing_value<Subscription>(protocol.metadata.view());
    Result<Partitions> partitions = assigned(classic, context.image);
    if (!subscription || !partitions) return reject("the embedded consumer protocol is malformed or uses a custom assignor");
    Member before;
    before.id = id;
    Member member;
    static_cast<MemberMetadata&>(member) = updated_metadata(before,
                                                            {.instance_id = classic.instance_id,
                                                             .client_id = classic.client_id,
                                                             .client_host = classic.client_host,
                                                             .session_timeout_ms = classic.session_timeout_ms,
                                                             .rebalance_timeout_ms = classic.rebalance_timeout_ms,
                                                             .protocols = classic.protocols},
                                                            *subscription);
    member.assignment = {.epoch = group.generation, .previous_epoch = group.generation};
    for (const TopicPartition& one : *partitions) member.assignment.owned.push_back({one, group.generation});
    next.targets.emplace(id, std::move(*partitions));
    next.put(std::move(member));
  }
  return next;
}

Records records_of(const State& group) {
  Records records;
  for (const auto& [id, member] : group.members) records.push_back(member_metadata_record(group.id, member));
  records.push_back(epoch_record(group.id, group.epoch, group.metadata_hash));
  for (const auto& [id, member] : group.members) records.push_back(target_record(group.id, id, group.target(id)));
  records.push_back(target_epoch_record(group.id, group.target_epoch, group.target_time));
  for (const auto& [id, member] : group.members) records.push_back(assignment_record(group.id, id, member.assignment));
  return records;
}

bool should_downgrade(const State& group, const GroupConfig& config) {
  const size_t count = group.members.size();
  return count > 0 && config.may_downgrade && count <= static_cast<size_t>(config.classic_members_max) &&
         group.classic_count() == count;
}

group::GroupState to_classic_group(const State& group, const HeartbeatContext& context) {
  group::GroupState next;
  next.id = group.id;
  next.phase = group::Phase::kStable;
  next.phase_since_ms = context.now.wall;
  next.generation = group.epoch;
  next.protocol_type = "consumer";
  for (const auto& [id, from] : group.members) {
    WEIR_ASSERT(from.classic, id);
    group::Member& member = next.members[id];
    member.id = id;
    member.instance_id = from.instance_id;
    member.client_id = from.client_id;
    member.client_host = from.client_host;
    member.rebalance_timeout_ms = from.rebalance_timeout_ms;
    member.session_timeout_ms = from.classic->session_timeout_ms;
    member.protocols = from.classic->protocols;
    member.assignment = assignment_for(group.target(id), member.protocols.front(), context.image);
    member.deadline = group::after(context.now.mono, member.session_timeout_ms);
    next.wake_at = std::min(next.wake_at, member.deadline);
    if (member.instance_id) next.static_members.insert_or_assign(*member.instance_id, id);
    std::set<std::string_view> names;
    for (const group::Protocol& protocol : member.protocols) {
      if (names.insert(protocol.name).second) ++next.protocol_support[protocol.name];
    }
  }
  next.leader = next.members.begin()->first;
  for (const group::Protocol& protocol : next.members.begin()->second.protocols) {
    if (!next.protocol && next.protocol_support[protocol.name] == next.members.size()) next.protocol = protocol.name;
  }
  return next;
}

}  // namespace weir::coordinator::consumer
