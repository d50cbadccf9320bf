// Makes the change() and finish_epoch() calls of a job, on its shard or on a worker thread.
//
// A worker runs one slice: consecutive calls that Dataflow::worker_calls() allows, for about kWorkerSliceTime. The job's
// coroutine is suspended meanwhile, so the slice owns the queue of calls and the operators. Everything else that runs on the
// shard sees `status_snapshot_` instead of the dataflows. Memory accounts are touched only on the shard.
#include <algorithm>
#include <ranges>
#include <utility>

#include <fmt/core.h>

#include "weir/base/activity.h"
#include "weir/base/memory_charge.h"
#include "weir/base/work_scope.h"
#include "weir/columnar/value_limit.h"
#include "weir/runtime/worker_pool.h"
#include "weir/streams/graph.h"
#include "weir/streams/job/job_dataflows.h"
#include "weir/streams/job/unreadable_keys.h"
#include "weir/streams/state/spill.h"
#include "weir/streams/step_limit.h"
#include "weir/streams/worker_slice.h"

namespace weir::streams {

namespace {

// A handoff costs two thread wakeups, so less work than this stays on the shard.
constexpr Duration kHandoffWorkMin = 1ms;
constexpr Duration kSnapshotStatisticsAgeMax = 200ms;
// Below the time after which the process is aborted, so that only the dataflow stops.
constexpr Duration kJobStepTimeMax = 20s;

// Without a clock, there is no limit. Throws StepLimitExceeded.
void run_with_time_limit(const runtime::WorkerPool* clock, MonoTime checked, FunctionRef<void()> step) {
  constexpr Duration kIntervalMax = 5s;  // the process may have been suspended
  Duration spent = {};
  const auto has_time = [&](uint64_t) {
    if (clock == nullptr) return true;
    const MonoTime now = clock->precise_now();
    spent += std::min(now - std::exchange(checked, now), Duration(kIntervalMax));
    return spent < kJobStepTimeMax;
  };
  const WorkScope work(has_time);
  step();
  if (work.is_interrupted())
    throw StepLimitExceeded(
        fmt::format("its expressions take more than {} s to compute for one batch of rows", kJobStepTimeMax / 1s));
}

// Whether the time of its recent calls says nothing about the next one, so that it must never compute on the shard.
bool needs_worker(Dataflow& dataflow) {
  return dataflow.worker_calls() == WorkerCalls::kAlways || (dataflow.graph() != nullptr && dataflow.graph()->may_compute_long());
}

bool has_deferred_call(Dataflow& dataflow) { return dataflow.graph() != nullptr && dataflow.graph()->has_deferred_call(); }

}  // namespace

Task<void> JobDataflows::change(size_t source, SourceRows* from, const SourceBatch* batch) {
  for (const Reader& reader : source_readers_[source]) {
    if (members_[reader.dataflow].stopped) continue;
    RowIssue skipped;
    Batch rows = from->rows_for(*batch, reader.columns, skipped);
    progress_->issues(reader.dataflow).add_skipped(skipped);
    if (batch->doubt) progress_->issues(reader.dataflow).set_doubt(from->definition(), *batch->doubt, reader.columns);
    if (!reader.takes_dead_letters && !from->definition().key.empty()) {
      track_unreadable_keys(from->definition(), batch->rows, from->skipped_rows(*batch, reader.columns),
                            progress_->issues(reader.dataflow).table());
    }
    if (reader.takes_dead_letters) rows = batch->dead_letters;
    if (rows.rows == 0) continue;
    const bool is_copy = rows.rows != batch->rows.rows;
    calls_.push_back({reader.dataflow, reader.input, &source_rows_.emplace_back(std::move(rows))});
    if (is_copy) co_await run_calls();
  }
}

Task<void> JobDataflows::finish_epoch(const Frontier* at) {
  finishing_ = *at;
  for (size_t dataflow = 0; dataflow < members_.size(); ++dataflow) {
    Member& member = members_[dataflow];
    if (member.stopped) continue;
    progress_->prepare(dataflow, member.watermarks);
    calls_.push_back({dataflow, 0, nullptr});
    // The watermark of a view in another job is known only once its copy has finished.
    if (member.dataflow->kind() == DataflowKind::kViewCopy) co_await run_calls();
  }
  co_await run_calls();
}

Task<void> JobDataflows::run_calls() {
  size_t inline_calls = 0;
  while (!calls_.empty() && !is_abandoned()) {
    const Member& member = members_[calls_.front().dataflow];
    if (runtime::WaitQueue* const room = calls_.front().rows != nullptr ? member.dataflow->backpressure() : nullptr) {
      co_await time_slice_.wait(room);
      continue;
    }
    if (inline_calls == 0 || needs_worker(*member.dataflow)) inline_calls = count_inline_calls();
    if (inline_calls == 0) {
      co_await run_slice_on_worker();
      time_slice_.restart();
      if (must_spill_within_epoch()) co_await spill_within_epoch();
      check_grace_period();
      continue;
    }
    Duration took = {};
    member.memory->step([&] { took = make_step(); });
    inline_calls = took >= kHandoffWorkMin ? 0 : inline_calls - 1;
    // A step of one input of the job changes the others too, and any dataflow can relieve the budget.
    const bool concerns_others = member.dataflow->kind() == DataflowKind::kViewCopy || member.memory->is_budget_short();
    if (concerns_others ? must_spill_within_epoch() : member.memory->must_spill_within_epoch()) co_await spill_within_epoch();
    if (!time_slice_.is_expired()) continue;
    co_await time_slice_.yield_turn();
    check_grace_period();
  }
  calls_.clear();
  source_rows_.clear();
  early_changes_.clear();
}

bool JobDataflows::can_run_on_worker(const Call& call) const {
  if (has_deferred_call(*members_[call.dataflow].dataflow)) return true;
  const WorkerCalls allowed = members_[call.dataflow].dataflow->worker_calls();
  return allowed >= WorkerCalls::kChangeAndFinish || (allowed == WorkerCalls::kChange && call.rows != nullptr);
}

size_t JobDataflows::count_inline_calls() const {
  if (workers_ == nullptr) return SIZE_MAX;
  Duration expected = {};
  size_t count = 0;
  for (; count < calls_.size() && can_run_on_worker(calls_[count]); ++count) {
    const Member& member = members_[calls_[count].dataflow];
    expected += calls_[count].rows != nullptr ? member.change_time : member.finish_time;
    if (expected >= kHandoffWorkMin || needs_worker(*member.dataflow)) return 0;
  }
  return std::max<size_t>(count, 1);
}

Duration JobDataflows::make_step() {
  const Call call = calls_.front();
  Member& member = members_[call.dataflow];
  const MonoTime began = workers_ != nullptr ? workers_->precise_now() : MonoTime();
  Graph* const graph = member.dataflow->graph();
  if (graph != nullptr) graph->defer_calls(workers_ != nullptr && !is_on_worker_ && graph->may_compute_long());
  const bool is_deferred = graph != nullptr && graph->has_deferred_call();
  Step step = Step::kMoreOutput;
  run_with_time_limit(workers_, began, [&] {
    if (is_deferred) {
      graph->step_deferred_call();
    } else if (call.rows != nullptr) {
      step = member.dataflow->change(call.input, *call.rows);
    } else {
      finishing_.watermark = member.watermarks.watermark;
      finishing_.inputs = member.watermarks.inputs;
      step = member.dataflow->finish_epoch(finishing_);
    }
  });
  const Duration took = workers_ != nullptr ? workers_->precise_now() - began : Duration();
  call_time_ += took;
  Duration& recent = call.rows != nullptr ? member.change_time : member.finish_time;
  recent = std::max(call_time_, step == Step::kDone ? recent - recent / 4 : recent);
  if (step == Step::kMoreOutput) {
    const Duration so_far = call_time_;
    if (call.rows == nullptr && !is_deferred) pass_early_changes(member);
    return so_far;
  }
  calls_.pop_front();
  if (call.rows == nullptr && !member.readers.empty()) pass_changes(member, member.dataflow->changes());
  return std::exchange(call_time_, {});
}

void JobDataflows::pass_changes(const Member& member, const std::vector<Batch>& changes) {
  for (const Batch& rows : std::views::reverse(changes)) {
    for (const Reader& reader : std::views::reverse(member.readers)) {
      if (!members_[reader.dataflow].stopped) calls_.push_front({reader.dataflow, reader.input, &rows});
    }
  }
}

// The first input of a job reads the views of all inputs.
void JobDataflows::pass_early_changes(const Member& member) {
  early_changes_.clear();
  const bool is_input = member.dataflow->kind() == DataflowKind::kViewCopy;
  for (const Member& other : is_input ? std::span<const Member>(members_) : std::span(&member, 1)) {
    if (is_input && other.dataflow->kind() != DataflowKind::kViewCopy) continue;
    std::vector<Batch> changes = other.dataflow->take_early_changes();
    if (changes.empty()) continue;
    pass_changes(other, early_changes_.emplace_back(std::move(changes)));
    if (&other != &member) other.memory->update();
    call_time_ = {};
  }
}

bool JobDataflows::has_memory_headroom() const {
  if (limits_.budget != nullptr && limits_.budget->available() < kSliceHeadroomBytes) return false;
  return std::ranges::all_of(members_, [this](const Member& member) {
    return member.memory->account().bytes() + kSliceHeadroomBytes <= limits_.effective();
  });
}

void JobDataflows::begin_work_on_workers() {
  status_snapshot_.bytes = bytes();
  status_snapshot_.spilled_bytes = spilled_bytes();
  status_snapshot_.late_rows = late_rows();
  if (env_.executor.now() >= status_snapshot_.statistics_due) {
    status_snapshot_.statistics.clear();
    for (const Member& member : members_) status_snapshot_.statistics.push_back(member.dataflow->statistics());
    status_snapshot_.statistics_due = env_.executor.now() + kSnapshotStatisticsAgeMax;
  }
  is_on_worker_ = true;
}

void JobDataflows::end_work_on_workers() {
  is_on_worker_ = false;
  if (deferred_overrun_) on_overrun(*deferred_overrun_);
}

Task<void> JobDataflows::run_slice_on_worker() {
  Slice slice{.has_headroom = has_memory_headroom(), .value_limit_bytes = limits_.effective()};
  const auto work = [this, &slice] { run_slice(slice); };
  begin_work_on_workers();
  co_await workers_->run(work);
  end_work_on_workers();
  members_[slice.last_dataflow].memory->check(slice.last_result);
  for (Member& member : members_) {
    if (std::exchange(member.has_run, false)) member.memory->update();
  }
}

Result<void> JobDataflows::run_limited_step(FunctionRef<void()> step) const {
  const MonoTime began = workers_ != nullptr ? workers_->precise_now() : MonoTime();
  return catch_spill_failure([&] { run_with_time_limit(workers_, began, step); });
}

void JobDataflows::run_slice(Slice& slice) {
  const MonoTime until = workers_->precise_now() + kWorkerSliceTime;
  const columnar::ValueLimitScope values(slice.value_limit_bytes);
  for (bool continues = true; continues;) {
    slice.last_dataflow = calls_.front().dataflow;
    Member& member = members_[slice.last_dataflow];
    member.has_run = true;
    WorkerMemoryLimit limit(member.memory->account(), slice.has_headroom ? kWorkerChargeBytes : 0);
    const ActivityScope activity(Activity::Kind::kObject, member.dataflow->name());
    const ChargeScope charges(limit);
    slice.last_result = catch_spill_failure([this] { make_step(); });
    continues = slice.last_result && slice.has_headroom && !is_memory_denied() && !calls_.empty() &&
                can_run_on_worker(calls_.front()) && workers_->precise_now() < until;
  }
}

}  // namespace weir::streams
