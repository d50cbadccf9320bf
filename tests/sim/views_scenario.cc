// Scenario "views": one Weir node with producers, and on another machine a job that counts and copies their records. Both crash,
// lose unsynced data, are stopped, partitioned and paused, and have disk failures.
//
// Scenario "takeovers": the same with the job's state in a topic, and a rival on a third machine that keeps taking the job over.
#include "views_scenario.h"

#include <algorithm>

#include "broker_node.h"
#include "views_job.h"
#include "weir/runtime/sim/core.h"
#include "workload.h"

namespace weir::sim {

using runtime::SimNode;
using runtime::SimWorld;

namespace {

constexpr size_t kViewsPartitions = 3;
constexpr size_t kCopiesPartitions = 2;
constexpr Duration kViewsProduceMean = 60ms;
constexpr Duration kViewsStormTime = 30s;
constexpr Duration kViewsCalmMax = 180s;
constexpr Duration kViewsAccidentMean = 4s;
constexpr Duration kViewsDownMax = 2s;
constexpr Duration kViewsRecoveryMax = 30ms;
constexpr Duration kRivalDownMax = 5s;  // longer than the lease of an owner

class ViewsRun {
 public:
  ViewsRun(const RunRequest& request, bool has_state_topic)
      : world_(request.seed, draw_options(request.seed, request.sink != nullptr)) {
    world_.trace_to(request.sink);
    broker_ = std::make_unique<BrokerNode>(world_, [](node::NodeOptions&) {});
    topic_.name = views_.topic = "shop";
    topic_.is_json = true;
    topic_.broker = views_.broker = broker_->endpoint();
    topic_.on_storage_error = [this] { broker_->disk_failed(); };
    for (size_t i = 0; i < kViewsPartitions; ++i)
      topic_.partitions.push_back(std::make_unique<LogHistory>(fmt::format("shop-{}", i)));
    copies_.name = views_.copies = "copies";
    copies_.broker = broker_->endpoint();
    copies_.on_storage_error = topic_.on_storage_error;
    for (size_t i = 0; i < kCopiesPartitions; ++i)
      copies_.partitions.push_back(std::make_unique<LogHistory>(fmt::format("copies-{}", i)));
    views_.planted_resend_blindly = request.planted == "resend_blindly";
    views_.planted_position_before_state = request.planted == "position_before_state";
    views_.planted_send_before_sync = request.planted == "send_before_sync";
    views_.reached = [this](const char* point) { world_.reached(point); };
    ended_ = [this](bool disk_failed) { job_ended(disk_failed); };
    accidents_ = world_.stream("views", "accidents");
    if (has_state_topic) views_.state_topic.name = "state";
    rival_ended_ = [this](bool) { world_.at(0ns, [this] { restart_rival(0ns); }); };
  }

  RunReport run() {
    start_clients();
    broker_->start(clients_);
    run_until([] { return false; }, kViewsStormTime);
    if (!violation()) calm_down();
    if (!violation()) compare("after the faults ended");
    if (!violation()) compare_copies("after the faults ended");
    if (!violation()) {
      cut_power(runtime::LoseUnsynced::kAll);
      come_up();
      compare("after the last power failure");
      if (!violation()) compare_copies("after the last power failure");
    }
    const Violation* found = violation();
    return report_on(world_, found == nullptr ? std::nullopt : std::optional(*found), views_.epochs_told);
  }

 private:
  const Violation* violation() const { return views_.violation ? &*views_.violation : topic_.violation(); }
  template <typename Condition>
  bool run_until(Condition condition, Duration within) {
    bool met = false;
    world_.run_until_true([&] { return violation() != nullptr || (met = condition()); }, within);
    return met;
  }
  void stuck(const std::string& what) {
    if (violation() == nullptr) views_.violate("liveness", what);
  }

  void start_clients() {
    writers_ = start_producers(world_, topic_, {.think_mean = kViewsProduceMean}, clients_);
    SimNode& admin = world_.add_node("admin of copies");
    admin.spawn(&create_topic, admin.environment(), &copies_);
    machine_ = &world_.add_node("views");
    clients_.push_back(machine_);
    boot();
    arm();
    if (views_.state_topic.name.empty()) return;
    rival_ = &world_.add_node("rival");
    clients_.push_back(rival_);
    restart_rival(0ns);
    arm_rival();
  }

