#include "weir/metadata/membership.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/metadata/controller/features.h"

namespace weir::metadata {

namespace {

constexpr Duration kRegistrationTimeout = 5s;  // per attempt
constexpr Duration kHeartbeatTimeout = 2s;
constexpr Duration kWaitingLogInterval = 5s;
// Another incarnation whose session lasts this long is running. Kafka's initial.broker.registration.timeout.ms has this default.
constexpr Duration kDuplicateTimeout = 60s;

// Explains a registration error to the operator.
std::string registration_error_message(ErrorCode code, const protocol::BrokerRegistrationRequest& request) {
  const BrokerId id = request.broker_id;
  switch (code) {
    case ErrorCode::kInconsistentClusterId:
      return fmt::format("the controller belongs to a different cluster than {}, the cluster of this directory",
                         request.cluster_id);
    case ErrorCode::kUnsupportedVersion:
      return "the cluster uses a feature level that this version of Weir does not support; see kafka-features.sh describe";
    case ErrorCode::kInvalidRegistration:
      return fmt::format("the controller rejected the registration of broker {}; see the controller's log", id);
    case ErrorCode::kDuplicateBrokerRegistration:
      return fmt::format(
          "another node is registered as broker {}; stop it, or start this node with an empty data directory and "
          "another node.id",
          id);
    default: return fmt::format("broker {} cannot register", id);
  }
}

bool is_final(ErrorCode code) {
  return code == ErrorCode::kInconsistentClusterId || code == ErrorCode::kUnsupportedVersion ||
         code == ErrorCode::kInvalidRegistration || code == ErrorCode::kUnavailable || code == ErrorCode::kCancelled;
}

}  // namespace

Membership::Membership(runtime::Environment environment, MetadataService& metadata, RegistrationObserver& observer)
    : environment_(environment), metadata_(metadata), observer_(observer), tasks_(environment.executor) {}

Task<Result<BrokerEpoch>> Membership::join(protocol::BrokerRegistrationRequest request, rpc::Patience patience) {
  WEIR_ASSERT(epoch_ == kNoBrokerEpoch, epoch_);
  runtime::Executor& executor = environment_.executor;
  MonoTime next_log = executor.now();
  MonoTime rejected_until = kFarFuture;  // when to give up while another incarnation has a session
  for (;;) {
    rpc::Patience once = patience;
    once.deadline.when = std::min(once.deadline.when, executor.now() + kRegistrationTimeout);
    const auto response = co_await metadata_.send(request, once);
    const ErrorCode code = response ? response->error_code : response.error().code();
    if (code == ErrorCode::kNone) {
      epoch_ = response->broker_epoch;
      break;
    }
    if (code == ErrorCode::kUnsupportedVersion) {
      // The response does not name the feature, but the metadata log has its level.
      while (metadata_.image()->features.empty() && executor.now() < once.deadline.when)
        WEIR_CO_CHECK(co_await runtime::sleep_until(executor, executor.now() + kRegistrationBackoff, patience.stop));
      if (const Result<void> known = check_features(*metadata_.image()); !known) co_return fail(code, known.error().message());
    }
    const bool is_duplicate = code == ErrorCode::kDuplicateBrokerRegistration;
    rejected_until = is_duplicate ? std::min(rejected_until, executor.now() + kDuplicateTimeout) : kFarFuture;
    if (is_final(code) || executor.now() >= rejected_until) {
      co_return fail(code, response || response.error().message().empty() ? registration_error_message(code, request)
                                                                          : response.error().message());
    }
    if (executor.now() >= next_log) {
      environment_.log.info("{}", is_duplicate
                                      ? "waiting for the previous session of this broker to expire"
                                      : fmt::format("waiting for a controller to register with ({})", Error(code).describe()));
      next_log = executor.now() + kWaitingLogInterval;
    }
    if (executor.now() >= patience.deadline.when) co_return fail(code);
    WEIR_CO_CHECK(co_await runtime::sleep_until(executor, executor.now() + kRegistrationBackoff, patience.stop));
  }
  broker_ = request.broker_id;
  tasks_.spawn(&Membership::heartbeat_loop, this);
  while (metadata_.image()->offset.value() < epoch_.value()) {
    WEIR_CO_CHECK(co_await runtime::sleep_until(executor, executor.now() + kFastHeartbeatInterval, patience.stop));
  }
  co_return epoch_;
}

void Membership::set_heartbeat_interval(Duration interval, Duration session_timeout) {
  WEIR_ASSERT(epoch_ == kNoBrokerEpoch && interval > 0ms, epoch_);
  heartbeat_interval_ = interval;
  if (interval > kHeartbeatInterval) lease_ = SessionLease(session_timeout);
}

void Membership::set_directories(std::vector<Uuid> offline, std::optional<std::vector<Uuid>> cordoned) {
  if (offline_dirs_ == offline && cordoned_dirs_ == cordoned) return;
  offline_dirs_ = std::move(offline);
  cordoned_dirs_ = std::move(cordoned);
  changed_.notify_all();
}

void Membership::set_full_directories(std::vector<Uuid> full) {
  if (full_dirs_ == full) return;
  full_dirs_ = std::move(full);
  changed_.notify_all();
}

Task<Result<void>> Membership::unfence(rpc::Patience patience) {
  unfence_requested_ = true;
  changed_.notify_all();
  while (is_fenced_ && !is_unregistered_) {
    WEIR_CO_CHECK(co_await response_received_.wait(environment_.executor, patience.deadline, patience.stop));
  }
  co_return Result<void>();
}

Task<Result<void>> Membership::leave(rpc::Patience patience) {
  shutdown_requested_ = true;
  changed_.notify_all();
  while (!shutdown_granted_ && !is_unregistered_) {
    WEIR_CO_CHECK(co_await response_received_.wait(environment_.executor, patience.deadline, patience.stop));
  }
  co_return Result<void>();
}

Task<void> Membership::stop() {
  stop_.request_stop();
  (void)co_await tasks_.join();
}

Task<void> Membership::heartbeat_loop(Membership* self) {
  runtime::Executor& executor = self->environment_.executor;
  const runtime::StopToken stop = self->stop_.token();
  while (!stop.stop_requested() && !self->is_unregistered_) {
    co_await self->send_heartbeat();
    const MonoTime next =
        executor.now() + (self->has_pending_state_change() ? kFastHeartbeatInterval : self->heartbeat_interval_);
    (void)co_await self->changed_.wait(executor, Deadline::at(next), stop);
  }
}

Task<void> Membership::send_heartbeat() {
  protocol::BrokerHeartbeatRequest request;
  request.broker_id = broker_;
  request.broker_epoch = epoch_;
  request.current_metadata_offset = metadata_.image()->offset;
  request.want_fence = !unfence_requested_;
  request.want_shut_down = shutdown_requested_;
  request.offline_log_dirs = offline_dirs_;
  request.weir_full_log_dirs = full_dirs_;
  request.cordoned_log_dirs = cordoned_dirs_;
  const Deadline deadline = Deadline::at(environment_.executor.now() + kHeartbeatTimeout);
  const MonoTime sent = environment_.executor.now();
  if (!unanswered_since_) unanswered_since_ = sent;
  const auto response = co_await metadata_.send(std::move(request), {deadline, stop_.token()});
  if (response && response->error_code != ErrorCode::kNotController) unanswered_since_.reset();
  if (response) update_lease(*response, sent);
  if (response) handle_response(*response);
  response_received_.notify_all();
}

void Membership::update_lease(const protocol::BrokerHeartbeatResponse& response, MonoTime sent) {
  if (response.error_code != ErrorCode::kNone) return;
  const MonoTime now = environment_.executor.now();
  if (response.is_fenced) return lease_.revoke(now);
  lease_.renew({.sent = sent,
                .received = now,
                .applied_end = metadata_.image()->offset.next(),
                .committed_end = metadata_.quorum().describe().high_watermark});
}

// An isolated controller renews the lease of its own broker until it resigns, so the lease alone would end too late.
bool Membership::has_session() const {
  const raft::Quorum& quorum = metadata_.quorum();
  return lease_.is_valid(environment_.executor.now()) && (quorum.leads() || quorum.leader_endpoint().has_value());
}

Duration Membership::unanswered_for() const {
  return unanswered_since_ ? environment_.executor.now() - *unanswered_since_ : Duration(0);
}

void Membership::handle_response(const protocol::BrokerHeartbeatResponse& response) {
  switch (response.error_code) {
    case ErrorCode::kNone: break;
    case ErrorCode::kStaleBrokerEpoch:
    case ErrorCode::kBrokerIdNotRegistered:
      is_unregistered_ = true;
      observer_.on_registration_lost(
          {response.error_code,
           fmt::format("broker {} was removed from the cluster, or another broker has registered with its ID", broker_)});
      return;
    default: environment_.log.warning("the controller rejected a heartbeat: {}", Error(response.error_code).describe()); return;
  }
  is_fenced_ = response.is_fenced;
  shutdown_granted_ = shutdown_granted_ || (shutdown_requested_ && response.should_shut_down);
}

}  // namespace weir::metadata
