// This broker's lifecycle in the cluster: registration, heartbeats, unfencing and controlled shutdown.
//
//   join()            unfence(), once caught up             leave(), once its leaders have moved
//   ------> fenced ----------------------------> unfenced -------------------------------------> shut down
//
// Owner: the node.
//
// Shard: the metadata shard.
//
// Invariants: from join() to stop() a heartbeat is sent every heartbeat interval, or every kFastHeartbeatInterval while a state
// change is pending.
#pragma once

#include <optional>

#include "weir/metadata/service.h"
#include "weir/metadata/session_lease.h"
#include "weir/protocol/broker_heartbeat.h"
#include "weir/protocol/broker_registration.h"
#include "weir/runtime/stop.h"
#include "weir/runtime/task_group.h"

namespace weir::metadata {

// Notified when this broker was unregistered, or another broker has registered with its ID.
class RegistrationObserver {
 public:
  virtual void on_registration_lost(Error reason) = 0;

 protected:
  ~RegistrationObserver() = default;
};

class Membership {
 public:
  static constexpr Duration kHeartbeatInterval = 500ms;  // short, so that a Weir controller detects a failure quickly
  static constexpr Duration kFastHeartbeatInterval = 10ms;
  static constexpr Duration kRegistrationBackoff = 250ms;
  static constexpr Duration kSessionLease = 2s;  // after which a Weir controller fences a silent broker

  Membership(runtime::Environment environment, MetadataService& metadata, RegistrationObserver& observer);

  // Replaces kHeartbeatInterval. Call it before join(). With a longer interval, the broker must register without kQuickSessions,
  // and its session then lasts `session_timeout`.
  void set_heartbeat_interval(Duration interval, Duration session_timeout);

  // Registers this broker, retrying while a previous incarnation has a session, and returns when the local image contains the
  // registration. Errors: kInconsistentClusterId, kUnsupportedVersion (a feature level is not supported) and
  // kInvalidRegistration, kDuplicateBrokerRegistration (the other session does not end), each with a message; kCancelled,
  // kDeadlineExceeded.
  runtime::Task<Result<BrokerEpoch>> join(protocol::BrokerRegistrationRequest request, rpc::Patience patience);
  // Sets the offline and cordoned directories, which each heartbeat reports. A broker whose directories are all cordoned is
  // excluded from automatic placement.
  void set_directories(std::vector<Uuid> offline, std::optional<std::vector<Uuid>> cordoned);
  // Sets the directories without space for records. A Weir controller moves leaderships away from them; Kafka ignores them.
  void set_full_directories(std::vector<Uuid> full);
  // Asks the controller to unfence this broker, and waits until it has done so. Errors: kDeadlineExceeded, kCancelled.
  runtime::Task<Result<void>> unfence(rpc::Patience patience);
  // Requests a controlled shutdown. Waits until the controller has moved the leadership of this broker's partitions and granted
  // the shutdown. Fails at the deadline.
  runtime::Task<Result<void>> leave(rpc::Patience patience);
  // Stops the heartbeats.
  runtime::Task<void> stop();

  // False if the controller may have fenced this broker and moved its partitions without the local image showing it.
  bool has_session() const;
  // How long the heartbeats have gone without a response.
  Duration unanswered_for() const;

 private:
  static runtime::Task<void> heartbeat_loop(Membership* self);
  runtime::Task<void> send_heartbeat();
  void update_lease(const protocol::BrokerHeartbeatResponse& response, MonoTime sent);
  void handle_response(const protocol::BrokerHeartbeatResponse& response);
  bool has_pending_state_change() const {
    return (unfence_requested_ && is_fenced_) || (shutdown_requested_ && !shutdown_granted_);
  }

  runtime::Environment environment_;
  MetadataService& metadata_;
  RegistrationObserver& observer_;
  Duration heartbeat_interval_ = kHeartbeatInterval;
  BrokerId broker_ = kNoBroker;
  BrokerEpoch epoch_ = kNoBrokerEpoch;
  std::vector<Uuid> offline_dirs_;
  std::vector<Uuid> full_dirs_;
  std::optional<std::vector<Uuid>> cordoned_dirs_;
  bool unfence_requested_ = false;
  bool shutdown_requested_ = false;
  bool is_fenced_ = true;
  bool shutdown_granted_ = false;
  bool is_unregistered_ = false;
  std::optional<MonoTime> unanswered_since_;
  SessionLease lease_{kSessionLease};
  runtime::WaitQueue changed_;  // notified when the requested state or the directories change
  runtime::WaitQueue response_received_;
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;  // declared last because its task uses the other members
};

}  // namespace weir::metadata
