// Which brokers live: what the active controller remembers of their heartbeats. It is in no log. A controller that takes over
// begins a session for every broker that is not fenced.
//
// A session ends broker.session.timeout.ms after the last heartbeat. That of a broker that says so (kQuickSessions) ends early:
// after 2 s of silence, or 500 ms after its connection ended and the next heartbeat is overdue. Only once a minute in one life,
// so that a bad network does not move leaders to and fro. Of a broker that this controller has not heard yet it ends after 1 s,
// once most brokers have found the controller.
//
// Owner    the controller, from the beginning of its leadership to the end.
// Shard    the metadata shard.
// Holds    - a broker whose shutdown was granted is never unfenced in the same incarnation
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
  static constexpr Duration kQuickTimeout = 2s;           // of a quick broker
  static constexpr Duration kDisconnectTimeout = 500ms;   // of a quick broker, since it closed its connection
  static constexpr Duration kOverdue = 750ms;             // a heartbeat that has not come: one follows the other by 500 ms
  static constexpr Duration kNoContactTimeout = 1s;       // of a quick broker, since a leadership began that others have found
  static constexpr Duration kEarlyExpiryInterval = 1min;  // from one early end to the next
  static constexpr Duration kLate = 100ms;   // who looks later than this was away himself: heartbeats may wait unread
  static constexpr Duration kGrace = 200ms;  // in which they are read

  struct Lost {
    BrokerId id;
    BrokerEpoch epoch;
    friend bool operator==(const Lost&, const Lost&) = default;
  };

  explicit BrokerSessions(Duration timeout) : timeout_(timeout) {}

  // A leadership begins on `image`, all of which is committed. `restarted` is this node's own broker while it has not registered
  // since the process started: its new incarnation need not wait for the end of the old one.
  void begin(const MetadataImage& image, MonoTime now, BrokerId restarted = kNoBroker);

  // Errors: kDuplicateBrokerRegistration while another incarnation is in session, and those of metadata::register_broker.
  Result<Decision<protocol::BrokerRegistrationResponse>> register_broker(const ControllerContext& context,
                                                                         const protocol::BrokerRegistrationRequest& request,
                                                                         MonoTime now);

  // Unfences who wants it and has applied its own registration; fences; moves leaders away from who wants to shut down, and lets
  // it go when every other broker has heard of that. Errors: kStaleBrokerEpoch (replaced or unregistered).
  Result<Decision<protocol::BrokerHeartbeatResponse>> heartbeat(const ControllerContext& context,
                                                                const protocol::BrokerHeartbeatRequest& request, MonoTime now);

  // A connection that brought heartbeats of the broker has ended. It may have been an old one: it counts when the next heartbeat
  // is overdue.
  void closed_connection(BrokerId broker, MonoTime now);

  // Whom to fence (set_broker_fenced), at once: their sessions are over. Look again at wake_at().
  std::vector<Lost> expired(MonoTime now);
  MonoTime wake_at() const;  // kFarFuture when there is no session

 private:
  struct Session {
    BrokerEpoch epoch = kNoBrokerEpoch;
    bool open = false;
    bool quick = false;
    bool has_contact = false;  // in this leadership
    bool replaceable = false;
    MonoTime last_contact;
    std::optional<MonoTime> closed;
    std::optional<MonoTime> grace;
    std::optional<MonoTime> early_expiry;  // the latest
    Offset registered = kNoOffset;         // of its latest registration record
    Offset applied = kNoOffset;            // of the metadata log, as it said last
    Offset leaders_moved = kNoOffset;      // by then its shutdown had begun
  };
  class Heartbeat;

  Session& session_of(const Broker& broker);
  bool majority_has_contact() const;
  bool may_expire_early(const Session& session, MonoTime at) const;
  MonoTime expiry_of(const Session& session) const;
  bool all_have_applied(const MetadataImage& image, Offset offset) const;

  Duration timeout_;
  std::map<BrokerId, Session> sessions_;  // one for each registered broker that was heard of
};

}  // namespace weir::metadata
