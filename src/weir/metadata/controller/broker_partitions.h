// Computes the partition changes that are required when a broker is fenced, unfenced or restarted. Each function adds records to
// `draft` and is idempotent.
#pragma once

#include <set>
#include <vector>

#include "weir/metadata/controller/draft.h"

namespace weir::metadata {

enum class RemovalReason : uint8_t {
  kFenced,
  kCleanRestart,    // the broker restarted with all its records
  kUncleanRestart,  // the broker may have lost unsynced records, so it also leaves the ELR, except for its intact topics
};

// Removes the broker from every ISR and moves the leadership of its partitions to other replicas. Two exceptions apply if
// eligible leader replicas (ELR, KIP-966) are disabled. The last ISR member stays in the ISR. A partition with a single replica
// keeps its leader across a restart, and while no other broker is unfenced; an unclean restart only bumps its leader epoch.
void remove_from_partitions(Draft& draft, BrokerId broker, RemovalReason reason, const std::set<Uuid>& intact_topics = {});
// Like remove_from_partitions(), but only for the broker's replicas in `directories`.
void remove_offline_replicas(Draft& draft, BrokerId broker, const std::vector<Uuid>& directories);
// Handles the broker's replicas in full log directories, for partitions that have an in-sync replica with space. The leadership
// moves to that replica, and the full one leaves the ISR unless the ISR would fall below min.insync.replicas.
// `checked` is null, or the result of an earlier call with the same full directories; topics unchanged since then are skipped.
void remove_full_replicas(Draft& draft, BrokerId broker, const MetadataImage* checked);
// For a broker whose directories were all replaced. A replica whose directory was never reported would otherwise count as intact.
void mark_unassigned_replicas_lost(Draft& draft, BrokerId broker);
// Elects leaders for leaderless partitions, treating the broker `unfencing` as unfenced.
void elect_missing_leaders(Draft& draft, BrokerId unfencing = kNoBroker);

// Recomputes the ELRs for the current min.insync.replicas. A partition with enough in-sync replicas has an empty ELR.
void recompute_elr(Draft& draft);

// These functions fence or unfence the broker and update its partitions. The broker's own record comes last when fencing and
// first when unfencing. If only a prefix of the records is committed, the next controller fences the broker again or calls
// elect_missing_leaders().
void fence(Draft& draft, const Broker& broker);
void unfence(Draft& draft, const Broker& broker);

bool has_leaderships(const MetadataImage& image, BrokerId broker);

}  // namespace weir::metadata
