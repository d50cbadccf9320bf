// Scenario "topic_log": fenced logs (chain/topic_log.h) on three Weir nodes.
//
// First, on a healthy network, the leader crashes or is paused while one client appends and another reads. Both must continue
// soon after the election. Then three clients race for a second log (chain/workload_test.h), while brokers and clients crash,
// pause and are partitioned.
#include "topic_log_scenario.h"

#include <algorithm>
#include <array>
#include <memory>
#include <vector>

#include "chaos.h"
#include "cluster_node.h"
#include "weir/chain/workload_test.h"

namespace weir::sim {
namespace {

constexpr size_t kLogBrokers = 3;
constexpr size_t kLogClients = 3;
constexpr Duration kLogClusterForms = 10s;
constexpr Duration kLogFaultsLast = 40s;
constexpr Duration kLogResumesWithin = 200ms;  // after two brokers know the new leader
constexpr Duration kLogLivenessWait = 180s;

// One owner and one follower of a log, and what the brokers say about its leader.
struct LeaderFailover {
  client::ClientOptions client;
  chain::LogTopic topic;
  std::optional<Error> error = {};
  uint64_t appended = 0;
  uint64_t read = 0;
  std::array<BrokerId, kLogBrokers> leaders = {kNoBroker, kNoBroker, kNoBroker};  // according to each broker
};

runtime::Task<void> append_steadily(runtime::Environment env, LeaderFailover* failover) {
  client::Cluster cluster(env, failover->client);
  chain::TopicLog log(cluster, failover->topic);
  while (!failover->error) {
    std::vector<chain::NewFrame> frames(1);
    const Result<void> done = co_await log.append(std::move(frames), {});
    if (!done) failover->error = done.error();
    ++failover->appended;
    (void)co_await runtime::sleep_until(env.executor, env.executor.now() + 20ms);
  }
}

runtime::Task<void> read_steadily(runtime::Environment env, LeaderFailover* failover) {
  client::Cluster cluster(env, failover->client);
  chain::TopicLog log(cluster, failover->topic);
  while (!failover->error) {
    const auto frame = co_await log.read({});
    if (!frame) failover->error = frame.error();
    ++failover->read;
  }
}

runtime::Task<void> watch_log_leader(runtime::Environment env, LeaderFailover* failover, size_t broker) {
  client::Cluster cluster(env, failover->client);
  protocol::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.topics->push_back({.name = failover->topic.name});
  for (;;) {
    const auto response = co_await cluster.call(failover->client.bootstrap[broker], rpc::Lane::kQuick, request, {});
    if (response && !response->topics[0].partitions.empty())
      failover->leaders[broker] = response->topics[0].partitions[0].leader_id;
    (void)co_await runtime::sleep_until(env.executor, env.executor.now() + 10ms);
  }
}

// Errors: also kInternal if the topic has fewer than three replicas.
runtime::Task<Result<Uuid>> create_replicated_log(runtime::Environment env, client::ClientOptions options, std::string name) {
  client::Cluster cluster(env, options);
  const client::Patience patience{Deadline::at(env.executor.now() + 60s), {}};
  Result<Uuid> id = co_await chain::create_log_topic(&cluster, name, patience);
  if (id) {
    const Result<client::TopicPtr> topic = co_await cluster.topic(name, patience);
    if (!topic || (*topic)->partitions[0].replicas.size() != kLogBrokers) id = fail(ErrorCode::kInternal, "too few replicas");
  }
  co_await cluster.shut_down();
  co_return id;
}

class TopicLogRun {
 public:
  explicit TopicLogRun(const RunRequest& request)
      : history_({"race"}, request.planted),
        faulty_(draw_options(request.seed, request.sink != nullptr)),
        world_(request.seed, {.log_level = faulty_.log_level}),
        random_(world_.stream("topic_log", "faults")) {
    world_.trace_to(request.sink);
    for (size_t i = 0; i < kLogBrokers; ++i) {
      brokers_.push_back(std::make_unique<ClusterNode>(world_, static_cast<int>(i + 1)));
      failover_.client.bootstrap.push_back(brokers_.back()->endpoint());
    }
    for (size_t i = 0; i < kLogClients; ++i) clients_.push_back(&world_.add_node(fmt::format("client-{}", i)));
  }

  RunReport run() {
    for (const auto& broker : brokers_) broker->boot();
    world_.run_for(kLogClusterForms);
    failover_.topic = create("steady");
    if (!history_.violation) fail_the_leader();
    if (!history_.violation) race();
    for (const auto& [point, count] : history_.points) world_.reached(point);
    std::optional<Violation> violation;
    if (history_.violation) violation = Violation{"fenced log", *history_.violation};
    return report_on(world_, violation, history_.acknowledged);
  }

 private:
  chain::LogTopic create(const std::string& name) {
    const Result<Uuid> id = world_.run(*clients_[0], create_replicated_log(clients_[0]->environment(), failover_.client, name));
    if (!id) history_.violate(id.error().describe());
    return {name, id.value_or(Uuid())};
  }

