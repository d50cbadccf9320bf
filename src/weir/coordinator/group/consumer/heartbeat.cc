#include <fmt/format.h>

#include "weir/coordinator/group/consumer/machine.h"
#include "weir/coordinator/group/consumer/member_update.h"
#include "weir/coordinator/group/modern/metadata_hash.h"
#include "weir/coordinator/group/stepper.h"

namespace weir::coordinator::consumer {
namespace {

using modern::Duty;

constexpr int32_t kSoonestMs = 500;

bool owns_nothing_else(const std::optional<Partitions>& owned, const Holding& holding) {
  if (!owned) return false;
  return std::ranges::all_of(*owned, [&](const TopicPartition& one) {
    return std::ranges::binary_search(holding.owned, one, {}, &Held<TopicPartition>::unit);
  });
}

Result<void> check_epoch(const Member& member, const Heartbeat& event) {
  const Holding& holding = member.holding;
  if (event.epoch == modern::kJoinEpoch || event.epoch == holding.epoch) return {};
  if (event.epoch == holding.previous_epoch && event.epoch < holding.epoch && owns_nothing_else(event.owned, holding)) return {};
  return fail(
      ErrorCode::kFencedMemberEpoch,
      fmt::format("The consumer group member has a {} member epoch ({}) than the one known by the group coordinator ({}). "
                  "The member must abandon all its partitions and rejoin.",
                  event.epoch > holding.epoch ? "greater" : "smaller", event.epoch, holding.epoch));
}

std::unexpected<Error> unknown(std::string_view member, const State& group) {
  return fail(ErrorCode::kUnknownMemberId, fmt::format("Member {} is not a member of group {}.", member, group.id));
}

Result<const Member*> static_speaker(const State& group, const Heartbeat& event) {
  const Member* holder = group.static_member(*event.instance_id);
  if (holder == nullptr) return fail(ErrorCode::kUnknownMemberId, fmt::format("Instance id {} is unknown.", *event.instance_id));
  if (holder->id == event.member_id) return holder;
  return fail(ErrorCode::kFencedInstanceId, fmt::format("Static member {} with instance id {} was fenced by member {}.",
                                                        event.member_id, *event.instance_id, holder->id));
}

Result<Speaker> speaker_of(const State& group, const Heartbeat& event) {
  const bool joins = event.epoch == modern::kJoinEpoch;
  Member fresh;
  fresh.id = event.member_id;
  if (event.instance_id) {
    const Member* holder = group.static_member(*event.instance_id);
    if (!joins) {
      WEIR_TRY(holder, static_speaker(group, event));
    } else if (holder == nullptr) {
      const Member* known = group.member(event.member_id);
      return Speaker{known == nullptr ? fresh : *known, ""};
    } else if (holder->holding.epoch != modern::kStaticLeaveEpoch && !holder->classic) {
      return fail(
          ErrorCode::kUnreleasedInstanceId,
          fmt::format("Static member {} with instance id {} cannot join the group because the instance id is owned by {} member.",
                      event.member_id, *event.instance_id, holder->id));
    } else {
      return heir_of(*holder, event.member_id);
    }
    WEIR_CHECK(check_epoch(*holder, event));
    return Speaker{*holder, ""};
  }
  const Member* known = group.member(event.member_id);
  if (known == nullptr && !joins) return unknown(event.member_id, group);
  if (known == nullptr) return Speaker{std::move(fresh), ""};
  WEIR_CHECK(check_epoch(*known, event));
  return Speaker{*known, ""};
}

Profile told(const Member& before, const Heartbeat& event) {
  Profile profile = static_cast<const Profile&>(before);
  if (event.instance_id) profile.instance_id = event.instance_id;
  if (event.rack_id) profile.rack_id = event.rack_id;
  if (event.rebalance_timeout_ms != -1) profile.rebalance_timeout_ms = event.rebalance_timeout_ms;
  if (event.assignor) profile.assignor = event.assignor;
  if (event.pattern) profile.pattern = *event.pattern;
  if (event.topics) {
    profile.topics = *event.topics;
    std::ranges::sort(profile.topics);
    const auto doubled = std::ranges::unique(profile.topics);
    profile.topics.erase(doubled.begin(), doubled.end());
  }
  profile.client_id = event.client_id;
  profile.client_host = event.client_host;
  profile.classic.reset();
  return profile;
}

Partitions owned_by(const Holding& holding) {
  Partitions owned;
  for (const Held<TopicPartition>& held : holding.owned) owned.push_back(held.unit);
  return owned;
}

Decision refuse(const Error& why) {
  Decision refused;
  refused.answer.error = why.code();
  refused.answer.why = why.message();
  return refused;
}

Result<Decision> leave(const State& group, Soft& soft, const World& world, const Heartbeat& event) {
  Decision left;
  left.answer.member_id = event.member_id;
  left.answer.epoch = event.epoch;
  left.topics_seen = soft.topics_seen;
  const Member* member = group.member(event.member_id);
  if (event.instance_id) {
    WEIR_TRY(member, static_speaker(group, event));
  }
  if (member == nullptr) return unknown(event.member_id, group);
  if (event.epoch != modern::kStaticLeaveEpoch) {
    soft.cause = {"left", group::who_is(member->client_id, member->client_host, member->id)};
    left.records = remove(group, soft, world, {member->id});
    return left;
  }
  // Its place is kept for the next one with its instance id, to whom everything counts as given from the start.
  Holding kept = member->holding;
  kept.epoch = modern::kStaticLeaveEpoch;
  kept.revoking.clear();
  for (Held<TopicPartition>& held : kept.owned) held.since = 0;
  left.records.push_back(holding_record(group.id, member->id, kept));
  return left;
}

// A rebalance would take several whole intervals if each member came but once in one. So members ask again soon while the group
// moves, and for an interval after its last target: what one gives up, others wait for.
int32_t next_beat_ms(const State& group, const World& world, const Turn& turn) {
  const int32_t interval_ms = world.rules.heartbeat_interval_ms;
  const bool is_target_new = turn.target_epoch() != group.target_epoch || world.now.wall - group.target_time < interval_ms;
  if (turn.member().holding.is_at(turn.epoch()) && !is_target_new) return interval_ms;
  const auto members = static_cast<int32_t>(std::min<size_t>(group.members.size(), INT32_MAX));  // 1,000 a second at most
  return std::min(std::max(members, kSoonestMs), interval_ms);
}

Result<Decision> report(const State& group, Soft& soft, const World& world, const Heartbeat& event) {
  const Rules& rules = world.rules;
  if (group.members.size() >= static_cast<size_t>(rules.members_max) && group.member(event.member_id) == nullptr) {
    return fail(ErrorCode::kGroupMaxSizeReached,
                fmt::format("The consumer group has reached its maximum capacity of {} members.", rules.members_max));
  }
  WEIR_TRY(const Speaker speaker, speaker_of(group, event));
  Decision decision;
  if (!speaker.replaces.empty()) take_place(decision.records, group, speaker);
  Turn turn(group, world, speaker);
  WEIR_CHECK(turn.update(told(speaker.member, event), soft.topics_seen));
  turn.retarget();
  turn.settle(event.owned ? &*event.owned : nullptr);
  const Member& member = turn.member();

  HeartbeatAnswer& answer = decision.answer;
  answer.member_id = member.id;
  answer.epoch = member.holding.epoch;
  answer.interval_ms = next_beat_ms(group, world, turn);
  const bool says_all = event.rebalance_timeout_ms != -1 && (event.topics || event.pattern) && event.owned;
  Partitions owned = owned_by(member.holding);
  if (event.epoch == modern::kJoinEpoch || says_all || owned != owned_by(speaker.member.holding))
    answer.assignment = std::move(owned);

  soft.deadlines.set(member.id, Duty::kHeartbeat, group::after(world.now.mono, rules.session_timeout_ms));
  if (member.holding.state != MemberState::kUnrevoked) {
    soft.deadlines.cancel(member.id, Duty::kRevoke);
  } else if (member.holding != speaker.member.holding) {
    soft.deadlines.set(member.id, Duty::kRevoke, group::after(world.now.mono, member.rebalance_timeout_ms));
  }
  if (!turn.cause().empty())
    soft.cause = {std::string(turn.cause()), group::who_is(member.client_id, member.client_host, member.id)};
  Records more = std::move(turn).take_records();
  std::ranges::move(more, std::back_inserter(decision.records));
  decision.topics_seen = world.topics_changed;
  return decision;
}

}  // namespace

Decision heartbeat(const State& group, Soft& soft, const World& world, const Heartbeat& event) {
  const bool leaves = event.epoch == modern::kLeaveEpoch || event.epoch == modern::kStaticLeaveEpoch;
  Result<Decision> decision = leaves ? leave(group, soft, world, event) : report(group, soft, world, event);
  return decision ? std::move(*decision) : refuse(decision.error());
}

Records remove(const State& group, Soft& soft, const World& world, const std::vector<std::string>& members) {
  Records records;
  if (members.empty()) return records;
  const std::set<std::string_view> leavers(members.begin(), members.end());
  std::map<std::string_view, int32_t> topics(group.readers.begin(), group.readers.end());
  for (const std::string& id : members) {
    forget_member(records, group.id, id);
    soft.deadlines.forget(id);
    for (const std::string& topic : group.members.at(id).topics) --topics[topic];
  }
  for (const auto& [pattern, matched] : group.patterns) {
    const bool is_used = std::ranges::any_of(
        group.members, [&](const auto& row) { return row.second.pattern == pattern && !leavers.contains(row.first); });
    if (!is_used) forget_pattern(records, group.id, pattern);
    for (const std::string& topic : matched.topics) topics[topic] += is_used ? 1 : 0;
  }
  std::vector<std::string_view> read;
  for (const auto& [topic, count] : topics) {
    if (count > 0) read.push_back(topic);
  }
  records.push_back(epoch_record(group.id, group.epoch + 1, modern::metadata_hash(read, world.image)));
  return records;
}

CommitCheck check_commit(const State& group, std::string_view member_id, int32_t epoch, bool knows_epochs, bool in_transaction) {
  if (in_transaction && epoch < 0 && member_id.empty()) return {};
  if (epoch < 0 && group.members.empty()) return {};  // who assigns partitions to itself, or an administrator
  const Member* member = group.member(member_id);
  if (member == nullptr) return {ErrorCode::kUnknownMemberId};
  if (!member->classic && !knows_epochs && !in_transaction) return {ErrorCode::kUnsupportedVersion};
  if (epoch == member->holding.epoch) return {};
  if (epoch > member->holding.epoch) return {member->classic ? ErrorCode::kIllegalGeneration : ErrorCode::kStaleMemberEpoch};
  return {ErrorCode::kNone, member};
}

ErrorCode may_commit(const Member& member, int32_t epoch, const TopicPartition& partition) {
  const Held<TopicPartition>* held = member.holding.find(partition);
  if (held != nullptr && epoch >= held->since) return ErrorCode::kNone;
  return member.classic ? ErrorCode::kIllegalGeneration : ErrorCode::kStaleMemberEpoch;
}

ErrorCode check_fetch(const State& group, std::string_view member_id, int32_t epoch) {
  const Member* member = group.member(member_id);
  if (member == nullptr) return ErrorCode::kUnknownMemberId;
  if (epoch == member->holding.epoch) return ErrorCode::kNone;
  return member->classic ? ErrorCode::kIllegalGeneration : ErrorCode::kStaleMemberEpoch;
}

std::string_view state_of(const State& group) {
  if (group.members.empty()) return "Empty";
  if (group.epoch > group.target_epoch) return "Assigning";
  const bool done =
      std::ranges::all_of(group.members, [&](const auto& row) { return row.second.holding.is_at(group.target_epoch); });
  return done ? "Stable" : "Reconciling";
}

}  // namespace weir::coordinator::consumer
