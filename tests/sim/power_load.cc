#include "power_load.h"

#include "weir/connect/source_topics.h"
#include "weir/runtime/wait_queue.h"

namespace weir::sim {

using runtime::Task;

namespace {

struct ValueCollector final : connect::CommittedRecords::Visitor {
  void on_record(std::string_view, std::optional<std::string_view> value) override { values.emplace_back(value.value_or("")); }
  std::vector<std::string> values;
};

}  // namespace

PowerLoad::PowerLoad(std::string name, const RunRequest& request)
    : name_(std::move(name)), planted_(request.planted), random_(runtime::sim_stream(request.seed, name_, "load")) {}

void PowerLoad::start(runtime::SimWorld& world, std::vector<runtime::Endpoint> brokers) {
  world_ = &world;
  brokers_ = std::move(brokers);
  machine_ = &world.add_node(name_);
  machine_->spawn(&run_with_client, this);
}

void PowerLoad::power_cycle() {
  world_->power_cycle(*machine_);
  machine_->spawn(&run_with_client, this);
}

Task<void> PowerLoad::run_with_client(PowerLoad* self) {
  client::ClientOptions options;
  options.bootstrap = self->brokers_;
  options.client_id = self->name_;
  options.request_timeout = kResponseTimeout;
  client::Cluster cluster(self->machine_->environment(), options);
  co_await self->run(&cluster);
  self->is_checked_ = true;
  co_await cluster.shut_down();
}

void PowerLoad::violate(const char* checker, std::string message) {
  if (!violation_) violation_ = Violation{checker, std::move(message)};
}

const std::string& PowerLoad::random_host() { return brokers_[random_.below(brokers_.size())].host; }

Task<void> PowerLoad::pause(Duration time_max) {
  runtime::Executor& executor = machine_->executor();
  (void)co_await runtime::sleep_until(executor, executor.now() + Duration(random_.between(0, time_max.count())));
}

Task<void> PowerLoad::ensure_topic(client::Cluster* cluster, std::string topic, bool is_flushed, std::string cleanup_policy) {
  const client::NewTopic wanted{
      .name = std::move(topic),
      .partitions = 1,
      .configs = {{"weir.flush.on.ack", is_flushed ? "true" : "false"}, {"cleanup.policy", std::move(cleanup_policy)}}};
  client::Admin admin(*cluster);
  for (;;) {
    const auto created =
        co_await admin.create_topic(wanted, false, {Deadline::at(machine_->executor().now() + kResponseTimeout), {}});
    if (created || created.error().code() == ErrorCode::kTopicAlreadyExists) co_return;
    co_await pause(kRetryPauseMax);
  }
}

Task<std::vector<std::string>> PowerLoad::read_values(client::Cluster* cluster, std::string topic) {
  for (;;) {
    ValueCollector collector;
    const Result<void> scanned = co_await connect::scan_topic(cluster, topic, &collector, {});
    if (scanned) co_return std::move(collector.values);
    co_await pause(kRetryPauseMax);
  }
}

}  // namespace weir::sim
