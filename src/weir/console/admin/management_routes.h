// The routes that manage topics, users, ACLs and quotas, and read the audit log (docs/admin-api.md).
//
// Owner: UserContext. `cluster` acts as the user, so the brokers check every permission. It must outlive the routes.
#pragma once

#include <memory>
#include <vector>

#include "weir/client/cluster.h"
#include "weir/http/router.h"

namespace weir::console {

class ManagementRoutes {
 public:
  ManagementRoutes(client::Cluster& cluster, http::Router& router);
  ~ManagementRoutes();

 private:
  struct Endpoint;
  std::vector<std::unique_ptr<Endpoint>> endpoints_;
};

}  // namespace weir::console
