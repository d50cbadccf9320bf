// Manages the object names that the nodes of a cluster share: reserves them, publishes them, and redirects callers to the owning
// node. It does nothing once the catalog is shared (failover/failover.h).
//
// Owner: Engine, on its shard. reserve_names() and publish() are called under the DDL lock.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "weir/engine/catalog/privileges.h"
#include "weir/engine/local/cluster_catalog.h"
#include "weir/engine/request.h"

namespace weir::engine {

class ClusterNames {
 public:
  // Maps a name to an error message naming the owning node.
  using Redirects = std::map<std::string, std::string, std::less<>>;

  ClusterNames(EngineContext& context, const ObjectStore& store, Privileges& privileges)
      : context_(context),
        store_(store),
        privileges_(privileges),
        cluster_catalog_(context.env, context.cluster, context.options.membership) {}

  void set_nodes(std::set<BrokerId> nodes) { cluster_catalog_.set_nodes(std::move(nodes)); }
  bool has_other_nodes() const { return is_needed() && cluster_catalog_.has_other_nodes(); }

  // Calls sql::prepare, which `request` can cancel. If that fails on a name that another node owns, the error names that node.
  Task<Result<std::vector<sql::Prepared>>> prepare(std::string_view sql, sql::Catalog* catalog, const auth::Caller* caller,
                                                   const Request* request, std::vector<columnar::Type>* parameters = nullptr,
                                                   columnar::TimestampUs now = 0);
  // Returns the names owned only by other nodes that the caller may describe. The result is empty if the cluster does not respond
  // in time.
  Task<Redirects> redirects_for(const auth::Caller* caller);

  // Reserves the names that `next` adds to the current objects.
  Task<Result<void>> reserve_names(const ObjectsFile* next);
  void mark_stale() { cluster_catalog_.mark_stale(); }
  bool is_publish_due() const {
    return is_needed() && !cluster_catalog_.is_published() && context_.env.executor.now() >= next_publish_at_;
  }
  // Publishes the objects of this node, unless the published claims are up to date.
  Task<Result<void>> publish(Duration time_max, runtime::StopToken stopping);

 private:
  bool is_needed() const;

  EngineContext& context_;
  const ObjectStore& store_;
  Privileges& privileges_;
  ClusterCatalog cluster_catalog_;
  MonoTime next_publish_at_;
};

}  // namespace weir::engine
