#include "weir/metadata/controller.h"

#include <chrono>
#include <utility>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/metadata/controller/activation.h"
#include "weir/metadata/controller/cluster_control.h"
#include "weir/metadata/controller/periodic_tasks.h"
#include "weir/metadata/controller/tokens.h"
#include "weir/metadata/controller/write_queue.h"
#include "weir/runtime/stop.h"

namespace weir::metadata {
namespace {

bool is_call_of(const rpc::Call& call, protocol::ApiKey api) { return call.request_type.key == static_cast<int16_t>(api); }

// A heartbeat whose response reflects only committed state does not wait for other changes. Otherwise a change that creates
// thousands of logs would delay all heartbeats, and every broker would appear to have failed.
bool is_settled_heartbeat(const rpc::Call& call, const WriteQueue& writes) {
  return is_call_of(call, protocol::ApiKey::kBrokerHeartbeat) &&
         writes.is_registration_committed(static_cast<const protocol::BrokerHeartbeatRequest*>(call.request)->broker_id);
}

}  // namespace

// The state of one leadership. Requests and tasks share it, so that it outlives renounce() until they have finished.
struct Controller::Leadership {
  Leadership(runtime::Environment& environment, raft::Quorum& quorum, ImagePublisher& images, const ControllerOptions& options,
             PendingChanges& changes, Duration session_timeout)
      : writes(environment, quorum, images, options.static_config, options.node_id),
        cluster(environment, writes, changes, session_timeout) {}

  WriteQueue writes;
  ClusterControl cluster;
  bool is_activated = false;
  runtime::StopSource ended;
};

Controller::Controller(runtime::Environment& environment, raft::Quorum& quorum, ImagePublisher& images, ControllerOptions options)
    : environment_(environment),
      quorum_(quorum),
      images_(images),
      options_(std::move(options)),
      registration_(options_.node_id, environment.random.uuid(), options_.listeners),
      restarted_broker_(options_.node_id),
      tasks_(environment.executor) {}

Controller::~Controller() = default;

void Controller::claim() {
  WEIR_ASSERT(leadership_ == nullptr);
  const ConfigContext configured{images_.committed(), options_.static_config, options_.node_id};
  const auto session_timeout = std::chrono::milliseconds(effective_broker_number(configured, "broker.session.timeout.ms"));
  leadership_ = std::make_shared<Leadership>(environment_, quorum_, images_, options_, changes_, session_timeout);
  tasks_.spawn(&Controller::activate, this, leadership_);
}

void Controller::renounce() {
  if (leadership_ == nullptr) return;
  const LeadershipPtr leadership = std::exchange(leadership_, nullptr);
  leadership->ended.request_stop();
  leadership->writes.close(Error(ErrorCode::kNotController, "this node is no longer the leader of the metadata quorum"));
  activation_.notify_all();
}

bool Controller::is_active() const {
  return leadership_ != nullptr && leadership_->is_activated && !leadership_->writes.failure();
}

Task<Result<void>> Controller::wait_until_active(rpc::Patience patience) {
  for (;;) {
    if (leadership_ == nullptr) co_return fail(ErrorCode::kNotController);
    if (const std::optional<Error>& failure = leadership_->writes.failure()) co_return fail(*failure);
    if (leadership_->is_activated) co_return Result<void>();
    WEIR_CO_CHECK(co_await activation_.wait(environment_.executor, patience.deadline, patience.stop));
  }
}

Task<void> Controller::activate(Controller* self, LeadershipPtr leadership) {
  const ActivationContext activation{self->environment_.disk, self->quorum_, self->images_, self->registration_,
                                     self->options_.log_dir};
  const Result<void> activated = co_await activate_controller(activation, leadership->writes);
  if (activated && !leadership->writes.failure()) {
    WEIR_ASSERT(leadership == self->leadership_);  // renounce() closes the write queue
    leadership->cluster.activate(self->restarted_broker_);
    leadership->is_activated = true;
    self->tasks_.spawn(&Controller::fence_expired_brokers, leadership);
    using PeriodicTask = Task<void> (*)(runtime::Environment&, WriteQueue&, PendingChanges&, runtime::StopToken);
    const auto run = [](Controller* owner, LeadershipPtr current, PeriodicTask task) -> Task<void> {
      co_await task(owner->environment_, current->writes, owner->changes_, current->ended.token());
    };
    self->tasks_.spawn(run, self, leadership, &run_periodic_elections);
    self->tasks_.spawn(run, self, leadership, &run_internal_replication);
    if (!token_key(self->options_.static_config).empty()) self->tasks_.spawn(run, self, leadership, &run_token_expiry);
  } else if (!leadership->writes.failure()) {
    leadership->writes.close(activated.error());
    self->environment_.log.error("this node leads the metadata quorum but cannot activate the controller: {}",
                                 activated.error().describe());
  }
  self->activation_.notify_all();
}

Task<void> Controller::fence_expired_brokers(LeadershipPtr leadership) {
  co_await leadership->cluster.fence_expired_brokers(leadership->ended.token());
}

void Controller::on_connection_closed(BrokerId broker) {
  if (is_active()) leadership_->cluster.on_connection_closed(broker);
}

std::optional<Error> Controller::admission_error() const {
  if (changes_.is_closed()) return Error(ErrorCode::kUnavailable, "this node is shutting down");
  if (leadership_ == nullptr || !leadership_->is_activated) return Error(ErrorCode::kNotController);
  if (leadership_->writes.failure()) return leadership_->writes.failure();
  if (changes_.is_full()) return Error(ErrorCode::kThrottlingQuotaExceeded, "too many pending metadata changes");
  return std::nullopt;
}

// Nothing suspends between the decision and its append, so each decision sees all earlier ones.
Task<Result<void>> Controller::handle(rpc::Call call) {
  const DecideFunction decide = find_controller_request(call.request_type.key);
  if (decide == nullptr) {
    co_return fail(ErrorCode::kUnsupportedVersion, fmt::format("the controller does not support {}", call.request_type.name));
  }
  if (const auto rejected = admission_error()) co_return fail(*rejected);
  const PendingChanges::Guard guard(changes_);
  const LeadershipPtr leadership = leadership_;
  const ControllerContext context = leadership->writes.context();
  DecisionInputs inputs{context, leadership->cluster.sessions(), environment_.executor.now(), quorum_};
  WEIR_CO_TRY(ControllerResult result, decide(inputs, call.request, call.answer));
  if (is_call_of(call, protocol::ApiKey::kBrokerRegistration)) on_broker_registration(call.request, result);
  leadership->cluster.on_sessions_changed();
  if (!result.records.empty()) co_return co_await leadership->writes.append(std::move(result.records), result.atomic);
  if (is_settled_heartbeat(call, leadership->writes)) co_return Result<void>();
  // A response without records may depend on uncommitted changes ("topic already exists"), so it waits for them.
  co_return co_await leadership->writes.wait_for_earlier_changes();
}

void Controller::on_broker_registration(const void* request, const ControllerResult& result) {
  const BrokerId broker = static_cast<const protocol::BrokerRegistrationRequest*>(request)->broker_id;
  if (result.error) {
    environment_.log.info("broker {} cannot register: {}", broker, result.error->describe());
  } else if (broker == restarted_broker_) {
    restarted_broker_ = kNoBroker;
  }
}

Task<void> Controller::stop() {
  WEIR_ASSERT(changes_.is_closed());
  renounce();
  co_await changes_.drain(environment_.executor);
  (void)co_await tasks_.join();
}

}  // namespace weir::metadata
