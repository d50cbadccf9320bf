// Computes the next state of one partition, as a PartitionChangeRecord, when brokers fail or return, replicas lag, or the
// partition is reassigned.
//
// A broker is an acceptable leader if it is unfenced, is not shutting down, and has the replica's directory online. The leader
// is, in order of preference:
// - the current leader;
// - the first replica in the ISR;
// - if the ISR is empty, the first eligible leader replica (ELR, KIP-966);
// - if the ELR is empty too, the last known leader;
// - if unclean elections are allowed, any replica.
//
// Under the first three rules, a replica in a full log directory leads only if no other replica qualifies.
//
// A leader chosen by one of the last two rules may be missing committed records, so it becomes the only ISR member, in the
// RECOVERING state.
//
// No record is committed while the ISR is smaller than min.insync.replicas, so a replica that leaves the ISR then has all
// committed records. Such a replica stays in the ELR until the ISR is large enough again, or until it restarts uncleanly and
// may have lost records.
//
// Every change bumps the partition epoch. A new leader or a removed replica also bumps the leader epoch. A reassignment completes
// with the change that puts all adding replicas in the ISR.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "weir/metadata/controller/decision.h"
#include "weir/protocol/metadata/partition_change_record.h"

namespace weir::metadata {

enum class Election : uint8_t {
  kOnline,     // keep the current leader if it is acceptable
  kPreferred,  // elect the first replica if it is acceptable
  kUnclean,    // elect any available replica, even if it is missing committed records
};

// The requested changes. Unset fields keep their value.
struct PartitionUpdate {
  std::optional<std::vector<BrokerId>> replicas;
  std::optional<std::vector<BrokerId>> adding;
  std::optional<std::vector<BrokerId>> removing;
  std::optional<std::vector<BrokerId>> isr;
  std::optional<LeaderRecoveryState> recovery_state;
  std::optional<std::pair<BrokerId, Uuid>> directory;  // the new directory of this broker's replica
  BrokerId unclean_restart = kNoBroker;                // a broker that may have lost unsynced records; it leaves the ISR and ELR
  bool lost_all_records = false;                       // the replica of `unclean_restart` has lost all its records
  Election election = Election::kOnline;
  bool bump_leader_epoch = false;  // bump the leader epoch even if the leader stays
};

// The inputs that apply to all partitions of one topic.
struct PartitionRules {
  const MetadataImage& image;
  int64_t min_insync_replicas = 1;
  bool unclean_election = false;
  BrokerId fencing = kNoBroker;    // treated as fenced, regardless of the image
  BrokerId unfencing = kNoBroker;  // treated as unfenced
  const FullDirectories* full = nullptr;

  bool is_acceptable_leader(const Partition& partition, BrokerId broker) const;
  // Whether the broker's replica is in a full log directory.
  bool is_full(const Partition& partition, BrokerId broker) const;
};
PartitionRules partition_rules(const ControllerContext& context, const Topic& topic);

// Returns the record that applies `update` to the partition, or nullopt if nothing changes.
std::optional<protocol::PartitionChangeRecord> change_partition(const PartitionRules& rules, Uuid topic, PartitionIndex index,
                                                                const Partition& current, const PartitionUpdate& update);

bool is_reassigning(const Partition& partition);
bool is_elr_enabled(const MetadataImage& image);  // whether eligible.leader.replicas.version is finalized

}  // namespace weir::metadata