  void restart_rival(Duration delay) {
    if (!rival_->is_up()) return;
    world_.crash(*rival_);
    world_.at(delay, [this] {
      if (is_calm_) return;
      world_.restart(*rival_);
      rival_->spawn(&run_views, rival_->environment(), &views_, true, runtime::StopToken(), &rival_ended_);
    });
  }
  void arm_rival() {
    world_.at(runtime::sample_delay(accidents_, 0ns, kViewsAccidentMean), [this] {
      if (is_calm_) return;
      const Duration time(accidents_.between(0, kRivalDownMax.count()));
      if (accidents_.chance(30))
        restart_rival(time);
      else if (rival_->is_up())
        world_.pause(*rival_, time);
      arm_rival();
    });
  }

  void boot() {
    stop_ = std::make_unique<runtime::StopSource>();
    machine_->spawn(&run_views, machine_->environment(), &views_, false, stop_->token(), &ended_);
  }
  void arm() {
    world_.at(runtime::sample_delay(accidents_, 0ns, kViewsAccidentMean), [this] {
      if (is_calm_) return;
      befall();
      arm();
    });
  }
  void befall() {
    if (!machine_->is_up()) return;
    switch (accidents_.below(4)) {
      case 0: world_.pause(*machine_, Duration(accidents_.between(0, kViewsDownMax.count()))); break;
      case 1: stop_->request_stop(); break;
      default: crash("views: crashed");
    }
  }
  void cut_power(runtime::LoseUnsynced losses) {
    views_.view = nullptr;
    views_.sink = nullptr;
    world_.crash(*machine_, losses);
  }
  void crash(const char* point) {
    if (!machine_->is_up()) return;
    world_.reached(point);
    // One crash in five affects only the process, unless its page cache no longer matches the disk.
    const bool only_process = accidents_.chance(20) && !must_cut_power_;
    must_cut_power_ = false;
    cut_power(only_process ? runtime::LoseUnsynced::kNothing : runtime::LoseUnsynced::kBySeed);
    world_.at(Duration(accidents_.between(0, kViewsDownMax.count())), [this] {
      come_up();
      if (is_calm_ || !accidents_.chance(30)) return;
      world_.at(Duration(accidents_.between(0, kViewsRecoveryMax.count())),
                [this] { crash("views: crashed soon after a restart"); });
    });
  }
  void come_up() {
    if (machine_->is_up()) return;
    world_.restart(*machine_);
    boot();
  }
  // Called from the job's own coroutine, so the rest is deferred until it yields.
  void job_ended(bool disk_failed) {
    must_cut_power_ = must_cut_power_ || disk_failed;
    world_.reached(disk_failed ? "views: a disk failed under them" : "views: stopped cleanly and started again");
    world_.at(0ns, [this, disk_failed, incarnation = machine_->incarnation()] {
      if (machine_->incarnation() != incarnation || !machine_->is_up()) return;
      if (disk_failed)
        crash("views: crashed");
      else
        boot();
    });
  }

  // A disk may have failed during the sink's last writes, with no producer left to notice.
  std::optional<Result<LogContent>> content_of(Topic& topic, PartitionIndex partition) {
    const auto ask = [&] {
      return world_.try_run(*auditor_, read_partition(auditor_->environment(), &topic, partition), kViewsCalmMax);
    };
    std::optional<Result<LogContent>> found = ask();
    if (!found || *found || found->error().code() != ErrorCode::kKafkaStorageError) return found;
    broker_->disk_failed();
    world_.run_for(1s);  // lets it shut down
    return ask();
  }

