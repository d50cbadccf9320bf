#include "weir/coordinator/share/membership.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "weir/coordinator/group/modern/metadata_hash.h"
#include "weir/coordinator/group/stepper.h"
#include "weir/coordinator/share/assignor.h"

namespace weir::coordinator::share {
namespace {

using modern::DeadlineKind;
using modern::Partitions;

// A working copy of the group, and the records that have been applied to it.
class Draft {
 public:
  Draft(const GroupState& group, const HeartbeatContext& context) : state_(group), context_(context) {}

  const GroupState& state() const { return state_; }
  GroupRecords take() && { return std::move(records_); }
  void put(GroupRecord record) {
    share::apply(state_, record);
    records_.push_back(std::move(record));
  }

  int64_t metadata_hash() const {
    std::vector<std::string_view> topics;
    for (const auto& [topic, readers] : state_.subscriber_counts) topics.push_back(topic);
    return modern::metadata_hash(topics, context_.image);
  }

  void bump_epoch() {
    put(EpochRecord{{.group_id = state_.id}, protocol::ShareGroupMetadataValue{state_.epoch + 1, metadata_hash()}});
  }

  void remove_member(const std::string& member) {
    put(AssignedRecord{{.group_id = state_.id, .member_id = member}, std::nullopt});
    put(TargetRecord{{.group_id = state_.id, .member_id = member}, std::nullopt});
    put(MemberRecord{{.group_id = state_.id, .member_id = member}, std::nullopt});
  }

  void update_target() {
    if (state_.target_epoch >= state_.epoch) return;
    if (!modern::may_assign(state_.target_time, context_.settings.assignment_interval_ms, context_.now.wall)) return;
    modern::AssignmentSpec spec{.members = {}, .partitions = {}, .is_homogeneous = state_.is_homogeneous()};
    for (const auto& [id, member] : state_.members) {
      modern::MemberSpec candidate{.id = id, .instance_id = {}, .topics = {}, .current = &state_.target(id)};
      for (const std::string& name : member.topics) {
        const metadata::Topic* const topic = context_.image.topic(name);
        if (topic == nullptr) continue;
        candidate.topics.push_back(topic->id);
        spec.partitions.emplace(topic->id, topic->partition_count());
      }
      std::ranges::sort(candidate.topics);
      spec.members.push_back(std::move(candidate));
    }
    std::vector<Partitions> targets = SimpleAssignor().assign(spec);
    std::vector<std::string> ids;
    for (const auto& [id, member] : state_.members) ids.push_back(id);
    for (size_t at = 0; at < ids.size(); ++at) {
      std::erase_if(targets[at], [&](const modern::TopicPartition& one) { return !state_.is_initialized(one); });
      if (state_.targets.contains(ids[at]) && state_.target(ids[at]) == targets[at]) continue;
      using Value = protocol::ShareGroupTargetAssignmentMemberValue;
      put(TargetRecord{{.group_id = state_.id, .member_id = ids[at]},
                       Value{modern::by_topic<Value::TopicPartition>(targets[at])}});
    }
    put(TargetEpochRecord{{.group_id = state_.id},
                          protocol::ShareGroupTargetAssignmentMetadataValue{state_.epoch, context_.now.wall}});
  }

  void reconcile_member(const std::string& member) {
    const GroupMember& known = *state_.member(member);
    const Partitions& target = state_.target(member);
    if (known.epoch == state_.target_epoch && known.assigned == target) return;
    using Value = protocol::ShareGroupCurrentMemberAssignmentValue;
    put(AssignedRecord{{.group_id = state_.id, .member_id = member},
                       Value{.member_epoch = state_.target_epoch,
                             .previous_member_epoch = known.epoch,
                             .state = static_cast<int8_t>(modern::MemberState::kStable),
                             .assigned_partitions = modern::by_topic<Value::TopicPartitions>(target)}});
  }

