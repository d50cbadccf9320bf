// What the coming and going of a broker does to the partitions that it has copies of. Each adds the records to `draft`; repeated,
// it adds none.
#pragma once

#include <vector>

#include "weir/metadata/controller/draft.h"

namespace weir::metadata {

enum class Departure : uint8_t {
  kFenced,
  kCleanRestart,    // it has all that it had
  kUncleanRestart,  // it may have lost what it had not synced: it is no eligible leader either
};

// The broker leaves every in-sync set and leads nothing. Without eligible leaders (KIP-966) the last one in sync stays, and what
// has no other copy stays with it through a restart, and while no other broker is there to see it: nobody else could lead it.
// After an unclean restart it is led in a new epoch.
void remove_from_partitions(Draft& draft, BrokerId broker, Departure departure);
// The same for its replicas in these directories.
void remove_offline_replicas(Draft& draft, BrokerId broker, const std::vector<Uuid>& directories);
// Partitions without a leader get one; `arriving` counts as alive.
void elect_missing_leaders(Draft& draft, BrokerId arriving = kNoBroker);

// Eligible leaders by the present min.insync.replicas: where enough are in sync there are none.
void recompute_elr(Draft& draft);

// The broker's own state and that of its partitions. Fencing ends with the broker's record and unfencing begins with it: who
// finds half of the records in the log, fences it again, or has a leader elected by lead_the_leaderless.
void fence(Draft& draft, const Broker& broker);
void unfence(Draft& draft, const Broker& broker);

bool leads_any(const MetadataImage& image, BrokerId broker);

}  // namespace weir::metadata
