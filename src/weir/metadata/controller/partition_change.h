// What becomes of one partition when brokers come and go, replicas fall behind, or somebody wants it elsewhere: the only place
// that makes PartitionChangeRecords.
//
// Leader   the present one while it may lead; else, in the order of the replicas, one in sync; when nobody is in sync, an
// eligible
//          one (KIP-966); when there is none either, the one that led last; and where the topic allows it, any replica that is
//          alive. The last two may lack records: they lead alone, as "recovering".
// May lead a broker that is alive, does not shut down, and has the directory that holds the replica.
// Eligible while fewer than min.insync.replicas are in sync no record is committed, so who leaves the in-sync set then still has
//          all that ever was. It counts as eligible until enough are in sync again, or until it restarts uncleanly.
// Epochs   a change of leader is a new leader epoch, and so is the loss of a replica; every change is a new partition epoch.
// Moves    a reassignment ends with the change that has all new replicas in sync.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "weir/metadata/controller/decision.h"
#include "weir/protocol/metadata/partition_change_record.h"

namespace weir::metadata {

enum class Election : uint8_t {
  kOnline,     // the leader stays while it may
  kPreferred,  // the first replica leads if it may
  kUnclean,    // somebody leads, whatever it lacks, if anybody is alive
};

// What is to be different. What is not set stays.
struct PartitionUpdate {
  std::optional<std::vector<BrokerId>> replicas;
  std::optional<std::vector<BrokerId>> adding;
  std::optional<std::vector<BrokerId>> removing;
  std::optional<std::vector<BrokerId>> isr;
  std::optional<LeaderRecoveryState> recovery_state;
  std::optional<std::pair<BrokerId, Uuid>> directory;  // where this broker keeps its replica
  BrokerId unclean_restart = kNoBroker;                // may have lost what it had not synced: neither in sync nor eligible
  bool is_emptied = false;                             // and that one has lost all that it had
  Election election = Election::kOnline;
  bool new_epoch = false;  // also when the leader stays
};

// What decides about the partitions of one topic.
struct PartitionRules {
  const MetadataImage& image;
  int64_t min_insync_replicas = 1;
  bool unclean_election = false;
  BrokerId leaving = kNoBroker;   // counts as gone, whatever the image says
  BrokerId arriving = kNoBroker;  // counts as alive

  bool may_lead(const Partition& partition, BrokerId broker) const;
};
PartitionRules partition_rules(const ControllerContext& context, const Topic& topic);

// Nothing when nothing changes.
std::optional<protocol::PartitionChangeRecord> change_partition(const PartitionRules& rules, Uuid topic, PartitionIndex index,
                                                                const Partition& now, const PartitionUpdate& update);

bool is_reassigning(const Partition& partition);
bool is_elr_enabled(const MetadataImage& image);  // eligible.leader.replicas.version is finalized

}  // namespace weir::metadata
