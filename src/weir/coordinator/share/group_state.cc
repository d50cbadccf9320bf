#include "weir/coordinator/share/group_state.h"

namespace weir::coordinator::share {
namespace {

struct RecordApplier {
  GroupState& group;

  void operator()(const MemberRecord& change) const {
    if (!change.value) return group.remove(change.key.member_id);
    GroupMember member = group.at(change.key.member_id);
    member.rack_id = change.value->rack_id;
    member.client_id = change.value->client_id;
    member.client_host = change.value->client_host;
    member.topics = change.value->subscribed_topic_names;
    std::ranges::sort(member.topics);
    group.put(std::move(member));
  }
  void operator()(const EpochRecord& change) const {
    group.has_epoch_record = change.value.has_value();
    group.epoch = change.value ? change.value->epoch : 0;
    group.metadata_hash = change.value ? change.value->metadata_hash : 0;
  }
  void operator()(const TargetEpochRecord& change) const {
    group.target_epoch = change.value ? change.value->assignment_epoch : modern::kFirstEpoch;
    group.target_time = change.value ? change.value->assignment_timestamp : 0;
  }
  void operator()(const TargetRecord& change) const {
    if (change.value)
      group.targets.insert_or_assign(change.key.member_id, modern::flatten(change.value->topic_partitions));
    else
      group.targets.erase(change.key.member_id);
  }
  void operator()(const AssignedRecord& change) const {
    if (!change.value && group.member(change.key.member_id) == nullptr) return;
    GroupMember member = group.at(change.key.member_id);
    member.epoch = change.value ? change.value->member_epoch : 0;
    member.previous_epoch = change.value ? change.value->previous_member_epoch : -1;
    member.assigned = change.value ? modern::flatten(change.value->assigned_partitions) : modern::Partitions();
    group.put(std::move(member));
  }
  void operator()(const InitializedRecord& change) const {
    group.initialized.clear();
    if (!change.value) return;
    for (const auto& topic : change.value->initialized_topics) {
      InitializedTopic& known = group.initialized[topic.topic_id];
      known = {topic.topic_name, topic.partitions};
      std::ranges::sort(known.partitions);
    }
  }
};

}  // namespace

void apply(GroupState& group, const GroupRecord& record) { std::visit(RecordApplier{group}, record); }

}  // namespace weir::coordinator::share
