// The broker state changes that a heartbeat can cause.
// - Fenced to unfenced: the broker has caught up and does not want to be fenced.
// - Unfenced to fenced: it wants to be fenced. An expired session has the same effect.
// - Unfenced to controlled shutdown: it wants to shut down and leads partitions.
// - Controlled shutdown to shut down: all other brokers have seen its leaders move.
// - Fenced or unfenced to shut down: it wants to shut down and is fenced or leads nothing.
#include <algorithm>
#include <set>

#include "weir/metadata/controller/broker_partitions.h"
#include "weir/metadata/controller/broker_sessions.h"
#include "weir/metadata/controller/brokers.h"
#include "weir/metadata/metadata_version.h"

namespace weir::metadata {

class BrokerSessions::Heartbeat {
 public:
  Heartbeat(const BrokerSessions& sessions, Session& session, const ControllerContext& context,
            const protocol::BrokerHeartbeatRequest& request)
      : sessions_(sessions), session_(session), request_(request), draft_(context) {}

  Decision<protocol::BrokerHeartbeatResponse> decide() {
    update_directories();
    response_.is_caught_up = request_.current_metadata_offset >= session_.registration_offset;
    if (broker().fenced) {
      when_fenced();
    } else {
      when_unfenced();
    }
    // On every such heartbeat, because another replica may have caught up since the last one.
    if (!request_.weir_full_log_dirs.empty() && !broker().fenced) {
      remove_full_replicas(draft_, request_.broker_id, session_.full_checked.get());
      session_.full_checked = std::make_shared<const MetadataImage>(draft_.image());
    }
    response_.is_fenced = broker().fenced;
    return {std::move(draft_).take(), response_, false};
  }

 private:
  // The broker with the records so far applied.
  const Broker& broker() const { return *draft_.image().broker(request_.broker_id); }

  protocol::BrokerRegistrationChangeRecord change() const {
    return {.broker_id = request_.broker_id, .broker_epoch = request_.broker_epoch};
  }

  void update_directories() {
    const int16_t version = draft_.image().feature_level("metadata.version");
    if (has_directories(version)) update_offline();
    if (version >= kLevelCordoned && request_.cordoned_log_dirs) update_cordoned(*request_.cordoned_log_dirs);
  }
  void update_offline() {
    std::vector<Uuid> lost;
    protocol::BrokerRegistrationChangeRecord record = change();
    for (const Uuid& dir : broker().log_dirs) {
      const bool offline = std::ranges::find(request_.offline_log_dirs, dir) != request_.offline_log_dirs.end();
      (offline ? lost : record.log_dirs).push_back(dir);
    }
    if (lost.empty()) return;
    remove_offline_replicas(draft_, request_.broker_id, lost);
    if (!record.log_dirs.empty()) draft_.add(std::move(record));  // an empty list means no change
  }
  void update_cordoned(const std::vector<Uuid>& cordoned) {
    const auto& known = broker().cordoned_log_dirs;
    if (known && std::set(known->begin(), known->end()) == std::set(cordoned.begin(), cordoned.end())) return;
    protocol::BrokerRegistrationChangeRecord record = change();
    record.cordoned_log_dirs = cordoned;
    draft_.add(std::move(record));
  }

  void when_fenced() {
    if (request_.want_shut_down) return grant_shutdown();
    // An incarnation that has shut down is never unfenced; such a heartbeat is a delayed one.
    if (request_.want_fence || !response_.is_caught_up || broker().in_controlled_shutdown) return;
    unfence(draft_, broker());
  }

  void when_unfenced() {
    if (request_.want_fence) {
      if (request_.want_shut_down) return grant_shutdown();
      return fence(draft_, broker());
    }
    if (!request_.want_shut_down) return;
    const bool leads = has_leaderships(draft_.image(), request_.broker_id);
    const bool leaving = broker().in_controlled_shutdown;
    if (!leads && !leaving) return grant_shutdown();
    if (leads || session_.controlled_shutdown_offset == kNoOffset) {
      begin_controlled_shutdown();
      remove_from_partitions(draft_, request_.broker_id, RemovalReason::kFenced);
      session_.controlled_shutdown_offset = draft_.next_offset().prev();
    }
    if (sessions_.all_brokers_have_applied(draft_.image(), session_.controlled_shutdown_offset)) grant_shutdown();
  }

  void begin_controlled_shutdown() {
    if (broker().in_controlled_shutdown) return;
    protocol::BrokerRegistrationChangeRecord record = change();
    record.in_controlled_shutdown = 1;
    draft_.add(std::move(record));
  }
  void grant_shutdown() {
    begin_controlled_shutdown();
    fence(draft_, broker());
    session_.open = false;  // its next incarnation need not wait
    response_.should_shut_down = true;
  }

  const BrokerSessions& sessions_;
  Session& session_;
  const protocol::BrokerHeartbeatRequest& request_;
  Draft draft_;
  protocol::BrokerHeartbeatResponse response_;
};

Result<Decision<protocol::BrokerHeartbeatResponse>> BrokerSessions::heartbeat(const ControllerContext& context,
                                                                              const protocol::BrokerHeartbeatRequest& request,
                                                                              MonoTime now) {
  WEIR_TRY(const Broker* broker, registered_broker(context.image, request.broker_id, request.broker_epoch));
  Session& session = session_of(*broker);
  session.open = !(broker->fenced && broker->in_controlled_shutdown);  // a broker that has shut down has no session
  session.has_contact = true;
  session.last_contact = now;
  session.disconnected_at.reset();
  session.grace_deadline.reset();
  session.applied_offset = std::max(session.applied_offset, request.current_metadata_offset);
  if (session.full_dirs != request.weir_full_log_dirs) {
    session.full_dirs = request.weir_full_log_dirs;
    for (auto& [id, other] : sessions_) other.full_checked.reset();
  }
  full_.set(request.broker_id, request.weir_full_log_dirs);
  ControllerContext current = context;
  current.full = &full_;
  return Heartbeat(*this, session, current, request).decide();
}

}  // namespace weir::metadata
