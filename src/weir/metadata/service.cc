#include "weir/metadata/service.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/metadata/controller.h"
#include "weir/metadata/controller/features.h"
#include "weir/rpc/pool.h"
#include "weir/storage/log.h"

namespace weir::metadata {
namespace {

using runtime::Task;

// A controller elsewhere has so long for one request; then another one may lead.
constexpr Duration kAttempt = 30s;
constexpr Duration kSayWhatQuorumLacks = 3s;
// How soon a request is put again while nobody leads, or who was said to lead does not.
constexpr Duration kNobodyLeads = 50ms;

class Service;

// What the quorum drives: images come of it, and leaderships of the controller.
class Follower final : public raft::StateMachine {
 public:
  explicit Follower(ImagePublisher& images) : images_(images) {}
  // The quorum speaks of leaderships before its user has it.
  void connect(Controller& controller) {
    controller_ = &controller;
    if (leads_) controller.claim();
  }

  Result<void> begin_snapshot(raft::SnapshotId id, TimestampMs last_timestamp) override {
    return images_.begin_snapshot(id, last_timestamp);
  }
  Result<void> apply_snapshot(const std::vector<ByteView>& values) override { return images_.apply_snapshot(values); }
  Result<void> end_snapshot() override { return images_.end_snapshot(); }
  Result<void> apply(const raft::CommittedBatch& batch) override { return images_.apply(batch); }
  void on_leader(BrokerId leader, LeaderEpoch) override { images_.set_leader(leader); }
  void on_leading(LeaderEpoch) override {
    leads_ = true;
    if (controller_ != nullptr) controller_->claim();
  }
  void on_leading_ended() override {
    leads_ = false;
    if (controller_ != nullptr) controller_->renounce();
  }

 private:
  ImagePublisher& images_;
  Controller* controller_ = nullptr;
  bool leads_ = false;
};

class LocalController final : public ControllerLink {
 public:
  explicit LocalController(Controller& controller) : controller_(controller) {}

 private:
  Task<Result<void>> dispatch(RetriableCall question, rpc::Patience) override { co_return co_await controller_.handle(question.call); }

  Controller& controller_;
};

class Service final : public MetadataService {
 public:
  Service(runtime::Environment& environment, ServiceOptions options)
      : environment_(named(environment)),
        options_(std::move(options)),
        may_vote_(std::exchange(options_.quorum.wants_vote, false)),
        images_(environment.executor, options_.cluster_id),
        follower_(images_),
        pool_(environment, {.connection = {.client_id = fmt::format("weir-broker-{}", options_.quorum.node_id), .identity = options_.quorum.identity}}),
        tasks_(environment.executor) {}

  Task<Result<void>> start(storage::LogServices services) {
    WEIR_CO_TRY(quorum_, co_await raft::Quorum::open(services, options_.quorum, follower_));
    controller_ = std::make_unique<Controller>(
        environment_, *quorum_, images_,
        ControllerOptions{.node_id = options_.quorum.node_id,
                          .listeners = options_.quorum.listeners,
                          .static_config = options_.static_config,
                          .log_dir = options_.quorum.dir});
    here_ = std::make_unique<LocalController>(*controller_);
    snapshots_ = std::make_unique<Snapshots>(environment_, *quorum_, images_, options_.snapshots);
    follower_.connect(*controller_);
    snapshots_->start();
    tasks_.spawn(&Service::follow, this);
    co_return Result<void>();
  }

  Task<Result<void>> ready(rpc::Patience patience) override {
    for (;;) {
      WEIR_CO_CHECK(co_await find_quorum(patience));
      if (quorum_->leads()) {
        const Result<void> begun = co_await controller_->wait_until_active(patience);
        if (!begun && begun.error().code() == ErrorCode::kNotController) continue;  // it has lost the leadership meanwhile
        if (!begun) co_return begun;
      }
      co_await images_.publish_through(images_.committed().offset);
      co_return Result<void>();
    }
  }

  const ImageRef& image() const override { return images_.published(); }
  Task<void> subscribe(MetadataSubscriber& subscriber) override { return images_.subscribe(subscriber); }
  void unsubscribe(MetadataSubscriber& subscriber) override { images_.unsubscribe(subscriber); }

  ControllerLink& here() override { return *here_; }
  void lost_connection(BrokerId broker) override { controller_->on_connection_closed(broker); }
  raft::Quorum& quorum() override { return *quorum_; }
  Task<Result<raft::SnapshotId>> snapshot() override { return snapshots_->write(); }

  Task<Result<void>> stop() override {
    stop_.request_stop();
    if (quorum_ == nullptr) co_return Result<void>();
    if (controller_ != nullptr) controller_->begin_shutdown();
    if (snapshots_ != nullptr) co_await snapshots_->stop();
    // Changes accepted before finish first: closing waits for their appends, the controller for their subscribers.
    const Result<void> closed = co_await quorum_->close();
    if (controller_ != nullptr) co_await controller_->stop();
    (void)co_await tasks_.join();
    co_await pool_.shut_down();
    co_return closed;
  }

 private:
  // It came from the storage below, whose name its lines would have.
  static runtime::Environment named(runtime::Environment environment) {
    environment.log = environment.log.named("controller");
    return environment;
  }

