// Scenario "chains": one Weir node, producers, and copiers that transactionally copy the records to a second and a third topic.
// The broker is crashed, stopped, partitioned and paused, and copiers crash or are replaced while stalled. A further producer
// sends delayed requests.
#include "chain_scenario.h"

#include <algorithm>

#include "broker_node.h"
#include "committed_reader.h"
#include "copier.h"
#include "late_writer.h"
#include "weir/client/admin_transactions.h"
#include "weir/runtime/sim/core.h"

namespace weir::sim {

using runtime::SimNode;
using runtime::SimWorld;

namespace {

constexpr size_t kChainPartitions = 2;
constexpr size_t kHops = 2;
constexpr size_t kCopiersPerHop = 2;
constexpr uint32_t kLateWriterId = 100;
constexpr Duration kChainProduceMean = 150ms;
constexpr Duration kChainStorm = 30s;
constexpr Duration kChainCalmMax = 180s;
constexpr Duration kCopierAccidentMean = 8s;
constexpr Duration kCopierDownMax = 3s;
constexpr Duration kCoordinatorDelayMax = 40ms;

class ChainRun {
 public:
  explicit ChainRun(const RunRequest& request) : world_(request.seed, draw_options(request.seed, request.sink != nullptr)) {
    world_.trace_to(request.sink);
    const std::string_view bug = request.planted;
    const coordinator::txn::PlantedBugs planted{.marker_before_prepare = bug == "marker_before_prepare",
                                                .zombie_epoch = bug == "zombie_epoch",
                                                .late_end_hits_next = bug == "late_end_hits_next"};
    // Without a delay, no marker can arrive between the verification of a batch and its append.
    const Duration delay_max = world_.stream("coordinator", "delay").chance(50) ? kCoordinatorDelayMax : 0s;
    broker_ = std::make_unique<BrokerNode>(world_, [planted, delay_max, bug = std::string(bug)](node::NodeOptions& options) {
      options.local_peer_delay_max = delay_max;
      options.planted_transactions = planted;
      options.logs.defaults.planted_stable_too_high = bug == "stable_too_high";
      options.logs.defaults.planted_guard_ignored = bug == "append_after_marker";
      options.static_config["group.initial.rebalance.delay.ms"] = "0";
      options.static_config["group.min.session.timeout.ms"] = "1000";
      options.static_config["offsets.topic.num.partitions"] = "2";
      options.static_config["transaction.state.log.num.partitions"] = "2";
      options.static_config["transaction.abort.timed.out.transaction.cleanup.interval.ms"] = "1000";
    });
    for (size_t i = 0; i <= kHops; ++i) add_topic(i == 0 ? "orders" : i == 1 ? "checked" : "shipped");
    add_topic("late");
    for (size_t hop = 0; hop < kHops; ++hop) {
      CopyJob& job = *jobs_.emplace_back(std::make_unique<CopyJob>());
      job.from = topics_[hop].get();
      job.to = topics_[hop + 1].get();
      job.group = fmt::format("copiers-{}", hop);
      job.reached = [this](const char* point) { world_.reached(point); };
    }
  }

  RunReport run() {
    start_clients();
    broker_->start(clients_);
    run_until([] { return false; }, kChainStorm);
    if (!violation()) calm_down();
    if (!violation()) check();
    const Violation* found = violation();
    return report_on(world_, found == nullptr ? std::nullopt : std::optional(*found), shipped_.seen_count() + late_.committed);
  }

 private:
  // Two machines, so that a successor can take over the transactional ID of a copier that is only stalled.
  struct Slot {
    const CopyJob* job = nullptr;
    std::string id;
    SimNode* machines[2] = {};
    bool runs[2] = {};
    Prng accidents{0};
  };

  void add_topic(std::string name) {
    Topic& topic = *topics_.emplace_back(std::make_unique<Topic>());
    topic.name = std::move(name);
    topic.broker = broker_->endpoint();
    topic.on_storage_error = [this] { broker_->disk_failed(); };
    for (size_t i = 0; i < kChainPartitions; ++i) {
      topic.partitions.push_back(std::make_unique<LogHistory>(fmt::format("{}-{}", topic.name, i)));
    }
  }
  Topic& orders() { return *topics_.front(); }

