#include <gtest/gtest.h>

#include "weir/base/activity.h"
#include "weir/base/memory_charge.h"
#include "weir/base/prng.h"
#include "weir/runtime/worker_pool.h"
#include "weir/streams/job/job_fixture_test.h"
#include "weir/streams/view/view.h"

namespace weir::streams {
namespace {

// Runs work in the middle of a simulated delay. Its clock makes every call look expensive.
class DelayingWorkers final : public runtime::WorkerPool {
 public:
  explicit DelayingWorkers(runtime::Executor& executor) : executor_(executor) {}

  size_t threads() const override { return 2; }
  bool has_idle_thread() const override { return true; }
  MonoTime precise_now() const override { return clock_ = clock_ + 1ms; }
  runtime::Task<void> run(FunctionRef<void()> work) override {
    ++submitted;
    (void)co_await sleep_until(executor_, executor_.now() + 1ms);
    is_working = true;
    work();
    is_working = false;
    (void)co_await sleep_until(executor_, executor_.now() + 1ms);
    --submitted;
  }

  int submitted = 0;
  bool is_working = false;

 private:
  runtime::Executor& executor_;
  mutable MonoTime clock_;
};

// Counts rows, passes them on, and records on which thread it is called.
class ThreadCheckingDataflow final : public Dataflow {
 public:
  ThreadCheckingDataflow(const DelayingWorkers& workers, std::string name, std::string input, WorkerCalls calls)
      : workers_(workers), name_(std::move(name)), inputs_{std::move(input)}, calls_(calls) {}

  const std::string& name() const override { return name_; }
  std::string plan_text() const override { return "check"; }
  const std::vector<std::string>& inputs() const override { return inputs_; }
  WorkerCalls worker_calls() const override { return calls_; }
  Step change(size_t input, const Batch& delta) override {
    EXPECT_EQ(current_activity().name, name_);
    worker_changes += workers_.is_working ? 1 : 0;
    if (workers_.is_working && !charge_memory(charge_bytes)) return Step::kDone;
    changes_.push_back(delta);
    return Step::kDone;
  }
  Step finish_epoch(const Frontier& at) override {
    worker_finishes += workers_.is_working ? 1 : 0;
    is_finished_ = !is_finished_;
    return is_finished_ ? Step::kMoreOutput : Step::kDone;
  }
  const std::vector<Batch>& changes() const override { return changes_; }
  void publish(const Frontier& at) override {
    for (const Batch& batch : std::exchange(changes_, {})) rows += batch.rows;
  }
  std::vector<Table*> tables() override { return {}; }
  size_t pending_bytes() const override { return on_inspection(); }
  size_t releasable_bytes() const override { return on_inspection(); }
  DroppedRowCounts dropped_rows() const override { return {.late = {.count = static_cast<int64_t>(on_inspection())}}; }
  std::vector<StepStatistics> statistics() const override { return {{.input_rows = rows + on_inspection()}}; }

  size_t rows = 0;
  int worker_changes = 0;
  int worker_finishes = 0;
  uint64_t charge_bytes = 0;

 private:
  size_t on_inspection() const {
    EXPECT_EQ(workers_.submitted, 0) << name_ << " was inspected while a worker had it";
    return 0;
  }

  const DelayingWorkers& workers_;
  std::string name_;
  std::vector<std::string> inputs_;
  WorkerCalls calls_;
  std::vector<Batch> changes_;
  bool is_finished_ = false;
};

// A job with a chain of three dataflows, one for each value of WorkerCalls.
struct WorkerJob {
  explicit WorkerJob(uint64_t memory_max) {
    at.server.create("shop");
    std::vector<std::unique_ptr<Dataflow>> dataflows;
    for (const WorkerCalls calls : {WorkerCalls::kChangeAndFinish, WorkerCalls::kChange, WorkerCalls::kNone}) {
      auto dataflow = std::make_unique<ThreadCheckingDataflow>(workers, fmt::format("step {}", chain.size()),
                                                               chain.empty() ? "events" : chain.back()->name(), calls);
      chain.push_back(dataflow.get());
      dataflows.push_back(std::move(dataflow));
    }
    at.start({counted_source("events", "shop")}, std::move(dataflows),
             {.dir = "/job", .memory_max = memory_max, .budget = &budget, .workers = &workers});
  }
  ~WorkerJob() { (void)at.stop(); }

  // Reads the status at every step of the simulation.
  void produce(size_t batches) {
    for (; batches > 0; --batches) {
      at.server.append("shop", 0, std::vector<std::string>(10, R"({"user": 7})"));
      at.wait([&] { return at.status().late_rows > 0 || at.life->job.statistics("step 0").empty(); }, 100ms);
    }
  }

