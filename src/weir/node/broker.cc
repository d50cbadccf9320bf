#include "weir/node/broker.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/metadata/controller/features.h"
#include "weir/metadata/controller/partition_change.h"
#include "weir/metadata/controller/tokens.h"
#include "weir/metadata/topic_config.h"
#include "weir/node/auth/login_secret.h"
#include "weir/node/join/registration.h"
#include "weir/node/quorum_waits.h"
#include "weir/node/reader_positions.h"
#include "weir/node/recovery/declared_snapshot.h"
#include "weir/node/tier_store.h"
#include "weir/tier/tier_manager.h"

namespace weir::node {
namespace {

// At shutdown, waiting fetches get the usual fetch.max.wait.ms before they are ended.
constexpr Duration kLongPollGrace = 500ms;
// How long a controlled shutdown waits for partition leadership to move.
constexpr Duration kHandOverMax = 10s;
constexpr int kFreePortTries = 20;
// Interval between checks for failed log directories.
constexpr Duration kDirectoryCheck = 5s;
// Interval between checks for full log directories.
constexpr Duration kDiskSpaceCheck = 1s;

// The errors with which the metadata quorum rejects a copy of a running node, and a node that a recovery left behind.
bool excludes_node(ErrorCode code) {
  return code == ErrorCode::kDuplicateBrokerRegistration || code == ErrorCode::kFencedLeaderEpoch;
}

Task<void> serve_recovered(storage::LogManager* logs, replication::PartitionManager* partitions, runtime::StopToken stop) {
  for (;;) {
    const std::optional<storage::TopicPartition> partition = co_await logs->next_recovered(stop);
    if (!partition) co_return;
    co_await partitions->on_recovered(*partition);
  }
}
Task<void> compact(storage::Cleaner* cleaner, runtime::StopToken stop) { co_await cleaner->run(stop); }
Task<void> stop_clients(server::BrokerServer* server, Deadline deadline, runtime::Event* stopped) {
  co_await server->stop(deadline);
  stopped->set();
}

server::ClientQuotas::Options quota_options(const NodeContext& context, const metadata::MetadataImage& image) {
  const NodeOptions& options = context.options;
  const metadata::ConfigContext configured{image, options.static_config, options.server.node_id};
  const auto shape = [&](std::string_view samples, std::string_view seconds) {
    constexpr Duration kWindowMax = std::chrono::years(100);  // a longer window would overflow Duration
    const Duration length = std::chrono::seconds(metadata::effective_broker_number(configured, seconds));
    const int64_t count = std::min(metadata::effective_broker_number(configured, samples), kWindowMax / length);
    return server::WindowConfig{.samples = static_cast<int32_t>(count), .length = length};
  };
  return {.clients = shape("quota.window.num", "quota.window.size.seconds"),
          .mutations = shape("controller.quota.window.num", "controller.quota.window.size.seconds"),
          .busy_clock = options.server.busy_clock};
}

Task<void> watch_provider(server::IdentityProvider* provider, runtime::StopToken stop) {
  co_await provider->watch(std::move(stop));
}

}  // namespace

Broker::Broker(NodeContext& context, Directories& directories, Controller& controller, ListenerCertificates& certificates)
    : context_(context),
      directories_(directories),
      controller_(controller),
      certificates_(certificates),
      coordinator_environment_(context.named("coordinator")),
      server_environment_(context.named("server")),
      cleaner_environment_(context.named("cleaner")),
      tier_environment_(context.named("tier")),
      byte_budgets_{.requests = server::ByteBudget(context.options.server.request_bytes_max),
                    .answers = server::ByteBudget(context.options.server.answer_bytes_max)},
      cleaner_config_(controller, context.options),
      background_(context.environment.executor) {
  WEIR_ASSERT(context.options.advertised.size() == context.options.server.listeners.size());
}

// The replicas outlive the controller that they send requests to.
Broker::~Broker() {
  if (epoch_ != kNoBrokerEpoch) directories_.partitions().abandon_replication();
}

Task<Result<void>> Broker::check() {
  NodeOptions& options = context_.options;
  std::vector<uint16_t> taken;
  for (server::ListenerOptions& listener : options.server.listeners) {
    WEIR_CO_TRY(runtime::Endpoint found, co_await context_.environment.network.probe(listener.bind));
    // Probing does not reserve a port, so the next listener with port 0 could get the same one.
    const bool wants_any_port = listener.bind.port == 0 && !listener.is_of_owner;
    for (int i = 0; wants_any_port && std::ranges::find(taken, found.port) != taken.end() && i < kFreePortTries; ++i) {
      WEIR_CO_TRY(found, co_await context_.environment.network.probe(listener.bind));
    }
    taken.push_back(found.port);
    listener.bind.port = found.port;
  }
  for (size_t i = 0; i < options.advertised.size(); ++i) {
    runtime::Endpoint& advertised = options.advertised[i];
    if (advertised.port == 0) advertised.port = options.server.listeners[i].bind.port;
  }
  name_listeners(options);
  co_return Result<void>();
}

Task<Result<void>> Broker::open() {
  const NodeOptions& options = context_.options;
  const BrokerId self = options.server.node_id;
  metadata::MetadataService& metadata = controller_.metadata();
  storage::LogManager& logs = directories_.logs();
  replication::PartitionManager& partitions = directories_.partitions();
  WEIR_CO_TRY(auto store, co_await open_tier_store(tier_environment_, options.static_config, background_stop_.token()));
  WEIR_CO_CHECK(co_await init_authentication());  // first: stop() expects all of the following members, or none
  const auto is_snapshot_unrecorded = [this, &metadata] { return has_unrecorded_snapshot(context_, *metadata.image()); };
  tier_ = std::make_unique<tier::TierManager>(
      tier::TierServices{tier_environment_, metadata, options.static_config, context_.codecs, self, options.server.cluster_id,
                         background_stop_.token(), is_snapshot_unrecorded},
      partitions, std::move(store));
  fetch_sessions_ =
      std::make_unique<server::FetchSessionCache>(options.server.fetch_session_slots, context_.environment.random.word());
  peers_ = std::make_unique<NodePeers>(context_, metadata);
  producer_ids_ = std::make_unique<coordinator::ProducerIds>(context_.environment, metadata, self);
  coordinator::Options group_options = coordinator::options_from(options.static_config);
  group_options.planted = options.planted_groups;
  coordinator::txn::Options transaction_options = coordinator::txn::options_from(options.static_config);
  transaction_options.planted = options.planted_transactions;
  groups_ = std::make_unique<coordinator::GroupCoordinator>(coordinator_environment_, metadata, partitions, context_.codecs,
                                                            context_.metrics, self, group_options);
  const coordinator::RuntimeServices place{coordinator_environment_, metadata, partitions, context_.codecs, self};
  transactions_ = std::make_unique<coordinator::txn::Coordinator>(place, *peers_, *producer_ids_, transaction_options);
  txn_verifier_ = std::make_unique<server::TxnVerifier>(server_environment_, metadata);
  txn_verifier_->set_peers(*peers_);
  init_share_groups();
  authorizer_ = std::make_unique<security::Authorizer>(security::authorizer_options_of(options.static_config));
  const metadata::ConfigContext configured{*metadata.image(), options.static_config, self};
  const bool is_audit_required = metadata::effective_broker_number(configured, "weir.audit.required") != 0;
  audit_ = std::make_unique<security::AuditTrail>(options.doors.asks, is_audit_required);
  request_metrics_ = std::make_unique<server::RequestMetrics>(context_.metrics);
  quotas_ = std::make_unique<server::ClientQuotas>(quota_options(context_, *metadata.image()), context_.metrics);
  const auto push_bytes = static_cast<size_t>(metadata::effective_broker_number(configured, "telemetry.max.bytes"));
  telemetry_ = std::make_unique<server::ClientTelemetry>(push_bytes, context_.codecs, context_.metrics);
  dynamic_config_ = std::make_unique<DynamicConfig>(context_, metadata, logs, certificates_, *this);
  services_ = std::make_unique<server::Services>(server::Services{
      .environment = server_environment_,
      .options = options.server,
      .static_config = options.static_config,
      .metadata = metadata,
      .partitions = partitions,
      .logs = logs,
      .bytes = byte_budgets_,
      .fetch_sessions = *fetch_sessions_,
      .producer_ids = *producer_ids_,
      .groups = *groups_,
      .txn_verifier = *txn_verifier_,
      .codecs = context_.codecs,
      .scratch = scratch_,
      .metrics = context_.metrics,
      .request_metrics = *request_metrics_,
      .peers = *peers_,
      .transactions = *transactions_,
      .shares = *shares_,
      .share_states = *share_states_,
      .persister = *persister_,
      .quotas = *quotas_,
      .telemetry = *telemetry_,
      .credentials = *credentials_,
      .authorizer = *authorizer_,
      .audit = *audit_,
      .owner = {.listener = "OWNER", .host = fmt::format("{}/{}", options.state_dir, kOwnerSocket)},
  });
  services_->config_validator = dynamic_config_.get();
  peers_->start(*services_);
  server_ = std::make_unique<server::BrokerServer>(*services_);
  cleaner_ = std::make_unique<storage::Cleaner>(cleaner_environment_, logs, cleaner_config_);
  co_return co_await server_->listen();
}

Task<Result<void>> Broker::init_authentication() {
  NodeOptions& options = context_.options;
  credentials_ = std::make_unique<security::StoredCredentials>(controller_.metadata(), co_await login_secret(context_),
                                                               std::string(metadata::token_key(options.static_config)));
  for (server::ListenerOptions& listener : options.server.listeners) {
    if (listener.bearer_rules == nullptr) continue;
    auto provider = std::make_unique<server::IdentityProvider>(server_environment_, listener.bearer_rules);
    WEIR_CO_CHECK(co_await provider->open());
    listener.bearer = provider.get();
    background_.spawn(&watch_provider, provider.get(), background_stop_.token());
    identity_providers_.push_back(std::move(provider));
  }
  co_return Result<void>();
}

void Broker::init_share_groups() {
  const NodeOptions& options = context_.options;
  const BrokerId self = options.server.node_id;
  metadata::MetadataService& metadata = controller_.metadata();
  replication::PartitionManager& partitions = directories_.partitions();
  const coordinator::share::Options share_options = coordinator::share::options_from(options.static_config);
  const coordinator::RuntimeServices place{coordinator_environment_, metadata, partitions, context_.codecs, self};
  share_states_ = std::make_unique<coordinator::share::ShareCoordinator>(place, directories_.logs(), share_options);
  persister_ = std::make_unique<coordinator::share::Persister>(coordinator_environment_, *share_states_, *peers_);
  shares_ = std::make_unique<coordinator::share::SharePartitionManager>(
      coordinator::share::ShareServices{coordinator_environment_, metadata, options.static_config, partitions, context_.codecs,
                                        *persister_, *peers_, self},
      share_options);
  groups_->share_groups().set_persister(*persister_);
  groups_->delegate_topic_creation(*peers_);
  share_states_->delegate_topic_creation(*peers_);
}

Task<Result<void>> Broker::serve() {
  const NodeOptions& options = context_.options;
  metadata::MetadataService& metadata = controller_.metadata();
  // The other quorum members must be able to reach this node before it can learn the leader.
  server_->accept(true);
  background_.spawn(&Broker::watch_directories, this);
  WEIR_CO_CHECK(co_await metadata.ready({Deadline::never(), context_.abort_source.token()}));
  co_await metadata.subscribe(*dynamic_config_);
  if (!options.is_broker) co_return co_await serve_as_controller();
  // Dynamic broker configuration applies from here on.
  const metadata::ConfigContext configured{*metadata.image(), options.static_config, options.server.node_id};
  WEIR_CO_CHECK(co_await directories_.load(broker_number_set(configured, "num.recovery.threads.per.data.dir")));
  WEIR_CO_CHECK(directories_.incarnation().check_not_removed(*metadata.image()));
  WEIR_CO_CHECK(co_await join_cluster());
  server_->accept(false);
  background_.spawn(&serve_recovered, &directories_.logs(), &directories_.partitions(), background_stop_.token());
  background_.spawn(&Broker::expire_records, this);
  background_.spawn(&Broker::watch_disk_space, this);
  if (cleaner_config_.is_enabled()) background_.spawn(&compact, cleaner_.get(), background_stop_.token());
  co_await wait_for_seeds(&context_, &metadata.quorum());
  co_return Result<void>();
}

// A dedicated controller does not register as a broker, so it has no partitions and no coordinators.
Task<Result<void>> Broker::serve_as_controller() {
  metadata::MetadataService& metadata = controller_.metadata();
  const BrokerId self = context_.options.server.node_id;
  if (const metadata::Broker* broker = metadata.image()->broker(self)) {
    const Uuid directory = directories_.logs().directories().front().id;
    if (std::ranges::find(broker->log_dirs, directory) == broker->log_dirs.end()) {
      co_return fail(
          ErrorCode::kDuplicateBrokerRegistration,
          fmt::format("node.id {} belongs to a broker; start this controller with another ID and an empty directory", self));
    }
    context_.environment.log.warning(
        "this node is still registered as a broker, and its replicas are offline; run weir cluster remove {}", self);
  }
  co_await metadata.subscribe(*authorizer_);
  co_await metadata.subscribe(*server_);
  server_->accept(false);  // the owner's socket
  co_await controller_.join_quorum();
  co_await wait_for_seeds(&context_, &metadata.quorum());
  co_return Result<void>();
}

// Without the broker epoch of a clean shutdown, the controller bumps the leader epochs. A consumer that had read lost records
// then detects the truncation instead of skipping the records that replace them.
protocol::BrokerRegistrationRequest Broker::registration() const {
  const std::vector<storage::DirectoryInfo> opened = directories_.logs().directories();
  std::vector<Uuid> online;
  for (const storage::DirectoryInfo& directory : opened) {
    if (!directory.failure) online.push_back(directory.id);
  }
  const metadata::MetadataImage& image = *controller_.metadata().image();
  // A snapshot needs new epochs. With eligible leader replicas, every restart begins them.
  const bool needs_epochs = has_unrecorded_snapshot(context_, image) && !metadata::is_elr_enabled(image);
  const bool is_whole = !needs_epochs && !directories_.partitions().may_lack_records(image);
  auto request = node::registration(context_, std::move(online), is_whole ? opened.front().previous_broker_epoch : -1);
  if (!is_whole || request.previous_broker_epoch < 0) directories_.incarnation().add_intact_topics(image, request);
  return request;
}

// Apache Kafka's controllers would assign partitions of any topic to this broker. Cordoning leaves that choice to the operator.
void Broker::cordon() {
  dynamic_config_->cordon_by_default();
  context_.environment.log.info(
      "this cluster has Apache Kafka controllers: broker {0} is cordoned and only receives explicitly assigned partitions "
      "(kafka-topics.sh --create --topic NAME --replica-assignment {0}), unless cordoned.log.dirs is set; "
      "Kafka 4.4 also rejects explicit assignments until you run: weir config set broker {0} cordoned.log.dirs=",
      context_.options.server.node_id);
}

// Reports failed directories, so that other brokers take over their partitions.
void Broker::report_directories() {
  std::vector<Uuid> offline;
  for (const storage::DirectoryInfo& directory : directories_.logs().directories()) {
    if (directory.failure) offline.push_back(directory.id);
  }
  membership_->set_directories(std::move(offline), dynamic_config_->cordoned_directories());
}

void Broker::on_cordon_changed() {
  if (membership_ != nullptr) report_directories();
}

void Broker::report_full_directories() {
  std::vector<Uuid> full;
  for (const storage::DirectoryInfo& directory : directories_.logs().directories()) {
    if (directory.is_full && !directory.failure) full.push_back(directory.id);
  }
  membership_->set_full_directories(std::move(full));
}

Task<void> Broker::watch_disk_space(Broker* self) {
  runtime::Executor& executor = self->context_.environment.executor;
  const runtime::StopToken stop = self->background_stop_.token();
  CoordinatorPositions positions(*self->services_);
  const int64_t reserve_bytes = self->context_.options.logs.disk_reserve_bytes;
  while (co_await runtime::sleep_until(executor, executor.now() + kDiskSpaceCheck, stop)) {
    self->report_full_directories();
    co_await self->directories_.partitions().holds().relieve_disks(&positions, reserve_bytes, stop);
    co_await self->directories_.partitions().holds().refresh_statuses(&positions, stop);
  }
}

Task<Result<void>> Broker::join_cluster() {
  metadata::MetadataService& metadata = controller_.metadata();
  const rpc::Patience patience{Deadline::never(), context_.abort_source.token()};
  membership_ = std::make_unique<metadata::Membership>(context_.named("membership"), metadata, *this);
  const metadata::ConfigContext configured{*metadata.image(), context_.options.static_config, context_.options.server.node_id};
  const std::chrono::milliseconds session_timeout(metadata::effective_broker_number(configured, "broker.session.timeout.ms"));
  membership_->set_heartbeat_interval(context_.options.heartbeat_interval, session_timeout);
  services_->membership = membership_.get();
  cleaner_config_.set_membership(*membership_);
  if (metadata::is_led_by_weir(*metadata.image()) == false) cordon();
  report_directories();
  report_full_directories();
  WEIR_CO_TRY(epoch_, co_await membership_->join(registration(), patience));
  directories_.set_broker_epoch(epoch_);
  directories_.incarnation().begin(epoch_, metadata.quorum());
  co_await metadata.subscribe(directories_.incarnation());  // before the partitions
  co_await metadata.subscribe(*authorizer_);                // before any request is served
  co_await metadata.subscribe(*server_);
  tier_->start();
  co_await metadata.subscribe(directories_.partitions());
  directories_.partitions().start_replication(metadata, epoch_);
  co_await metadata.subscribe(*groups_);
  groups_->start();
  co_await metadata.subscribe(*transactions_);
  transactions_->start();
  co_await metadata.subscribe(*share_states_);
  share_states_->start();
  co_await metadata.subscribe(*shares_);
  co_return co_await membership_->unfence(patience);
}

void Broker::on_registration_lost(Error why) { context_.fail(std::move(why)); }

// Applies retention log.initial.task.delay.ms after startup and then every log.retention.check.interval.ms.
Task<void> Broker::expire_records(Broker* self) {
  runtime::Executor& executor = self->context_.environment.executor;
  const runtime::StopToken stop = self->background_stop_.token();
  const NodeOptions& options = self->context_.options;
  CoordinatorPositions positions(*self->services_);
  Duration pause = options.first_retention_check;
  while (co_await runtime::sleep_until(executor, executor.now() + std::exchange(pause, options.retention_check), stop)) {
    co_await self->directories_.partitions().apply_retention(stop);
    co_await self->directories_.partitions().holds().apply(&positions, stop);
  }
}

// The first directory holds the metadata log. Without it the node could only reject requests, and startup would hang, so its
// failure stops the node, as does exclusion from the metadata quorum. Otherwise, logs that could not be created on a full disk
// are retried.
Task<void> Broker::watch_directories(Broker* self) {
  runtime::Executor& executor = self->context_.environment.executor;
  const runtime::StopToken stop = self->background_stop_.token();
  while (co_await runtime::sleep_until(executor, executor.now() + kDirectoryCheck, stop)) {
    const Result<void> member = co_await self->controller_.metadata().quorum().ready({Deadline::at(executor.now()), stop});
    if (!member && excludes_node(member.error().code())) co_return self->context_.fail(member.error());
    const storage::DirectoryInfo first = self->directories_.logs().directories().front();
    if (!first.failure) {
      if (!self->context_.ready.is_set() || !self->context_.options.is_broker) continue;
      self->report_directories();
      co_await self->directories_.partitions().try_failed_again();
      continue;
    }
    self->context_.fail(
        {ErrorCode::kKafkaStorageError, fmt::format("log directory {} has failed: {}", first.path, first.failure->describe())});
    co_return;
  }
}

// Controlled shutdown: moves partition leadership to other brokers first. The only broker of a cluster stops at once.
Task<void> Broker::controlled_shutdown() {
  const metadata::MetadataImage& image = *controller_.metadata().image();
  size_t others = 0;
  for (const auto& [id, broker] : image.brokers) others += id != context_.options.server.node_id && !broker->fenced ? 1 : 0;
  if (others == 0) co_return;
  const Deadline deadline = Deadline::at(context_.environment.executor.now() + kHandOverMax);
  const Result<void> left = co_await leave_cluster(&context_, membership_.get(), &controller_.metadata().quorum(), deadline);
  if (!left && left.error().code() == ErrorCode::kUnavailable)
    context_.environment.log.info("stopping without moving partition leadership: {}", left.error().message());
  else if (!left)
    context_.environment.log.warning("controlled shutdown failed; stopping before partition leadership has moved: {}",
                                     left.error().describe());
  co_await membership_->stop();
  // Hand over before in-flight requests are drained: the other nodes need a controller in the meantime.
  co_await controller_.metadata().quorum().hand_over();
}

Task<void> Broker::drain_requests() {
  runtime::Executor& executor = context_.environment.executor;
  runtime::Event stopped;
  const Duration drain = context_.options.drain;
  const MonoTime now = executor.now();
  background_.spawn(&stop_clients, server_.get(), Deadline::at(now + drain), &stopped);
  const Result<void> in_time = co_await stopped.wait(executor, Deadline::at(now + std::min(kLongPollGrace, drain)));
  groups_->resign();
  transactions_->resign();
  shares_->resign();
  share_states_->resign();
  co_await directories_.partitions().stop_replication();
  directories_.partitions().retire_all(ErrorCode::kNotLeaderOrFollower);
  if (!in_time) (void)co_await stopped.wait(executor);  // ends after `drain` at the latest
}

Task<Result<void>> Broker::stop() {
  if (epoch_ != kNoBrokerEpoch) co_await controlled_shutdown();
  if (!context_.options.is_broker && server_ != nullptr) co_await controller_.metadata().quorum().hand_over();
  if (tier_ != nullptr) co_await tier_->close();
  background_stop_.request_stop();
  if (server_ != nullptr) controller_.metadata().unsubscribe(*server_);
  if (server_ != nullptr) co_await drain_requests();
  if (membership_ != nullptr) co_await membership_->stop();
  (void)co_await background_.join();
  server_.reset();
  if (shares_ == nullptr) co_return Result<void>();
  controller_.metadata().unsubscribe(*dynamic_config_);
  controller_.metadata().unsubscribe(*authorizer_);
  controller_.metadata().unsubscribe(*groups_);
  controller_.metadata().unsubscribe(*transactions_);
  controller_.metadata().unsubscribe(*share_states_);
  controller_.metadata().unsubscribe(*shares_);
  groups_->resign();
  transactions_->resign();
  shares_->resign();
  share_states_->resign();
  co_await groups_->stop();
  co_await transactions_->stop();
  co_await shares_->stop();
  co_await share_states_->stop();
  co_await peers_->stop();
  co_await tier_->join();
  controller_.metadata().unsubscribe(directories_.partitions());
  controller_.metadata().unsubscribe(directories_.incarnation());
  co_return Result<void>();
}

}  // namespace weir::node