 private:
  GroupState state_;
  GroupRecords records_;
  const HeartbeatContext& context_;
};

HeartbeatDecision reject_heartbeat(ErrorCode code, std::string reason) {
  return {.response = {.error = code, .error_message = std::move(reason)}};
}

GroupMember updated_member(const GroupMember* known, const Heartbeat& event) {
  GroupMember member;
  if (known != nullptr) member = *known;
  member.id = event.member_id;
  if (event.rack_id) member.rack_id = event.rack_id;
  member.client_id = event.client_id;
  member.client_host = event.client_host;
  if (!event.topics) return member;
  const std::set<std::string> topics(event.topics->begin(), event.topics->end());
  member.topics.assign(topics.begin(), topics.end());
  return member;
}

MemberRecord member_metadata_record(const std::string& group, const GroupMember& member) {
  return {{.group_id = group, .member_id = member.id},
          protocol::ShareGroupMemberMetadataValue{member.rack_id, member.client_id, member.client_host, member.topics}};
}

}  // namespace

HeartbeatDecision heartbeat(const GroupState& group, VolatileState& volatile_state, const HeartbeatContext& context,
                            const Heartbeat& event) {
  const GroupMember* const known = group.member(event.member_id);
  const bool joins = event.epoch == modern::kJoinEpoch;
  if (known == nullptr && !joins) {
    return reject_heartbeat(ErrorCode::kUnknownMemberId,
                            fmt::format("Member {} is not a member of group {}.", event.member_id, group.id));
  }
  if (event.epoch == modern::kLeaveEpoch)
    return {remove_members(group, volatile_state, context, {event.member_id}), {.epoch = modern::kLeaveEpoch}};
  if (known == nullptr && std::cmp_greater_equal(group.members.size(), context.settings.members_max)) {
    return reject_heartbeat(
        ErrorCode::kGroupMaxSizeReached,
        fmt::format("The share group has reached its maximum capacity of {} members.", context.settings.members_max));
  }
  if (known != nullptr && !joins && event.epoch != known->epoch && event.epoch != known->previous_epoch) {
    return reject_heartbeat(
        ErrorCode::kFencedMemberEpoch,
        fmt::format("The share group member has a member epoch ({}) different from the one known by the group "
                    "coordinator ({}). The member must abandon all its partitions and rejoin.",
                    event.epoch, known->epoch));
  }

  HeartbeatDecision decision;
  HeartbeatResponse& response = decision.response;
  response.interval_ms = context.settings.heartbeat_interval_ms;
  const GroupMember member = updated_member(known, event);
  const bool is_changed = known == nullptr || member != *known;
  const bool sees_topics = volatile_state.applied_topics_offset != context.topics_change_offset;
  const bool is_behind = group.target_epoch < group.epoch;
  const bool must_draft = is_changed || sees_topics || is_behind || known->epoch != group.target_epoch;
  const GroupMember* now = known;
  std::optional<Draft> draft;
  if (must_draft) {
    draft.emplace(group, context);
    if (is_changed) draft->put(member_metadata_record(group.id, member));
    const bool reads_else = known == nullptr || known->topics != member.topics;
    if (reads_else || (sees_topics && draft->metadata_hash() != group.metadata_hash)) draft->bump_epoch();
    draft->update_target();
    draft->reconcile_member(event.member_id);
    now = draft->state().member(event.member_id);
  }
  response.epoch = now->epoch;
  if (joins || known->assigned != now->assigned) response.assignment = now->assigned;
  if (draft) decision.records = std::move(*draft).take();
  volatile_state.applied_topics_offset = context.topics_change_offset;
  volatile_state.deadlines.set(event.member_id, DeadlineKind::kHeartbeat,
                               group::after(context.now.mono, context.settings.session_timeout_ms));
  return decision;
}

GroupRecords remove_members(const GroupState& group, VolatileState& volatile_state, const HeartbeatContext& context,
                            const std::vector<std::string>& members) {
  if (members.empty()) return {};
  Draft draft(group, context);
  for (const std::string& member : members) {
    draft.remove_member(member);
    volatile_state.deadlines.remove(member);
  }
  draft.bump_epoch();
  // The timestamp 0 spares the next member the assignment interval.
  if (draft.state().members.empty() && context.image.feature_level("share.version") >= 2) {
    draft.put(
        TargetEpochRecord{{.group_id = group.id}, protocol::ShareGroupTargetAssignmentMetadataValue{draft.state().epoch, 0}});
  }
  return std::move(draft).take();
}

Partitions uninitialized_partitions(const GroupState& group, const std::vector<std::string>& topics,
                                    const metadata::MetadataImage& image) {
  std::set<std::string_view> names(topics.begin(), topics.end());
  for (const auto& [topic, readers] : group.subscriber_counts) names.insert(topic);
  Partitions missing;
  for (const std::string_view name : names) {
    const metadata::Topic* const topic = image.topic(name);
    for (int32_t i = 0; topic != nullptr && i < topic->partition_count(); ++i) {
      const modern::TopicPartition one{topic->id, PartitionIndex(i)};
      if (!group.is_initialized(one)) missing.push_back(one);
    }
  }
  return missing;
}

GroupRecords initialization_records(const GroupState& group, const Partitions& partitions, const std::vector<Uuid>& deleted,
                                    const metadata::MetadataImage& image) {
  using Value = protocol::ShareGroupStatePartitionMetadataValue;
  Partitions all = partitions;
  for (const auto& [topic, known] : group.initialized) {
    for (const PartitionIndex partition : known.partitions) all.push_back({topic, partition});
  }
  modern::sort_unique(all);
  Value value;
  for (auto& row : modern::by_topic<Value::TopicPartitionsInfo>(all)) {
    const metadata::Topic* const topic = image.topic(row.topic_id);
    if (topic == nullptr || std::ranges::find(deleted, row.topic_id) != deleted.end()) continue;
    row.topic_name = topic->name;
    value.initialized_topics.push_back(std::move(row));
  }
  GroupRecords records;
  records.push_back(InitializedRecord{{.group_id = group.id}, std::move(value)});
  // Bump the epoch so that the next target covers the changed partitions.
  records.push_back(EpochRecord{{.group_id = group.id}, protocol::ShareGroupMetadataValue{group.epoch + 1, group.metadata_hash}});
  return records;
}

GroupRecords tombstones_of(const GroupState& group) {
  GroupRecords records;
  if (!group.initialized.empty()) records.push_back(InitializedRecord{{.group_id = group.id}, std::nullopt});
  for (const auto& [member, target] : group.targets) {
    records.push_back(TargetRecord{{.group_id = group.id, .member_id = member}, std::nullopt});
  }
  records.push_back(TargetEpochRecord{{.group_id = group.id}, std::nullopt});
  records.push_back(EpochRecord{{.group_id = group.id}, std::nullopt});
  return records;
}

}  // namespace weir::coordinator::share