  void calm_down() {
    is_calm_ = true;
    broker_->calm();
    machine_->disk().options().sync_error_ppm = 0;
    machine_->disk().options().slow_ppm = 0;
    if (rival_ != nullptr) restart_rival(0ns);
    come_up();
    for (const auto& writer : writers_) writer->stop = true;
    const auto all_stopped = [&] { return std::ranges::all_of(writers_, [](const auto& writer) { return writer->stopped; }); };
    if (!run_until(all_stopped, kViewsCalmMax)) return stuck("a producer has no response three minutes after the last fault");
    if (rival_ != nullptr) stop_->request_stop();  // an idle owner does not notice that the rival has taken over
    auditor_ = &world_.add_node("auditor");
    for (size_t i = 0; i < kViewsPartitions; ++i) {
      const PartitionIndex partition(static_cast<int32_t>(i));
      const auto read = content_of(topic_, partition);
      if (!read) return stuck("the log cannot be read within three minutes of the last fault");
      if (!*read) return topic_.violate("final-read", read->error().describe());
      topic_.partitions[i]->final_read((*read)->start, (*read)->records);
      for (const Placed& placed : (*read)->records) {
        ++produced_[placed.value.writer];
        ++originals_[{placed.value.writer, placed.value.number}];
      }
    }
  }

  // The view must converge to the contents of the log and stay there.
  void compare(const char* when) {
    const auto is_equal = [&] {
      const auto counts = views_.counts();
      return counts && *counts == produced_;
    };
    const MonoTime until = world_.now() + kViewsCalmMax;
    while (!is_equal() && violation() == nullptr && world_.now() < until) world_.run_for(50ms);
    world_.run_for(3s);
    if (violation() != nullptr || is_equal()) return;
    const auto counts = views_.counts();
    if (!counts) return stuck(fmt::format("{}: the job is not running", when));
    for (const auto& [writer, count] : produced_) {
      const auto seen = counts->find(writer);
      const uint64_t there = seen == counts->end() ? 0 : seen->second;
      if (there != count)
        views_.violate("wrong-count",
                       fmt::format("{}: writer {}: {} records are in the log, {} in the view", when, writer, count, there));
    }
  }

  // The sink's topic must hold every record once.
  void compare_copies(const char* when) {
    if (!run_until([this] { return views_.has_sent_all(); }, kViewsCalmMax))
      return stuck(fmt::format("{}: the sink still has unsent records", when));
    std::map<std::pair<uint32_t, uint32_t>, uint64_t> copies;
    for (size_t i = 0; i < kCopiesPartitions; ++i) {
      const PartitionIndex partition(static_cast<int32_t>(i));
      const auto read = content_of(copies_, partition);
      if (!read) return stuck(fmt::format("{}: the sink's topic cannot be read", when));
      if (!*read) return views_.violate("copies-read", read->error().describe());
      for (const Placed& placed : (*read)->records) ++copies[{placed.value.writer, placed.value.number}];
    }
    for (const auto& [id, count] : originals_) {
      const uint64_t there = copies.contains(id) ? copies[id] : 0;
      if (there == count) continue;
      return views_.violate("wrong-copies",
                            fmt::format("{}: record {} of writer {} is in the log {} times, in the sink's topic {} times", when,
                                        id.second, id.first, count, there));
    }
    if (copies.size() != originals_.size())
      views_.violate("wrong-copies", fmt::format("{}: {} records became {}", when, originals_.size(), copies.size()));
  }

  Topic topic_;
  Topic copies_;
  ViewsUnderTest views_;
  std::map<std::pair<uint32_t, uint32_t>, uint64_t> originals_;  // by writer and number
  std::map<uint32_t, uint64_t> produced_;                        // by writer, as read at the end
  std::vector<std::unique_ptr<Writer>> writers_;
  std::unique_ptr<BrokerNode> broker_;
  std::unique_ptr<runtime::StopSource> stop_;
  std::function<void(bool)> ended_;
  std::function<void(bool)> rival_ended_;
  SimWorld world_;  // declared after the state that its tasks use
  std::vector<SimNode*> clients_;
  SimNode* machine_ = nullptr;
  SimNode* rival_ = nullptr;  // only with a state topic
  SimNode* auditor_ = nullptr;
  Prng accidents_{0};
  bool must_cut_power_ = false;
  bool is_calm_ = false;
};

}  // namespace

RunReport run_views_scenario(const RunRequest& request) { return ViewsRun(request, false).run(); }
RunReport run_takeovers_scenario(const RunRequest& request) { return ViewsRun(request, true).run(); }

}  // namespace weir::sim
