// A test fixture: three simulated brokers that replicate over the network, with a scripted controller.
//
//   ReplicaCluster cluster(seed);
//   cluster.start(1); ...              a broker with logs, partitions and a server for Fetch
//   cluster.produce();                 one batch to each leader; acknowledged records are recorded
//   cluster.run_for(5s);
//   EXPECT_EQ(cluster.difference(), "");
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "weir/coordinator/group_coordinator.h"
#include "weir/coordinator/share/share_partition_manager.h"
#include "weir/coordinator/txn/coordinator.h"
#include "weir/metadata/format.h"
#include "weir/runtime/sim/world.h"
#include "weir/security/stored_credentials.h"
#include "weir/server/broker_server.h"
#include "weir/server/scripted_metadata_test.h"
#include "weir/server/telemetry/client_telemetry.h"
#include "weir/storage/testing/log_kit.h"

namespace weir::server::testing {

// State shared by the brokers and the script. It survives broker crashes.
struct ClusterScript {
  ClusterScript(runtime::SimWorld& world, int partitions, const std::vector<BrokerId>& brokers, int min_insync_replicas)
      : world(world), controller(partitions, brokers, min_insync_replicas), prng(world.stream("cluster", "script")) {}

  Duration some(Duration most) { return Duration(prng.between(0, most.count())); }

  runtime::SimWorld& world;
  ScriptedController controller;
  Prng prng;
  BrokerId cut_off = kNoBroker;  // from the controller
  unsigned lost_percent = 5;     // of AlterPartition responses
};

class ScriptedLink final : public metadata::ControllerLink {
 public:
  ScriptedLink(ClusterScript& script, runtime::Executor& executor, BrokerId self)
      : script_(script), executor_(executor), self_(self) {}

  Task<Result<void>> dispatch(metadata::RetriableCall retriable, rpc::Patience patience) override {
    const rpc::Call& call = retriable.call;
    WEIR_ASSERT(&call.request_type == &protocol::AlterPartitionRequest::kMessage);
    WEIR_CO_CHECK(co_await runtime::sleep_until(executor_, executor_.now() + script_.some(20ms), patience.stop));
    const bool is_delivered = script_.cut_off != self_;
    if (is_delivered) {
      const auto* request = static_cast<const protocol::AlterPartitionRequest*>(call.request);
      *static_cast<protocol::AlterPartitionResponse*>(call.answer) = script_.controller.alter(*request);
    }
    if (!is_delivered || script_.prng.chance(script_.lost_percent)) {
      WEIR_CO_CHECK(co_await runtime::sleep_until(executor_, patience.deadline.when, patience.stop));
      co_return fail(ErrorCode::kDeadlineExceeded);
    }
    co_return co_await runtime::sleep_until(executor_, executor_.now() + script_.some(20ms), patience.stop);
  }

 private:
  ClusterScript& script_;
  runtime::Executor& executor_;
  BrokerId self_;
};

// These tests use no transactions.
class NoPeers final : public coordinator::Peers {
  Task<Result<void>> send(BrokerId, rpc::Call, rpc::Patience) override { co_return fail(ErrorCode::kUnavailable); }
};

// One run of a broker. All its state is in the frame of run(), which a crash destroys.
class ReplicatingBroker {
 public:
  ReplicatingBroker(ClusterScript& script, runtime::Environment environment, BrokerId self)
      : script_(script), environment_(environment), self_(self), link_(script, environment_.executor, self) {}

  replication::PartitionManager& partitions() { return *partitions_; }
  bool is_serving() const { return is_serving_; }
  void request_stop() { is_stopping_ = true; }
  // Destroyed before the state that its tasks refer to.
  runtime::TaskGroup& tasks() { return tasks_; }

  // `*slot` points to the broker while it runs.
  static Task<void> run(ClusterScript* script, runtime::Environment environment, BrokerId self, ReplicatingBroker** slot) {
    ReplicatingBroker broker(*script, environment, self);
    *slot = &broker;
    const Result<void> done = co_await broker.live();
    EXPECT_TRUE(done) << "broker " << self.value() << ": " << done.error().describe();
    *slot = nullptr;
  }

