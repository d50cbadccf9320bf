// The listeners of one broker: accepts connections, bounds them, and stops them in good order.
//
// Owner    node.
// Shard    the broker shard.
// Bounds   as configured when a connection comes: one above max.connections or max.connections.per.ip is closed at once; one
//          above max.connection.creation.rate waits, and its listener takes no other one meanwhile. Of all that may be open, a
//          quarter may have said not yet who they are: above that the oldest of those is closed.
#pragma once

#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "weir/metadata/subscriber.h"
#include "weir/runtime/task_group.h"
#include "weir/server/connection_rate.h"
#include "weir/server/context.h"
#include "weir/server/refusal_log.h"
#include "weir/server/unauthenticated_connections.h"

namespace weir::server {

class BrokerServer final : public metadata::MetadataSubscriber {
 public:
  explicit BrokerServer(Services& services);
  ~BrokerServer() override;

  // Opens every listener's port. Errors: those of Network::listen.
  Task<Result<void>> listen();
  // Accepts on the controllers' listeners, or on those of clients, until stopped.
  void accept(bool on_controllers);
  // Connections end whose users are gone, or have another password.
  Task<void> on_metadata(const metadata::MetadataDelta& delta, metadata::ImageRef image) override;
  // Takes no new connection or request, lets requests in process finish until `deadline`, then closes what is left.
  Task<void> stop(Deadline deadline);

 private:
  static Task<void> accept_loop(BrokerServer* self, size_t index);
  static Task<void> look_around(BrokerServer* self);
  Task<void> wait_for_turn(const runtime::Stream& stream);
  size_t limit(std::string_view option, size_t without) const;
  Duration too_soon(size_t index, const std::string& address);
  void receive(UnauthenticatedConnection& one, size_t connections_max);
  static Task<void> serve_connection(BrokerServer* self, size_t index, std::unique_ptr<runtime::Stream> stream);

  Services& services_;
  std::vector<std::unique_ptr<runtime::Listener>> listeners_;
  RefusalLog refusals_;
  ConnectionRate rate_;
  LoginLimits logins_;
  runtime::StopSource stop_;
  runtime::TaskGroup acceptors_;
  runtime::TaskGroup connections_;
  IntrusiveList<Connection> open_;
  UnauthenticatedConnections unauthenticated_;
  std::unordered_map<std::string, size_t> by_address_;
  bool stopping_ = false;
};

}  // namespace weir::server
