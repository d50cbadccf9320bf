#include "weir/coordinator/group/consumer/classic.h"

#include <fmt/format.h>

#include "weir/coordinator/group/consumer/member_update.h"
#include "weir/coordinator/group/stepper.h"
#include "weir/protocol/internal/consumer_protocol_assignment.h"
#include "weir/protocol/internal/consumer_protocol_subscription.h"

namespace weir::coordinator::consumer {
namespace {

using modern::Duty;
using Subscription = protocol::ConsumerProtocolSubscription;

Result<Subscription> subscription_of(const std::vector<group::Protocol>& protocols) {
  if (protocols.empty()) return fail(ErrorCode::kInconsistentGroupProtocol);
  return protocol::decode_growing_value<Subscription>(protocols.front().metadata.view());
}

// Some protocol that all members of the classic protocol know must be among its own.
bool fits(const State& group, const group::Join& event) {
  if (event.protocol_type != "consumer" || event.protocols.empty()) return false;
  return std::ranges::any_of(event.protocols, [&](const group::Protocol& offered) {
    return std::ranges::all_of(group.members, [&](const auto& row) {
      const auto& classic = row.second.classic;
      return !classic || std::ranges::find(classic->protocols, offered.name, &group::Protocol::name) != classic->protocols.end();
    });
  });
}

Result<Speaker> classic_speaker(const State& group, const group::Join& event, const std::string& id) {
  Member fresh;
  fresh.id = id;
  const Member* known = group.member(id);
  const Member* holder = event.instance_id ? group.static_member(*event.instance_id) : nullptr;
  if (holder == nullptr) return Speaker{known == nullptr ? fresh : *known, ""};
  if (!event.member_id.empty()) {
    if (holder->id != event.member_id) return fail(ErrorCode::kFencedInstanceId);
    return Speaker{*holder, ""};
  }
  return heir_of(*holder, id);
}

Profile told(const Member& before, const group::Join& event, const Subscription& subscription) {
  Profile profile = static_cast<const Profile&>(before);
  if (event.instance_id) profile.instance_id = event.instance_id;
  if (subscription.rack_id && !subscription.rack_id->empty()) profile.rack_id = subscription.rack_id;
  if (event.rebalance_timeout_ms != -1) profile.rebalance_timeout_ms = event.rebalance_timeout_ms;
  profile.topics = subscription.topics;
  std::ranges::sort(profile.topics);
  const auto doubled = std::ranges::unique(profile.topics);
  profile.topics.erase(doubled.begin(), doubled.end());
  profile.pattern.clear();  // the client resolves its own
  profile.client_id = event.client_id;
  profile.client_host = event.client_host;
  profile.classic = ClassicSide{event.session_timeout_ms, event.protocols};
  return profile;
}

Partitions owned_by(const Subscription& subscription, const metadata::MetadataImage& image) {
  Partitions owned;
  for (const auto& row : subscription.owned_partitions) {
    const metadata::Topic* topic = image.topic(row.topic);
    if (topic == nullptr) continue;
    for (const PartitionIndex partition : row.partitions) owned.push_back({topic->id, partition});
  }
  std::ranges::sort(owned);
  return owned;
}

Result<JoinDecision> try_join(const State& group, Soft& soft, const World& world, const group::Join& event) {
  const Rules& rules = world.rules;
  const std::string& id = event.member_id.empty() ? event.fresh_id : event.member_id;
  if (!rules.may_upgrade && !rules.may_downgrade) return fail(ErrorCode::kInconsistentGroupProtocol);
  if (group.members.size() >= static_cast<size_t>(rules.members_max) && group.member(id) == nullptr) {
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
  WEIR_TRY(const Speaker speaker, classic_speaker(group, event, id));
  if (!speaker.replaces.empty()) {
    take_place(decision.records, group, speaker);
    soft.deadlines.forget(speaker.replaces);
  }
  Turn turn(group, world, speaker);
  WEIR_CHECK(turn.update(told(speaker.member, event, *subscription), soft.topics_seen));
  turn.retarget();
  const Partitions owned = owned_by(*subscription, world.image);
  turn.settle(&owned);
  decision.reply = {.member_id = id,
                    .generation = turn.member().holding.epoch,
                    .protocol_type = "consumer",
                    .protocol = event.protocols.front().name};
  soft.deadlines.cancel(id, Duty::kJoin);
  soft.deadlines.set(id, Duty::kHeartbeat, group::after(world.now.mono, event.session_timeout_ms));
  soft.deadlines.set(id, Duty::kSync, group::after(world.now.mono, event.rebalance_timeout_ms));
  const Member& member = turn.member();
  if (!turn.cause().empty())
    soft.cause = {std::string(turn.cause()), group::who_is(member.client_id, member.client_host, member.id)};
  Records more = std::move(turn).take_records();
  std::ranges::move(more, std::back_inserter(decision.records));
  decision.topics_seen = world.topics_changed;
  return decision;
}

// The member of the classic protocol that speaks. Errors: kUnknownMemberId, kFencedInstanceId, kIllegalGeneration.
Result<const Member*> speaker_of(const State& group, const group::Identity& who, int32_t generation) {
  const Member* member = who.instance_id ? group.static_member(*who.instance_id) : group.member(who.member_id);
  if (member == nullptr) return fail(ErrorCode::kUnknownMemberId);
  if (member->id != who.member_id) return fail(ErrorCode::kFencedInstanceId);
  if (!member->classic) return fail(ErrorCode::kUnknownMemberId);
  if (member->holding.epoch != generation) return fail(ErrorCode::kIllegalGeneration);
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
  const int16_t theirs = protocol::leading_number(protocol.metadata.view()).value_or(0);
  const auto version = std::clamp<int16_t>(theirs, 0, protocol::ConsumerProtocolAssignment::kVersions.last);
  return protocol::encode_value(assignment, version).value_or(SharedBytes());
}

// Something of its target is free that another held.
bool can_go_on(const State& group, const Member& member) {
  return std::ranges::none_of(group.target(member.id), [&](const TopicPartition& one) {
    return member.holding.find(one) == nullptr && group.is_taken(one, member.id);
  });
}

// Errors: kMalformedFrame and the like; kUnsupportedVersion when an assignor of its own added data that would be lost.
Result<Partitions> assigned(const group::Member& member, const metadata::MetadataImage& image) {
  Partitions partitions;
  if (member.assignment.view().empty()) return partitions;
  WEIR_TRY(const auto assignment, protocol::decode_growing_value<protocol::ConsumerProtocolAssignment>(member.assignment.view()));
  if (assignment.user_data && !assignment.user_data->view().empty()) return fail(ErrorCode::kUnsupportedVersion);
  for (const auto& row : assignment.assigned_partitions) {
    const metadata::Topic* topic = image.topic(row.topic);
    if (topic == nullptr) continue;
    for (const PartitionIndex partition : row.partitions) partitions.push_back({topic->id, partition});
  }
  std::ranges::sort(partitions);
  return partitions;
}

}  // namespace

JoinDecision join(const State& group, Soft& soft, const World& world, const group::Join& event) {
  Result<JoinDecision> decision = try_join(group, soft, world, event);
  if (decision) return std::move(*decision);
  return {
      .reply = {.error = decision.error().code(), .member_id = event.member_id}, .records = {}, .topics_seen = soft.topics_seen};
}

group::SyncReply sync(const State& group, Soft& soft, const World& world, const group::Sync& event) {
  const Result<const Member*> speaker = speaker_of(group, {event.member_id, event.instance_id}, event.generation);
  if (!speaker) return {.error = speaker.error().code()};
  const Member& member = **speaker;
  const group::Protocol& protocol = member.classic->protocols.front();
  if ((event.protocol_type && event.protocol_type != "consumer") || (event.protocol && event.protocol != protocol.name)) {
    return {.error = ErrorCode::kInconsistentGroupProtocol};
  }
  if (group.target_epoch > member.holding.epoch && member.holding.state != MemberState::kUnrevoked) {
    soft.deadlines.set_if_none(member.id, Duty::kJoin, group::after(world.now.mono, member.rebalance_timeout_ms));
    return {.error = ErrorCode::kRebalanceInProgress};
  }
  soft.deadlines.cancel(member.id, Duty::kSync);
  soft.deadlines.set(member.id, Duty::kHeartbeat, group::after(world.now.mono, member.classic->session_timeout_ms));
  Partitions owned;
  for (const Held<TopicPartition>& held : member.holding.owned) owned.push_back(held.unit);
  return {.protocol_type = event.protocol_type,
          .protocol = event.protocol,
          .assignment = assignment_for(owned, protocol, world.image)};
}

ErrorCode heartbeat(const State& group, Soft& soft, const World& world, const group::Identity& who, int32_t generation) {
  const Result<const Member*> speaker = speaker_of(group, who, generation);
  if (!speaker) return speaker.error().code();
  const Member& member = **speaker;
  soft.deadlines.set(member.id, Duty::kHeartbeat, group::after(world.now.mono, member.classic->session_timeout_ms));
  const Holding& holding = member.holding;
  const bool waits = holding.state == MemberState::kUnreleased && !can_go_on(group, member);
  if (holding.epoch >= group.target_epoch && (holding.state == MemberState::kStable || waits)) return ErrorCode::kNone;
  soft.deadlines.set_if_none(member.id, Duty::kJoin, group::after(world.now.mono, member.rebalance_timeout_ms));
  return ErrorCode::kRebalanceInProgress;
}

Result<std::string> leaver(const State& group, const group::Identity& who) {
  const Member* member = who.instance_id ? group.static_member(*who.instance_id) : group.member(who.member_id);
  if (member == nullptr) return fail(ErrorCode::kUnknownMemberId);
  if (who.instance_id && !who.member_id.empty() && who.member_id != member->id) return fail(ErrorCode::kFencedInstanceId);
  return member->id;
}

Result<State> upgraded(const group::GroupState& group, const World& world) {
  const auto refuse = [&](std::string_view why) {
    return fail(ErrorCode::kGroupIdNotFound,
                fmt::format("Cannot upgrade classic group {} to consumer group because {}.", group.id, why));
  };
  if (!world.rules.may_upgrade) return refuse("online upgrade is disabled");
  if (!group.uses_consumer_protocol()) return refuse("the group does not use the consumer embedded protocol");
  if (group.members.size() > static_cast<size_t>(world.rules.members_max)) {
    return refuse("the group size exceeds the consumer group maximum size");
  }
  State next;
  next.id = group.id;
  next.epoch = group.generation;
  next.target_epoch = group.generation;
  for (const auto& [id, classic] : group.members) {
    const group::Protocol* chosen = classic.protocol(group.protocol.value_or(""));
    const group::Protocol& protocol = chosen == nullptr ? classic.protocols.front() : *chosen;
    const auto subscription = protocol::decode_growing_value<Subscription>(protocol.metadata.view());
    Result<Partitions> partitions = assigned(classic, world.image);
    if (!subscription || !partitions) return refuse("the embedded consumer protocol is malformed or of a custom assignor");
    Member before;
    before.id = id;
    Member member;
    static_cast<Profile&>(member) = told(before,
                                         {.instance_id = classic.instance_id,
                                          .client_id = classic.client_id,
                                          .client_host = classic.client_host,
                                          .session_timeout_ms = classic.session_timeout_ms,
                                          .rebalance_timeout_ms = classic.rebalance_timeout_ms,
                                          .protocols = classic.protocols},
                                         *subscription);
    member.holding = {.epoch = group.generation, .previous_epoch = group.generation};
    for (const TopicPartition& one : *partitions) member.holding.owned.push_back({one, group.generation});
    next.targets.emplace(id, std::move(*partitions));
    next.put(std::move(member));
  }
  return next;
}

Records records_of(const State& group) {
  Records records;
  for (const auto& [id, member] : group.members) records.push_back(profile_record(group.id, member));
  records.push_back(epoch_record(group.id, group.epoch, group.metadata_hash));
  for (const auto& [id, member] : group.members) records.push_back(target_record(group.id, id, group.target(id)));
  records.push_back(target_epoch_record(group.id, group.target_epoch, group.target_time));
  for (const auto& [id, member] : group.members) records.push_back(holding_record(group.id, id, member.holding));
  return records;
}

bool should_downgrade(const State& group, const Rules& rules) {
  const size_t count = group.members.size();
  return count > 0 && rules.may_downgrade && count <= static_cast<size_t>(rules.classic_members_max) &&
         group.classic_count() == count;
}

group::GroupState downgraded(const State& group, const World& world) {
  group::GroupState next;
  next.id = group.id;
  next.phase = group::Phase::kStable;
  next.phase_since_ms = world.now.wall;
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
    member.assignment = assignment_for(group.target(id), member.protocols.front(), world.image);
    member.deadline = group::after(world.now.mono, member.session_timeout_ms);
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
