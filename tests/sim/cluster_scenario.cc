// Scenario "cluster": three complete Weir nodes joined with --join, idempotent producers, and consumers that follow the leader.
// Nodes lose power (one or two at once), crash, and are partitioned, paused, stopped and restarted.
//
// After two nodes fail together, the third may hold the only copy of some records, so the next fault waits until they are
// replicated again. A node that restarts without a clean shutdown is treated as having lost data, even if only its process died.
//
// With every fifth seed the nodes use TLS between them, and the first one invites the others.
#include "cluster_scenario.h"

#include "chaos.h"
#include "cluster_node.h"
#include "weir/protocol/metadata.h"
#include "weir/tls/seeded_random.h"
#include "workload_inner.h"

namespace weir::sim {

using runtime::Environment;
using runtime::LoseUnsynced;
using runtime::SimNode;
using runtime::SimWorld;
using runtime::Task;

namespace {

constexpr int kNodes = 3;
constexpr uint64_t kSecureEvery = 5;  // seeds
constexpr int kTopics = 2;
constexpr Duration kMeet = 10s;       // for three nodes to form a cluster
constexpr Duration kStorm = 60s;      // the duration of fault injection
constexpr Duration kRecovered = 12s;  // between faults; longer while a replica is out of sync
constexpr Duration kNoticed = 11s;    // until a lost node is fenced; the others lose power after that
constexpr Duration kLook = 500ms;
constexpr Duration kDownMax = 3s;
constexpr Duration kWait = 180s;

// The brokers that have a topic's whole log, according to its leader.
struct InSync {
  Topic* topic = nullptr;
  std::vector<BrokerId> brokers = {};  // empty while no leader responds
};

Task<void> watch_in_sync(Environment env, InSync* known) {
  for (;;) {
    (void)co_await runtime::sleep_until(env.executor, env.executor.now() + kLook);
    Uuid topic_id;
    const auto leader = co_await connect_to_topic(env, known->topic, "watcher", &topic_id);
    known->brokers.clear();
    if (leader == nullptr) continue;
    protocol::MetadataRequest request;
    request.topics.emplace();
    request.topics->emplace_back().name = known->topic->name;
    request.allow_auto_topic_creation = false;
    const auto answer = co_await leader->call(std::move(request));
    if (answer && answer->topics.size() == 1 && !answer->topics[0].partitions.empty()) {
      known->brokers = answer->topics[0].partitions[0].isr_nodes;
    }
  }
}

class ClusterRun {
 public:
  explicit ClusterRun(const RunRequest& request)
      : openssl_(request.seed % kSecureEvery == 0 ? std::optional<tls::SeededRandom>(std::in_place, request.seed) : std::nullopt),
        world_(request.seed, calm_disks(draw_options(request.seed, request.sink != nullptr))),
        accident_(world_.stream("cluster", "accidents")),
        never_syncs_(request.planted == "never_sync") {
    world_.trace_to(request.sink);
    for (int id = 1; id <= kNodes; ++id) members_.push_back(std::make_unique<ClusterNode>(world_, id));
  }

  RunReport run() {
    if (openssl_) {
      SimNode& first = members_.front()->machine();
      const auth::Secret secret = world_.run(first, ClusterNode::invite(first.environment()));
      for (const auto& member : members_) member->speak_tls_by(secret);
    }
    for (const auto& member : members_) member->boot();
    world_.run_for(kMeet);
    start_clients();
    world_.run_until_true([&] { return violation() != nullptr || acknowledged() > 0; }, kWait);
    arm();
    world_.run_until_true([&] { return violation() != nullptr; }, kStorm);
    if (violation() == nullptr) calm_down();
    if (violation() == nullptr) read_everything();
    return report_on(world_, violation() == nullptr ? std::nullopt : std::optional(*violation()), acknowledged());
  }

 private:
  // A failed sync takes a log directory offline until a restart; another scenario covers that.
  static runtime::SimOptions calm_disks(runtime::SimOptions options) {
    options.disk.sync_error_ppm = 0;
    return options;
  }

  void start_clients() {
    for (uint32_t i = 0; i < kTopics; ++i) {
      Topic& topic = *topics_.emplace_back(std::make_unique<Topic>());
      topic.name = fmt::format("shop{}", i);
      topic.broker = members_[0]->endpoint();
      for (int other = 1; other < kNodes; ++other) topic.others.push_back(members_[static_cast<size_t>(other)]->endpoint());
      topic.replicas = kNodes;
      topic.flush_on_ack = never_syncs_ ? "false" : "auto";
      topic.partitions.push_back(std::make_unique<LogHistory>(topic.name));
      SimNode& machine = world_.add_node(fmt::format("clients-{}", i));
      machine.spawn(&create_topic, machine.environment(), &topic);
      Writer& writer = *writers_.emplace_back(std::make_unique<Writer>());
      writer.id = i + 1;
      machine.spawn(&write_to_broker, machine.environment(), &topic, &writer);
      Reader& reader = *readers_.emplace_back(std::make_unique<Reader>());
      reader.sessions = i % 2 == 0;
      machine.spawn(&read_from_broker, machine.environment(), &topic, &reader);
      InSync& known = *in_sync_.emplace_back(std::make_unique<InSync>());
      known.topic = &topic;
      machine.spawn(&watch_in_sync, machine.environment(), &known);
    }
  }

