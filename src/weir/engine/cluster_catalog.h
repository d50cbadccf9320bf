// What this node and the others of its cluster tell each other of their SQL objects, through one compacted topic.
//
// Owner    the engine, which changes objects one statement at a time. Shard    the engine's.
// Format   claims.h; partition 0 of kClaimsTopic, which is made with the first object of a cluster of several nodes
// Holds    - a node alone neither makes the topic nor asks for it
//          - what is known is as old as the last look()
// Errors   kInvalidArgument: another node has the name; kUnavailable: the topic cannot be read or written in time, with why
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/internal_topics.h"
#include "weir/client/cluster.h"
#include "weir/engine/claims.h"
#include "weir/engine/cluster_membership.h"

namespace weir::engine {

using runtime::Task;

inline constexpr std::string_view kClaimsTopic = kSqlObjectsTopic;

class ClusterCatalog {
 public:
  // `home` none: the engine stands alone whatever the cluster is.
  ClusterCatalog(runtime::Environment& environment, client::Cluster& cluster, std::optional<ClusterMembership> membership);

  void set_nodes(std::set<BrokerId> nodes);
  bool has_any() const { return membership_ && membership_->nodes.size() > 1; }

  // Learns what every node has now.
  Task<Result<void>> refresh(client::Patience patience);
  // Takes the names, all or none.
  Task<Result<void>> claim(std::vector<ClaimedObject> objects, client::Patience patience);
  // Makes the topic say that this node has `present`, and nothing else.
  Task<Result<void>> publish(std::vector<ClaimedObject> present, client::Patience patience);
  // False: the topic may say something else, as after a start, after a change, and when other nodes came.
  bool is_published() const { return is_published_ || !has_any(); }
  void mark_stale() { is_published_ = false; }

  // Names that only others have, each with the sentence that says who.
  std::map<std::string, std::string, std::less<>> redirects() const;
  std::string address() const { return membership_ ? membership_->address : ""; }

 private:
  struct Change {
    std::string name;
    std::optional<std::string> value;  // none: the claim ends
  };
  Task<Result<void>> read(client::Patience patience);
  // Resolves when all are stored and known here.
  Task<Result<void>> write(std::vector<Change> changes, client::Patience patience);
  Result<void> check_free(const std::vector<ClaimedObject>& objects) const;
  std::vector<Change> missing(const std::vector<ClaimedObject>& objects) const;

  runtime::Environment& environment_;
  client::Cluster& cluster_;
  std::optional<ClusterMembership> membership_;
  Claims claims_;
  bool has_read_ = false;  // since the start, or since other nodes came
  bool is_published_ = false;
};

}  // namespace weir::engine