  void fail_the_leader() {
    runtime::SimNode& machine = world_.add_node("steady");
    machine.spawn(&append_steadily, machine.environment(), &failover_);
    machine.spawn(&read_steadily, machine.environment(), &failover_);
    for (size_t i = 0; i < kLogBrokers; ++i) machine.spawn(&watch_log_leader, machine.environment(), &failover_, i);
    world_.run_for(500ms + random_.between(0, 1000) * 1ms);
    const BrokerId former = failover_.leaders[0];
    if (former == kNoBroker) return history_.violate("a new topic has no leader");
    ClusterNode& leader = *brokers_[static_cast<size_t>(former.value() - 1)];
    const bool crashes = random_.chance(50);
    if (crashes) {
      leader.lose(runtime::LoseUnsynced::kNothing, 6s);
    } else {
      world_.pause(leader.machine(), 6s);
    }
    const auto is_successor = [&](BrokerId id) { return id != former && id != kNoBroker; };
    world_.run_until_true([&] { return std::ranges::count_if(failover_.leaders, is_successor) >= 2; }, 30s);
    const uint64_t appended = failover_.appended;
    const MonoTime elected_at = world_.now();
    world_.run_until_true([&] { return std::min(failover_.appended, failover_.read) > appended || failover_.error; },
                          kLogLivenessWait);
    if (failover_.error) return history_.violate(failover_.error->describe());
    if (world_.now() - elected_at > kLogResumesWithin) {
      return history_.violate(fmt::format("the log continued only {} ms after the election", (world_.now() - elected_at) / 1ms));
    }
    world_.crash(machine);
    world_.reached(crashes ? "log: continued after the leader crashed" : "log: continued after the leader was paused");
    history_.topic = create(history_.topic.name);
    if (!leader.is_up()) world_.reached("log: a topic was created while a broker was down");
    world_.run_for(5s);
  }

  // Each client has its own broker as the bootstrap address, like the SQL process of a node.
  void start_client(size_t index) {
    client::ClientOptions options{.bootstrap = {brokers_[index]->endpoint()}};
    clients_[index]->spawn(&chain::LogClient::run, clients_[index]->environment(), std::move(options), &history_);
  }

  void inject_fault() {
    const size_t index = random_.below(kLogBrokers);
    ClusterNode& broker = *brokers_[index];
    runtime::SimNode& client = *clients_[index];
    const Duration time = random_.between(0, 4000) * 1ms;
    switch (random_.below(8)) {
      case 0: broker.lose(runtime::LoseUnsynced::kBySeed, time); break;
      case 1: broker.stop(); break;
      case 2:
        if (broker.is_up()) world_.pause(broker.machine(), time);
        if (random_.chance(50)) world_.pause(client, time);
        break;
      case 3:
        world_.reached("log: all brokers lost power at once");
        for (const auto& one : brokers_) one->lose(runtime::LoseUnsynced::kAll, random_.between(0, 1000) * 1ms);
        break;
      case 4:
        world_.reached("log: a broker and a client were cut off together");
        for (size_t other = 0; other < kLogBrokers; ++other) {
          if (other == index) continue;
          world_.network().cut_both(broker.machine().id(), brokers_[other]->machine().id());
          if (random_.chance(70)) world_.network().cut_both(client.id(), brokers_[other]->machine().id());
        }
        world_.at(time, [this] { world_.network().mend_all(); });
        break;
      case 5: world_.pause(client, time); break;
      default: world_.power_cycle(client); start_client(index);
    }
  }

  void race() {
    runtime::SimOptions& options = world_.core().options;
    options.network = faulty_.network;
    options.disk = faulty_.disk;
    options.disk.sync_error_ppm = 0;  // it would take a log directory offline until a restart
    for (size_t i = 0; i < kLogClients; ++i) start_client(i);
    const auto has_failed = [&] { return history_.violation.has_value(); };
    for (const MonoTime end = world_.now() + kLogFaultsLast; world_.now() < end;) {
      if (world_.run_until_true(has_failed, random_.between(0, 8000) * 1ms)) return;
      inject_fault();
    }
    options.network.loss_ppm = options.network.reset_ppm = options.network.clog_ppm = 0;
    if (world_.run_until_true(has_failed, 4s)) return;
    const uint64_t before = history_.acknowledged;
    if (!world_.run_until_true([&] { return has_failed() || history_.acknowledged > before; }, kLogLivenessWait)) {
      return history_.violate("no append succeeds within three minutes of the last fault");
    }
    history_.is_ending = true;
    runtime::SimNode& auditor = world_.add_node("auditor");
    if (!world_.run(auditor, chain::LogClient::audit(auditor.environment(), failover_.client, &history_))) {
      history_.violate("the log cannot be read after the last fault");
    }
  }

  chain::LogHistory history_;
  LeaderFailover failover_;
  std::vector<std::unique_ptr<ClusterNode>> brokers_;
  std::vector<runtime::SimNode*> clients_;
  runtime::SimOptions faulty_;
  runtime::SimWorld world_;  // declared after the state that its tasks use
  Prng random_;
};

}  // namespace

RunReport run_topic_log(const RunRequest& request) { return TopicLogRun(request).run(); }

}  // namespace weir::sim
