// Scenario "power": three Weir nodes and the machine of a SQL job lose power together, several times. A producer writes to a
// topic that is always flushed. A copier forwards its records in transactions, and the job counts them, reports the count
// externally and copies them with a sink. The schema registry, MQTT and change capture have their own loads (power_load.h).
// With every second seed, everything but the first topic and the MQTT topics has weir.flush.on.ack=auto.
#include "power_scenario.h"

#include <algorithm>
#include <array>

#include "chaos.h"
#include "cluster_node.h"
#include "committed_reader.h"
#include "copier.h"
#include "power_capture.h"
#include "power_mqtt.h"
#include "power_registry.h"
#include "views_job.h"
#include "weir/client/transaction.h"
#include "weir/runtime/sim/core.h"

namespace weir::sim {

using runtime::LoseUnsynced;
using runtime::SimNode;
using runtime::SimWorld;

namespace {

constexpr int kPowerNodes = 3;
constexpr int kPowerCuts = 3;
constexpr Duration kPowerClusterStart = 10s;
constexpr Duration kPowerProduceMean = 300ms;
constexpr Duration kPowerOutageMax = 2s;
constexpr Duration kPowerLoadTimeMax = 3s;  // between the recovery and the next power failure
constexpr Duration kPowerRecoveryMax = 180s;
constexpr Duration kPowerCoordinatorDelayMax = 5s;  // after the producer has resumed
constexpr unsigned kPowerRepeatPercent = 25;

class PowerRun {
 public:
  explicit PowerRun(const RunRequest& request)
      : registry_(request),
        mqtt_qos1_(request, 1),
        mqtt_qos2_(request, 2),
        capture_(request),
        world_(request.seed, without_other_faults(draw_options(request.seed, request.sink != nullptr))),
        faults_(world_.stream("power", "faults")),
        policy_(request.seed % 2 == 0 ? "true" : "auto") {
    world_.trace_to(request.sink);
    const metadata::StaticConfig options{{"weir.flush.on.ack", policy_},
                                         {"group.initial.rebalance.delay.ms", "0"},
                                         {"group.min.session.timeout.ms", "1000"},
                                         {"offsets.topic.num.partitions", "1"},
                                         {"transaction.state.log.num.partitions", "1"},
                                         {"transaction.abort.timed.out.transaction.cleanup.interval.ms", "1000"}};
    for (int id = 1; id <= kPowerNodes; ++id) nodes_.push_back(std::make_unique<ClusterNode>(world_, id, options));
    describe(orders_, "orders", "true");
    describe(shipped_, "shipped", request.planted == "unflushed_transactions" ? "false" : policy_);
    describe(copies_, "copies", request.planted == "unflushed_sink" ? "false" : policy_);
    orders_.is_json = true;
    copy_job_ = {.from = &orders_, .to = &shipped_, .group = "copiers", .reached = [](const char*) {}};
    views_.topic = orders_.name;
    views_.copies = copies_.name;
    views_.broker = orders_.broker;
    views_.state_topic.name = "state";
    views_.reached = [](const char*) {};
    on_job_end_ = [this](bool) { world_.at(0ns, [this] { restart_job(); }); };
  }

  RunReport run() {
    for (const auto& node : nodes_) {
      node->serve_http_and_mqtt();
      node->boot();
    }
    world_.run_for(kPowerClusterStart);
    start_clients();
    for (int cut = 0; cut < kPowerCuts && await_progress(); ++cut) {
      world_.run_for(random_time(kPowerLoadTimeMax));
      cut_power();
      if (!faults_.chance(kPowerRepeatPercent)) continue;
      world_.run_for(random_time(2 * kPowerOutageMax));
      world_.reached("power: it failed again during the recovery");
      cut_power();
    }
    if (await_progress()) check();
    const Violation* found = violation();
    return report_on(world_, found == nullptr ? std::nullopt : std::optional(*found), committed_.seen_count());
  }

 private:
  // Other scenarios cover these faults. Here they would only keep the copier from being in a transaction at the power failure.
  static runtime::SimOptions without_other_faults(runtime::SimOptions options) {
    options.disk.sync_error_ppm = options.disk.slow_ppm = 0;
    options.network.loss_ppm = options.network.reset_ppm = options.network.clog_ppm = 0;
    return options;
  }

