// Tracks broker heartbeats on the active controller. This state is not stored in the log: a new controller starts a session for
// every unfenced broker.
//
// A session expires broker.session.timeout.ms after the last heartbeat. If the broker registered with the kQuickSessions feature,
// its session expires early:
// - after 2 s without a heartbeat;
// - 500 ms after the broker's connection closed, once the next heartbeat is overdue;
// - after 1 s if the broker has not contacted this controller but a majority of the brokers has.
//
// The session of a broker incarnation expires early for lack of heartbeats at most once per minute, so that an unreliable network
// does not make leaders flap.
//
// A new incarnation waits for the session to expire, unless it has the broker's directories and the old one is not connected.
//
// Owner: ClusterControl.
//
// Shard: the metadata shard.
//
// Invariants: a broker whose shutdown was granted is never unfenced in the same incarnation.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "weir/base/time.h"
#include "weir/metadata/controller/decision.h"
#include "weir/protocol/broker_heartbeat.h"
#include "weir/protocol/broker_registration.h"

namespace weir::metadata {

class BrokerSessions {
 public:
  static constexpr Duration kQuickSessionTimeout = 2s;    // measured from the last heartbeat
  static constexpr Duration kDisconnectTimeout = 500ms;   // measured from the close of the connection
  static constexpr Duration kHeartbeatOverdue = 750ms;    // age at which a heartbeat (sent every 500 ms) is overdue
  static constexpr Duration kNoContactTimeout = 1s;       // measured from this controller's activation
  static constexpr Duration kEarlyExpiryInterval = 1min;  // minimum time between early expiries
  static constexpr Duration kStallThreshold = 100ms;      // a check this late means the controller stalled
  static constexpr Duration kStallGracePeriod = 200ms;    // time to read heartbeats queued during a stall

  struct ExpiredSession {
    BrokerId id;
    BrokerEpoch epoch;
    friend bool operator==(const ExpiredSession&, const ExpiredSession&) = default;
  };

  explicit BrokerSessions(Duration timeout) : timeout_(timeout) {}

  // Starts the sessions from `image`, which must be fully committed. `restarted` is this node's own broker if it has not
  // registered since the process started; its new incarnation need not wait for the old session to expire.
  void begin(const MetadataImage& image, MonoTime now, BrokerId restarted = kNoBroker);

  // Handles a BrokerRegistration request. Errors: kDuplicateBrokerRegistration while another incarnation has a session;
  // propagates errors from metadata::register_broker().
  Result<Decision<protocol::BrokerRegistrationResponse>> register_broker(const ControllerContext& context,
                                                                         const protocol::BrokerRegistrationRequest& request,
                                                                         MonoTime now);

  // Renews the session and applies the requested state change (heartbeat.cc). A broker is unfenced once it has applied its own
  // registration. Shutdown is granted once all other brokers have applied the records that moved the leadership of its
  // partitions. Errors: kStaleBrokerEpoch (the broker was replaced or unregistered).
  Result<Decision<protocol::BrokerHeartbeatResponse>> heartbeat(const ControllerContext& context,
                                                                const protocol::BrokerHeartbeatRequest& request, MonoTime now);

  // Called when a connection that carried the broker's heartbeats closes. The connection may be stale, so this takes effect only
  // when the next heartbeat is overdue.
  void on_connection_closed(BrokerId broker, MonoTime now);

  // Closes the expired sessions and returns their brokers, which the caller must fence. Call this function again at wake_at().
  std::vector<ExpiredSession> expire_sessions(MonoTime now);
  MonoTime wake_at() const;  // time of the next expiry; kFarFuture if no session is open

  const FullDirectories& full_directories() const { return full_; }

 private:
  struct Session {
    BrokerEpoch epoch = kNoBrokerEpoch;
    bool open = false;
    bool supports_early_expiry = false;
    bool has_contact = false;  // the broker has contacted this controller
    bool replaceable = false;  // a new incarnation may register before the session expires
    MonoTime last_contact;
    std::optional<MonoTime> disconnected_at;        // when the heartbeat connection closed
    std::optional<MonoTime> grace_deadline;         // the extended expiry time after a controller stall
    std::optional<MonoTime> last_early_expiry;      // time of the most recent early expiry
    Offset registration_offset = kNoOffset;         // offset of the broker's latest registration record
    Offset applied_offset = kNoOffset;              // metadata offset in the broker's last heartbeat
    Offset controlled_shutdown_offset = kNoOffset;  // offset of the last leader change for its shutdown
    std::vector<Uuid> full_dirs = {};               // in the broker's last heartbeat
    ImageRef full_checked = {};                     // the result of the last remove_full_replicas()
  };
  class Heartbeat;

  Session& session_of(const Broker& broker);
  bool majority_has_contact() const;
  bool may_expire_early(const Session& session, MonoTime at) const;
  MonoTime expiration_time(const Session& session) const;
  bool all_brokers_have_applied(const MetadataImage& image, Offset offset) const;

  Duration timeout_;
  FullDirectories full_;
  std::map<BrokerId, Session> sessions_;  // one for each broker seen in this leader epoch
};

}  // namespace weir::metadata
