#include "weir/engine/query_run.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/runtime/task_group.h"
#include "weir/streams/job.h"
#include "weir/streams/source_columns.h"

namespace weir::engine {

using columnar::Batch;
using streams::Step;

namespace {

constexpr Duration kLookPause = 1ms;  // how often it is seen whether a topic has been read

size_t reads_of_topics(const streams::PlanNode& plan) {
  size_t reads = plan.kind == streams::PlanNode::Kind::kSource ? 1 : 0;
  for (const streams::PlanPtr& input : plan.inputs) reads += reads_of_topics(*input);
  return reads;
}

}  // namespace

// Feeds the graph and settles nothing: all records of the query are one epoch, which ends when they are read.
class QueryRun::Reading final : public streams::Part {
 public:
  Reading(QueryRun& run, std::vector<std::string> sources) : run_(run), sources_(std::move(sources)) {
    for (const std::string& source : sources_) {
      const auto& inputs = run_.inputs();
      inputs_.push_back(static_cast<size_t>(std::ranges::find(inputs, source) - inputs.begin()));
      columns_.push_back(streams::columns_read(*run_.question_.plan, source));
    }
  }
  const std::string& name() const override { return name_; }
  std::string plan_text() const override { return {}; }
  const std::vector<std::string>& inputs() const override { return sources_; }
  bool reads_column(size_t input, size_t column) const override { return std::ranges::binary_search(columns_[input], column); }
  Step change(size_t input, const Batch& delta) override {
    // Of a batch that makes endless pairs, nothing more is wanted either.
    if (run_.is_given_up_ || run_.stop_.stop_requested() || !run_.check_memory() || run_.rows_.has_enough()) return Step::kDone;
    const Step step = run_.graph_.change(inputs_[input], delta);
    run_.take_found();
    return step;
  }
  runtime::WaitQueue* held_up() override { return run_.is_held_up() && !run_.is_given_up_ ? &run_.changed_ : nullptr; }
  Step settle(const streams::Frontier&) override { return Step::kDone; }
  const std::vector<Batch>& changes() const override { return none_; }
  void publish(const streams::Frontier&) override {}
  std::vector<streams::Table*> tables() override { return run_.graph_.tables(); }

 private:
  QueryRun& run_;
  std::string name_ = "the query";
  std::vector<std::string> sources_;
  std::vector<size_t> inputs_;  // of the graph
  std::vector<std::vector<size_t>> columns_;
  std::vector<Batch> none_;
};

QueryRun::QueryRun(runtime::Environment& env, const sql::SelectRows& question, QueryOptions options)
    : env_(env), question_(question), options_(options), graph_(*question.plan), rows_(question, options.is_tidy) {}
QueryRun::~QueryRun() = default;

void QueryRun::take_found() {
  for (const Batch& found : graph_.take_result()) rows_.add(found);
  if (rows_.has_ready()) tell();
}

Task<Result<void>> QueryRun::changed(Deadline deadline) {
  co_return co_await changed_.wait(env_.executor, deadline, stop_.token());
}

Result<void> QueryRun::check_memory() {
  uint64_t bytes = rows_.bytes();
  for (const streams::Table* const table : graph_.tables()) bytes += table->bytes();
  if (options_.memory_max == 0 || bytes <= options_.memory_max) return {};
  return fail(ErrorCode::kOutputTooLarge, fmt::format("the query needs too much memory: it holds {} MB, more than the {} MB that "
                                                      "weir.sql.memory.max allows. Ask for fewer rows or columns",
                                                      bytes >> 20, options_.memory_max >> 20));
}

Task<Result<void>> QueryRun::feed(size_t input, const Batch* rows) {
  for (Step step = Step::kFull; step == Step::kFull && !rows_.has_enough();) {
    step = graph_.change(input, *rows);
    take_found();
    WEIR_CO_CHECK(check_memory());
    while (is_held_up()) WEIR_CO_CHECK(co_await changed(Deadline::never()));
    if (stop_.stop_requested()) co_return fail(ErrorCode::kCancelled);
    co_await runtime::yield(env_.executor);
  }
  co_return Result<void>();
}

Task<Result<void>> QueryRun::finish() {
  for (Step step = Step::kFull; step == Step::kFull && !rows_.has_enough();) {
    streams::Output output;
    step = graph_.settle({.epoch = 1, .positions = {}, .watermark = streams::kNoTime, .now = 0}, output);
    for (const Batch& found : output.batches) rows_.add(found);
    if (rows_.has_ready()) tell();
    while (is_held_up()) WEIR_CO_CHECK(co_await changed(Deadline::never()));
    if (stop_.stop_requested()) co_return fail(ErrorCode::kCancelled);
    // A row that cannot be computed is an error of a query, as in PostgreSQL.
    if (!output.faults.empty()) co_return fail(ErrorCode::kInvalidArgument, output.faults.front().reason);
    WEIR_CO_CHECK(check_memory());
    co_await runtime::yield(env_.executor);
  }
  rows_.finish();
  co_return Result<void>();
}

// A job that keeps nothing reads the topics until it has seen what was there when it began.
Task<Result<void>> QueryRun::read(client::Cluster* cluster, std::vector<streams::SourceDefinition> sources) {
  const bool is_read_once = reads_of_topics(*question_.plan) == 1;
  std::vector<std::string> names;
  for (streams::SourceDefinition& source : sources) {
    names.push_back(source.name);
    source.fails_on_missing_topic = true;
    source.part = is_read_once ? question_.part : streams::LogPart();
    source.part.ends_now = true;
  }
  std::vector<std::unique_ptr<streams::Part>> parts;
  parts.push_back(std::make_unique<Reading>(*this, std::move(names)));
  streams::Job job(env_, *cluster, std::move(sources), std::move(parts), {.dir = "", .memory_max = options_.memory_max});
  WEIR_CO_CHECK(co_await job.open());
  runtime::StopSource enough;
  runtime::TaskGroup reading(env_.executor);
  Result<void> ended;
  reading.spawn(
      [](streams::Job* job, runtime::StopToken stop, Result<void>* ended) -> Task<void> { *ended = co_await job->run(stop); },
      &job, enough.token(), &ended);
  bool has_all = false;
  Result<void> memory;
  while (reading.size() > 0) {
    const streams::JobStatus status = job.status();
    records_ = status.records;
    behind_ = status.behind_records;
    // Each partition has a fixed end (LogPart::ends_now). The job's last epoch delivers the records that it has already taken.
    has_all = status.behind_records == 0;
    memory = check_memory();
    const bool is_over = status.failure || !status.stopped.empty() || has_all || rows_.has_enough() || !memory;
    if (is_over || stop_.stop_requested()) break;
    (void)co_await runtime::sleep_until(env_.executor, env_.executor.now() + kLookPause);
  }
  const std::optional<Error> failure = job.status().failure;
  is_given_up_ = !has_all || stop_.stop_requested();
  enough.request_stop();
  tell();
  (void)co_await reading.join();
  const streams::JobStatus status = job.status();
  records_ = status.records;
  if (failure) co_return fail(*failure);
  if (!memory) co_return memory;
  if (!status.stopped.empty())
    co_return fail(ErrorCode::kOutputTooLarge, "the query needs too much memory: " + status.stopped.front().reason);
  if (!ended) co_return ended;
  if (stop_.stop_requested()) co_return fail(ErrorCode::kCancelled);
  if (status.bad_records > 0) {
    warning_ = fmt::format("records left out that are no rows: {}; the last one: {}", status.bad_records, status.last_bad_record);
  }
  co_return Result<void>();
}

}  // namespace weir::engine