  const Violation* violation() const {
    for (const auto& topic : topics_) {
      if (topic->violation() != nullptr) return topic->violation();
    }
    for (const CommittedHistory* history : {&shipped_, &together_}) {
      if (history->violation()) return &*history->violation();
    }
    return nullptr;
  }
  template <typename Condition>
  bool run_until(Condition condition, Duration within) {
    bool met = false;
    world_.run_until_true([&] { return violation() != nullptr || (met = condition()); }, within);
    return met;
  }

  SimNode& add_client(std::string name) {
    SimNode& machine = world_.add_node(std::move(name));
    clients_.push_back(&machine);
    return machine;
  }

  void start_clients() {
    writers_ = start_producers(world_, orders(), {.in_flight_max = 2, .think_mean = kChainProduceMean}, clients_);
    for (size_t i = 1; i < topics_.size(); ++i) {
      SimNode& admin = add_client(fmt::format("admin-{}", topics_[i]->name));
      admin.spawn(&create_topic, admin.environment(), topics_[i].get());
    }
    for (size_t i = 0; i < kHops * kCopiersPerHop; ++i) {
      Slot& slot = *slots_.emplace_back(std::make_unique<Slot>());
      slot.job = jobs_[i / kCopiersPerHop].get();
      slot.id = fmt::format("copier-{}", i);
      for (size_t m = 0; m < 2; ++m) slot.machines[m] = &add_client(fmt::format("{}-{}", slot.id, m));
      slot.accidents = world_.stream(slot.id, "accidents");
      start(slot, 0);
      arm(slot);
    }
    late_.id = kLateWriterId;
    late_.is_version_2 = world_.stream("late", "version").chance(50);
    late_.reached = [this](const char* point) { world_.reached(point); };
    SimNode& late = add_client("late");
    late.spawn(&write_transactions, late.environment(), topics_.back().get(), &late_);
    start_reader(shipped_reader_, *topics_[kHops], shipped_);
    start_reader(late_reader_, *topics_.back(), together_);
  }
  void start_reader(CommittedReader& reader, const Topic& topic, CommittedHistory& history) {
    reader = {.topic = &topic, .history = &history};
    SimNode& machine = add_client(fmt::format("reader-{}", topic.name));
    machine.spawn(&read_committed, machine.environment(), &reader);
  }

  void start(Slot& slot, size_t at) {
    SimNode& machine = *slot.machines[at];
    if (!machine.is_up()) world_.restart(machine);
    machine.spawn(&copy_exactly_once, machine.environment(), slot.job, slot.id, &slot.runs[at]);
    slot.runs[at] = true;
  }

  void arm(Slot& slot) {
    world_.at(runtime::sample_delay(slot.accidents, 0ns, kCopierAccidentMean), [this, &slot] {
      if (is_calm_) return;
      befall(slot);
      arm(slot);
    });
  }
  void befall(Slot& slot) {
    const size_t at = slot.runs[0] ? 0 : 1;
    if (!slot.runs[at]) return start(slot, at);
    const Duration away(slot.accidents.between(0, kCopierDownMax.count()));
    if (slot.accidents.chance(50)) {
      world_.reached("chains: a copier's machine crashed");
      world_.crash(*slot.machines[at]);
      slot.runs[at] = false;
      world_.at(away, [this, &slot] { ensure(slot); });
    } else {
      world_.pause(*slot.machines[at], away);
      if (!slot.runs[1 - at]) start(slot, 1 - at);
    }
  }
  void ensure(Slot& slot) {
    if (!slot.runs[0] && !slot.runs[1]) start(slot, 0);
  }

