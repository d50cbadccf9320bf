// Test fixture: a job that counts records, on a simulated machine that may crash, with a fake broker. For *_test.cc files only.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "weir/base/endian.h"
#include "weir/streams/job/job.h"
#include "weir/streams/source/source_server_test.h"

namespace weir::streams {

inline SourceDefinition counted_source(std::string name, std::string topic) {
  using columnar::TypeKind;
  columnar::Schema schema;
  schema.fields = {{"user", {TypeKind::kBigint}},    {"note", {TypeKind::kText}},
                   {"_key", {TypeKind::kText}},      {"_partition", {TypeKind::kInteger}},
                   {"_offset", {TypeKind::kBigint}}, {"_timestamp", {TypeKind::kTimestamptz}},
                   {"_headers", {TypeKind::kJsonb}}};
  return {.name = std::move(name),
          .topic = std::move(topic),
          .schema = std::make_shared<const columnar::Schema>(std::move(schema)),
          .declared = 2};
}

// Counts how often it has seen each source record. The table is keyed by "source partition:offset".
class CountingDataflow final : public Dataflow {
 public:
  CountingDataflow(std::string name, std::vector<std::string> inputs, std::string plan = "count")
      : name_(std::move(name)), inputs_(std::move(inputs)), plan_(std::move(plan)) {}

  const std::string& name() const override { return name_; }
  std::string plan_text() const override { return plan_; }
  const std::vector<std::string>& inputs() const override { return inputs_; }
  bool reads_column(size_t input, size_t column) const override { return column != 1 && (column != 0 || reads_user); }
  runtime::WaitQueue* backpressure() override { return blocked_on; }
  bool needs_epoch(TimestampUs now) const override { return timer && now >= *timer && published.now < *timer; }

  Step change(size_t input, const Batch& delta) override {
    for (uint32_t row = 0; row < delta.rows; ++row) {
      const std::string key =
          fmt::format("{} {}:{}", inputs_[input], delta.columns[3]->get<int32_t>(row), delta.columns[4]->get<int64_t>(row));
      ++table.edit(key, 1).row[0];
      saw_note = saw_note || !delta.columns[1]->is_null(row);
    }
    return Step::kDone;
  }
  Step finish_epoch(const Frontier& at) override { return Step::kDone; }
  const std::vector<Batch>& changes() const override { return changes_; }
  void publish(const Frontier& at) override { published = at; }
  std::vector<Table*> tables() override { return {&table}; }
  bool has_unsynced_output() const override { return has_pending_output; }
  void on_durable(uint64_t epoch) override { durable_epoch = epoch; }

  std::map<std::string, int> counts() const {
    std::map<std::string, int> counts;
    table.scan_all([&](std::string_view key, std::string_view row) { return counts.emplace(key, row[0]).second; });
    return counts;
  }

  Table table{"seen", Table::Order::kHashed};
  Frontier published;
  uint64_t durable_epoch = 0;
  bool has_pending_output = false;
  bool saw_note = false;
  bool reads_user = true;
  runtime::WaitQueue* blocked_on = nullptr;
  std::optional<TimestampUs> timer;

 private:
  std::string name_;
  std::vector<std::string> inputs_;
  std::string plan_;
  std::vector<Batch> changes_;
};

// One run of a job, from its start until it stops or its machine crashes.
struct JobInstance {
  JobInstance(runtime::Environment environment, std::vector<SourceDefinition> sources,
              std::vector<std::unique_ptr<Dataflow>> dataflows, JobOptions options)
      : env(environment),
        cluster(env, {.bootstrap = {{"broker", SourceServer::kPort}}}),
        job(env, cluster, std::move(sources), std::move(dataflows), std::move(options)) {}

  runtime::Environment env;
  client::Cluster cluster;
  Job job;
  runtime::StopSource stop;
  bool is_open = false;
  std::optional<Result<void>> outcome;
};

class JobWorld {
 public:
  explicit JobWorld(uint64_t seed = 1)
      : world(seed, quiet()), broker(world.add_node("broker")), machine(world.add_node("job")), server(broker) {}
  ~JobWorld() { (void)stop(); }

  static runtime::SimOptions quiet() {
    runtime::SimOptions options;
    options.log_level = LogLevel::kError;
    return options;
  }

  // Opens a job that counts the records of "events", whose topic is "shop", and runs it until stop() or a crash.
  CountingDataflow* start(JobOptions options = {.dir = "/job"}) {
    auto dataflow = std::make_unique<CountingDataflow>("counts", std::vector<std::string>{"events"});
    CountingDataflow* const counting = dataflow.get();
    std::vector<std::unique_ptr<Dataflow>> dataflows;
    dataflows.push_back(std::move(dataflow));
    start({counted_source("events", "shop")}, std::move(dataflows), std::move(options));
    return counting;
  }
  void start(std::vector<SourceDefinition> sources, std::vector<std::unique_ptr<Dataflow>> dataflows,
             JobOptions options = {.dir = "/job"}) {
    life = std::make_unique<JobInstance>(machine.environment(), std::move(sources), std::move(dataflows), std::move(options));
    machine.spawn(&run, life.get());
    world.run_until_true([&] { return life->is_open || life->outcome; }, 60s);
  }
  // Stops the job and returns the outcome of its run.
  Result<void> stop() {
    if (!life) return {};
    life->stop.request_stop();
    if (machine.is_up()) world.run_until_true([&] { return life->outcome.has_value(); }, 60s);
    const Result<void> outcome = life->outcome.value_or(fail(ErrorCode::kDeadlineExceeded, "the job did not stop"));
    life.reset();
    return outcome;
  }
  // Kills the job. The disk loses some of its unsynced writes.
  void crash() {
    world.crash(machine);
    life.reset();
    world.restart(machine);
  }
  bool wait(auto condition, Duration within = 60s) { return world.run_until_true(condition, within); }
  JobStatus status() const { return life->job.status(); }

  runtime::SimWorld world;
  runtime::SimNode& broker;
  runtime::SimNode& machine;
  SourceServer server;
  std::unique_ptr<JobInstance> life;

 private:
  static runtime::Task<void> run(JobInstance* life) {
    Result<void> outcome = co_await life->job.open();
    life->is_open = outcome.has_value();
    if (outcome) outcome = co_await life->job.run(life->stop.token());
    co_await life->cluster.shut_down();
    life->outcome = std::move(outcome);
  }
};

}  // namespace weir::streams