  static Task<void> follow(Service* self) {
    const runtime::StopToken stop = self->stop_.token();
    while (!stop.stop_requested()) {
      co_await self->images_.publish_next(stop);
      self->snapshots_->on_committed();
      self->report_members();
      // A quorum of Apache Kafka's gets no voters unasked.
      if (self->may_vote_ && is_led_by_weir(*self->images_.published()) == true) {
        self->may_vote_ = false;
        self->quorum_->seek_vote();
      }
      if (self->must_register()) co_await self->register_controller();
    }
  }

  void report_members() {
    std::vector<raft::Member> members;
    for (const auto& [id, broker] : images_.published()->brokers) members.push_back({id, broker->rack.value_or(""), broker->log_dirs});
    quorum_->set_members(members);
  }

  // A voter that does not lead tells the leader where it is reached.
  bool must_register() const {
    if (quorum_->leads() || controller_->is_registered(*images_.published())) return false;
    const std::vector<raft::Voter> voters = quorum_->describe().voter_set;
    const auto voter = std::ranges::find(voters, options_.quorum.node_id, &raft::Voter::id);
    // Two nodes with one ID would replace each other's registration without end.
    return voter != voters.end() && (voter->directory_id.is_zero() || voter->directory_id == options_.quorum.directory_id);
  }
  Task<void> register_controller() {
    const Deadline soon = Deadline::at(environment_.executor.now() + kAttempt);
    const auto answer = co_await send(controller_->registration(), {soon, stop_.token()});
    const ErrorCode code = answer ? answer->error_code : answer.error().code();
    if (code != ErrorCode::kNone) environment_.log.debug("cannot register as a controller: {}", Error(code).describe());
  }

  // Says every few seconds what it waits for: somebody looks at a node that does not start.
  Task<Result<void>> find_quorum(rpc::Patience patience) {
    runtime::Executor& executor = environment_.executor;
    for (;;) {
      const Deadline next = Deadline::at(std::min(patience.deadline.when, executor.now() + kSayWhatQuorumLacks));
      const Result<void> found = co_await quorum_->ready({next, patience.stop});
      const bool goes_on = !found && found.error().code() == ErrorCode::kDeadlineExceeded && next.when < patience.deadline.when;
      if (!goes_on) co_return found;
      environment_.log.info("waiting: {}", found.error().message());
    }
  }

  // Asks until somebody who leads has answered.
  Task<Result<void>> dispatch(RetriableCall question, rpc::Patience patience) override {
    for (;;) {
      if (stop_.stop_requested()) co_return fail(ErrorCode::kUnavailable, "this node is shutting down");
      const Result<void> answered = co_await put_once(question.call, patience);
      if (answered || !is_worth_another(answered.error().code())) co_return answered;
      question.clear(question.call.answer);
      const MonoTime again = environment_.executor.now() + kNobodyLeads;
      if (again >= patience.deadline.when) co_return answered;
      WEIR_CO_CHECK(co_await runtime::sleep_until(environment_.executor, again, patience.stop));
    }
  }

  static bool is_worth_another(ErrorCode code) {
    return code == ErrorCode::kNotController || code == ErrorCode::kConnectionClosed || code == ErrorCode::kConnectionRefused;
  }

  Task<Result<void>> put_once(rpc::Call call, rpc::Patience patience) {
    if (quorum_->leads()) co_return co_await controller_->handle(call);
    const std::optional<runtime::Endpoint> leader = quorum_->leader_endpoint();
    if (!leader) co_return fail(ErrorCode::kNotController, "the metadata quorum has no leader");
    patience.deadline.when = std::min(patience.deadline.when, environment_.executor.now() + kAttempt);
    // Answers come in order: a change that takes seconds must not make this broker look dead.
    const bool is_heartbeat = call.request_type.key == static_cast<int16_t>(protocol::ApiKey::kBrokerHeartbeat);
    const rpc::Lane lane = is_heartbeat ? rpc::Lane::kOwn : rpc::Lane::kQuick;
    WEIR_CO_TRY(const rpc::ConnectionPtr connection, co_await pool_.connection(*leader, lane, patience));
    WEIR_CO_CHECK(co_await connection->call(call, patience));
    if (has_error(*call.answer_type.root, call.answer, ErrorCode::kNotController)) co_return fail(ErrorCode::kNotController);
    co_return Result<void>();
  }

  runtime::Environment environment_;
  ServiceOptions options_;
  bool may_vote_;  // and has not asked yet
  ImagePublisher images_;
  Follower follower_;
  rpc::Pool pool_;
  std::unique_ptr<raft::Quorum> quorum_;
  std::unique_ptr<Controller> controller_;
  std::unique_ptr<LocalController> here_;
  std::unique_ptr<Snapshots> snapshots_;
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;  // last: its tasks use all of the above
};

}  // namespace

Task<Result<std::unique_ptr<MetadataService>>> MetadataService::open(storage::LogServices services, ServiceOptions options) {
  auto service = std::make_unique<Service>(services.environment, std::move(options));
  const Result<void> started = co_await service->start(services);
  if (!started) {
    (void)co_await service->stop();
    co_return fail(started.error());
  }
  co_return std::unique_ptr<MetadataService>(std::move(service));
}

}  // namespace weir::metadata
