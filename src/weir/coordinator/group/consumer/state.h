// The persistent state of a consumer group (KIP-848), including its classic members, and the records that change it.
//
// Owner: ConsumerGroup.
//
// Shard: runs on the broker shard.
//
// Format: docs/formats/consumer-offsets.md (records 3 to 8 and 16)
//
// Invariants:
// - `owners` maps each partition that is owned or being revoked to its only owner.
// - `patterns` has the matching topics of each subscribed pattern that has been resolved.
#pragma once

#include "weir/coordinator/group/modern/group.h"
#include "weir/coordinator/group/modern/reconcile.h"
#include "weir/coordinator/group/modern/record.h"
#include "weir/coordinator/group/state.h"
#include "weir/protocol/internal/consumer_group_current_member_assignment.h"
#include "weir/protocol/internal/consumer_group_member_metadata.h"
#include "weir/protocol/internal/consumer_group_metadata.h"
#include "weir/protocol/internal/consumer_group_partition_metadata.h"
#include "weir/protocol/internal/consumer_group_regular_expression.h"
#include "weir/protocol/internal/consumer_group_target_assignment_member.h"
#include "weir/protocol/internal/consumer_group_target_assignment_metadata.h"

namespace weir::coordinator::consumer {

using modern::MemberState;
using modern::OwnedUnit;
using modern::Partitions;
using modern::TopicPartition;
using MemberAssignment = modern::MemberAssignment<TopicPartition>;

// The JoinGroup metadata of a classic member.
struct ClassicMetadata {
  int32_t session_timeout_ms = 0;
  std::vector<group::Protocol> protocols;  // in order of preference
  friend bool operator==(const ClassicMetadata&, const ClassicMetadata&) = default;
};

// The metadata that a member sends (record type 5).
struct MemberMetadata : modern::Subscriber {
  std::string pattern;  // subscribed topic pattern, or empty
  int32_t rebalance_timeout_ms = -1;
  std::optional<std::string> assignor;
  std::optional<ClassicMetadata> classic;  // set for classic members only
  friend bool operator==(const MemberMetadata&, const MemberMetadata&) = default;
};

struct Member : MemberMetadata {
  MemberAssignment assignment;  // current epoch and partitions (record type 8)
};

// The topics that match a pattern (record type 16).
struct ResolvedPattern {
  std::vector<std::string> topics;  // sorted
  int64_t version = 0;              // metadata offset at which the pattern was resolved
  TimestampMs resolved_at = 0;
};

struct State : modern::Group<Member> {
  std::map<std::string, ResolvedPattern, std::less<>> patterns;
  std::map<TopicPartition, std::string> owners;
  bool has_epoch_record = false;  // the group's epoch record is in the log
  bool has_topic_list = false;    // record type 4, written by Kafka 4.0; deleted at the next epoch bump

  size_t classic_count() const {
    return static_cast<size_t>(std::ranges::count_if(members, [](const auto& row) { return row.second.classic.has_value(); }));
  }
  bool is_owned_by_other(const TopicPartition& one, std::string_view member_id) const {
    const auto found = owners.find(one);
    return found != owners.end() && found->second != member_id;
  }
};

using EpochRecord = modern::Change<protocol::ConsumerGroupMetadataKey, protocol::ConsumerGroupMetadataValue>;
using TopicListRecord =
    modern::Change<protocol::ConsumerGroupPartitionMetadataKey, protocol::ConsumerGroupPartitionMetadataValue>;
using MemberRecord = modern::Change<protocol::ConsumerGroupMemberMetadataKey, protocol::ConsumerGroupMemberMetadataValue>;
using TargetEpochRecord =
    modern::Change<protocol::ConsumerGroupTargetAssignmentMetadataKey, protocol::ConsumerGroupTargetAssignmentMetadataValue>;
using TargetRecord =
    modern::Change<protocol::ConsumerGroupTargetAssignmentMemberKey, protocol::ConsumerGroupTargetAssignmentMemberValue>;
using AssignedRecord =
    modern::Change<protocol::ConsumerGroupCurrentMemberAssignmentKey, protocol::ConsumerGroupCurrentMemberAssignmentValue>;
using PatternRecord = modern::Change<protocol::ConsumerGroupRegularExpressionKey, protocol::ConsumerGroupRegularExpressionValue>;
using Record =
    std::variant<EpochRecord, TopicListRecord, MemberRecord, TargetEpochRecord, TargetRecord, AssignedRecord, PatternRecord>;
using Records = std::vector<Record>;

// Applies a record. No other function modifies a group.
void apply(State& group, const Record& record);

// Record builders.
Record epoch_record(const std::string& group, int32_t epoch, int64_t metadata_hash);
Record member_metadata_record(const std::string& group, const MemberMetadata& member);
Record target_record(const std::string& group, const std::string& member, const Partitions& target);
Record target_epoch_record(const std::string& group, int32_t epoch, TimestampMs timestamp);
Record assignment_record(const std::string& group, const std::string& member, const MemberAssignment& assignment);
Record pattern_record(const std::string& group, const std::string& pattern, const ResolvedPattern& matched);

void add_member_tombstones(Records& records, const std::string& group, const std::string& member);
void add_pattern_tombstone(Records& records, const std::string& group, const std::string& pattern);
// Adds tombstones for every record that the group can have, in Kafka's order.
void add_group_tombstones(Records& records, const State& group);

}  // namespace weir::coordinator::consumer