  void describe(Topic& topic, std::string name, std::string flush) const {
    topic.name = std::move(name);
    topic.broker = nodes_[0]->endpoint();
    topic.others = {nodes_[1]->endpoint(), nodes_[2]->endpoint()};
    topic.replicas = kPowerNodes;
    topic.flush_on_ack = std::move(flush);
    topic.partitions.push_back(std::make_unique<LogHistory>(topic.name));
  }

  void start_clients() {
    SimNode& clients = world_.add_node("clients");
    for (Topic* topic : {&orders_, &shipped_, &copies_}) clients.spawn(&create_topic, clients.environment(), topic);
    if (!await("the topics are created", [this] { return orders_.created && shipped_.created && copies_.created; })) return;
    clients.spawn(&write_to_broker, clients.environment(), &orders_, &writer_);
    clients.spawn(&read_committed, clients.environment(), &reader_);
    copier_ = &world_.add_node("copier");
    probe_ = &world_.add_node("probe");
    job_ = &world_.add_node("job");
    restart_job();
    for (PowerLoad* load : loads_) load->start(world_, {nodes_[0]->endpoint(), nodes_[1]->endpoint(), nodes_[2]->endpoint()});
  }

  void restart_job() {
    views_.view = nullptr;
    views_.sink = nullptr;
    if (job_->is_up()) world_.crash(*job_, LoseUnsynced::kAll);
    world_.restart(*job_);
    job_->spawn(&run_views, job_->environment(), &views_, false, runtime::StopToken(), &on_job_end_);
  }

  // The copier, the job and the source each lose power too in half of the cuts. Otherwise they continue with what the brokers
  // have told them.
  void cut_power() {
    world_.reached(policy_ == "true" ? "power: all nodes lost power with the default flush policy"
                                     : "power: all nodes lost power with weir.flush.on.ack=auto");
    const LoseUnsynced losses = faults_.chance(50) ? LoseUnsynced::kAll : LoseUnsynced::kBySeed;
    for (const auto& node : nodes_) node->lose(losses, random_time(kPowerOutageMax));
    if (faults_.chance(50)) restart_job();
    if (faults_.chance(50)) capture_.power_cycle();
    if (faults_.chance(50)) {
      world_.crash(*copier_);
      world_.restart(*copier_);
      is_copying_ = false;
    }
  }

  // Waits until the copier and the job have processed a record that is produced after this call, and each load has progressed.
  bool await_progress() {
    const uint64_t sent = writer_.acknowledged + writer_.in_flight_max;
    std::vector<uint64_t> before;
    for (const PowerLoad* load : loads_) before.push_back(load->acknowledged());
    if (!await("the producer continues", [&] { return writer_.acknowledged > sent; })) return false;
    check_coordinator();
    for (size_t i = 0; i < loads_.size(); ++i) {
      if (!await(loads_[i]->name() + " continues", [&] { return loads_[i]->acknowledged() > before[i]; })) return false;
    }
    return await("the copier continues", [&] { return committed_.seen_count() > sent; }) &&
           await("the job continues", [&] { return views_.told > sent; });
  }

  // Transactions resume soon after plain writes. Fails if a coordinator backs off because it was elected with too small an ISR.
  void check_coordinator() {
    const auto begun =
        world_.try_run(*probe_, begin_transaction(probe_->environment(), orders_.broker), kPowerCoordinatorDelayMax);
    if (!begun.value_or(false)) views_.violate("slow-coordinator", "no transaction can begin 5 s after the producer has resumed");
  }

  static runtime::Task<bool> begin_transaction(runtime::Environment env, runtime::Endpoint broker) {
    client::Cluster cluster(env, {.bootstrap = {std::move(broker)}});
    client::Transaction transaction(cluster, {.id = "probe"});
    const Result<void> begun = co_await transaction.begin({Deadline::never(), {}});
    co_await transaction.close();
    co_await cluster.shut_down();
    co_return begun.has_value();
  }