  MemoryBudget budget{0};
  JobWorld at;
  DelayingWorkers workers{at.machine.executor()};
  std::vector<ThreadCheckingDataflow*> chain;
};

// Property: only the calls that a dataflow allows run on a worker, all rows arrive, and nothing inspects a dataflow while a
// worker has it. Fails if status() or statistics() call into such a dataflow.
TEST(JobWorkers, run_only_the_allowed_calls_and_own_the_dataflows_meanwhile) {
  WorkerJob job(0);
  job.produce(5);
  for (const ThreadCheckingDataflow* const dataflow : job.chain) {
    EXPECT_EQ(dataflow->rows, 50U);
    EXPECT_EQ(dataflow->worker_changes > 0, dataflow->worker_calls() != WorkerCalls::kNone);
    EXPECT_EQ(dataflow->worker_finishes > 0, dataflow->worker_calls() == WorkerCalls::kChangeAndFinish);
  }
}

// Property: a charge on a worker is checked against the dataflow's limit, and a denial discards the epoch. Fails if the charge is
// not checked, or if the budget inspects the dataflow while the worker has it.
TEST(JobWorkers, a_denied_charge_stops_the_job) {
  constexpr uint64_t kLimit = 256 << 20;
  WorkerJob job(kLimit);
  job.chain[0]->charge_bytes = kLimit / 2;
  job.produce(3);
  EXPECT_EQ(job.chain[2]->rows, 30U);
  job.chain[0]->charge_bytes = kLimit + 1;
  job.produce(1);
  ASSERT_TRUE(job.at.status().over_limit);
  EXPECT_EQ(job.at.status().over_limit->dataflow, "step 0");
  EXPECT_EQ(job.at.status().records, 30U);
}

// A job whose view has a row for each record.
struct BackfillJob {
  static constexpr size_t kBatchRecords = 1000;

  BackfillJob(size_t partitions, size_t batches) {
    at.server.create("shop", partitions);
    for (; batches > 0; --batches) at.server.append("shop", 0, std::vector<std::string>(kBatchRecords, R"({"user": 7})"));
  }
  ~BackfillJob() { (void)at.stop(); }

  void start() {
    const SourceDefinition source = counted_source("events", "shop");
    const auto plan = std::make_shared<PlanNode>();
    plan->kind = PlanNode::Kind::kSource;
    plan->schema = source.schema;
    plan->name = source.name;
    std::vector<std::unique_ptr<Dataflow>> dataflows;
    view = as_view(*dataflows.emplace_back(std::make_unique<View>(ViewDefinition{"all", plan, {4}})));
    at.start({source}, std::move(dataflows), {.dir = "/job", .workers = &workers});
  }

  JobWorld at;
  DelayingWorkers workers{at.machine.executor()};
  View* view = nullptr;
};

// Property: whenever the rows of a view are used, they are those of its published epoch, and the log has all of them. Fails if a
// reader or the log misses changes that were left to a worker.
TEST(JobWorkers, lent_rows_are_complete_for_readers_and_for_the_log) {
  constexpr size_t kBatches = 140;
  BackfillJob job(1, kBatches);
  job.start();
  Prng random(1);
  size_t lags = 0;
  ASSERT_TRUE(job.at.wait([&] {
    const uint64_t records = job.at.status().records;
    if (job.view->rows() < records && lags++ == 0) {
      EXPECT_TRUE(job.at.status().is_catching_up);
      EXPECT_EQ(job.view->row_table().size(), records);
    }
    if (random.chance(1)) EXPECT_EQ(job.view->row_table().size(), records);
    return records == kBatches * BackfillJob::kBatchRecords;
  }));
  EXPECT_GT(lags, 0U);
  EXPECT_EQ(job.view->rows(), kBatches * BackfillJob::kBatchRecords);
  ASSERT_TRUE(job.at.stop());
  job.start();
  EXPECT_EQ(job.view->rows(), kBatches * BackfillJob::kBatchRecords);
}

// Property: a partition without records does not delay the backlog of another. Fails if a fetch waits for records of the empty
// partition while the fetched records of the other are used up, which takes 500 ms of simulated time.
TEST(JobWorkers, an_empty_partition_does_not_stall_a_backfill) {
  const auto backfill_time = [](size_t partitions) {
    constexpr size_t kBatches = 100;
    BackfillJob job(partitions, kBatches);
    job.start();
    const MonoTime began = job.at.machine.executor().now();
    EXPECT_TRUE(job.at.wait([&] { return job.at.status().records == kBatches * BackfillJob::kBatchRecords; }));
    return (job.at.machine.executor().now() - began) / 1ms;
  };
  EXPECT_LT(backfill_time(2), backfill_time(1) + 250);
}

}  // namespace
}  // namespace weir::streams
