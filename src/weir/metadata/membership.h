// This broker's life in the cluster: it registers, says that it is alive, asks to be let in, and at the end leaves in order.
//
//   register            caught up with the registration        controller lets it in          leaders have moved
//   ---------> fenced ---------------------------------> asks ----------------------> serves --------------------> left
//
// Owner    node.
// Shard    the metadata shard.
// Holds    - from join() to stop() a heartbeat goes out every kHeartbeat, and every kImpatient while an answer is awaited
#pragma once

#include <optional>

#include "weir/metadata/service.h"
#include "weir/protocol/broker_heartbeat.h"
#include "weir/protocol/broker_registration.h"
#include "weir/runtime/stop.h"
#include "weir/runtime/task_group.h"

namespace weir::metadata {

// Told when the cluster does not want this broker any more: it was unregistered, or another one took its id.
class RegistrationObserver {
 public:
  virtual void on_registration_lost(Error why) = 0;

 protected:
  ~RegistrationObserver() = default;
};

class Membership {
 public:
  static constexpr Duration kHeartbeat = 500ms;  // a controller of ours notices sooner for it that a broker is gone
  static constexpr Duration kFastHeartbeat = 10ms;
  static constexpr Duration kRegistrationBackoff = 250ms;

  Membership(runtime::Environment environment, MetadataService& metadata, RegistrationObserver& observer);

  // Registers, again while an earlier life of this broker is still in session, and returns when the image here holds the
  // registration. Errors: kInconsistentClusterId, kUnsupportedVersion (of a feature), kInvalidRegistration, each with a sentence;
  // kCancelled, kDeadlineExceeded.
  runtime::Task<Result<BrokerEpoch>> join(protocol::BrokerRegistrationRequest request, rpc::Patience patience);
  // Reported with each heartbeat; a broker whose directories are all cordoned is given no partitions unasked.
  void set_directories(std::vector<Uuid> offline, std::optional<std::vector<Uuid>> cordoned);
  // Resolves when the controller counts on this broker. Errors: kDeadlineExceeded, kCancelled.
  runtime::Task<Result<void>> unfence(rpc::Patience patience);
  // Hands leaderships over; resolves when others lead all that can be led, or at the deadline.
  runtime::Task<Result<void>> leave(rpc::Patience patience);
  // No heartbeat goes out any more.
  runtime::Task<void> stop();

  BrokerEpoch epoch() const { return epoch_; }

 private:
  static runtime::Task<void> heartbeat_loop(Membership* self);
  runtime::Task<void> send_heartbeat();
  void handle_response(const protocol::BrokerHeartbeatResponse& response);
  bool awaits_state_change() const { return (wants_unfence_ && is_fenced_) || (wants_shutdown_ && !may_shut_down_); }

  runtime::Environment environment_;
  MetadataService& metadata_;
  RegistrationObserver& observer_;
  BrokerId broker_ = kNoBroker;
  BrokerEpoch epoch_ = kNoBrokerEpoch;
  std::vector<Uuid> offline_;
  std::optional<std::vector<Uuid>> cordoned_;
  bool wants_unfence_ = false;
  bool wants_shutdown_ = false;
  bool is_fenced_ = true;
  bool may_shut_down_ = false;
  bool is_unregistered_ = false;
  runtime::WaitQueue changed_;  // what this broker wants
  runtime::WaitQueue responded_;
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;  // last: its task uses all of the above
};

}  // namespace weir::metadata
