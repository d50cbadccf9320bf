#include "weir/engine/query/query_run.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/client/reaction.h"
#include "weir/engine/view_warnings.h"
#include "weir/sql/replayed_source.h"
#include "weir/streams/batch_bytes.h"
#include "weir/streams/job/job.h"
#include "weir/streams/record_format.h"
#include "weir/streams/source/source_columns.h"

namespace weir::engine {

using columnar::Batch;
using streams::Step;

namespace {

constexpr Duration kProgressPollInterval = 1ms;     // for checking whether the topics have been read
constexpr Duration kBackpressurePollInterval = 1s;  // its maximum while the client does not fetch
constexpr Duration kIdleScanTimeMax = 100ms;        // a scan without records gives up its turn
constexpr size_t kArrivedBytesMax = size_t{512} << 10;

Batch records_up_to(const Batch& records, columnar::TimestampUs time) {
  const columnar::Column& timestamps = *records.columns[hidden_column(*records.schema, streams::HiddenColumn::kTimestamp)];
  std::vector<uint32_t> rows;
  for (uint32_t row = 0; row < records.rows; ++row) {
    if (timestamps.is_null(row) || timestamps.get<columnar::TimestampUs>(row) <= time) rows.push_back(row);
  }
  return rows.size() == records.rows ? records : pick(records, rows);
}

// The readers of a job retry most errors indefinitely. This decides when a query stops waiting for them.
class QueryRetries {
 public:
  // Returns the error that ends the query.
  std::optional<Error> check(const streams::JobStatus& status, bool is_backpressured, MonoTime now) {
    // A response of another broker clears the error, so only records count as progress.
    if (std::exchange(records_, status.records) != status.records || is_backpressured) deadline_ = kFarFuture;
    if (!status.failure || !ends_with_failover(status.failure->code())) return status.failure;
    deadline_ = std::min(deadline_, now + kFailoverWaitMax);
    return now < deadline_ ? std::nullopt : status.failure;
  }

 private:
  static constexpr Duration kFailoverWaitMax = 30s;

  // kUnavailable is the error of a schema registry.
  static bool ends_with_failover(ErrorCode code) {
    return client::reaction_to(code) != client::Reaction::kFail && code != ErrorCode::kUnknownTopicOrPartition &&
           code != ErrorCode::kUnknownTopicId && code != ErrorCode::kUnavailable;
  }

  uint64_t records_ = 0;
  MonoTime deadline_ = kFarFuture;
};

}  // namespace

// Queues the records for the next slice. All records of the query form one epoch, which ends when they have been read.
class QueryRun::TopicInput final : public streams::Dataflow {
 public:
  TopicInput(QueryRun& run, const std::vector<streams::SourceDefinition>& sources) : run_(run) {
    for (const streams::SourceDefinition& source : sources) {
      const auto& inputs = run_.inputs();
      sources_.push_back(source.name);
      inputs_.push_back(static_cast<size_t>(std::ranges::find(inputs, source.name) - inputs.begin()));
      as_of_us_.push_back(sql::parse_leaf_name(source.name).as_of_us);
      std::vector<size_t>& columns = columns_.emplace_back(streams::columns_read(*run_.statement_.plan, source.name));
      if (as_of_us_.back()) columns.push_back(hidden_column(*source.schema, streams::HiddenColumn::kTimestamp));
      std::ranges::sort(columns);
    }
  }
  const std::string& name() const override { return name_; }
  std::string plan_text() const override { return {}; }
  const std::vector<std::string>& inputs() const override { return sources_; }
  bool reads_column(size_t input, size_t column) const override { return std::ranges::binary_search(columns_[input], column); }
  Step change(size_t input, const Batch& delta) override {
    if (!is_wanted()) return Step::kDone;
    if (const auto bounds = run_.time_bounds_.find(sources_[input]); bounds != run_.time_bounds_.end()) bounds->second.add(delta);
    const std::optional<int64_t>& as_of_us = as_of_us_[input];
    run_.arrived_.push_back({inputs_[input], as_of_us ? records_up_to(delta, *as_of_us) : delta});
    run_.arrived_bytes_ += streams::memory_bytes(delta);
    run_.notify();
    return Step::kDone;
  }
  runtime::WaitQueue* backpressure() override {
    return run_.arrived_bytes_ > kArrivedBytesMax && is_wanted() ? &run_.changed_ : nullptr;
  }
  Step finish_epoch(const streams::Frontier&) override { return Step::kDone; }
  const std::vector<Batch>& changes() const override { return none_; }
  void publish(const streams::Frontier&) override {}
  std::vector<streams::Table*> tables() override { return {}; }

