#include "weir/node/auto_balance.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/balance/balancer.h"
#include "weir/metadata/controller/features.h"
#include "weir/runtime/task_group.h"

namespace weir::node {
namespace {

class AutoBalance final : public Component, private metadata::MetadataSubscriber {
 public:
  AutoBalance(NodeContext& context, const Directories& directories, const Controller& controller)
      : context_(context),
        environment_(context.named("balance")),
        directories_(directories),
        controller_(controller),
        canceled_(context.metrics.counter("weir_balance_moves_canceled_total", "Automatic moves that were canceled.")),
        tasks_(context.environment.executor) {
    for (const std::string_view reason : balance::kReasonNames) {
      started_.push_back(&context.metrics.counter("weir_balance_moves_total", "Automatic moves that were started.",
                                                  {{"reason", std::string(reason)}}));
    }
    context.metrics.gauge("weir_balance_moving_partitions", "Automatic moves in progress.", {},
                          [this] { return static_cast<double>(moving_); });
  }

  Task<Result<void>> serve() override {
    metadata_ = &controller_.metadata();
    co_await metadata_->subscribe(*this);
    co_return Result<void>();
  }

  Task<Result<void>> stop() override {
    if (metadata_ != nullptr) metadata_->unsubscribe(*this);
    stop_.request_stop();
    // A write to the local controller cannot be canceled, but it fails when the leadership ends.
    (void)co_await tasks_.join();
    co_return Result<void>();
  }

 private:
  static constexpr Duration kStepInterval = 1s;
  static constexpr Duration kReportInterval = 2s;
  static constexpr Duration kErrorBackoff = 5s;
  static constexpr Duration kRequestTimeout = 10s;

  metadata::ConfigContext config_of(const metadata::MetadataImage& image) const {
    return {image, context_.options.static_config, context_.options.server.node_id};
  }
  rpc::Patience patience() { return {Deadline::at(environment_.executor.now() + kRequestTimeout), stop_.token()}; }

  Task<void> on_metadata(const metadata::MetadataDelta& /*delta*/, metadata::ImageRef image) override {
    if (is_started_ || stop_.stop_requested() || !balance::needs_steps(config_of(*image))) co_return;
    is_started_ = true;
    if (metadata::is_led_by_weir(*image) == false)
      environment_.log.warning("weir.balance.auto has no effect under Apache Kafka controllers; use weir cluster balance");
    tasks_.spawn(&repeat, this, &AutoBalance::take_step, kStepInterval, std::string_view("balance the cluster"));
    if (context_.options.is_broker)
      tasks_.spawn(&repeat, this, &AutoBalance::report_disk, kReportInterval, std::string_view("report the disk usage"));
  }

  static Task<void> repeat(AutoBalance* self, Task<Result<void>> (AutoBalance::*action)(), Duration interval,
                           std::string_view what) {
    runtime::Executor& executor = self->environment_.executor;
    const runtime::StopToken stop = self->stop_.token();
    Duration pause = interval;
    while (co_await runtime::sleep_until(executor, executor.now() + pause, stop)) {
      const Result<void> done = co_await (self->*action)();
      pause = done ? interval : kErrorBackoff;
      if (!done && !stop.stop_requested() && done.error().code() != ErrorCode::kNotController)
        self->environment_.log.warning("cannot {}: {}", what, done.error().describe());
    }
  }

  Task<Result<void>> store(metadata::ControllerLink* link, balance::ConfigEdits edits) {
    WEIR_CO_TRY(const auto response, co_await link->send(edits.request(), patience()));
    for (const auto& result : response.responses) {
      if (result.error_code != ErrorCode::kNone) co_return fail(result.error_code, result.error_message.value_or(""));
    }
    co_return Result<void>();
  }

  Task<Result<void>> report_disk() {
    if (!balance::cluster_config(*metadata_->image()).contains(balance::kStatusKey)) co_return Result<void>();
    const std::vector<storage::DirectoryInfo> directories = directories_.logs().directories();
    balance::DiskReport report;
    size_t fullest = 0;
    double least_free = 2;
    for (size_t i = 0; i < directories.size(); ++i) {
      if (directories[i].failure) continue;
      WEIR_CO_TRY(const runtime::DiskSpace space, co_await environment_.disk.space(directories[i].path));
      if (space.total_bytes == 0) continue;
      const uint64_t usable = directories[i].is_full ? 0 : std::min(space.usable_bytes, space.total_bytes);
      const double free = static_cast<double>(usable) / static_cast<double>(space.total_bytes);
      if (free >= least_free) continue;
      least_free = free;
      fullest = i;
      const auto total = static_cast<int64_t>(std::min<uint64_t>(space.total_bytes, balance::DiskReport::kBytesMax));
      report = {.total_bytes = total, .used_bytes = static_cast<int64_t>(static_cast<double>(total) * (1 - free))};
    }
    if (report.total_bytes == 0) co_return Result<void>();
    add_replica_sizes(fullest, report);

    const metadata::ConfigResource self{metadata::ConfigResourceType::kBroker, fmt::to_string(context_.options.server.node_id)};
    const std::string* const text = metadata_->image()->config(self).find(balance::kDiskKey);
    const auto stored = text == nullptr ? std::nullopt : balance::DiskReport::decode(*text);
    if (stored && !report.supersedes(*stored)) co_return Result<void>();
    balance::ConfigEdits edits;
    edits.set(self, balance::kDiskKey, report.encode());
    co_return co_await store(metadata_, std::move(edits));
  }

