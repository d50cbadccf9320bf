#include "weir/engine/table/cache_job.h"

#include <algorithm>
#include <utility>

#include "weir/base/backoff.h"
#include "weir/columnar/row.h"
#include "weir/streams/source/cut_reader.h"
#include "weir/streams/step_method.h"

namespace weir::engine {
namespace {

constexpr Duration kCacheStallMax = 5s;
constexpr Backoff kCachePoll{.first = 2ms, .max = 100ms};
constexpr Duration kCachedBadRecordsAgeMax = 10min;
constexpr uint64_t kCachedTombstonesMax = 1'000'000;  // in addition to one for each row
constexpr Duration kLiveOffsetsInterval = 1s;
constexpr size_t kLiveOffsetsRowsMax = 100'000;
constexpr int64_t kSupersededRecordsMin = 5'000;  // in addition to two for each row

}  // namespace

CacheJob::CacheJob(EngineContext& context, const streams::SourceDefinition& source, uint64_t memory_max, LiveOffsets stored)
    : context_(context),
      checkpoint_topic_(source.checkpoint_topic),
      table_(source.topic, source.format),
      live_offsets_path_(live_offsets_path(context, source)),
      stored_(std::move(stored)),
      readers_(context.env, context.cluster, context.workers.get(), {memory_max, &context.budget}, &context.schemas) {
  using streams::PlanNode;
  readers_.set_for_cache();
  streams::SourceDefinition read = source;
  read.name = "the records of " + source.name;
  read.range = {.since_ms = source.range.since_ms, .skipped = stored_.superseded()};
  read.fails_on_missing_topic = true;
  read.late_topic.clear();
  const PlanNode records{.kind = PlanNode::Kind::kSource, .schema = read.schema, .name = read.name};
  const PlanNode rows{.kind = PlanNode::Kind::kUpsert,
                      .schema = read.schema,
                      .inputs = {std::make_shared<PlanNode>(records)},
                      .key = read.key,
                      .method = make_method(streams::CachedUpsertMethod{&result_})};
  auto view = std::make_unique<streams::View>(streams::ViewDefinition{source.name, std::make_shared<PlanNode>(rows), read.key});
  view_ = view.get();
  result_.rows = &view_->row_table();
  for (const LiveOffsets::Partition& partition : stored_.partitions) {
    if (partition.deleted_at) result_.deleted_at[std::ssize(result_.skipped_ends)] = *partition.deleted_at;
    result_.skipped_ends.push_back(partition.end.next.value());
  }
  result_.skipped_deleted_at = result_.deleted_at;
  std::vector<std::unique_ptr<streams::Dataflow>> dataflows;
  dataflows.push_back(std::move(view));
  // It has no workers, because its operator reads the rows of the view.
  streams::JobOptions options{.memory_max = memory_max,
                              .budget = &context.budget,
                              .readers = &readers_,
                              .spill_max = context.options.spill_max,
                              .snapshots = &context.snapshots,
                              .spill_dir = context.options.dir};
  job_ =
      std::make_unique<streams::Job>(context.env, context.cluster, std::vector{read}, std::move(dataflows), std::move(options));
  job_->listeners().push_back(this);
}

Task<void> CacheJob::run(std::shared_ptr<CacheJob> self) {
  Result<void> ended = co_await self->job_->open();
  runtime::TaskGroup storing(self->context_.env.executor);
  if (!self->live_offsets_path_.empty()) storing.spawn(&CacheJob::store_live_offsets, self.get());
  if (ended) ended = co_await self->job_->run(self->stop_.token());
  const ErrorCode code = ended ? ErrorCode::kNone : ended.error().code();
  if (!ended && code != ErrorCode::kOffsetOutOfRange && client::reaction_to(code) == client::Reaction::kFail) {
    self->has_failed_ = true;
    self->context_.env.log.warning("queries replay \"{}\", because its cache has stopped: {}", self->view_->name(),
                                   ended.error().message());
  }
  self->stop();
  self->changes_.notify_all();
  if (self->cuts_ != nullptr) {
    self->cuts_->unsubscribe(self->changes_);
    self->cuts_->end_if_unused();
  }
  co_await self->readers_.close();
  (void)co_await storing.join();
}

// A cache that skipped invalid records would lose their warnings.
bool CacheJob::update_live_offsets() {
  if (!result_.is_complete || has_failed_ || status_.bad_records > 0 || !status_.issues.empty()) return false;
  if (result_.may_have_deleted_row || view_->rows() > kLiveOffsetsRowsMax || job_->status().spilled_bytes > 0) return false;
  LiveOffsets live;
  int64_t records = 0;
  for (const streams::Position& position : status_.frontier.positions) {
    const auto index = static_cast<size_t>(position.partition.value());
    const bool is_known = position.topic == stored_.topic && index < stored_.partitions.size();
    const streams::LogPosition before = is_known ? stored_.partitions[index].end : streams::LogPosition{Offset(0)};
    if (position.next < before.next) return false;
    records += position.next - before.next;
    live.topic = position.topic;
    live.partitions.resize(std::max(live.partitions.size(), index + 1));
    live.partitions[index].end = {position.next, std::max(position.epoch, before.epoch)};
    if (const auto deleted = result_.deleted_at.find(position.partition.value()); deleted != result_.deleted_at.end())
      live.partitions[index].deleted_at = deleted->second;
  }
  if (records < kSupersededRecordsMin + 2 * static_cast<int64_t>(view_->rows())) return false;
  const columnar::Schema& schema = view_->schema();
  view_->row_table().scan_all([&](std::string_view, std::string_view row) {
    const std::vector<columnar::Value> values = columnar::read_row(row, schema).value();
    const auto number = [&](streams::HiddenColumn column) {
      return std::get<int64_t>(values[hidden_column(schema, column)].datum);
    };
    live.partitions.at(static_cast<size_t>(number(streams::HiddenColumn::kPartition)))
        .rows.push_back(number(streams::HiddenColumn::kOffset));
    return true;
  });
  for (LiveOffsets::Partition& partition : live.partitions) std::ranges::sort(partition.rows);
  stored_ = std::move(live);
  return true;
}

Task<void> CacheJob::store_live_offsets(CacheJob* self) {
  runtime::Environment& env = self->context_.env;
  while (!self->is_stopped()) {
    (void)co_await runtime::sleep_until(env.executor, env.executor.now() + kLiveOffsetsInterval, self->stop_.token());
    if (!self->update_live_offsets()) continue;
    const Result<void> stored = co_await write_live_offsets(&self->context_, self->live_offsets_path_, &self->stored_);
    if (!stored)
      env.log.info("cannot store the offsets of the rows of \"{}\": {}", self->view_->name(), stored.error().describe());
  }
  if (self->result_.may_have_deleted_row) (void)co_await env.disk.remove(self->live_offsets_path_);
}

void CacheJob::on_job_published() {
  result_.is_complete = true;
  status_ = job_->status();
  status_.issues = job_->dataflow_status(view_->name()).issues;
  if (result_.may_have_deleted_row) stop();  // the next cache reads all records
  for (const streams::RowIssue& issue : status_.issues) {
    if (issue.kind == streams::RowIssue::Kind::kSkipped || issue.kind == streams::RowIssue::Kind::kDoubt) continue;
    has_failed_ = issue.kind != streams::RowIssue::Kind::kInputGap || !loaded_tombstones_;
    stop();
  }
  if (!checkpoint_topic_.empty()) {
    const streams::CutPtr cut = job_->input_progress(view_->name()).cuts[checkpoint_topic_];
    cut_ = cut != nullptr ? cut->number : -1;
    transaction_ = cut != nullptr && cut->markers ? cut->markers->value() : cut_;
  }
  changes_.notify_all();
}

bool CacheJob::is_outdated() const {
  if (!loaded_tombstones_) return false;
  return status_.tombstones > *loaded_tombstones_ + view_->rows() + kCachedTombstonesMax ||
         (status_.bad_records > 0 && context_.env.executor.now() > started_at_ + kCachedBadRecordsAgeMax);
}

bool CacheJob::has_input_warnings() const {
  return !checkpoint_topic_.empty() && !job_->dataflow_status(view_->name()).input_warnings.empty();
}

bool CacheJob::has_read(const StableRange& range) const {
  streams::EndOffsets next = range.starts;
  for (const streams::Position& position : status_.frontier.positions) {
    const auto index = static_cast<size_t>(position.partition.value());
    if (position.topic != range.topic->id) return false;
    if (index < next.size()) next[index] = position.next;
  }
  return std::ranges::equal(next, range.ends, std::ranges::greater_equal());
}

TableState CacheJob::state(const StableRange& range) const {
  TableState state{range.topic, range.ends, view_->pin(), status_.bad_records};
  for (const streams::Position& position : status_.frontier.positions) {
    const auto index = static_cast<size_t>(position.partition.value());
    if (position.topic == range.topic->id && index < state.ends.size())
      state.ends[index] = std::max(state.ends[index], position.next);
  }
  return state;
}

Task<Result<void>> CacheJob::wait_for_epoch(Deadline deadline, runtime::StopToken stop) {
  co_return co_await changes_.wait(context_.env.executor, deadline, stop);
}

Task<std::optional<int64_t>> CacheJob::last_cut(runtime::StopToken stop) {
  if (cuts_ == nullptr) cuts_ = readers_.cut_reader(checkpoint_topic_);
  cuts_->unsubscribe(changes_);
  const uint64_t subscription = cuts_->subscribe(changes_, {table_});
  const Deadline deadline = Deadline::at(context_.env.executor.now() + kCacheStallMax);
  while (!cuts_->is_current(subscription)) {
    const Result<void> woken = co_await wait_for_epoch(deadline, stop);
    if (!woken || is_stopped()) co_return std::nullopt;
  }
  co_return cuts_->last() != nullptr ? std::optional(cuts_->last()->number) : std::nullopt;
}

Task<bool> CacheJob::catch_up(StableRange range, runtime::StopToken stop) {
  runtime::Executor& executor = context_.env.executor;
  std::optional<int64_t> cut;
  if (!checkpoint_topic_.empty() && !is_stopped()) {
    cut = co_await last_cut(stop);
    if (!cut) co_return false;
  }
  uint64_t records = 0;
  MonoTime progress_at = executor.now();
  for (Duration pause = kCachePoll.first; cut ? cut_ < *cut : !has_read(range);) {
    if (is_stopped() || stop.stop_requested() || has_input_warnings()) co_return false;
    const Result<void> woken = co_await wait_for_epoch(Deadline::at(executor.now() + pause), stop);
    if (woken) continue;
    const streams::JobStatus status = job_->status();
    if (std::exchange(records, status.records) != status.records) progress_at = executor.now();
    if (status.failure || executor.now() > progress_at + kCacheStallMax) co_return false;
    job_->wake();  // offsets without records, such as transaction markers, do not start an epoch
    pause = kCachePoll.next(pause);
  }
  if (!loaded_tombstones_) loaded_tombstones_ = status_.tombstones;
  co_return !stop.stop_requested();
}

}  // namespace weir::engine
