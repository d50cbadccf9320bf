#include "weir/metadata/controller/broker_sessions.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/metadata/controller/brokers.h"
#include "weir/metadata/controller/features.h"

namespace weir::metadata {
namespace {

// Whether the request comes from the same Weir node after a restart, or from a copy of its directories.
bool has_its_directories(const Broker& known, const protocol::BrokerRegistrationRequest& request) {
  using Feature = protocol::BrokerRegistrationRequest::Feature;
  const bool locks = std::ranges::find(request.features, kQuickSessions, &Feature::name) != request.features.end();
  return locks && known.features.contains(std::string(kQuickSessions)) &&
         std::ranges::any_of(known.log_dirs,
                             [&](const Uuid& dir) { return std::ranges::find(request.log_dirs, dir) != request.log_dirs.end(); });
}

bool has_its_endpoints(const Broker& known, const protocol::BrokerRegistrationRequest& request) {
  return std::ranges::equal(known.endpoints, request.listeners, [](const Endpoint& endpoint, const auto& listener) {
    return endpoint.host == listener.host && endpoint.port == listener.port;
  });
}

}  // namespace

BrokerSessions::Session& BrokerSessions::session_of(const Broker& broker) {
  Session& session = sessions_[broker.id];
  if (session.epoch != broker.epoch) {
    session = {.epoch = broker.epoch, .registration_offset = Offset(broker.epoch.value())};
  }
  session.supports_early_expiry = broker.features.contains(kQuickSessions);
  return session;
}

void BrokerSessions::begin(const MetadataImage& image, MonoTime now, BrokerId restarted) {
  sessions_.clear();
  for (const auto& [id, broker] : image.brokers) {
    Session& session = session_of(*broker);
    session.registration_offset = image.offset;  // an upper bound
    session.open = !broker->fenced;
    session.last_contact = now;
    session.replaceable = id == restarted;
  }
}

// Without a majority, the controller itself may be the unreachable node.
bool BrokerSessions::majority_has_contact() const {
  const auto open = std::ranges::count_if(sessions_, [](const auto& entry) { return entry.second.open; });
  const auto in_contact =
      std::ranges::count_if(sessions_, [](const auto& entry) { return entry.second.open && entry.second.has_contact; });
  return 2 * in_contact > open;
}

bool BrokerSessions::may_expire_early(const Session& session, MonoTime at) const {
  return session.supports_early_expiry && (session.has_contact || majority_has_contact()) &&
         (!session.last_early_expiry || at - *session.last_early_expiry >= kEarlyExpiryInterval);
}

MonoTime BrokerSessions::expiration_time(const Session& session) const {
  if (session.grace_deadline) return *session.grace_deadline;
  MonoTime end = session.last_contact + timeout_;
  const MonoTime early = session.last_contact + (session.has_contact ? kQuickSessionTimeout : kNoContactTimeout);
  if (may_expire_early(session, early)) end = std::min(end, early);
  if (session.disconnected_at && session.supports_early_expiry && (session.has_contact || majority_has_contact()))
    end = std::min(end, std::max(*session.disconnected_at + kDisconnectTimeout, session.last_contact + kHeartbeatOverdue));
  return end;
}

MonoTime BrokerSessions::wake_at() const {
  MonoTime first = kFarFuture;
  for (const auto& [id, session] : sessions_) {
    if (session.open) first = std::min(first, expiration_time(session));
  }
  return first;
}

std::vector<BrokerSessions::ExpiredSession> BrokerSessions::expire_sessions(MonoTime now) {
  std::vector<ExpiredSession> lost;
  for (auto& [id, session] : sessions_) {
    if (!session.open) continue;
    const MonoTime end = expiration_time(session);
    if (now < end) continue;
    if (!session.grace_deadline && now - end > kStallThreshold) {
      session.grace_deadline = now + kStallGracePeriod;
      continue;
    }
    if (now < session.last_contact + timeout_) session.last_early_expiry = now;
    session.open = false;
    lost.push_back({id, session.epoch});
  }
  return lost;
}

void BrokerSessions::on_connection_closed(BrokerId broker, MonoTime now) {
  const auto found = sessions_.find(broker);
  if (found != sessions_.end() && !found->second.disconnected_at) found->second.disconnected_at = now;
}

bool BrokerSessions::all_brokers_have_applied(const MetadataImage& image, Offset offset) const {
  return std::ranges::all_of(image.brokers, [&](const auto& entry) {
    const Broker& broker = *entry.value;
    if (broker.fenced || broker.in_controlled_shutdown) return true;
    const auto found = sessions_.find(broker.id);
    return found != sessions_.end() && found->second.epoch == broker.epoch && found->second.applied_offset >= offset;
  });
}

Result<Decision<protocol::BrokerRegistrationResponse>> BrokerSessions::register_broker(
    const ControllerContext& context, const protocol::BrokerRegistrationRequest& request, MonoTime now) {
  const Broker* known = context.image.broker(request.broker_id);
  if (known != nullptr && known->incarnation_id != request.incarnation_id) {
    const Session& session = session_of(*known);
    // A process that exits closes its connection. A node at another address must also give the old process time to reconnect.
    const bool is_connected = session.has_contact && !session.disconnected_at;
    const bool has_restarted = !is_connected && has_its_directories(*known, request) &&
                               (has_its_endpoints(*known, request) || now - session.last_contact >= kNoContactTimeout);
    if (session.open && !session.replaceable && !has_restarted) {
      return fail(ErrorCode::kDuplicateBrokerRegistration,
                  fmt::format("another incarnation of broker {} has an active session; after a restart, wait for it to expire",
                              request.broker_id));
    }
  }
  WEIR_TRY(Decision<BrokerEpoch> decided, metadata::register_broker(context, request));
  Session& session = sessions_[request.broker_id];
  if (session.epoch != decided.response) session = {.epoch = decided.response};
  for (size_t i = 0; i < decided.records.size(); ++i) {
    if (decided.records[i].as<protocol::RegisterBrokerRecord>() == nullptr) continue;
    session.registration_offset = Offset(context.next_offset.value() + static_cast<int64_t>(i));
  }
  Decision<protocol::BrokerRegistrationResponse> decision;
  decision.records = std::move(decided.records);
  decision.atomic = decided.atomic;
  decision.response.broker_epoch = decided.response;
  return decision;
}

}  // namespace weir::metadata
