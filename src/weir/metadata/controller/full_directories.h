// The log directories that have no space for records, as their brokers report them in heartbeats.
//
// Owner: BrokerSessions. The state is not in the metadata log, so a new controller learns it from the next heartbeats.
//
// Shard: the metadata shard.
#pragma once

#include <algorithm>
#include <map>
#include <vector>

#include "weir/metadata/image.h"

namespace weir::metadata {

class FullDirectories {
 public:
  // Replaces the broker's previous report.
  void set(BrokerId broker, const std::vector<Uuid>& directories) {
    if (directories.empty()) {
      full_.erase(broker);
    } else {
      full_[broker] = directories;
    }
  }

  // Whether all online directories of the broker are full.
  bool is_full(const Broker& broker) const {
    const auto found = full_.find(broker.id);
    return found != full_.end() &&
           std::ranges::all_of(broker.log_dirs, [&](const Uuid& dir) { return std::ranges::count(found->second, dir) > 0; });
  }
  // Whether a replica that is recorded in `directory`, which may be unassigned, has no space.
  bool is_full(const Broker& broker, Uuid directory) const {
    const auto found = full_.find(broker.id);
    return found != full_.end() && (std::ranges::count(found->second, directory) > 0 || is_full(broker));
  }

 private:
  std::map<BrokerId, std::vector<Uuid>> full_;
};

}  // namespace weir::metadata