 private:
  Task<Result<void>> live() {
    WEIR_CO_CHECK(co_await metadata::format(environment_, {"/data"}, {"AAAAAAAAAAAAAAAAAAAAAA", self_}));
    WEIR_CO_TRY(logs_, co_await storage::LogManager::open(environment_, {.dirs = {"/data"}, .node_id = self_}));
    WEIR_CO_CHECK(co_await logs_->load());
    partitions_ = std::make_unique<replication::PartitionManager>(environment_, *logs_, config_, self_);
    groups_ = std::make_unique<coordinator::GroupCoordinator>(environment_, metadata_, *partitions_, codecs_, metrics_, self_,
                                                              coordinator::Options());
    transactions_ = std::make_unique<coordinator::txn::Coordinator>(
        coordinator::RuntimeServices{environment_, metadata_, *partitions_, codecs_, self_}, peers_, producer_ids_,
        coordinator::txn::Options());
    const coordinator::RuntimeServices place{environment_, metadata_, *partitions_, codecs_, self_};
    share_states_ = std::make_unique<coordinator::share::ShareCoordinator>(place, *logs_, coordinator::share::Options());
    persister_ = std::make_unique<coordinator::share::Persister>(environment_, *share_states_, peers_);
    shares_ = std::make_unique<coordinator::share::SharePartitionManager>(
        coordinator::share::ShareServices{environment_, metadata_, config_, *partitions_, codecs_, *persister_, peers_, self_},
        coordinator::share::Options());
    options_.node_id = self_;
    options_.listeners.push_back({.name = "PLAINTEXT", .bind = {"", kBrokerPort}});
    services_ = std::make_unique<Services>(Services{.environment = environment_,
                                                    .options = options_,
                                                    .static_config = config_,
                                                    .metadata = metadata_,
                                                    .partitions = *partitions_,
                                                    .logs = *logs_,
                                                    .bytes = bytes_,
                                                    .fetch_sessions = fetch_sessions_,
                                                    .producer_ids = producer_ids_,
                                                    .groups = *groups_,
                                                    .txn_verifier = txn_verifier_,
                                                    .codecs = codecs_,
                                                    .scratch = scratch_,
                                                    .metrics = metrics_,
                                                    .request_metrics = request_metrics_,
                                                    .peers = peers_,
                                                    .transactions = *transactions_,
                                                    .shares = *shares_,
                                                    .share_states = *share_states_,
                                                    .persister = *persister_,
                                                    .quotas = quotas_,
                                                    .telemetry = telemetry_,
                                                    .credentials = credentials_,
                                                    .authorizer = authorizer_,
                                                    .audit = audit_});
    server_ = std::make_unique<BrokerServer>(*services_);
    WEIR_CO_CHECK(co_await server_->listen());
    const BrokerEpoch epoch = script_.controller.register_broker(self_);
    co_await follow_metadata(script_.controller.changes().size());  // all of it: a log missing from the first image is a stray
    partitions_->start_replication(link_, epoch);
    server_->accept(false);
    is_serving_ = true;
    while (!is_stopping_) {
      if (script_.cut_off != self_) {
        script_.controller.heartbeat(self_, epoch, script_.world.now());
        if (applied_ < script_.controller.changes().size()) co_await follow_metadata(1 + script_.prng.below(3));
      }
      WEIR_CO_CHECK(co_await runtime::sleep_until(environment_.executor, environment_.executor.now() + script_.some(200ms)));
    }
    is_serving_ = false;
    co_await partitions_->stop_replication();
    partitions_->retire_all(ErrorCode::kNotLeaderOrFollower);
    co_await server_->stop(Deadline::at(environment_.executor.now()));
    WEIR_CO_CHECK(co_await tasks_.join());
    groups_->resign();
    co_await groups_->stop();
    transactions_->resign();
    co_await transactions_->stop();
    shares_->resign();
    co_await shares_->stop();
    share_states_->resign();
    co_await share_states_->stop();
    co_return co_await logs_->close(epoch);
  }

  // Applies up to `most` further changes as one delta.
  Task<void> follow_metadata(size_t most) {
    metadata::MetadataDelta delta(metadata_.image());
    const auto& changes = script_.controller.changes();
    for (; most > 0 && applied_ < changes.size(); --most) {
      ++applied_;
      for (const metadata::MetadataRecord& record : changes[applied_ - 1]) {
        const Result<void> applied = delta.apply(record, Offset(static_cast<int64_t>(applied_)));
        EXPECT_TRUE(applied) << applied.error().describe();
      }
    }
    const metadata::ImageRef image = delta.finish();
    co_await partitions_->on_metadata(delta, image);
    metadata_.set(image);
  }