  void check() {
    writer_.stop = true;
    for (PowerLoad* load : loads_) load->request_stop();
    for (const PowerLoad* load : loads_) {
      if (!await(load->name() + " has checked its results", [load] { return load->is_checked(); })) return;
    }
    if (!await("the producer has all responses", [this] { return writer_.stopped; })) return;
    const std::optional<LogContent> orders = content_of(orders_);
    if (!orders) return;
    orders_.partitions[0]->final_read(orders->start, orders->records);
    const std::vector<ValueId> values = values_of(*orders);

    const auto is_copied = [this](ValueId value) { return committed_.has_seen(value); };
    if (!await("each record is copied in a transaction", [&] { return std::ranges::all_of(values, is_copied); })) return;
    committed_.ended(values, Fate::kCommitted);
    committed_.all_told();

    const std::map<uint32_t, uint64_t> counts{{writer_.id, values.size()}};
    const auto is_done = [&] { return views_.told >= values.size() && views_.counts() && views_.has_sent_all(); };
    if (!await("the job has processed each record", is_done)) return;
    if (views_.counts() != counts || views_.told != values.size()) {
      return views_.violate("wrong-count", fmt::format("the log has {} records; {} were reported", values.size(), views_.told));
    }
    const std::optional<LogContent> copies = content_of(copies_);
    if (copies && values_of(*copies) != values) {
      views_.violate("wrong-copies", fmt::format("{} records became {}", values.size(), copies->records.size()));
    }
  }

  static std::vector<ValueId> values_of(const LogContent& content) {
    std::vector<ValueId> values;
    values.reserve(content.records.size());
    for (const Placed& placed : content.records) values.push_back(placed.value);
    std::ranges::sort(values, std::less<>());
    return values;
  }

  std::optional<LogContent> content_of(Topic& topic) {
    SimNode& auditor = world_.add_node(fmt::format("auditor-{}", topic.name));
    auto content = world_.try_run(auditor, read_from_leader(auditor.environment(), &topic), kPowerRecoveryMax);
    if (!content) views_.violate("liveness", fmt::format("{} cannot be read within three minutes", topic.name));
    return content;
  }

  // Returns false after a violation. The copier is started again whenever it has ended.
  template <typename Condition>
  bool await(std::string_view what, Condition condition) {
    const auto is_met = [&] { return violation() != nullptr || condition(); };
    const MonoTime deadline = world_.now() + kPowerRecoveryMax;
    while (!is_met() && world_.now() < deadline) {
      if (copier_ != nullptr && !std::exchange(is_copying_, true)) {
        copier_->spawn(&copy_exactly_once, copier_->environment(), &copy_job_, std::string("copier"), &is_copying_);
      }
      world_.run_for(50ms);
    }
    if (!is_met()) views_.violate("liveness", fmt::format("not within three minutes: {}", what));
    return violation() == nullptr;
  }

  const Violation* violation() const {
    for (const Topic* topic : {&orders_, &shipped_, &copies_}) {
      if (topic->violation() != nullptr) return topic->violation();
    }
    for (const PowerLoad* load : loads_) {
      if (load->violation()) return &*load->violation();
    }
    if (committed_.violation()) return &*committed_.violation();
    return views_.violation ? &*views_.violation : nullptr;
  }

  Duration random_time(Duration max) { return Duration(faults_.between(0, max.count())); }

  Topic orders_;
  Topic shipped_;  // by the copier
  Topic copies_;   // by the sink
  Writer writer_{.id = 1, .in_flight_max = 2, .think_mean = kPowerProduceMean};
  CopyJob copy_job_;
  bool is_copying_ = false;
  CommittedHistory committed_{"shipped"};
  CommittedReader reader_{.topic = &shipped_, .history = &committed_};
  ViewsUnderTest views_;
  std::function<void(bool)> on_job_end_;
  RegistryLoad registry_;
  MqttLoad mqtt_qos1_;
  MqttLoad mqtt_qos2_;
  CaptureLoad capture_;
  const std::array<PowerLoad*, 4> loads_{&registry_, &mqtt_qos1_, &mqtt_qos2_, &capture_};
  std::vector<std::unique_ptr<ClusterNode>> nodes_;
  SimWorld world_;  // declared after the state that its tasks use
  Prng faults_;
  std::string policy_;
  SimNode* copier_ = nullptr;
  SimNode* probe_ = nullptr;
  SimNode* job_ = nullptr;
};

}  // namespace

RunReport run_power(const RunRequest& request) { return PowerRun(request).run(); }

}  // namespace weir::sim
