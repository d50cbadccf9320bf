// Builds the records of a streams group and applies them, both when they are queued and on replay.
#include "weir/coordinator/group/streams/state.h"

namespace weir::coordinator::streams {
namespace {

// Unlike those of other groups, the stored member states start at 1.
constexpr int8_t kStoredStable = 1;

// Also reads the records of earlier versions of Weir, whose states start at 0.
MemberState read_member_state(int8_t stored, const MemberAssignment& assignment) {
  if (!assignment.revoking.empty()) return MemberState::kUnrevokedPartitions;
  return stored <= kStoredStable ? MemberState::kStable : MemberState::kUnreleasedPartitions;
}

void release_tasks(State& group, const Member& member) {
  std::erase_if(group.owners, [&](const auto& row) { return row.second.member == member.id; });
}

void claim_tasks(State& group, const Member& member) {
  for (const auto* list : {&member.assignment.owned, &member.assignment.revoking}) {
    for (const OwnedUnit<AssignedTask>& held : *list) {
      group.owners.emplace(held.unit.task, TaskOwner{member.id, member.process_id, held.unit.role});
    }
  }
}

void read_owned(std::vector<OwnedUnit<AssignedTask>>& held, Role role, const auto& rows, int32_t epoch) {
  for (const auto& row : rows) {
    const bool has_epochs = row.assignment_epochs && row.assignment_epochs->size() == row.partitions.size();
    for (size_t at = 0; at < row.partitions.size(); ++at) {
      const int32_t assignment_epoch = has_epochs ? (*row.assignment_epochs)[at] : std::max(epoch, 0);
      held.push_back({{role, {row.subtopology_id, row.partitions[at]}}, assignment_epoch});
    }
  }
}

// Only active tasks have assignment epochs, because offsets are committed only for them.
template <typename Rows>
void write_owned(Rows& rows, Role role, const std::vector<OwnedUnit<AssignedTask>>& held) {
  for (const OwnedUnit<AssignedTask>& one : held) {
    if (one.unit.role != role) continue;
    if (rows.empty() || rows.back().subtopology_id != one.unit.task.subtopology) {
      rows.emplace_back().subtopology_id = one.unit.task.subtopology;
      if (role == Role::kActive) rows.back().assignment_epochs.emplace();
    }
    rows.back().partitions.push_back(one.unit.task.partition);
    if (role == Role::kActive) rows.back().assignment_epochs->push_back(one.assignment_epoch);
  }
}

struct Applier {
  State& group;