  ClusterScript& script_;
  runtime::Environment environment_;
  BrokerId self_;
  ScriptedLink link_;
  metadata::StaticConfig config_;
  ServerOptions options_;
  codec::Codecs codecs_;
  Bytes scratch_;
  MetricRegistry metrics_;
  ScriptedMetadata metadata_;
  size_t applied_ = 0;
  ByteBudgets bytes_{.requests = ByteBudget(1 << 30), .answers = ByteBudget(1 << 30)};
  FetchSessionCache fetch_sessions_{100, 1};
  NoPeers peers_;
  coordinator::ProducerIds producer_ids_{environment_, metadata_, self_};
  RequestMetrics request_metrics_{metrics_};
  TxnVerifier txn_verifier_{environment_, metadata_};
  ClientQuotas quotas_{{}, metrics_};
  ClientTelemetry telemetry_{1 << 20, codecs_, metrics_};
  security::StoredCredentials credentials_{metadata_, {}};
  security::Authorizer authorizer_{{}};
  security::AuditTrail audit_{false};
  std::unique_ptr<storage::LogManager> logs_;
  std::unique_ptr<replication::PartitionManager> partitions_;
  std::unique_ptr<coordinator::GroupCoordinator> groups_;
  std::unique_ptr<coordinator::txn::Coordinator> transactions_;
  std::unique_ptr<coordinator::share::ShareCoordinator> share_states_;
  std::unique_ptr<coordinator::share::Persister> persister_;
  std::unique_ptr<coordinator::share::SharePartitionManager> shares_;
  std::unique_ptr<Services> services_;
  std::unique_ptr<BrokerServer> server_;
  bool is_serving_ = false;
  bool is_stopping_ = false;
  runtime::TaskGroup tasks_{environment_.executor};
};

class ReplicaCluster {
 public:
  struct Acknowledged {
    size_t partition;
    Offset offset;
    uint64_t value;
  };

  explicit ReplicaCluster(uint64_t seed, int partitions = 3, int min_insync_replicas = 2)
      : world(seed, quiet()), script(world, partitions, brokers(), min_insync_replicas) {
    for (const BrokerId id : brokers()) slots_[id].node = &world.add_node(ScriptedController::host_of(id));
    watch_sessions();
  }

  static std::vector<BrokerId> brokers() { return {BrokerId(1), BrokerId(2), BrokerId(3)}; }
  BrokerId any() { return BrokerId(static_cast<int32_t>(script.prng.between(1, 3))); }
  runtime::SimNode& node(BrokerId id) { return *slots_.at(id).node; }

  void start(BrokerId id) {
    BrokerSlot& slot = slots_.at(id);
    slot.node->spawn(&ReplicatingBroker::run, &script, slot.node->environment(), id, &slot.broker);
  }
  void start_all() {
    for (const BrokerId id : brokers()) start(id);
  }
  void crash(BrokerId id, runtime::LoseUnsynced mode = runtime::LoseUnsynced::kBySeed) {
    slots_.at(id).broker = nullptr;
    world.crash(node(id), mode);
  }
  void stop(BrokerId id) {
    ReplicatingBroker* const& broker = slots_.at(id).broker;
    broker->request_stop();
    EXPECT_TRUE(world.run_until_true([&] { return broker == nullptr; }, 10s)) << "shutdown timed out";
  }
  void restart(BrokerId id) {
    world.restart(node(id));
    start(id);
  }
  bool is_serving(BrokerId id) { return slots_.at(id).broker != nullptr && slots_.at(id).broker->is_serving(); }

  // The replica on broker `id`; empty if it has none.
  replication::PartitionRef partition(BrokerId id, size_t index) {
    if (!is_serving(id)) return {};
    return slots_.at(id).broker->partitions().find(kReplicatedTopicId, PartitionIndex(static_cast<int32_t>(index)));
  }
  // Produces one batch to every broker that considers itself the leader of a partition.
  void produce() {
    for (size_t p = 0; p < script.controller.partition_count(); ++p) {
      for (const BrokerId id : brokers()) {
        const replication::PartitionRef led = partition(id, p);
        if (!led || !led->is_leader()) continue;
        slots_.at(id).broker->tasks().spawn(&ReplicaCluster::produce_to, this, &node(id).executor(), led, p, ++value_);
      }
    }
  }

