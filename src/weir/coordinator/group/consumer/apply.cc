// Builds the records of a consumer group and applies them, both when they are queued and on replay.
#include "weir/coordinator/group/consumer/state.h"

namespace weir::coordinator::consumer {
namespace {

void disown(State& group, const Member& member) {
  for (const auto* list : {&member.assignment.owned, &member.assignment.revoking}) {
    for (const OwnedUnit<TopicPartition>& held : *list) {
      const auto found = group.owners.find(held.unit);
      if (found != group.owners.end() && found->second == member.id) group.owners.erase(found);
    }
  }
}

void own(State& group, const Member& member) {
  for (const auto* list : {&member.assignment.owned, &member.assignment.revoking}) {
    for (const OwnedUnit<TopicPartition>& held : *list) group.owners.insert_or_assign(held.unit, member.id);
  }
}

std::vector<OwnedUnit<TopicPartition>> owned_units(const auto& rows, int32_t epoch) {
  std::vector<OwnedUnit<TopicPartition>> held;
  for (const auto& row : rows) {
    const bool has_epochs = row.assignment_epochs && row.assignment_epochs->size() == row.partitions.size();
    for (size_t at = 0; at < row.partitions.size(); ++at) {
      held.push_back({{row.topic_id, row.partitions[at]}, has_epochs ? (*row.assignment_epochs)[at] : std::max(epoch, 0)});
    }
  }
  std::ranges::sort(held, {}, &OwnedUnit<TopicPartition>::unit);
  return held;
}

template <typename Rows>
void write_owned(Rows& rows, const std::vector<OwnedUnit<TopicPartition>>& held) {
  for (const OwnedUnit<TopicPartition>& one : held) {
    if (rows.empty() || rows.back().topic_id != one.unit.topic) {
      rows.emplace_back().topic_id = one.unit.topic;
      rows.back().assignment_epochs.emplace();
    }
    rows.back().partitions.push_back(one.unit.partition);
    rows.back().assignment_epochs->push_back(one.assignment_epoch);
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
  }
  void operator()(const TopicListRecord& change) const { group.has_topic_list = change.value.has_value(); }
  void operator()(const MemberRecord& change) const {
    const std::string& id = change.key.member_id;
    if (!change.value) {
      if (const Member* leaving = group.member(id)) disown(group, *leaving);
      return group.remove(id);
    }
    const auto& value = *change.value;
    Member member;
    if (const Member* known = group.member(id)) member.assignment = known->assignment;
    member.id = id;
    member.instance_id = value.instance_id;
    member.rack_id = value.rack_id;
    member.client_id = value.client_id;
    member.client_host = value.client_host;
    member.topics = value.subscribed_topic_names;
    modern::sort_unique(member.topics);
    member.pattern = value.subscribed_topic_regex.value_or("");
    member.rebalance_timeout_ms = value.rebalance_timeout_ms;
    member.assignor = value.server_assignor;
    if (value.classic_member_metadata) {
      ClassicMetadata& classic = member.classic.emplace();
      classic.session_timeout_ms = value.classic_member_metadata->session_timeout_ms;
      for (const auto& one : value.classic_member_metadata->supported_protocols) {
        classic.protocols.push_back({one.name, SharedBytes::copy_of(one.metadata)});
      }
    }
    group.put(std::move(member));
  }
  void operator()(const TargetEpochRecord& change) const {
    group.target_epoch = change.value ? change.value->assignment_epoch : modern::kFirstEpoch;
    group.target_time = change.value ? change.value->assignment_timestamp : 0;
  }
  void operator()(const TargetRecord& change) const {
    if (!change.value) {
      group.targets.erase(change.key.member_id);
    } else {
      group.targets.insert_or_assign(change.key.member_id, modern::flatten(change.value->topic_partitions));
    }
  }
  void operator()(const AssignedRecord& change) const {
    if (!change.value && group.member(change.key.member_id) == nullptr) return;
    Member& member = group.at(change.key.member_id);
    disown(group, member);
    member.assignment = {};
    if (!change.value) return;
    const auto& value = *change.value;
    member.assignment.epoch = value.member_epoch;
    member.assignment.previous_epoch = value.previous_member_epoch;
    member.assignment.state = static_cast<MemberState>(value.state);
    member.assignment.owned = owned_units(value.assigned_partitions, value.member_epoch);
    member.assignment.revoking = owned_units(value.partitions_pending_revocation, value.member_epoch);
    own(group, member);
  }
  void operator()(const PatternRecord& change) const {
    if (!change.value) {
      group.patterns.erase(change.key.regular_expression);
      return;
    }
    ResolvedPattern matched{change.value->topics, change.value->version, change.value->timestamp};
    std::ranges::sort(matched.topics);
    group.patterns.insert_or_assign(change.key.regular_expression, std::move(matched));
  }
};

}  // namespace

void apply(State& group, const Record& record) { std::visit(Applier{group}, record); }

Record epoch_record(const std::string& group, int32_t epoch, int64_t metadata_hash) {
  return EpochRecord{{.group_id = group}, protocol::ConsumerGroupMetadataValue{.epoch = epoch, .metadata_hash = metadata_hash}};
}

Record member_metadata_record(const std::string& group, const MemberMetadata& member) {
  protocol::ConsumerGroupMemberMetadataValue value;
  value.instance_id = member.instance_id;
  value.rack_id = member.rack_id;
  value.client_id = member.client_id;
  value.client_host = member.client_host;
  value.subscribed_topic_names = member.topics;
  value.subscribed_topic_regex = member.pattern;
  value.rebalance_timeout_ms = member.rebalance_timeout_ms;
  value.server_assignor = member.assignor;
  value.classic_member_metadata.reset();  // present by default, as in Kafka's schema
  if (member.classic) {
    auto& classic = value.classic_member_metadata.emplace();
    classic.session_timeout_ms = member.classic->session_timeout_ms;
    for (const group::Protocol& one : member.classic->protocols) classic.supported_protocols.push_back({one.name, one.metadata});
  }
  return MemberRecord{{.group_id = group, .member_id = member.id}, std::move(value)};
}

Record target_record(const std::string& group, const std::string& member, const Partitions& target) {
  protocol::ConsumerGroupTargetAssignmentMemberValue value;
  value.topic_partitions = modern::by_topic<std::decay_t<decltype(value.topic_partitions[0])>>(target);
  return TargetRecord{{.group_id = group, .member_id = member}, std::move(value)};
}

Record target_epoch_record(const std::string& group, int32_t epoch, TimestampMs timestamp) {
  return TargetEpochRecord{
      {.group_id = group},
      protocol::ConsumerGroupTargetAssignmentMetadataValue{.assignment_epoch = epoch, .assignment_timestamp = timestamp}};
}

Record assignment_record(const std::string& group, const std::string& member, const MemberAssignment& assignment) {
  protocol::ConsumerGroupCurrentMemberAssignmentValue value;
  value.member_epoch = assignment.epoch;
  value.previous_member_epoch = assignment.previous_epoch;
  value.state = static_cast<int8_t>(assignment.state);
  write_owned(value.assigned_partitions, assignment.owned);
  write_owned(value.partitions_pending_revocation, assignment.revoking);
  return AssignedRecord{{.group_id = group, .member_id = member}, std::move(value)};
}

Record pattern_record(const std::string& group, const std::string& pattern, const ResolvedPattern& matched) {
  return PatternRecord{{.group_id = group, .regular_expression = pattern},
                       protocol::ConsumerGroupRegularExpressionValue{
                           .topics = matched.topics, .version = matched.version, .timestamp = matched.resolved_at}};
}

void add_member_tombstones(Records& records, const std::string& group, const std::string& member) {
  records.push_back(AssignedRecord{{.group_id = group, .member_id = member}, std::nullopt});
  records.push_back(TargetRecord{{.group_id = group, .member_id = member}, std::nullopt});
  records.push_back(MemberRecord{{.group_id = group, .member_id = member}, std::nullopt});
}

void add_pattern_tombstone(Records& records, const std::string& group, const std::string& pattern) {
  records.push_back(PatternRecord{{.group_id = group, .regular_expression = pattern}, std::nullopt});
}

void add_group_tombstones(Records& records, const State& group) {
  for (const auto& [id, member] : group.members) add_member_tombstones(records, group.id, id);
  records.push_back(TargetEpochRecord{{.group_id = group.id}, std::nullopt});
  for (const auto& [pattern, matched] : group.patterns) add_pattern_tombstone(records, group.id, pattern);
  records.push_back(TopicListRecord{{.group_id = group.id}, std::nullopt});
  records.push_back(EpochRecord{{.group_id = group.id}, std::nullopt});
}

}  // namespace weir::coordinator::consumer
