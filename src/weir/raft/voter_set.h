// The voters of the metadata quorum, and majority calculations over them. VoterSet is a value type.
//
// Format: VotersRecord (docs/formats/metadata-log.md). With kraft.version 0, voters have no directory IDs.
#pragma once

#include <algorithm>
#include <vector>

#include "weir/base/time.h"
#include "weir/raft/quorum.h"

namespace weir::raft {

// A node and its metadata directory. A node with a replaced disk is a different replica.
struct ReplicaKey {
  BrokerId id = kNoBroker;
  Uuid directory_id;
  // Whether the node IDs are equal and, if both directory IDs are known, those are equal too.
  bool matches(const ReplicaKey& other) const {
    return id == other.id && (directory_id.is_zero() || other.directory_id.is_zero() || directory_id == other.directory_id);
  }
  friend bool operator==(const ReplicaKey&, const ReplicaKey&) = default;
};

// One run of a node. It tells apart two processes that use copies of the same directory.
struct Incarnation {
  static constexpr uint32_t kIdMax = (1u << 22) - 1;
  uint32_t id = 0;  // random; 0 if the node does not report it
  Duration uptime{0};
};

inline ReplicaKey key_of(const Voter& voter) { return {voter.id, voter.directory_id}; }

class VoterSet {
 public:
  VoterSet() = default;
  explicit VoterSet(std::vector<Voter> voters) : voters_(std::move(voters)) {}

  bool contains(const ReplicaKey& replica) const;
  const Voter* find(BrokerId id) const;
  const std::vector<Voter>& voters() const { return voters_; }
  size_t size() const { return voters_.size(); }
  size_t majority() const { return voters_.size() / 2 + 1; }
  bool is_only_voter(const ReplicaKey& replica) const { return size() == 1 && contains(replica); }

  // Returns a copy in which `voter` replaces the voter with the same ID, or is appended.
  VoterSet with(const Voter& voter) const;
  VoterSet without(BrokerId id) const;

  // Returns the highest value that a majority has reached, where value_of(voter) is each voter's progress. The set must not be
  // empty.
  template <typename Value, typename ValueOf>
  Value majority_value(ValueOf value_of) const {
    std::vector<Value> values;
    values.reserve(voters_.size());
    for (const Voter& voter : voters_) values.push_back(value_of(voter));
    std::sort(values.begin(), values.end(), [](const Value& a, const Value& b) { return b < a; });
    return values.at(majority() - 1);
  }

  friend bool operator==(const VoterSet&, const VoterSet&) = default;

 private:
  std::vector<Voter> voters_;
};

}  // namespace weir::raft