  void calm_down() {
    is_calm_ = true;
    broker_->calm();
    for (const auto& writer : writers_) writer->stop = true;
    late_.stop = true;
    const auto have_stopped = [this] {
      for (const auto& slot : slots_) ensure(*slot);
      return late_.stopped && std::ranges::all_of(writers_, [](const auto& writer) { return writer->stopped; });
    };
    if (!run_until(have_stopped, kChainCalmMax)) return stuck("a producer has no response three minutes after the last fault");
    read_orders();
    const auto have_arrived = [this] {
      for (const auto& slot : slots_) ensure(*slot);
      return std::ranges::all_of(orders_, [this](ValueId value) { return shipped_.has_seen(value); });
    };
    if (!run_until(have_arrived, kChainCalmMax)) {
      const auto missing = std::ranges::find_if(orders_, [this](ValueId value) { return !shipped_.has_seen(value); });
      if (missing != orders_.end())
        stuck(fmt::format("{} has not reached the end of the chain in three minutes", missing->text()));
    }
    // Open transactions are aborted by their timeout; after that nothing may block consumers.
    run_until([] { return false; }, 15s);
    const auto at_end = [this] {
      const auto all = [](const std::vector<bool>& partitions) { return std::ranges::all_of(partitions, std::identity()); };
      return all(late_reader_.at_end) && all(shipped_reader_.at_end);
    };
    if (!run_until(at_end, kChainCalmMax)) stuck("an open transaction blocks consumers three minutes after the last fault");
  }

  void read_orders() {
    SimNode& machine = world_.add_node("auditor");
    for (size_t i = 0; i < kChainPartitions && violation() == nullptr; ++i) {
      const PartitionIndex index(static_cast<int32_t>(i));
      const auto once = [&] {
        return world_.try_run(machine, read_partition(machine.environment(), &orders(), index), kChainCalmMax);
      };
      auto read = once();
      if (read && !*read && read->error().code() == ErrorCode::kKafkaStorageError) {
        broker_->disk_failed();  // it failed before the faults ended, but was not noticed
        world_.run_for(kCopierDownMax);
        read = once();
      }
      if (!read) return stuck("the log cannot be read within three minutes of the last fault");
      if (!*read) return orders().violate("final-read", read->error().describe());
      orders().partitions[i]->final_read((*read)->start, (*read)->records);
      for (const Placed& placed : (*read)->records) orders_.push_back(placed.value);
    }
  }

  void check() {
    for (const ValueId value : orders_) shipped_.ended({&value, 1}, Fate::kCommitted);
    shipped_.all_told();
    for (const LateWriter::Written& written : late_.transactions) together_.ended(written.values, written.fate);
    together_.all_told();
  }

  void stuck(const std::string& what) {
    if (violation() != nullptr) return;
    SimNode& machine = world_.add_node("investigator");
    const auto open = world_.try_run(machine, open_transactions(machine.environment(), broker_->endpoint()), kChainCalmMax);
    if (violation() == nullptr) orders().violate("liveness", fmt::format("{}; open: {}", what, open.value_or("no response")));
  }
  // "copier-1 Ongoing in checked-0 orders-1".
  static runtime::Task<std::string> open_transactions(runtime::Environment env, runtime::Endpoint broker) {
    client::ClientOptions connection;
    connection.bootstrap = {std::move(broker)};
    client::Cluster cluster(env, connection);
    client::TransactionAdmin admin(cluster);
    const client::Patience patience{Deadline::at(env.executor.now() + 10s), {}};
    std::string text;
    const auto all = co_await admin.list(std::nullopt, patience);
    if (!all) text = all.error().describe();
    for (size_t i = 0; all && i < all->size(); ++i) {
      if (!client::is_open_state((*all)[i].state)) continue;
      text += fmt::format(" {} {} in", (*all)[i].id, (*all)[i].state);
      const auto one = co_await admin.describe((*all)[i].id, patience);
      if (!one) continue;
      for (const client::PartitionKey& key : one->partitions) text += fmt::format(" {}-{}", key.topic, key.index);
    }
    co_await cluster.shut_down();
    co_return text.empty() ? "no transaction" : text;
  }

  std::vector<std::unique_ptr<Topic>> topics_;  // the chain's topics, then the late writer's
  std::vector<std::unique_ptr<CopyJob>> jobs_;
  std::vector<std::unique_ptr<Writer>> writers_;
  std::vector<std::unique_ptr<Slot>> slots_;
  LateWriter late_;
  std::vector<ValueId> orders_;
  CommittedHistory shipped_{"shipped"};
  CommittedHistory together_{"late"};
  CommittedReader shipped_reader_;
  CommittedReader late_reader_;
  std::unique_ptr<BrokerNode> broker_;
  SimWorld world_;  // declared after the state that its tasks use
  std::vector<SimNode*> clients_;
  bool is_calm_ = false;
};

}  // namespace

RunReport run_chains(const RunRequest& request) { return ChainRun(request).run(); }

}  // namespace weir::sim
