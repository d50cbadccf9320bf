#include "weir/engine/job/job_supervisor.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/backoff.h"
#include "weir/engine/catalog/object_identity.h"
#include "weir/engine/catalog/saved_versions.h"
#include "weir/streams/job/durable_epoch_tracker.h"
#include "weir/streams/source/error_policy.h"
#include "weir/streams/step_limit.h"

namespace weir::engine {
namespace {

constexpr Duration kStoreRetry = 5s;
constexpr Backoff kResumeBackoff{.first = 5s, .max = 600s};

// A bad record affects only the sources that stop at it.
bool reads_failed_topic(const DataflowDefinition& dataflow, const streams::JobStatus& status) {
  return std::ranges::any_of(dataflow.sources, [&](const streams::SourceDefinition& source) {
    return source.topic == status.failed_topic && (status.failure->code() != ErrorCode::kInvalidRecord ||
                                                   streams::has_error_action(source, streams::ErrorPolicy::Action::kStop));
  });
}

// Whether `name` is the dataflow itself, or the job's copy of a view that the dataflow subscribes to.
bool uses_memory_of(const DataflowDefinition& dataflow, const JobSpec& job, std::string_view name) {
  const auto has = [&](const std::vector<streams::ViewLayout>& views) {
    return std::ranges::find(views, name, &streams::ViewLayout::name) != views.end();
  };
  return dataflow.name == name || (has(job.inputs) && has(dataflow.views));
}

}  // namespace

void JobSupervisor::Postponement::extend(MonoTime now) {
  delay = kResumeBackoff.next(delay);
  next = now + delay;
}

Task<void> JobSupervisor::check() {
  if (context_.env.executor.now() < retry_at_) co_return;
  if (std::optional<Objects> next = next_objects()) {
    const Result<void> stored = co_await deployment_->commit(std::move(*next));
    if (!stored) handled_failures_.clear();
    if (!stored && stored.error().code() != ErrorCode::kConcurrentTransactions) {
      context_.env.log.error("cannot store a change of the SQL jobs; will retry: {}", stored.error().describe());
      retry_at_ = context_.env.executor.now() + kStoreRetry;
    }
  }
  if (!jobs_.has_failed_job()) co_return;
  const auto rolled_back =
      std::ranges::find_if(jobs_.jobs(), [](const auto& one) { return one.second->needs_reopen() && one.second->has_failed(); });
  if (rolled_back != jobs_.jobs().end()) co_await deployment_->restart(rolled_back->first);
  if (const std::optional<uint64_t> id = job_to_reopen()) co_await deployment_->restart(*id);
}

std::optional<uint64_t> JobSupervisor::job_to_reopen() {
  const auto lacks_space = [&](uint64_t id) {
    const auto job = jobs_.jobs().find(id);
    if (job == jobs_.jobs().end() || job->second->is_open()) return false;
    const std::optional<Error> failure = job->second->status().failure;
    return failure && failure->code() == ErrorCode::kNoSpace;
  };
  std::erase_if(reopenings_, [&](const auto& one) { return !lacks_space(one.first); });
  const MonoTime now = context_.env.executor.now();
  for (const auto& [id, job] : jobs_.jobs()) {
    if (!lacks_space(id)) continue;
    const auto [backoff, is_new] = reopenings_.try_emplace(id);
    if (!is_new && now < backoff->second.next) continue;
    backoff->second.extend(now);
    if (!is_new) return id;
  }
  return std::nullopt;
}

std::optional<Objects> JobSupervisor::next_objects() {
  std::optional<Objects> next;
  const auto changed = [&]() -> Objects& { return next ? *next : next.emplace(store_.objects()); };
  std::erase_if(caught_up_epochs_, [&](const auto& one) { return !jobs_.jobs().contains(one.first); });
  std::erase_if(handled_failures_, [&](uint64_t id) { return !jobs_.jobs().contains(id) || !jobs_.jobs().at(id)->has_failed(); });
  for (const auto& [id, job] : jobs_.jobs()) {
    if (!jobs_.has_failed_job()) break;
    if (job->is_open() && job->has_failed() && !job->needs_reopen() && handled_failures_.insert(id).second)
      isolate_failure(id, *job, changed());
  }
  for (const ObjectEntry& entry : store_.objects().file.objects) {
    if (!entry.previous && !entry.pause && !entry.earlier_readers && !entry.was_unauthorized) continue;
    if (!jobs_.jobs().contains(entry.job)) continue;  // another node supervises it
    if (entry.earlier_readers && !serves_replaced_rows(store_.objects(), entry.name))
      changed().entry(entry.name)->earlier_readers.reset();
    if (entry.previous && has_other_earlier_readers(entry, entry.owner) && is_replacement_stuck(entry))
      close_previous_definition(changed(), entry.name);
    if (entry.was_unauthorized && has_stored_backlog(entry)) changed().entry(entry.name)->was_unauthorized = false;
    if (entry.previous && is_replacement_ready(entry.job)) changed().entry(entry.name)->previous.reset();
    if (can_resume(entry)) {
      context_.env.log.info("{} \"{}\" resumed: {}", name_of(entry.kind), entry.name,
                            is_waiting_for_budget(entry) ? "enough memory is available" : "its state may spill to disk");
      changed().entry(entry.name)->pause.reset();
    } else if (is_waiting_for_budget(entry) && fits_without_saved_versions(entry)) {
      pause_saved_versions(changed());
    } else if (is_waiting_for_budget(entry) && resumptions_.try_emplace(entry.name).second) {
      // It stopped before this start, possibly at another limit.
      changed().entry(entry.name)->pause->reason =
          fmt::format("it needs at least {}, more than is available in weir.sql.memory.budget. Raise it, or drop other objects",
                      streams::memory_text(entry.pause->bytes));
    }
  }
  const Objects& objects = store_.objects();
  const auto waits_here = [&](const ObjectEntry& entry) {
    return is_waiting_for_budget(entry) && jobs_.jobs().contains(entry.job);
  };
  for (size_t i = 0; i < objects.file.saved.size(); ++i) {
    const ObjectEntry& saved = objects.file.saved[i];
    // Current objects get free memory first. One that needs more than the whole budget does not wait for it.
    const auto goes_first = [&](const ObjectEntry& entry) {
      return waits_here(entry) && entry.pause->bytes < context_.options.budget_bytes;
    };
    if (jobs_.jobs().contains(saved.job) && can_resume(saved) && std::ranges::none_of(objects.file.objects, goes_first))
      changed().file.saved[i].pause.reset();
  }
  const int64_t now_us = context_.env.clock.wall_ms() * 1000;
  const auto is_due = [&](const ObjectEntry& saved) {
    return now_us - saved.frozen->since_us >= kSavedVersionUs && jobs_.jobs().contains(saved.job);
  };
  if (std::ranges::any_of(objects.file.saved, is_due) && retained_versions(objects, now_us).size() < objects.file.saved.size())
    expire_saved_versions(changed(), now_us);
  if (next && next->file.objects == objects.file.objects && next->file.saved == objects.file.saved) return std::nullopt;
  // A job that is reopened may fail again before the next check.
  if (next) handled_failures_.clear();
  return next;
}

void JobSupervisor::isolate_failure(uint64_t id, const RunningJob& job, Objects& next) {
  const streams::JobStatus status = job.status();
  if (status.over_limit) return pause_for_memory(id, job, *status.over_limit, next);
  const uint64_t jobs_before = next.file.next_job;
  if (!status.failed_topic.empty())
    isolate_dataflows(
        next, [&](uint64_t of, const DataflowDefinition& dataflow) { return of == id && reads_failed_topic(dataflow, status); });
  if (next.file.next_job != jobs_before) return;
  for (const DataflowDefinition& dataflow : job.spec().dataflows)
    context_.env.log.error("\"{}\" has stopped: {}", dataflow.name, status.failure->describe());
}

void JobSupervisor::pause_for_memory(uint64_t id, const RunningJob& job, const streams::OverLimit& over, Objects& next) {
  if (over.is_budget_limit) pause_saved_versions(next);
  for (const DataflowDefinition& dataflow : job.spec().dataflows) {
    ObjectEntry* entry = next.version_in_job(dataflow.name, id);
    if (entry == nullptr) entry = next.entry(dataflow.name);
    if (entry == nullptr || entry->has_dropped_input() || !uses_memory_of(dataflow, job.spec(), over.dataflow)) continue;
    if (entry->job != id) {  // a previous version: its replacement serves from now on
      entry->previous.reset();
      continue;
    }
    const std::string_view subject = dataflow.name == over.dataflow ? "" : "the copy of a view that it reads is too large: ";
    entry->pause = Pause{Pause::Cause::kMemory, fmt::format("{}{}", subject, over.reason), over.bytes};
    if (entry->kind == sql::ObjectKind::kAlert && !dataflow.sources.empty())
      entry->pause->reason +=
          ". If it was created together with a view that it reads, run ALTER ALERT ... REBUILD to use that view";
    context_.env.log.error("{} \"{}\" has stopped: {}", name_of(entry->kind), entry->name, entry->pause->reason);
    resumptions_[entry->name].extend(context_.env.executor.now());
  }
}

void JobSupervisor::pause_saved_versions(Objects& next) {
  const std::set<const ObjectEntry*> needed = needed_versions(next, waiting_outputs(next));
  for (ObjectEntry& saved : next.file.saved) {
    const RunningJob* const job = jobs_.find(saved.job);
    if (job == nullptr || saved.pause || needed.contains(&saved)) continue;
    saved.pause = Pause{Pause::Cause::kMemory, "other objects needed its share of weir.sql.memory.budget",
                        job->status(saved.name).state_bytes};
    context_.env.log.warning("a saved version of \"{}\" is paused: {}", saved.name, saved.pause->reason);
    resumptions_[saved.name].extend(context_.env.executor.now());
  }
}

bool JobSupervisor::is_waiting_for_budget(const ObjectEntry& entry) const {
  const uint64_t own_limit = context_.options.memory_max;
  return entry.pause && entry.pause->cause == Pause::Cause::kMemory && entry.pause->bytes != streams::kStepLimitBytes &&
         (own_limit == 0 || entry.pause->bytes < own_limit);
}

bool JobSupervisor::can_resume(const ObjectEntry& entry) const {
  if (!is_waiting_for_budget(entry)) {
    // weir.sql.spill.max may have been raised, so an object that stopped at its own limit is tried once after each start.
    const bool exceeded_own_limit = entry.pause && entry.pause->cause == Pause::Cause::kMemory;
    return exceeded_own_limit && context_.options.spill_max > 0 && !resumptions_.contains(entry.name);
  }
  const auto backoff = resumptions_.find(entry.name);
  if (backoff != resumptions_.end() && context_.env.executor.now() < backoff->second.next) return false;
  return bytes_to_resume(entry) <= context_.budget.available();
}

bool JobSupervisor::fits_without_saved_versions(const ObjectEntry& entry) const {
  const Objects& objects = store_.objects();
  const std::set<const ObjectEntry*> needed = needed_versions(objects, waiting_outputs(objects));
  uint64_t freed = 0;
  for (const ObjectEntry& saved : objects.file.saved) {
    const RunningJob* const job = jobs_.find(saved.job);
    if (job != nullptr && !saved.pause && !needed.contains(&saved)) freed += job->status(saved.name).state_bytes;
  }
  const uint64_t wanted = bytes_to_resume(entry);
  return wanted > context_.budget.available() && wanted - context_.budget.available() <= freed;
}

uint64_t JobSupervisor::bytes_to_resume(const ObjectEntry& entry) const {
  // Require a margin, or the object would stop again at once.
  const uint64_t wanted = entry.pause->bytes + entry.pause->bytes / 4;
  const streams::JobStatus status =
      entry.is_saved() ? jobs_.find(entry.job)->status(entry.name) : deployment_->status(entry.name);
  const uint64_t held = status.state_bytes;  // already counted in the budget
  return wanted - std::min(wanted, held);
}

bool JobSupervisor::is_replacement_stuck(const ObjectEntry& entry) const {
  const RunningJob& job = *jobs_.find(entry.job);
  return entry.pause || job.stop_reason(entry.name) || (job.is_open() && job.status(entry.name).failure);
}

// Whether the object runs again, and would not read its backlog a second time after a crash.
bool JobSupervisor::has_stored_backlog(const ObjectEntry& entry) {
  const RunningJob& job = *jobs_.find(entry.job);
  if (store_.unauthorized().contains(entry.name) || !job.is_open() || job.is_paused() || !job.has_caught_up(entry.name)) {
    backlog_epochs_.erase(entry.name);
    return false;
  }
  const uint64_t epoch = backlog_epochs_.try_emplace(entry.name, job.status().frontier.epoch).first->second;
  streams::DurableEpochTracker& tracker = *job.job().durable_epoch_tracker();
  tracker.request(epoch);
  return tracker.durable_epoch() >= epoch && backlog_epochs_.erase(entry.name) > 0;
}

// The views of one job replace their previous versions together, so that they are consistent at every read.
// The backfill must be durable first: after a crash, its records might be gone.
bool JobSupervisor::is_replacement_ready(uint64_t id) {
  const RunningJob* const job = jobs_.find(id);
  if (job == nullptr) return false;
  uint64_t changed_epoch = 0;
  for (const ObjectEntry& entry : store_.objects().file.objects) {
    if (entry.job != id || !entry.previous) continue;
    if (!job->has_caught_up(entry.name)) return false;
    changed_epoch = std::max(changed_epoch, job->view(entry.name)->changed_epoch());
  }
  // A job that was reopened may be at an earlier epoch.
  const uint64_t epoch = std::min(changed_epoch, caught_up_epochs_.try_emplace(id, changed_epoch).first->second);
  streams::DurableEpochTracker& tracker = *job->job().durable_epoch_tracker();
  tracker.request(epoch);
  return tracker.durable_epoch() >= epoch;
}

}  // namespace weir::engine