 private:
  bool is_wanted() const { return !run_.discards_input_ && !run_.control_.is_stopped(); }

  QueryRun& run_;
  std::string name_ = "the query";
  std::vector<std::string> sources_;
  std::vector<size_t> inputs_;  // of the graph
  std::vector<std::optional<int64_t>> as_of_us_;
  std::vector<std::vector<size_t>> columns_;
  std::vector<Batch> none_;
};

QueryRun::QueryRun(runtime::Environment& env, const sql::SelectRows& statement, QueryControl& control, QueryOptions options)
    : env_(env),
      statement_(statement),
      control_(control),
      options_(options),
      computation_(statement, options.prefers_log_order ? control.bytes_max() / 2 : 0, options.is_analyzed) {}

QueryRun::~QueryRun() {
  control_.end_scan();
  control_.set_working_bytes(0);
}

Task<Result<void>> QueryRun::wait_for_change(Deadline deadline) {
  co_return co_await changed_.wait(env_.executor, deadline, control_.token());
}

void QueryRun::warn(std::string_view text) {
  for (std::string& line : as_warnings(text)) warn(query_warning(std::move(line)));
}

void QueryRun::warn(const Warning& warning) {
  if (!warning.acknowledgement) warnings_.push_back(warning.details);
  warning_objects_.push_back(warning);
}

void QueryRun::warn_of_bad_records(uint64_t count, std::string_view last, const std::vector<streams::RowIssue>& issues) {
  if (const auto doubt = std::ranges::find(issues, streams::RowIssue::Kind::kDoubt, &streams::RowIssue::kind);
      doubt != issues.end())
    warn(warning_line(
        fmt::format("the result may be wrong, because events of {} fail a check: {}", doubt->location, doubt->reason)));
  if (count == 0) return;
  const std::string example = hides_skipped_records_ ? "" : fmt::format("; last record: {}", last);
  warn(warning_line(fmt::format("skipped {} {} the source's schema{}{}", count,
                                count == 1 ? "record that does not match" : "records that do not match", example,
                                skipped_records_remedy_)));
}

void QueryRun::discard() {
  computation_.discard();
  computation_bytes_ = 0;
  ready_ = {};
  control_.end_scan();
  control_.set_working_bytes(0);
}

std::optional<Batch> QueryRun::take() {
  std::optional<Batch> rows = ready_.take();
  control_.set_working_bytes(bytes());
  return rows;
}

Task<Result<void>> QueryRun::run_slice() {
  const size_t room = options_.ready_max == 0 ? SIZE_MAX : options_.ready_max - ready_.bytes();
  Result<void> computed;
  const auto next = [&] {
    computed = computation_.step();
    return computed && computation_.has_work() && computation_.rows().ready().bytes() <= room;
  };
  WEIR_CO_CHECK(co_await control_.run_slice(next));
  WEIR_CO_CHECK(computed);
  ready_.append(computation_.rows().ready());
  computation_bytes_ = computation_.bytes();
  control_.set_working_bytes(bytes());
  if (has_ready()) notify();
  co_return control_.check();
}

// The job's estimate reserves room for buffers that are still filling. Its last round of decoding can exceed that by far.
void QueryRun::count_read_ahead(const streams::Job* job) {
  const uint64_t taken = arrived_bytes_ + input_bytes_;
  const uint64_t buffered = job != nullptr ? job->buffer_bytes() : 0;
  const bool is_waiting = is_backpressured();
  control_.set_read_ahead_bytes(is_waiting ? taken + std::max(buffered, job != nullptr ? job->read_ahead_bytes() : 0) : 0);
  control_.set_buffer_bytes(is_waiting ? 0 : taken + buffered);
}

Task<Result<void>> QueryRun::compute() {
  while (computation_.has_work() && !control_.is_stopped()) {
    if (is_backpressured()) {
      control_.end_scan();
      count_read_ahead(nullptr);
      if (!control_.is_stopped()) (void)co_await wait_for_change(Deadline::never());
      control_.set_read_ahead_bytes(0);
    } else {
      WEIR_CO_CHECK(co_await run_slice());
    }
  }
  control_.end_scan();
  co_return control_.check();
}

Task<Result<void>> QueryRun::finish() {
  computation_.end_input();
  return compute();
}

Task<Result<void>> QueryRun::follow(const streams::Job* job, const runtime::TaskGroup* reading, runtime::StopSource* enough) {
  runtime::Executor& executor = env_.executor;
  QueryRetries retries;
  MonoTime computed_at = executor.now();
  while (!control_.is_stopped() && !computation_.rows().is_limit_reached()) {
    if (!computation_.has_work()) input_bytes_ = 0;
    if (!arrived_.empty() && (!computation_.has_work() || reading->empty())) {
      for (ViewReading::Rows& rows : std::exchange(arrived_, {})) computation_.add_rows(std::move(rows));
      input_bytes_ += std::exchange(arrived_bytes_, 0);
      notify();
    }
    if (reading->empty()) break;
    if (!enough->stop_requested()) {
      const streams::JobStatus status = job->status();
      records_ = status.records;
      remaining_records_ = status.records_lag;
      if (std::optional<Error> failure = retries.check(status, is_backpressured() || computation_.has_work(), executor.now()))
        co_return fail(std::move(*failure));
      // Each partition has a fixed end (ScanRange::stops_at_log_end). The job's last epoch delivers the records already taken.
      if (status.records_lag == 0) enough->request_stop();
    }
    count_read_ahead(job);
    if (control_.is_stopped()) break;
    if (computation_.has_work() && !is_backpressured()) {
      WEIR_CO_CHECK(co_await run_slice());
      computed_at = executor.now();
      continue;
    }
    if (is_backpressured() || executor.now() >= computed_at + kIdleScanTimeMax) control_.end_scan();
    // The buffers fill right after the client has stopped fetching, so they are measured often at first.
    const Duration interval = std::clamp<Duration>(executor.now() - computed_at, kProgressPollInterval,
                                                   is_backpressured() ? kBackpressurePollInterval : kProgressPollInterval);
    (void)co_await wait_for_change(Deadline::at(executor.now() + interval));
  }
  co_return Result<void>();
}

// A job without stored state reads the topics up to the end offsets that they had when it began.
Task<Result<void>> QueryRun::read(client::Cluster* cluster, streams::SchemaRegistries* schemas,
                                  std::vector<streams::SourceDefinition> sources, std::unique_ptr<streams::Dataflow> consumer) {
  WEIR_CO_CHECK(co_await compute());
  bool uses_registry = false;
  for (streams::SourceDefinition& source : sources) {
    source.fails_on_missing_topic = true;
    source.range.table_start = source.table_start;
    source.range.starts_at_log_end = false;  // such a source has no fixed start
    source.range.stops_at_log_end = true;
    uses_registry = uses_registry || (source.format != nullptr && source.format->uses_registry());
  }
  std::vector<std::unique_ptr<streams::Dataflow>> dataflows;
  if (consumer == nullptr) consumer = std::make_unique<TopicInput>(*this, sources);
  const std::string name = consumer->name();
  dataflows.push_back(std::move(consumer));
  streams::Job job(env_, *cluster, std::move(sources), std::move(dataflows),
                   {.dir = "", .schemas = schemas, .workers = control_.workers()});
  WEIR_CO_CHECK(co_await job.open());
  for (const std::string& topic : current_row_topics_) job.omit_superseded_records(topic, {});
  runtime::StopSource enough;
  runtime::TaskGroup reading(env_.executor);
  Result<void> ended;
  reading.spawn(
      [](QueryRun* self, streams::Job* job, runtime::StopToken stop, Result<void>* ended) -> Task<void> {
        *ended = co_await job->run(stop);
        self->notify();
      },
      this, &job, enough.token(), &ended);
  const Result<void> followed = co_await follow(&job, &reading, &enough);
  discards_input_ = true;
  arrived_.clear();
  arrived_bytes_ = 0;
  enough.request_stop();
  notify();
  (void)co_await reading.join();
  const streams::JobStatus status = job.status();
  records_ = status.records;
  if (!status.bad_columns.empty() || (status.bad_records > 0 && uses_registry)) time_bounds_.clear();
  control_.set_read_ahead_bytes(0);
  control_.set_buffer_bytes(0);
  WEIR_CO_CHECK(control_.check());
  WEIR_CO_CHECK(followed);
  if (!ended) co_return ended;
  for (const streams::InputWarning& warning : job.dataflow_status(name).input_warnings)
    warn(warning_line(fmt::format("the result {}{}{}", warning.summary, warning.detail.empty() ? "" : ": ", warning.detail)));
  warn_of_bad_records(status.bad_records, status.last_bad_record, job.dataflow_status(name).issues);
  co_return Result<void>();
}

}  // namespace weir::engine
