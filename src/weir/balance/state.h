// The state of automatic balancing as configuration entries in the metadata log. See docs/internals/balance.md for the format.
//
// Errors: a client can alter the entries, so the decoders return nullopt for malformed ones.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/balance/placement.h"

namespace weir::balance {

inline constexpr std::string_view kStatusKey = "weir.balance.state.status";  // present while balancing is enabled
inline constexpr std::string_view kMovePrefix = "weir.balance.state.move.";
inline constexpr std::string_view kRemovingPrefix = "weir.balance.state.removing.";
inline constexpr std::string_view kDiskKey = "weir.balance.state.disk";  // of each broker

// By MoveReason.
inline constexpr std::array<std::string_view, 6> kReasonNames = {"node_down", "disk_usage",    "replication_factor",
                                                                 "racks",     "replica_count", "leader_count"};
inline std::string_view reason_name(MoveReason reason) { return kReasonNames.at(static_cast<size_t>(reason)); }

struct Move {
  client::Placement target;
  std::vector<BrokerId> source;
  MoveReason reason = MoveReason::kReplicaCount;

  std::string key() const;
  std::string encode() const;
  static std::optional<Move> decode(std::string_view key, std::string_view value);
};

struct ReplicaSize {
  std::string topic;
  PartitionIndex partition;
  int64_t bytes = 0;
};

// Describes the fullest log directory of a broker.
struct DiskReport {
  static constexpr size_t kListedMax = 50;
  static constexpr int64_t kBytesMax = INT64_MAX / 4096;  // so that sums cannot overflow

  int64_t total_bytes = 0;
  int64_t used_bytes = 0;
  int64_t replica_count = 0;       // in all directories
  int64_t unlisted_bytes_max = 0;  // the largest replica of any directory that is not in `largest`
  std::vector<ReplicaSize> largest = {};

  // Sorts `largest` and reduces it to kListedMax replicas.
  void truncate();
  // Whether the difference from `stored` can matter to a plan.
  bool supersedes(const DiskReport& stored) const;
  std::string encode() const;
  static std::optional<DiskReport> decode(std::string_view value);
};

}  // namespace weir::balance
