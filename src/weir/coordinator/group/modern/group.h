// The state common to the modern group types (consumer, share and streams; KIP-848, 932 and 1071): members, target assignments
// and epochs.
//
// A change of members or topics bumps `epoch`. A new target assignment is then computed and `target_epoch` is set to `epoch`.
// Each member converges to its target through its own heartbeats.
//
// The common code in this directory does no I/O:
// - member.h: member metadata and states
// - target.h: the assignor interface
// - reconcile.h: moves a member toward its target
// - deadlines.h: session and rebalance timeouts
// - record.h: encodes and decodes records
// - modern_group.h: the interface used by the coordinator
//
// A group type provides a Member derived from Subscriber, its records, its assignors and a ModernGroup that applies the records.
//
// Owner: the group type's ModernGroup.
//
// Shard: runs on the broker shard.
//
// Invariants:
// - The state changes only by applying records, when they are queued or replayed.
// - target_epoch <= epoch.
// - `subscriber_counts` counts the members that subscribe to each topic by name.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "weir/base/assert.h"
#include "weir/coordinator/group/modern/member.h"

namespace weir::coordinator::modern {

// The epoch of a new group and of its empty target assignment. Members stay in this epoch until the first target assignment is
// computed; epoch 0 is reserved for joining.
inline constexpr int32_t kFirstEpoch = 1;

template <typename Member, typename Target = Partitions>
struct Group {
  std::string id;
  int32_t epoch = kFirstEpoch;         // bumped when a new target assignment is needed
  int64_t metadata_hash = 0;           // hash of the subscribed topics at the last epoch bump (metadata_hash.h)
  int32_t target_epoch = kFirstEpoch;  // the group epoch for which the target was computed
  TimestampMs target_time = 0;         // when the target was computed; 0 if unknown
  std::map<std::string, Member, std::less<>> members;
  std::map<std::string, Target, std::less<>> targets;              // by member ID
  std::map<std::string, int32_t, std::less<>> subscriber_counts;   // subscriber count by topic, excluding patterns
  std::map<std::string, std::string, std::less<>> static_members;  // member ID by instance ID

  const Member* member(std::string_view member_id) const {
    const auto found = members.find(member_id);
    return found == members.end() ? nullptr : &found->second;
  }
  const Member* static_member(std::string_view instance_id) const {
    const auto found = static_members.find(instance_id);
    return found == static_members.end() ? nullptr : member(found->second);
  }
  const Target& target(std::string_view member_id) const {
    static const Target kNone;
    const auto found = targets.find(member_id);
    return found == targets.end() ? kNone : found->second;
  }
  // Whether all members subscribe to the same topics, which simplifies assignment.
  bool is_homogeneous() const {
    for (const auto& [topic, count] : subscriber_counts) {
      if (count != static_cast<int32_t>(members.size())) return false;
    }
    return true;
  }

  // Returns the member to apply a record to. Creates it if it is missing, because after compaction its records can be replayed in
  // any order.
  Member& at(const std::string& member_id) {
    if (members.find(member_id) == members.end()) {
      Member fresh;
      fresh.id = member_id;
      put(std::move(fresh));
    }
    return members.find(member_id)->second;
  }
  void put(Member member) {
    count(member.id, -1);
    if (member.instance_id) static_members.insert_or_assign(*member.instance_id, member.id);
    std::string id = member.id;
    const auto placed = members.insert_or_assign(std::move(id), std::move(member)).first;
    count(placed->first, 1);
  }
  void remove(std::string_view member_id) {
    const auto found = members.find(member_id);
    if (found == members.end()) return;
    count(member_id, -1);
    if (found->second.instance_id) {
      const auto owner = static_members.find(*found->second.instance_id);
      if (owner != static_members.end() && owner->second == member_id) static_members.erase(owner);
    }
    members.erase(found);
  }

 private:
  void count(std::string_view member_id, int32_t by) {
    const Member* known = member(member_id);
    if (known == nullptr) return;
    for (const std::string& topic : known->topics) {
      const auto row = subscriber_counts.try_emplace(topic, 0).first;
      row->second += by;
      WEIR_ASSERT(row->second >= 0, topic, row->second);
      if (row->second == 0) subscriber_counts.erase(row);
    }
  }
};

}  // namespace weir::coordinator::modern