  void add_replica_sizes(size_t directory, balance::DiskReport& report) const {
    directories_.partitions().for_each([&](const replication::Partition& partition) {
      const storage::TopicPartition& name = partition.name();
      const int64_t bytes = partition.log().size_bytes();
      ++report.replica_count;
      if (bytes > 0 && directories_.logs().directory_of(name.topic, name.partition) == directory)
        report.largest.push_back({name.topic, name.partition, bytes});
      else
        report.unlisted_bytes_max = std::max(report.unlisted_bytes_max, bytes);
    });
    report.truncate();
  }

  // Requests go only to the local controller, so a node that has lost the leadership changes nothing.
  Task<Result<void>> take_step() {
    if (!metadata_->quorum().leads() || !balance::needs_steps(config_of(*metadata_->image()))) {
      balancer_ = {};
      moving_ = 0;
      co_return Result<void>();
    }
    WEIR_CO_CHECK(co_await metadata_->ready(patience()));
    const metadata::ImageRef image = metadata_->image();
    const MonoTime now = environment_.executor.now();
    const auto decide = [&] { return balancer_.step(config_of(*image), now); };
    const balance::Step step = co_await environment_.offload.run(environment_.executor, decide);
    if (step.configs.are_outdated(*image, *metadata_->image())) co_return Result<void>();
    moving_ = step.moving;
    metadata::ControllerLink& link = metadata_->here();
    if (!step.to_elect.empty()) WEIR_CO_CHECK(co_await link.send(step.elections(), patience()));
    if (!step.configs.empty()) WEIR_CO_CHECK(co_await store(&link, step.configs));
    if (step.new_status) environment_.log.info("{}", *step.new_status);
    auto request = step.reassignments(*metadata_->image());
    if (request.topics.empty()) co_return Result<void>();
    WEIR_CO_TRY(const auto response, co_await link.send(std::move(request), patience()));
    report_moves(step, response);
    co_return Result<void>();
  }

  void report_moves(const balance::Step& step, const protocol::AlterPartitionReassignmentsResponse& response) {
    std::set<std::pair<std::string_view, PartitionIndex>> accepted;
    for (const auto& topic : response.responses) {
      for (const auto& one : topic.partitions) {
        if (one.error_code == ErrorCode::kNone)
          accepted.emplace(topic.name, one.partition_index);
        else
          environment_.log.warning("cannot reassign {}-{}: {}", topic.name, one.partition_index, one.error_message.value_or(""));
      }
    }
    for (const auto& [target, source, reason] : step.started) {
      if (!accepted.contains({target.topic, target.partition})) continue;
      started_.at(static_cast<size_t>(reason))->add();
      environment_.log.info("moving {}-{} from {} to {} for {}", target.topic, target.partition, fmt::join(source, ","),
                            fmt::join(target.replicas, ","), balance::reason_name(reason));
    }
    for (const balance::Move& move : step.canceled) {
      if (!accepted.contains({move.target.topic, move.target.partition})) continue;
      canceled_.add();
      environment_.log.info("canceled the move of {}-{}: {}", move.target.topic, move.target.partition, step.cancel_reason);
    }
  }

  NodeContext& context_;
  runtime::Environment environment_;
  const Directories& directories_;
  const Controller& controller_;
  metadata::MetadataService* metadata_ = nullptr;  // set while serving
  balance::Balancer balancer_;
  std::vector<Counter*> started_;  // by reason
  Counter& canceled_;
  size_t moving_ = 0;
  bool is_started_ = false;
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
};

}  // namespace

std::unique_ptr<Component> make_auto_balance(NodeContext& context, const Directories& directories, const Controller& controller) {
  return std::make_unique<AutoBalance>(context, directories, controller);
}

}  // namespace weir::node
