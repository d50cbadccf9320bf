#include "weir/streams/job/job.h"

#include <algorithm>

#include "weir/base/assert.h"
#include "weir/runtime/temporary_file.h"
#include "weir/streams/job/job_inputs.h"
#include "weir/streams/job/job_state.h"
#include "weir/streams/source/topic_reader.h"
#include "weir/streams/view/snapshot_publisher.h"

namespace weir::streams {

namespace {

// How long open() waits for the start offsets. After that, run() keeps trying.
constexpr Duration kStartOffsetsWait = 5s;

std::vector<SourceFeed::Read> source_reads_of(const JobDataflows& dataflows) {
  std::vector<SourceFeed::Read> reads;
  for (const size_t source : dataflows.sources_read()) reads.push_back({source, dataflows.columns_read(source)});
  return reads;
}

std::unique_ptr<TopicReaders> own_readers_for(runtime::Environment& env, client::Cluster& cluster, const JobOptions& options) {
  if (options.readers != nullptr) return nullptr;
  return std::make_unique<TopicReaders>(env, cluster, options.workers, MemoryLimits{options.memory_max, options.budget},
                                        options.schemas);
}

}  // namespace

Job::State::State(runtime::Environment& environment, client::Cluster& cluster, std::vector<SourceDefinition> definitions,
                  std::vector<std::unique_ptr<Dataflow>> initial_dataflows, JobOptions job_options)
    : env(environment),
      sources(std::move(definitions)),
      options(std::move(job_options)),
      watermarks(sources, options.planted),
      dataflows(environment, std::move(initial_dataflows), sources, {options.memory_max, options.budget}, options.workers,
                [this] { interrupt(); }),
      own_readers(own_readers_for(environment, cluster, options)),
      feed(own_readers != nullptr ? *own_readers : *options.readers, sources, source_reads_of(dataflows), watermarks.of_sources(),
           !options.dir.empty()),
      input_control(own_readers != nullptr ? *own_readers : *options.readers, feed, dataflows, options.inputs, options.planted),
      directory_log(options.state_topic.name.empty()
                        ? std::make_unique<DirectoryJobLog>(env, log_options(), options.sync_interval)
                        : nullptr),
      topic_log(directory_log == nullptr ? std::make_unique<TopicJobLog>(env, log_options(), cluster, options.state_topic)
                                         : nullptr),
      log(topic_log != nullptr ? static_cast<JobLog&>(*topic_log) : *directory_log),
      schedule(topic_log != nullptr ? StoreSchedule::Place::kTopic : StoreSchedule::Place::kDirectory, options.sync_interval) {
  for (size_t dataflow = 0; dataflow < dataflows.size(); ++dataflow)
    std::ranges::copy(dataflows.tables(dataflow), std::back_inserter(tables));
  dataflows.snapshots().set_retention(options.snapshots);
  if (options.inputs != nullptr) {
    options.inputs->on_interrupted([this] {
      epoch_failure =
          Error(ErrorCode::kUnavailable, "an upstream view was closed while it was read; restarting from the last stored epoch");
      dataflows.abandon();
    });
  }
  if (topic_log == nullptr) return;
  WEIR_ASSERT(!options.dir.empty(), options.state_topic.name);
  const JobFollower::Callbacks callbacks{.on_epoch = [this] { on_followed_epoch(); },
                                         .on_change = options.on_published,
                                         .create_file = [this] { return runtime::create_temporary_file(env.disk, options.dir); }};
  follower = std::make_unique<JobFollower>(env, dataflows, topic_log->topic_store(), log_catalog(), callbacks);
  if (options.keeps_only_results) follower->keep_only_results();
}

JobLog::Options Job::State::log_options() {
  const auto wake = [this] {
    is_woken = true;
    interrupt();
  };
  return {.dir = options.dir, .budget = options.budget, .on_change = [this] { interrupt(); }, .on_awaited = wake};
}

LogCatalog Job::State::log_catalog() const {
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

void Job::State::enable_spilling() {
  const auto create_file = [this] {
    return runtime::create_temporary_file(env.disk, options.dir.empty() ? options.spill_dir : options.dir);
  };
  if (!options.dir.empty() || !options.spill_dir.empty())
    dataflows.enable_spilling({.create_file = create_file, .bytes_max = options.spill_max}, *this);
}

Task<Result<void>> Job::State::open(ReusedState reused) {
  enable_spilling();
  if (options.dir.empty()) {
    phase.advance(JobPhase::kReady);
    co_return Result<void>();
  }
  WEIR_CO_TRY(const std::optional<LogProgress> known, co_await reuse_tables(std::move(reused)));
  if (follower != nullptr) {
    if (known) follower->resume(*known);
    WEIR_CO_CHECK(co_await follower->load());
  } else {
    WEIR_CO_CHECK(co_await open_directory(known));
  }
  resume_snapshots();
  phase.advance(follower != nullptr ? JobPhase::kFollowing : JobPhase::kReady);
  co_return Result<void>();
}

Task<Result<void>> Job::State::open_directory(std::optional<LogProgress> known) {
  Recovered recovered;
  if (!known) {
    Result<LogProgress> cached = co_await load_spill_cache(&env, cached_job());
    if (cached) known = std::move(*cached);
    if (!cached && cached.error().code() != ErrorCode::kNotFound)
      env.log.info("{}: reading the log instead of the cache of spilled state: {}", options.dir, cached.error().describe());
  }
  if (known) {
    WEIR_CO_TRY(recovered, recovered_from(*known, log_catalog()));
    WEIR_CO_TRY(recovered, co_await directory_log->files().reopen(log_catalog(), tables, recovered));
  } else {
    const RecoverySpill spill = [this] { return dataflows.spill_recovered_step(); };
    WEIR_CO_TRY(recovered, co_await directory_log->files().open(log_catalog(), tables, spill));
  }
  if (recovered.epoch > 0) WEIR_CO_CHECK(catch_spill_failure([&] { restore(recovered); }));
  has_unstored_start = feed.needs_start_offsets();
  if (has_unstored_start) (void)co_await store_start_offsets({Deadline::at(now() + kStartOffsetsWait), runtime::StopToken()});
  co_return Result<void>();
}

void Job::State::restore(const Recovered& recovered) {
  feed.restore(recovered.positions);
  input_control.on_restored();
  adopt_epoch(recovered);
  dataflows.on_restored();
}

void Job::State::adopt_epoch(const Recovered& recovered) {
  watermarks.restore(recovered, dataflows.progress());
  stored_positions = recovered.positions;
  frontier = {recovered.epoch, {}, recovered.watermark, recovered.now};
  frontier.positions = durable_positions = known_positions(recovered.positions);
  for (const StoppedDataflow& stopped : recovered.stopped) dataflows.stop(stopped.dataflow, stopped.reason);
  notified_durable_epoch = recovered.epoch;
  log.tracker()->advance(recovered.epoch);
}

void Job::State::on_followed_epoch() {
  const Recovered recovered = follower->recovered();
  if (recovered.epoch == 0) return;
  adopt_epoch(recovered);
  dataflows.progress().publish_watermarks();
}

Task<Result<void>> Job::State::take_over(std::string member, client::Patience patience) {
  WEIR_ASSERT(phase.is(JobPhase::kFollowing));
  WEIR_CO_CHECK(co_await follower->take_over(std::move(member), patience));
  if (follower->has_only_results()) co_return Result<void>();
  const Recovered recovered = follower->recovered();
  topic_log->topic_store().resume(follower->catalog(), tables, recovered);
  if (recovered.epoch > 0) WEIR_CO_CHECK(catch_spill_failure([&] { restore(recovered); }));
  phase.advance(JobPhase::kReady);
  has_unstored_start = feed.needs_start_offsets();
  // A job that is only read must leave the state of the other dataflows in the log.
  if (!has_unstored_start || follower->has_other_dataflows()) co_return Result<void>();
  patience.deadline.when = std::min(patience.deadline.when, now() + kStartOffsetsWait);
  (void)co_await store_start_offsets(patience);
  if (log.failure()) co_return fail(*log.failure());
  co_return Result<void>();
}

Task<Result<chain::LogTopic>> Job::State::write_state_to(chain::LogTopic topic, client::Patience patience) {
  WEIR_ASSERT(topic_log != nullptr && !phase.is(JobPhase::kRunning));
  const bool has_all_tables = !is_released && !follower->has_only_results();
  if (!has_all_tables || dataflows.is_abandoned())
    co_return fail(ErrorCode::kInvalidArgument, "the job no longer has its complete state in memory");
  if (!is_following()) stored_positions = feed.positions();
  if (frontier.now == 0) frontier.now = wall_us();
  co_return co_await topic_log->initialize_other(std::move(topic), log_catalog(), tables, epoch_header(), std::move(patience));
}

std::vector<Position> Job::State::known_positions(const std::vector<StoredPosition>& positions) {
  std::vector<Position> known;
  known.reserve(positions.size());
  for (const StoredPosition& stored : positions) {
    if (stored.position.next != kNoOffset) known.push_back(stored.position);
  }
  return known;
}

Task<Result<void>> Job::State::store_start_offsets(client::Patience patience) {
  WEIR_CO_CHECK(co_await feed.find_start_offsets(patience));
  const Result<void> stored = co_await store_before_first_epoch(patience);
  log.set_stall(stored ? std::nullopt : std::optional(stored.error().within("cannot store the start offsets")));
  has_unstored_start = !stored;
  co_return stored;
}

Task<Result<void>> Job::State::store_before_first_epoch(client::Patience patience) {
  WEIR_CO_CHECK(co_await log.finish_failed_write());
  ++frontier.epoch;
  frontier.now = wall_us();
  stored_positions = feed.positions();
  co_return co_await log.write_durably(epoch_header(), std::move(patience));
}

std::optional<Error> Job::State::blocking_error() const { return failure ? failure : log.stall(); }

JobStatus Job::State::status(bool reuses_totals) const {
  if (!reuses_totals || totals.turn != env.executor.now() || totals.epoch != frontier.epoch)
    totals = {env.executor.now(), frontier.epoch, dataflows.late_rows(), dataflows.bytes(), dataflows.spilled_bytes()};
  JobStatus status;
  status.frontier = frontier;
  status.durable_epoch = std::max(log.store().durable_epoch(), log.tracker()->durable_epoch());
  status.records = records;
  status.late_rows = totals.late_rows;
  status.tombstones = feed.counts().tombstones;
  status.bad_records = feed.counts().bad_records;
  status.last_bad_record = feed.counts().last_bad_record;
  status.bad_columns = feed.counts().bad_columns;
  status.records_lag = feed.lag();
  if (status.records_lag == 0 && input_control.is_query_incomplete()) status.records_lag = -1;
  status.input_epoch = input_control.input_epoch();
  status.state_bytes = totals.state_bytes;
  status.spilled_bytes = totals.spilled_bytes;
  for (size_t dataflow = 0; dataflow < dataflows.size(); ++dataflow) {
    if (dataflows.stopped(dataflow)) status.stopped.push_back({dataflows[dataflow].name(), *dataflows.stopped(dataflow)});
  }
  status.failure = blocking_error();
  if (!status.failure) status.failure = feed.transient_error();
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
  DataflowStatus status{.records_lag = feed.published_lag(below), .is_catching_up = is_stale(below)};
  if (const std::optional<std::string>& reason = dataflows.stopped(dataflow))
    status.failure = Error(ErrorCode::kUnavailable, *reason);
  else
    status.failure = blocking_error();
  if (!status.failure) status.failure = feed.transient_error(below);
  input_control.amend(dataflow, status);
  return dataflows.progress().status(dataflow, std::move(status));
}

Job::Job(runtime::Environment& env, client::Cluster& cluster, std::vector<SourceDefinition> sources,
         std::vector<std::unique_ptr<Dataflow>> dataflows, JobOptions options)
    : state_(std::make_unique<State>(env, cluster, std::move(sources), std::move(dataflows), std::move(options))) {}
Job::~Job() { state_->log.tracker()->close(); }

Task<Result<void>> Job::open(ReusedState reused) { return state_->open(std::move(reused)); }
Task<Result<void>> Job::run(runtime::StopToken stop) { return state_->run(std::move(stop)); }
const std::shared_ptr<DurableEpochTracker>& Job::durable_epoch_tracker() const { return state_->log.tracker(); }
JobStatus Job::status() const { return state_->status(); }

void Job::set_resume_requests(ResumeRequests requests) { state_->resume_requests = std::move(requests); }

void Job::set_first_offsets(const std::string& topic, Uuid id, const std::vector<int64_t>& offsets) {
  state_->feed.set_first_offsets(topic, id, offsets);
}

void Job::omit_superseded_records(const std::string& topic, const TableEnds& ends) {
  state_->feed.omit_superseded_records(topic, ends);
}

std::vector<Position> Job::durable_positions() {
  State& job = *state_;
  const uint64_t durable = job.log.store().durable_epoch();
  const uint64_t stored = job.log.store().has_prepared() ? job.frontier.epoch : job.log.store().written_epoch();
  if (stored <= durable || !job.unsynced_positions) {
    job.unsynced_positions.emplace(stored, State::known_positions(job.stored_positions));
  }
  if (job.unsynced_positions->first <= durable) {
    job.durable_positions = std::move(job.unsynced_positions->second);
    job.unsynced_positions.reset();
    if (stored > durable) job.unsynced_positions.emplace(stored, State::known_positions(job.stored_positions));
  }
  return job.durable_positions;
}

void Job::cancel_open() {
  if (state_->follower != nullptr) state_->follower->cancel_load();
}

Task<Result<void>> Job::follow(runtime::StopToken stop) {
  WEIR_ASSERT(state_->follower != nullptr);
  return state_->follower->follow(std::move(stop));
}

Task<Result<void>> Job::take_over(std::string member, client::Patience patience) {
  return state_->take_over(std::move(member), std::move(patience));
}

Task<Result<void>> Job::confirm_ownership(runtime::StopToken stop) {
  if (state_->topic_log == nullptr) co_return Result<void>();
  co_return co_await state_->topic_log->topic_store().confirm_ownership(kOwnershipLease, stop);
}

Task<void> Job::release(client::Patience patience) {
  if (state_->topic_log != nullptr) co_await state_->topic_log->topic_store().release(patience);
}

Task<Result<chain::LogTopic>> Job::write_state_to(chain::LogTopic topic, client::Patience patience) {
  return state_->write_state_to(std::move(topic), std::move(patience));
}

ReplicaStatus Job::replica_status() const {
  return state_->topic_log != nullptr ? state_->topic_log->topic_store().status() : ReplicaStatus();
}

bool Job::has_previous_readers() const {
  return state_->topic_log != nullptr && state_->options.has_previous_readers && state_->options.has_previous_readers();
}

JobStatus Job::status(std::string_view dataflow) const {
  JobStatus status = state_->status(/*reuses_totals=*/true);
  const std::optional<size_t> number = state_->find_dataflow(dataflow);
  if (!number) return status;
  DataflowStatus own = state_->dataflow_status(*number);
  const bool is_alert = state_->dataflows[*number].kind() == DataflowKind::kAlert;
  status.frontier.watermark = is_alert ? own.watermark.for_alerts() : own.watermark.idle_clock();
  const std::span<const size_t> sources = state_->dataflows.progress().upstream_sources(*number);
  std::erase_if(status.frontier.positions, [&](const Position& one) { return std::ranges::count(sources, one.source) == 0; });
  status.records_lag = own.records_lag;
  status.is_catching_up = own.is_catching_up;
  status.failure = std::move(own.failure);
  status.issues = std::move(own.issues);
  status.sources = std::move(own.sources);
  status.input_warnings = std::move(own.input_warnings);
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
  return number ? state_->dataflows.statistics(*number) : std::vector<StepStatistics>();
}

uint64_t Job::read_ahead_bytes() const {
  const client::ConsumerOptions consumer;
  const uint64_t chunks = std::max<size_t>(state_->feed.positions().size(), 1) * client::Consumer::kChunksMax;
  return std::min<uint64_t>(chunks * static_cast<uint64_t>(consumer.partition_bytes_max), consumer.prefetch_bytes) +
         TopicReader::kQueueBytesMax;
}

uint64_t Job::buffer_bytes() const { return state_->feed.buffered_bytes() + state_->log.store().buffered_bytes(); }

Task<Result<void>> Job::store_initial_state() {
  WEIR_ASSERT(state_->records == 0 && !state_->options.dir.empty(), state_->frontier.epoch);
  return state_->store_before_first_epoch();
}

Task<Result<void>> Job::compact_log(client::Patience patience) {
  WEIR_ASSERT(!state_->phase.is(JobPhase::kRunning));
  state_->schedule.allow_compaction();
  while (state_->update_compaction()) {
    ++state_->frontier.epoch;
    WEIR_CO_CHECK(co_await state_->log.write_durably(state_->epoch_header(), patience));
  }
  co_return Result<void>();
}

bool Job::has_abandoned_epoch() const { return state_->dataflows.is_abandoned(); }

void Job::release_state() {
  state_->release_state();
  state_->dataflows.set_idle();
}

InputProgress Job::input_progress(std::string_view dataflow) const {
  const std::optional<size_t> number = state_->find_dataflow(dataflow);
  return number ? state_->input_control.progress(*number) : InputProgress();
}

void Job::request_barrier(std::string_view dataflow, MonoTime after) const {
  if (const std::optional<size_t> number = state_->find_dataflow(dataflow)) state_->input_control.request_barrier(*number, after);
}

std::vector<JobListener*>& Job::listeners() const { return state_->input_control.listeners(); }

void Job::wake() {
  state_->is_woken = true;
  state_->interrupt();
}

}  // namespace weir::streams