  void operator()(const EpochRecord& change) const {
    if (!change.value) {
      State none;
      none.id = group.id;
      group = std::move(none);
      return;
    }
    group.has_epoch_record = true;
    group.epoch = change.value->epoch;
    group.metadata_hash = change.value->metadata_hash;
    group.validated_epoch = change.value->validated_topology_epoch;
    group.description_epochs = {change.value->stored_description_topology_epoch, change.value->failed_description_topology_epoch};
    group.assignor_options.clear();
    if (!change.value->last_assignment_configs) return;
    for (const auto& one : *change.value->last_assignment_configs) group.assignor_options.insert_or_assign(one.key, one.value);
  }
  void operator()(const MemberRecord& change) const {
    const std::string& id = change.key.member_id;
    const Member* const known = group.member(id);
    if (known != nullptr) release_tasks(group, *known);
    if (!change.value) return group.remove(id);
    const auto& value = *change.value;
    Member member;
    if (known != nullptr) member.assignment = known->assignment;
    member.id = id;
    member.instance_id = value.instance_id;
    member.rack_id = value.rack_id;
    member.client_id = value.client_id;
    member.client_host = value.client_host;
    member.rebalance_timeout_ms = value.rebalance_timeout_ms;
    member.topology_epoch = value.topology_epoch;
    member.process_id = value.process_id;
    if (value.user_endpoint) member.endpoint = Endpoint{value.user_endpoint->host, value.user_endpoint->port};
    for (const auto& tag : value.client_tags) member.tags.insert_or_assign(tag.key, tag.value);
    claim_tasks(group, member);
    group.put(std::move(member));
  }
  void operator()(const TargetEpochRecord& change) const {
    group.target_epoch = change.value ? change.value->assignment_epoch : modern::kFirstEpoch;
    group.target_time = change.value ? change.value->assignment_timestamp : 0;
  }
  void operator()(const TargetRecord& change) const {
    if (!change.value) {
      group.targets.erase(change.key.member_id);
      return;
    }
    AssignedTasks target;
    add_tasks(target, Role::kActive, change.value->active_tasks);
    add_tasks(target, Role::kStandby, change.value->standby_tasks);
    add_tasks(target, Role::kWarmup, change.value->warmup_tasks);
    group.targets.insert_or_assign(change.key.member_id, sorted(std::move(target)));
  }
  void operator()(const AssignedRecord& change) const {
    if (!change.value && group.member(change.key.member_id) == nullptr) return;
    Member& member = group.at(change.key.member_id);
    release_tasks(group, member);
    member.assignment = {};
    if (!change.value) return;
    const auto& value = *change.value;
    member.assignment.epoch = value.member_epoch;
    member.assignment.previous_epoch = value.previous_member_epoch;
    read_owned(member.assignment.owned, Role::kActive, value.active_tasks, value.member_epoch);
    read_owned(member.assignment.owned, Role::kStandby, value.standby_tasks, value.member_epoch);
    read_owned(member.assignment.owned, Role::kWarmup, value.warmup_tasks, value.member_epoch);
    read_owned(member.assignment.revoking, Role::kActive, value.active_tasks_pending_revocation, value.member_epoch);
    read_owned(member.assignment.revoking, Role::kStandby, value.standby_tasks_pending_revocation, value.member_epoch);
    read_owned(member.assignment.revoking, Role::kWarmup, value.warmup_tasks_pending_revocation, value.member_epoch);
    member.assignment.state = read_member_state(value.state, member.assignment);
    std::ranges::sort(member.assignment.owned, {}, &OwnedUnit<AssignedTask>::unit);
    std::ranges::sort(member.assignment.revoking, {}, &OwnedUnit<AssignedTask>::unit);
    claim_tasks(group, member);
  }
  void operator()(const TopologyRecord& change) const { group.topology = change.value; }
};

}  // namespace

bool State::is_owned_by_other(const AssignedTask& assigned, std::string_view member, std::string_view process) const {
  const auto [first, last] = owners.equal_range(assigned.task);
  return std::any_of(first, last, [&](const auto& row) {
    const TaskOwner& owner = row.second;
    if (owner.member == member) return false;
    return (assigned.role == Role::kActive && owner.role == Role::kActive) || owner.process == process;
  });
}

void apply(State& group, const Record& record) { std::visit(Applier{group}, record); }

Record epoch_record(const std::string& group, const EpochFields& fields) {
  protocol::StreamsGroupMetadataValue value;
  value.epoch = fields.epoch;
  value.metadata_hash = fields.metadata_hash;
  value.validated_topology_epoch = fields.validated_epoch;
  value.stored_description_topology_epoch = fields.description_epochs.stored;
  value.failed_description_topology_epoch = fields.description_epochs.failed;
  value.last_assignment_configs.emplace();
  for (const auto& [key, option] : fields.assignor_options) value.last_assignment_configs->push_back({key, option});
  return EpochRecord{{.group_id = group}, std::move(value)};
}

Record member_metadata_record(const std::string& group, const MemberMetadata& member) {
  protocol::StreamsGroupMemberMetadataValue value;
  value.instance_id = member.instance_id;
  value.rack_id = member.rack_id;
  value.client_id = member.client_id;
  value.client_host = member.client_host;
  value.rebalance_timeout_ms = member.rebalance_timeout_ms;
  value.topology_epoch = member.topology_epoch;
  value.process_id = member.process_id;
  if (member.endpoint) value.user_endpoint = {.host = member.endpoint->host, .port = member.endpoint->port};
  for (const auto& [key, tag] : member.tags) value.client_tags.push_back({key, tag});
  return MemberRecord{{.group_id = group, .member_id = member.id}, std::move(value)};
}

Record target_record(const std::string& group, const std::string& member, const AssignedTasks& target) {
  using Value = protocol::StreamsGroupTargetAssignmentMemberValue;
  Value value;
  value.active_tasks = by_subtopology<Value::TaskIds>(target, Role::kActive);
  value.standby_tasks = by_subtopology<Value::TaskIds>(target, Role::kStandby);
  value.warmup_tasks = by_subtopology<Value::TaskIds>(target, Role::kWarmup);
  return TargetRecord{{.group_id = group, .member_id = member}, std::move(value)};
}

Record target_epoch_record(const std::string& group, int32_t epoch, TimestampMs timestamp) {
  return TargetEpochRecord{
      {.group_id = group},
      protocol::StreamsGroupTargetAssignmentMetadataValue{.assignment_epoch = epoch, .assignment_timestamp = timestamp}};
}

Record assignment_record(const std::string& group, const std::string& member, const MemberAssignment& assignment) {
  protocol::StreamsGroupCurrentMemberAssignmentValue value;
  value.member_epoch = assignment.epoch;
  value.previous_member_epoch = assignment.previous_epoch;
  value.state = static_cast<int8_t>(kStoredStable + static_cast<int8_t>(assignment.state));
  write_owned(value.active_tasks, Role::kActive, assignment.owned);
  write_owned(value.standby_tasks, Role::kStandby, assignment.owned);
  write_owned(value.warmup_tasks, Role::kWarmup, assignment.owned);
  write_owned(value.active_tasks_pending_revocation, Role::kActive, assignment.revoking);
  write_owned(value.standby_tasks_pending_revocation, Role::kStandby, assignment.revoking);
  write_owned(value.warmup_tasks_pending_revocation, Role::kWarmup, assignment.revoking);
  return AssignedRecord{{.group_id = group, .member_id = member}, std::move(value)};
}

Record topology_record(const std::string& group, Topology topology) {
  return TopologyRecord{{.group_id = group}, std::move(topology)};
}

void add_member_tombstones(Records& records, const std::string& group, const std::string& member) {
  records.push_back(AssignedRecord{{.group_id = group, .member_id = member}, std::nullopt});
  records.push_back(TargetRecord{{.group_id = group, .member_id = member}, std::nullopt});
  records.push_back(MemberRecord{{.group_id = group, .member_id = member}, std::nullopt});
}

void add_group_tombstones(Records& records, const State& group) {
  for (const auto& [id, member] : group.members) add_member_tombstones(records, group.id, id);
  records.push_back(TargetEpochRecord{{.group_id = group.id}, std::nullopt});
  records.push_back(EpochRecord{{.group_id = group.id}, std::nullopt});
  records.push_back(TopologyRecord{{.group_id = group.id}, std::nullopt});
}

}  // namespace weir::coordinator::streams
