// Shares the names of SQL objects between the nodes of a cluster, through one compacted topic.
//
// Owner: LocalDeployment. The engine changes objects one statement at a time.
//
// Shard: runs on the engine's shard.
//
// Format: see claims.h. The records are in partition 0 of kClaimsTopic, which is created with the first object of a cluster that
// has several nodes.
//
// Invariants:
// - A single node neither creates nor reads the topic.
// - The claims of other nodes are as of the last read of the topic; the topic is not consumed continuously.
//
// Errors: 42P07 if another node owns the name; kUnavailable, with the cause, if the topic cannot be read or written in time.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/internal_topics.h"
#include "weir/client/cluster.h"
#include "weir/engine/cluster_membership.h"
#include "weir/engine/local/claims.h"

namespace weir::engine {

inline constexpr std::string_view kClaimsTopic = kSqlObjectsTopic;

class ClusterCatalog {
 public:
  // Without `membership`, the engine is standalone and ignores other nodes.
  ClusterCatalog(runtime::Environment& environment, client::Cluster& cluster, std::optional<ClusterMembership> membership);

  void set_nodes(std::set<BrokerId> nodes);
  bool has_other_nodes() const { return membership_ && membership_->nodes.size() > 1; }

  // Reads the current claims of all nodes.
  Task<Result<void>> refresh(client::Patience patience);
  // Claims the names, and fails if another node owns any of them.
  Task<Result<void>> claim(std::vector<ClaimedObject> objects, client::Patience patience);
  // Updates the topic so that the claims of this node are exactly `present`.
  Task<Result<void>> publish(std::vector<ClaimedObject> present, client::Patience patience);
  // False if the topic may be out of date: after startup, after a DDL change, or after the set of nodes has changed.
  bool is_published() const { return is_published_ || !has_other_nodes(); }
  void mark_stale() { is_published_ = false; }

  // Returns the names owned only by other nodes, each with its redirect message.
  std::map<std::string, std::string, std::less<>> redirects() const;
  std::string address() const { return membership_ ? membership_->address : ""; }

 private:
  struct Change {
    std::string name;
    std::optional<std::string> value;  // nullopt releases the claim
  };
  Task<Result<void>> read(client::Patience patience);
  // Resolves when all changes are stored and have been read back.
  Task<Result<void>> write(std::vector<Change> changes, client::Patience patience);
  Result<void> check_unclaimed(const std::vector<ClaimedObject>& objects) const;
  std::vector<Change> missing_claims(const std::vector<ClaimedObject>& objects) const;

  runtime::Environment& environment_;
  client::Cluster& cluster_;
  std::optional<ClusterMembership> membership_;
  Claims claims_;
  bool has_read_ = false;  // whether the topic was read since startup or the last membership change
  bool is_published_ = false;
};

}  // namespace weir::engine
