// The metadata controller. It is active while this node leads the metadata quorum, and then makes all changes to the cluster's
// metadata.
//
// Each request is handled by a function (controller_requests.h) that reads the pending image, which includes uncommitted changes,
// and returns metadata records. These records are appended to the quorum, and the response is returned once they are committed
// and every local subscriber has seen them (image_publisher.h). Requests are handled one at a time, in order of arrival.
//
// Topics, configurations, features, ACLs and producer IDs are all held in the image, so the code for them is stateless. The
// remaining state is divided among:
// - WriteQueue: the pending image and the appends in progress; recreated for each leader epoch.
// - ClusterControl: the broker sessions; recreated for each leader epoch.
// - PendingChanges: the number of changes in progress, and the shutdown flag.
// - SelfRegistration: this controller's identity.
//
// Owner: MetadataService, which reports when this node gains and loses the leadership.
//
// Shard: the metadata shard.
//
// Invariants:
// - At most one Leadership (the state of one leader epoch) is current. Uncommitted changes are discarded when the epoch ends.
// - After an append has failed, every request in that leader epoch fails with kNotController.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/metadata/controller/pending_changes.h"
#include "weir/metadata/controller/self_registration.h"
#include "weir/metadata/controller_requests.h"
#include "weir/metadata/image_publisher.h"
#include "weir/metadata/static_config.h"
#include "weir/protocol/controller_registration.h"
#include "weir/raft/quorum.h"
#include "weir/rpc/connection.h"
#include "weir/runtime/task_group.h"
#include "weir/runtime/wait_queue.h"

namespace weir::metadata {

struct ControllerOptions {
  BrokerId node_id;
  std::vector<raft::ListenerAddress> listeners;  // the listeners of this node's controller
  StaticConfig static_config;
  std::string log_dir;  // the directory that holds the initial records of a cluster
};

class Controller {
 public:
  Controller(runtime::Environment& environment, raft::Quorum& quorum, ImagePublisher& images, ControllerOptions options);
  ~Controller();

  // claim() is called when this node becomes the quorum leader, and renounce() when it stops being the leader.
  void claim();
  void renounce();
  // Waits until this controller is active and serves requests. Errors: kNotController, kDeadlineExceeded, kCancelled; propagates
  // errors from activate_controller().
  runtime::Task<Result<void>> wait_until_active(rpc::Patience patience);
  bool is_active() const;

  // Handles a controller request. Errors: kNotController, kUnavailable (shutting down), kThrottlingQuotaExceeded (too many
  // pending changes), kUnsupportedVersion (not a controller request); propagates errors from the request's handler and from
  // WriteQueue::append().
  runtime::Task<Result<void>> handle(rpc::Call call);
  // registration() builds the request that registers this controller with the active one. is_registered() returns whether `image`
  // contains that registration.
  protocol::ControllerRegistrationRequest registration() const { return registration_.request(); }
  bool is_registered(const MetadataImage& image) const { return registration_.is_current(image); }
  // Called when a broker closes its connection, which may mean that the broker has failed.
  void on_connection_closed(BrokerId broker);

  // Shutdown has two steps: reject new requests, then wait for the accepted ones. Close the quorum between the two steps, so that
  // the accepted requests complete.
  void begin_shutdown() { changes_.close(); }
  runtime::Task<void> stop();

 private:
  struct Leadership;
  using LeadershipPtr = std::shared_ptr<Leadership>;

  // Background tasks that run during one leader epoch. Each holds a reference that keeps the Leadership alive.
  static runtime::Task<void> activate(Controller* self, LeadershipPtr leadership);
  static runtime::Task<void> fence_expired_brokers(LeadershipPtr leadership);

  // Returns the error with which a new request must be rejected, or nullopt if it can be accepted.
  std::optional<Error> admission_error() const;
  void on_broker_registration(const void* request, const ControllerResult& result);

  runtime::Environment& environment_;
  raft::Quorum& quorum_;
  ImagePublisher& images_;
  const ControllerOptions options_;
  const SelfRegistration registration_;
  BrokerId restarted_broker_;  // the ID of this node's broker, until its first registration after startup
  LeadershipPtr leadership_;   // null unless this node is the leader
  runtime::WaitQueue activation_;
  PendingChanges changes_;
  runtime::TaskGroup tasks_;  // declared last because its tasks use the other members
};

}  // namespace weir::metadata