  void arm() {
    world_.at(Duration(accident_.between(0, Duration(4s).count())), [this] {
      if (is_calm_) return;
      if (!std::ranges::all_of(in_sync_, [](const auto& known) { return known->brokers.size() == kNodes; })) return arm();
      const bool is_long = happen();
      world_.at(is_long ? 3 * kRecovered : kRecovered, [this] { arm(); });
    });
  }

  // Returns whether recovery from this fault takes longer than usual.
  bool happen() {
    ClusterNode& one = *members_[accident_.below(kNodes)];
    ClusterNode& other = *members_[accident_.below(kNodes)];
    const Duration down(accident_.between(0, kDownMax.count()));
    const uint64_t kind = accident_.below(7);
    switch (kind) {
      case 0: one.lose(LoseUnsynced::kBySeed, down); break;
      case 1:
        if (&one != &other) world_.reached("cluster: two brokers lost power at once");
        one.lose(LoseUnsynced::kBySeed, down);
        other.lose(LoseUnsynced::kBySeed, Duration(accident_.between(0, kDownMax.count())));
        break;
      case 2:
        world_.reached("cluster: all processes died at once");
        for (const auto& member : members_)
          member->lose(LoseUnsynced::kNothing, Duration(accident_.between(0, kDownMax.count())));
        break;
      case 3:
        world_.reached("cluster: a broker was cut off from the others");
        for (const auto& member : members_) {
          if (member.get() == &one) continue;
          if (accident_.chance(80)) world_.network().cut(one.machine().id(), member->machine().id());
          if (accident_.chance(80)) world_.network().cut(member->machine().id(), one.machine().id());
        }
        world_.at(Duration(accident_.between(0, Duration(6s).count())), [this] { world_.network().mend_all(); });
        break;
      case 4: {
        one.lose(LoseUnsynced::kBySeed, 2 * kRecovered);
        world_.at(kNoticed, [this, gone = &one] { fail_the_others(*gone); });
        break;
      }
      case 5: world_.pause(one.machine(), Duration(accident_.between(0, Duration(4s).count()))); break;
      default: one.stop(); break;
    }
    accidents_ = true;
    return kind == 4;
  }

  void fail_the_others(const ClusterNode& gone) {
    if (is_calm_ || gone.is_up()) return;
    const bool is_noticed = std::ranges::all_of(in_sync_, [&](const auto& known) {
      return !known->brokers.empty() && std::ranges::find(known->brokers, gone.id()) == known->brokers.end();
    });
    if (!is_noticed) return world_.at(kLook, [this, &gone] { fail_the_others(gone); });
    world_.reached("cluster: power failed at the two that were left");
    for (const auto& member : members_) {
      if (member.get() != &gone) member->lose(LoseUnsynced::kBySeed, 1s);
    }
  }

  void calm_down() {
    is_calm_ = true;
    world_.network().mend_all();
    runtime::SimOptions& options = world_.core().options;
    options.network.loss_ppm = options.network.reset_ppm = options.network.clog_ppm = 0;
    const uint64_t before = acknowledged();
    world_.run_until_true([&] { return violation() != nullptr || acknowledged() > before; }, kWait);
    if (violation() != nullptr) return;
    if (acknowledged() == before) return violate("nothing is acknowledged within three minutes of the last fault");
    if (openssl_) world_.reached("cluster: nodes knew each other by certificates");
    if (accidents_) world_.reached("cluster: acknowledged across the loss of a broker");
    for (const auto& writer : writers_) writer->stop = true;
    const auto stopped = [&] { return std::ranges::all_of(writers_, [](const auto& writer) { return writer->stopped; }); };
    world_.run_until_true([&] { return violation() != nullptr || stopped(); }, kWait);
    if (violation() == nullptr && !stopped()) violate("a producer has no response three minutes after the last fault");
  }

  // Read from the leaders after each node has failed once more.
  void read_everything() {
    SimNode& machine = world_.add_node("auditor");
    for (const auto& member : members_) {
      world_.run_for(kRecovered);
      member->lose(LoseUnsynced::kAll, 1s);
      world_.run_for(kDownMax);
      for (const auto& topic : topics_) {
        const auto left = world_.try_run(machine, read_from_leader(machine.environment(), topic.get()), kWait);
        if (!left) return violate("a log cannot be read within three minutes of the last restart");
        topic->partitions[0]->final_read(left->start, left->records);
        if (violation() != nullptr) return;
      }
    }
  }

  uint64_t acknowledged() const {
    uint64_t sum = 0;
    for (const auto& writer : writers_) sum += writer->acknowledged;
    return sum;
  }
  const Violation* violation() const {
    for (const auto& topic : topics_) {
      if (const Violation* found = topic->violation()) return found;
    }
    return nullptr;
  }
  void violate(const char* what) { topics_.front()->violate("liveness", what); }

  std::optional<tls::SeededRandom> openssl_;  // set when nodes use TLS
  std::vector<std::unique_ptr<Topic>> topics_;
  std::vector<std::unique_ptr<Writer>> writers_;
  std::vector<std::unique_ptr<Reader>> readers_;
  std::vector<std::unique_ptr<InSync>> in_sync_;
  std::vector<std::unique_ptr<ClusterNode>> members_;
  bool is_calm_ = false;
  bool accidents_ = false;
  SimWorld world_;  // declared after the state that its tasks use
  Prng accident_;
  bool never_syncs_;  // the planted bug: replicas count unsynced records even when few are left
};

}  // namespace

RunReport run_cluster(const RunRequest& request) { return ClusterRun(request).run(); }

}  // namespace weir::sim
