// Tracks broker liveness during one controller epoch: holds the broker sessions and fences the brokers whose sessions expire.
//
// Owner: Controller::Leadership. Sessions are not stored in the log; each newly elected controller recreates them.
//
// Shard: the metadata shard.
//
// Invariants: activate() is called once, and sessions are used only after that call.
#pragma once

#include "weir/base/error.h"
#include "weir/base/ids.h"
#include "weir/base/time.h"
#include "weir/metadata/controller/broker_sessions.h"
#include "weir/metadata/controller/pending_changes.h"
#include "weir/metadata/controller/write_queue.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/stop.h"
#include "weir/runtime/task.h"
#include "weir/runtime/wait_queue.h"

namespace weir::metadata {

class ClusterControl {
 public:
  // The arguments must outlive this object.
  ClusterControl(runtime::Environment& environment, WriteQueue& writes, PendingChanges& changes, Duration session_timeout);

  // Starts a session for every unfenced broker of the pending image. See BrokerSessions::begin for `restarted`.
  void activate(BrokerId restarted);

  // Returns the sessions, for handling registrations and heartbeats. Call on_sessions_changed() afterwards, so that the next
  // expiry is recomputed.
  BrokerSessions& sessions();
  void on_sessions_changed() { sessions_changed_.notify_all(); }
  // Called when a connection that carried heartbeats of `broker` closes; the broker may have failed.
  void on_connection_closed(BrokerId broker);

  // Fences each broker whose session expires, until `stop` is requested.
  runtime::Task<void> fence_expired_brokers(runtime::StopToken stop);

 private:
  runtime::Task<Result<void>> fence(BrokerSessions::ExpiredSession expired);

  runtime::Environment& environment_;
  WriteQueue& writes_;
  PendingChanges& changes_;

  BrokerSessions sessions_;
  runtime::WaitQueue sessions_changed_;
  bool is_active_ = false;
};

}  // namespace weir::metadata
