// Serves the requests of one SQL process in the broker: Kafka connections, permission checks and audit entries.
//
// Owner: SqlInstance.
//
// Shard: runs on the broker shard.
//
// Invariants: every BeginChange request gets an audit entry. The outcome is "unknown" if the process exits before sending
// EndChange.
#pragma once

#include <vector>

#include "weir/node/sql/messages.h"
#include "weir/server/context.h"
#include "weir/server/login_limits.h"
#include "weir/server/refusal_log.h"

namespace weir::node {

class BrokerService {
 public:
  // Both arguments must outlive the service.
  BrokerService(server::Services& services, const auth::AccessControl& access_control);

  // Serves requests until the stream ends or `stop` is requested.
  static Task<void> serve_stream(BrokerService* self, std::unique_ptr<runtime::Stream> stream, runtime::StopToken stop);
  // Call after the process has exited and all its streams have ended.
  void audit_unfinished_changes();

 private:
  // Returns true if the rest of the stream is a Kafka connection.
  Task<bool> serve_calls(runtime::Stream* stream, runtime::StopToken stop);
  template <typename Call>
  Task<Result<void>> respond_to(runtime::Stream* stream, Call call);

  Task<Result<Authorize::Response>> handle(Authorize call);
  Task<Result<AuthorizeAlterCluster::Response>> handle(AuthorizeAlterCluster call);
  Task<Result<GetRoles::Response>> handle(GetRoles call);
  Task<Result<GetUserId::Response>> handle(GetUserId call);
  Task<Result<void>> handle(BeginChange call);
  Task<Result<void>> handle(EndChange call);

  server::Services& services_;
  const auth::AccessControl& access_control_;
  // This listener has the name of the inter-broker listener, so that metadata responses carry its addresses, but it uses neither
  // TLS nor authentication.
  const server::ListenerOptions listener_;
  server::RefusalLog rejection_log_;
  server::LoginLimits logins_;
  std::vector<BeginChange> unfinished_;  // at most one for each session or HTTP request
};

}  // namespace weir::node
