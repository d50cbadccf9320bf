#include "weir/streams/job/job.h"

#include <algorithm>

#include "weir/base/assert.h"
#include "weir/streams/job/job_state.h"

namespace weir::streams {

namespace {

LogCatalog log_catalog_of(const std::vector<SourceDefinition>& sources, const JobDataflows& dataflows) {
  LogCatalog catalog;
  for (const SourceDefinition& source : sources) catalog.sources.push_back({source.name, source.topic});
  for (size_t dataflow = 0; dataflow < dataflows.size(); ++dataflow) {
    LogCatalog::DataflowState& state = catalog.dataflows.emplace_back();
    state.name = dataflows[dataflow].name();
    state.plan_text = dataflows[dataflow].plan_text();
    for (const Table* table : dataflows.tables(dataflow)) state.tables.push_back(table->name());
  }
  return catalog;
}

}  // namespace

Job::State::State(runtime::Environment& environment, client::Cluster& cluster, std::vector<SourceDefinition> definitions,
                  std::vector<std::unique_ptr<Dataflow>> initial_dataflows, JobOptions job_options)
    : env(environment),
      sources(std::move(definitions)),
      options(std::move(job_options)),
      watermarks(sources.size(), SourceWatermark(options.idle_partition)),
      dataflows(environment, std::move(initial_dataflows), sources, {options.memory_max, options.budget},
                [this] { interrupt(); }),
      feed(environment, cluster, sources, dataflows.sources_read(), watermarks),
      log(environment, options.dir),
      tasks(environment.executor) {
  for (size_t source = 0; source < sources.size(); ++source) rows.emplace_back(sources[source], dataflows.columns_read(source));
  for (size_t dataflow = 0; dataflow < dataflows.size(); ++dataflow)
    std::ranges::copy(dataflows.tables(dataflow), std::back_inserter(tables));
}

Task<Result<void>> Job::State::open() {
  if (options.dir.empty()) co_return Result<void>();
  WEIR_CO_TRY(const Recovered recovered, co_await log.open(log_catalog_of(sources, dataflows), tables));
  if (recovered.epoch == 0) co_return Result<void>();
  feed.restore(recovered.positions);
  for (size_t source = 0; source < sources.size(); ++source) {
    watermarks[source].restore(recovered.source_watermarks[source]);
    dataflows.progress().set_watermark(source, Watermark({.time = watermarks[source].watermark(),
                                                          .has_time_column = sources[source].time_column.has_value(),
                                                          .is_catching_up = true}));
  }
  stored_positions = recovered.positions;
  frontier = {recovered.epoch, {}, recovered.watermark, recovered.now};
  for (const StoredPosition& stored : recovered.positions) frontier.positions.push_back(stored.position);
  for (const StoppedDataflow& stopped : recovered.stopped) dataflows.stop(stopped.dataflow, stopped.reason);
  dataflows.on_restored();
  notified_durable_epoch = recovered.epoch;
  durable_epoch_tracker->advance(recovered.epoch);
  co_return Result<void>();
}

JobStatus Job::State::status() const {
  JobStatus status;
  status.frontier = frontier;
  status.durable_epoch = log.durable_epoch();
  status.records = records;
  status.late_rows = dataflows.late_rows();
  for (const SourceRows& source : rows) {
    const SourceCounts& counts = source.counts();
    status.tombstones += counts.tombstones;
    status.bad_records += counts.bad_records;
    if (!counts.last_bad_record.empty()) status.last_bad_record = counts.last_bad_record;
  }
  status.records_lag = feed.lag();
  status.state_bytes = dataflows.bytes();
  for (size_t dataflow = 0; dataflow < dataflows.size(); ++dataflow) {
    if (dataflows.stopped(dataflow)) status.stopped.push_back({dataflows[dataflow].name(), *dataflows.stopped(dataflow)});
  }
  status.failure = failure ? failure : disk_error ? disk_error : feed.transient_error();
  if (failure) status.over_limit = dataflows.over_limit();
  if (failure && !status.over_limit) status.failed_topic = feed.failed_topic();
  status.is_catching_up = is_stale({});
  return status;
}

// The feed updates its state only at the end of an epoch, and an idle job runs one epoch per second.
bool Job::State::is_stale(SourceFeed::Sources of) const {
  return feed.is_catching_up(of) && (epoch_records > 0 || feed.lag(of) != 0);
}

std::optional<size_t> Job::State::find_dataflow(std::string_view name) const {
  for (size_t dataflow = 0; dataflow < dataflows.size(); ++dataflow) {
    if (dataflows[dataflow].name() == name) return dataflow;
  }
  return std::nullopt;
}

DataflowStatus Job::State::dataflow_status(size_t dataflow) const {
  const std::span<const size_t> below = dataflows.progress().upstream_sources(dataflow);
  DataflowStatus status{.records_lag = feed.lag(below), .is_catching_up = is_stale(below)};
  if (const std::optional<std::string>& reason = dataflows.stopped(dataflow))
    status.failure = Error(ErrorCode::kUnavailable, *reason);
  else
    status.failure = failure ? failure : disk_error ? disk_error : feed.transient_error(below);
  return dataflows.progress().status(dataflow, std::move(status));
}

Job::Job(runtime::Environment& env, client::Cluster& cluster, std::vector<SourceDefinition> sources,
         std::vector<std::unique_ptr<Dataflow>> dataflows, JobOptions options)
    : state_(std::make_unique<State>(env, cluster, std::move(sources), std::move(dataflows), std::move(options))) {}
Job::~Job() { state_->durable_epoch_tracker->close(); }

Task<Result<void>> Job::open() { return state_->open(); }
Task<Result<void>> Job::run(runtime::StopToken stop) { return state_->run(std::move(stop)); }
const std::shared_ptr<DurableEpochTracker>& Job::durable_epoch_tracker() const { return state_->durable_epoch_tracker; }
JobStatus Job::status() const { return state_->status(); }

JobStatus Job::status(std::string_view dataflow) const {
  JobStatus status = state_->status();
  const std::optional<size_t> number = state_->find_dataflow(dataflow);
  if (!number) return status;
  DataflowStatus own = state_->dataflow_status(*number);
  status.frontier.watermark = own.watermark.for_alerts();
  const std::span<const size_t> sources = state_->dataflows.progress().upstream_sources(*number);
  std::erase_if(status.frontier.positions, [&](const Position& one) { return std::ranges::count(sources, one.source) == 0; });
  status.records_lag = own.records_lag;
  status.is_catching_up = own.is_catching_up;
  status.failure = std::move(own.failure);
  status.issues = std::move(own.issues);
  status.late_rows = status.bad_records = 0;
  status.last_bad_record.clear();
  for (const RowIssue& issue : status.issues) {
    if (issue.kind == RowIssue::Kind::kLate) status.late_rows += static_cast<uint64_t>(issue.count);
    if (issue.kind == RowIssue::Kind::kSkipped) status.bad_records += static_cast<uint64_t>(issue.count);
  }
  return status;
}

DataflowStatus Job::dataflow_status(std::string_view dataflow) const {
  const std::optional<size_t> number = state_->find_dataflow(dataflow);
  return number ? state_->dataflow_status(*number) : DataflowStatus();
}

std::vector<StepStatistics> Job::statistics(std::string_view dataflow) const {
  const std::optional<size_t> number = state_->find_dataflow(dataflow);
  return number ? state_->dataflows[*number].statistics() : std::vector<StepStatistics>();
}

uint64_t Job::read_ahead_bytes() const {
  const client::ConsumerOptions consumer;
  const uint64_t chunks = std::max<size_t>(state_->feed.positions().size(), 1) * client::Consumer::kChunksMax;
  return std::min<uint64_t>(chunks * static_cast<uint64_t>(consumer.partition_bytes_max), consumer.prefetch_bytes);
}

uint64_t Job::buffer_bytes() const { return state_->buffer_bytes(); }

Task<Result<void>> Job::store_initial_state() {
  WEIR_ASSERT(state_->frontier.epoch == 0 && !state_->options.dir.empty(), state_->frontier.epoch);
  state_->log.prepare({.epoch = 1, .now = state_->wall_us(), .positions = {}, .stopped = {}});
  WEIR_CO_CHECK(co_await state_->log.write());
  co_return co_await state_->log.sync();
}

bool Job::has_abandoned_epoch() const { return state_->dataflows.is_abandoned(); }

void Job::release_state() {
  state_->release_state();
  state_->dataflows.set_idle();
}

Task<Result<void>> Job::wait_published(uint64_t epoch, Deadline deadline, runtime::StopToken stop) {
  while (state_->frontier.epoch <= epoch) {
    const Result<void> woken = co_await state_->publications.wait(state_->env.executor, deadline, stop);
    if (!woken && state_->frontier.epoch <= epoch) co_return woken;
  }
  co_return Result<void>();
}

void Job::wake() {
  state_->is_woken = true;
  state_->interrupt();
}

}  // namespace weir::streams