  const std::vector<Acknowledged>& acknowledged() const { return acknowledged_; }
  // Compares every replica's log, and the acknowledged records, with the leader's log. Returns the first difference, or "".
  std::string difference() {
    for (size_t p = 0; p < script.controller.partition_count(); ++p) {
      const metadata::Partition& state = script.controller.partition(p);
      if (state.leader == kNoBroker || state.isr.size() != state.replicas.size())
        return fmt::format("{}: not all replicas are in sync", p);
      const Bytes leaders = content(state.leader, p);
      for (const BrokerId id : state.replicas) {
        if (!equal(content(id, p), leaders))
          return fmt::format("{}: the log of broker {} differs from that of {}", p, id, state.leader);
        const replication::PartitionRef copy = partition(id, p);
        if (copy->high_watermark() != copy->log_end_offset()) return fmt::format("{}: not committed at {}", p, id);
      }
      const std::map<Offset, uint64_t> values = values_of(leaders);
      for (const Acknowledged& one : acknowledged_) {
        if (one.partition != p) continue;
        const auto found = values.find(one.offset);
        if (found == values.end() || found->second != one.value)
          return fmt::format("{}: acknowledged and lost at {}", p, one.offset);
      }
    }
    return "";
  }

  runtime::SimWorld world;
  ClusterScript script;

 private:
  struct BrokerSlot {
    runtime::SimNode* node = nullptr;
    ReplicatingBroker* broker = nullptr;
  };

  static runtime::SimOptions quiet() {
    runtime::SimOptions options;
    options.log_level = std::getenv("WEIR_CLUSTER_LOG") != nullptr ? LogLevel::kInfo : LogLevel::kError;
    return options;
  }
  void watch_sessions() {
    script.controller.expire(world.now());
    world.at(100ms, [this] { watch_sessions(); });
  }

  static Task<void> produce_to(ReplicaCluster* self, runtime::Executor* executor, replication::PartitionRef partition,
                               size_t index, uint64_t value) {
    record::BatchBuilder builder({});
    const std::string text = std::to_string(value);
    const Bytes padded(to_bytes(text + std::string(self->script.prng.below(2000), ' ')));
    builder.add(1'764'000'000'000, std::nullopt, padded);
    codec::Codecs codecs;
    const LeaderEpoch epoch = partition->leader_epoch();
    const auto appended =
        partition->append(SharedBytes::copy_of(*std::move(builder).build(codecs)), storage::testing::client(), -1);
    if (!appended) co_return;
    const Deadline deadline = Deadline::at(executor->now() + 30s);
    const Result<void> committed = co_await partition->wait_committed(appended->last_offset, epoch, deadline);
    if (committed) self->acknowledged_.push_back({index, appended->base_offset, value});
  }

  Bytes content(BrokerId id, size_t index) {
    const replication::PartitionRef copy = partition(id, index);
    if (!copy) return {};
    return world.run(node(id), read_all(copy));
  }
  static Task<Bytes> read_all(replication::PartitionRef partition) {
    Bytes all;
    storage::Log& log = partition->log();
    for (Offset at = log.start_offset(); at < log.end_offset();) {
      const auto read = co_await log.read(at, log.end_offset(), 1 << 20, true);
      if (!read || read->next_offset <= at) break;
      const Bytes some = storage::testing::joined(*read);
      all.insert(all.end(), some.begin(), some.end());
      at = read->next_offset;
    }
    co_return all;
  }
  static std::map<Offset, uint64_t> values_of(const Bytes& log) {
    std::map<Offset, uint64_t> values;
    codec::Codecs codecs;
    Bytes scratch;
    record::Batches batches(log);
    for (;;) {
      const auto batch = batches.next();
      if (!batch || !*batch) return values;
      const auto records = record::read_records(**batch, codecs, 1 << 20, scratch);
      if (!records) return values;
      for (const record::Record& record : *records) {
        values[record.offset] = std::strtoull(std::string(as_text(*record.value)).c_str(), nullptr, 10);
      }
    }
  }

  std::map<BrokerId, BrokerSlot> slots_;
  std::vector<Acknowledged> acknowledged_;
  uint64_t value_ = 0;
};

}  // namespace weir::server::testing
