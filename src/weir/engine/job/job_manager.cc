#include "weir/engine/job/job_manager.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "weir/engine/catalog/rename_plan.h"
#include "weir/engine/failover/failover.h"
#include "weir/engine/failover/job_reports.h"
#include "weir/engine/job/resume_statements.h"
#include "weir/engine/system/system_views.h"
#include "weir/streams/encode/row_encoder.h"
#include "weir/streams/record_format.h"
#include "weir/streams/sink/connector_sink_definition.h"
#include "weir/streams/source/error_policy.h"
#include "weir/streams/source/topic_readers.h"
#include "weir/streams/state/copy_log.h"
#include "weir/streams/state/spill.h"

namespace weir::engine {
namespace {

std::string registration_text_of(const DataflowDefinition& dataflow) {
  const auto* const sink = std::get_if<streams::SinkDefinition>(&dataflow.definition);
  return sink == nullptr || sink->encoder == nullptr ? "" : sink->encoder->registration_text();
}

// The options of a source that are not part of its signature.
std::string stateless_options_text(const streams::SourceDefinition& source) {
  const streams::RegistryLocation registry = source.format != nullptr ? source.format->registry : streams::RegistryLocation();
  return fmt::format("{}\n{}\n{}{}", registry.user, registry.password, registry.ca_file, streams::error_policy_text(source));
}

// Two definitions of one name in one job have the same state, but an alert's notifications, a sink's subjects and options, and
// the error policies and registry logins of the sources may differ.
bool is_same_text(const DataflowDefinition& a, const DataflowDefinition& b) {
  if (a.name != b.name || a.is_alert() != b.is_alert() || registration_text_of(a) != registration_text_of(b)) return false;
  if (!std::ranges::equal(a.sources, b.sources, {}, stateless_options_text, stateless_options_text)) return false;
  if (a.connector() != nullptr && b.connector() != nullptr) return a.connector()->has_same_options(*b.connector());
  return !a.is_alert() || std::get<alert::Definition>(a.definition).text == std::get<alert::Definition>(b.definition).text;
}

// Whether the job builds a view that is to replace another.
bool builds_replacement(const Objects& objects, uint64_t id) {
  return std::ranges::any_of(objects.file.objects, [&](const ObjectEntry& entry) { return entry.job == id && entry.previous; });
}

// Whether the job has a dataflow that relies on the history of another version of `view` than the one that serves. The previous
// version of a dataflow may have been planned with the previous version of the view.
bool needs_other_version(const Objects& objects, uint64_t id, const JobSpec& job, const ObjectEntry& view) {
  if (view.since_us == 0 && !view.previous) return false;  // it was never rebuilt
  return std::ranges::any_of(job.dataflows, [&](const DataflowDefinition& dataflow) {
    const ObjectEntry* const entry = objects.entry(dataflow.name);
    const bool is_previous = entry == nullptr || entry->job != id;
    return is_previous != view.previous.has_value() && relies_on_history(*dataflow.plan(), view.name);
  });
}

// The owner's status of an object, for the rows that `follower` has. It may be null.
streams::JobStatus with_local_frontier(const ObjectReport& remote, const RunningJob* follower) {
  streams::JobStatus status = remote.status;
  if (follower == nullptr || !follower->is_open()) return status;
  status.frontier = follower->status(remote.name).frontier;
  if (status.frontier.epoch >= remote.changed_epoch) {
    // Epochs that change nothing are not stored.
    status.frontier.watermark = std::max(status.frontier.watermark, remote.status.frontier.watermark);
    status.frontier.now = std::max(status.frontier.now, remote.status.frontier.now);
  }
  status.is_catching_up = status.is_catching_up || status.frontier.epoch < remote.caught_up_epoch;
  return status;
}

}  // namespace

bool has_same_dataflows(const JobSpec& a, const JobSpec& b) {
  return std::ranges::is_permutation(a.dataflows, b.dataflows, is_same_text);
}

bool can_keep_running(const RunningJob& job, const JobSpec& wanted) {
  if (!has_same_dataflows(job.spec(), wanted)) return false;
  if (job.is_paused()) return !wanted.paused.empty();
  const auto is_new = [&](const auto& one) {
    const auto known = job.spec().resumes.find(one.first);
    return known == job.spec().resumes.end() || known->second.id != one.second.id;
  };
  if (wanted.paused.empty() && std::ranges::any_of(wanted.resumes, is_new)) return false;
  // A failed job may show rows that were never stored.
  return !job.is_stopped() && (wanted.paused.empty() || !job.has_failed());
}

JobManager::JobManager(EngineContext& context, ObjectStore& store)
    : context_(context),
      store_(store),
      dispatcher_(context.env, context.options.sender),
      readers_(std::make_unique<streams::TopicReaders>(context.env, context.cluster, context.workers.get(),
                                                       streams::MemoryLimits{context.options.memory_max, &context.budget},
                                                       context.schemas)) {
  context.system_views->set_on_ready([this] { connect_inputs(); });
}

// Jobs remain only after a simulated crash. They are destroyed in any order.
JobManager::~JobManager() {
  for (const auto& [id, job] : jobs_) job->unsubscribe_all();
}

std::string JobManager::job_dir(uint64_t id) const { return fmt::format("{}/job-{}", context_.options.dir, id); }

const RunningJob* JobManager::serving(std::string_view name) const {
  const ObjectEntry* const entry = store_.objects().entry(name);
  if (entry == nullptr) return nullptr;
  if (const auto found = jobs_.find(entry->serving_job()); found != jobs_.end()) return found->second.get();
  const JobReplica* const replica = context_.failover->scheduler().replica(entry->serving_job());
  return replica == nullptr ? nullptr : replica->job();
}

bool JobManager::is_shared() const { return context_.failover->is_active(); }

streams::JobStatus JobManager::status(std::string_view name) const {
  const Objects& objects = store_.objects();
  const RunningJob* const job = serving(name);
  streams::JobStatus status = job == nullptr ? streams::JobStatus() : job->status(name);
  if (const ObjectReport* const remote = reports().remote_object(name)) status = with_local_frontier(*remote, job);
  if (const auto invalid = objects.invalid.find(name); invalid != objects.invalid.end()) status.failure = invalid->second;
  const ObjectEntry* const entry = objects.entry(name);
  if (entry != nullptr && !entry->previous) add_resume_hint(objects, *entry, status);
  // The job is being reopened.
  if (!status.failure && job == nullptr && entry != nullptr && entry->pause)
    status.failure = Error(ErrorCode::kUnavailable, entry->pause->reason);
  if (status.failure || entry == nullptr || !entry->previous) return status;
  std::optional<Error> reason;
  if (const auto successor = jobs_.find(entry->job); successor != jobs_.end()) reason = successor->second->stop_reason(name);
  if (const ObjectReport* const remote = reports().remote_object(entry->job, name); remote != nullptr && remote->is_stopped)
    reason = remote->status.failure;
  if (reason) status.failure = reason->within("serving rows of the previous definition, because the new definition has stopped");
  return status;
}

std::unique_ptr<RunningJob> JobManager::make_job(JobStorage storage, JobSpec spec) {
  return std::make_unique<RunningJob>(context_, dispatcher_, readers_.get(), std::move(storage), std::move(spec),
                                      [this] { connect_inputs(); });
}

std::map<uint64_t, JobSpec> JobManager::desired_jobs() const {
  std::map<uint64_t, JobSpec> wanted = jobs_of(store_.objects());
  for (auto& [id, spec] : wanted) {
    const auto first = std::ranges::find_if(
        spec.dataflows, [&](const DataflowDefinition& dataflow) { return unauthorized_.contains(dataflow.name); });
    if (first == spec.dataflows.end()) continue;
    for (const DataflowDefinition& dataflow : spec.dataflows)
      spec.paused.emplace(dataflow.name,
                          PauseReason{unauthorized_.at(unauthorized_.contains(dataflow.name) ? dataflow.name : first->name)});
  }
  return wanted;
}

Task<Result<void>> JobManager::start_stored(Unauthorized unauthorized) {
  WEIR_CO_CHECK(co_await remove_unused_directories());
  for (const auto& [name, error] : store_.objects().invalid) context_.env.log.error("cannot load {}", error.message());
  // Objects may have been paused, or become invalid, since their jobs were stored.
  Objects next = store_.objects();
  unauthorized_ = std::move(unauthorized);
  isolate_dataflows(next, [&](uint64_t, const DataflowDefinition& dataflow) { return unauthorized_.contains(dataflow.name); });
  normalize_jobs(next);
  if (next.file.next_job == store_.objects().file.next_job) {
    co_await reconcile();
  } else if (const Result<void> stored = co_await commit(std::move(next)); !stored) {
    context_.env.log.error("cannot separate stopped objects from their jobs: {}", stored.error().describe());
  }
  co_return Result<void>();
}

Task<Result<void>> JobManager::remove_unused_directories() {
  std::set<std::string> used;
  for (const ObjectEntry& entry : store_.objects().file.objects) used.insert({job_dir(entry.job), job_dir(entry.serving_job())});
  WEIR_CO_TRY(const std::vector<runtime::DirEntry> entries, co_await context_.env.disk.list(context_.options.dir));
  for (const runtime::DirEntry& entry : entries) {
    const std::string path = context_.options.dir + "/" + entry.name;
    if (entry.is_directory && entry.name.starts_with("job-") && !used.contains(path))
      WEIR_CO_CHECK(co_await context_.env.disk.remove_all(path));
  }
  co_return Result<void>();
}

Task<void> JobManager::stop_all() {
  for (const auto& [id, job] : jobs_) {
    for (const DataflowDefinition& dataflow : job->spec().dataflows) {
      if (const alert::AlertDataflow* const alert = job->alert(dataflow.name)) dispatcher_.drain(*alert);
    }
  }
  for (const auto& [id, job] : jobs_) co_await job->stop();
  jobs_.clear();
  connect_inputs();
}

Task<void> JobManager::close() { co_await readers_->close(); }

Task<void> JobManager::stop_job(uint64_t id) {
  if (const auto found = jobs_.find(id); found != jobs_.end()) co_await found->second->stop();
}

Task<void> JobManager::restart(uint64_t id) {
  if (is_shared()) co_return context_.failover->scheduler().restart(id);
  co_await stop_job(id);
  co_await reconcile();
}

void JobManager::note_unauthorized(Unauthorized unauthorized) {
  for (const auto& [name, reason] : unauthorized) {
    if (!unauthorized_.contains(name)) context_.env.log.warning("{}: {}", name, reason.message());
  }
  unauthorized_ = std::move(unauthorized);
  needs_authorization_split_ = !unauthorized_.empty();
}

Task<Result<void>> JobManager::set_unauthorized(Unauthorized unauthorized) {
  const auto is_same = [](const auto& a, const auto& b) {
    return a.first == b.first && a.second.message() == b.second.message();
  };
  if (!needs_authorization_split_ && std::ranges::equal(unauthorized, unauthorized_, is_same)) co_return Result<void>();
  note_unauthorized(std::move(unauthorized));
  Objects next = store_.objects();
  isolate_dataflows(next, [&](uint64_t, const DataflowDefinition& dataflow) { return unauthorized_.contains(dataflow.name); });
  Result<void> split;
  const bool needs_split = next.file.next_job != store_.objects().file.next_job;
  if (needs_split) split = co_await commit(std::move(next));
  if (!needs_split || (is_shared() && !split)) co_await reconcile();
  // All members attempt the split. The next check repeats it, in case the other change was an unrelated one.
  needs_authorization_split_ = is_shared() && !split;
  co_return split || split.error().code() == ErrorCode::kConcurrentTransactions ? Result<void>() : split;
}

Task<Result<void>> JobManager::commit(Objects next, Names new_dataflows) {
  normalize_jobs(next);
  if (is_shared()) co_return co_await context_.failover->commit(std::move(next), &new_dataflows, nullptr);
  Result<void> done = co_await write_new_jobs(&next, &new_dataflows);
  if (done) {
    // If this fails, the file may still have been replaced, so the new directories stay until the next start.
    done = co_await store_.commit(std::move(next));
  } else {
    (void)co_await remove_unused_directories();
  }
  co_await reconcile();
  co_return done;
}

Task<Result<void>> JobManager::commit_renames(RenamePlan* plan) {
  const Names no_new_dataflows;
  Result<void> done;
  if (!is_shared()) done = co_await write_renamed_jobs(plan);
  if (is_shared()) {
    done = co_await context_.failover->commit(std::move(plan->next), &no_new_dataflows, plan);
  } else if (done) {
    done = co_await store_.commit(std::move(plan->next));
  } else {
    (void)co_await remove_unused_directories();
  }
  if (done) {
    Unauthorized renamed;
    for (const auto& [name, reason] : unauthorized_) renamed.emplace(streams::renamed(name, plan->renames), reason);
    unauthorized_ = std::move(renamed);
  }
  co_await reconcile();
  co_return done;
}

Task<Result<void>> JobManager::write_renamed_jobs(const RenamePlan* plan) {
  for (const auto& [id, job] : plan->jobs) {
    WEIR_CO_CHECK(co_await context_.env.disk.remove_all(job_dir(id)));
    WEIR_CO_CHECK(co_await context_.env.disk.create_directories(job_dir(id)));
    co_await stop_job(job.origin);
    WEIR_CO_CHECK(co_await streams::copy_epoch_log(&context_.env.disk, job_dir(job.origin), job_dir(id), &job.renames));
  }
  co_return Result<void>();
}

Task<Result<void>> JobManager::write_new_jobs(const Objects* next, const Names* new_dataflows) {
  const std::map<uint64_t, uint64_t> origins = split_origins(store_.objects(), *next, *new_dataflows);
  for (auto& [id, spec] : jobs_of(*next)) {
    if (id < store_.objects().file.next_job) continue;
    WEIR_CO_CHECK(co_await context_.env.disk.remove_all(job_dir(id)));
    WEIR_CO_CHECK(co_await context_.env.disk.create_directories(job_dir(id)));
    if (const auto origin = origins.find(id); origin != origins.end()) {
      co_await stop_job(origin->second);
      WEIR_CO_CHECK(co_await streams::copy_epoch_log(&context_.env.disk, job_dir(origin->second), job_dir(id)));
    } else {
      WEIR_CO_CHECK(co_await write_inherited_state(id, std::move(spec)));
    }
  }
  co_return Result<void>();
}

// An alert or a sink that replaces another continues with its pending messages.
Task<Result<void>> JobManager::write_inherited_state(uint64_t id, JobSpec spec) {
  std::vector<std::string> successors;
  for (const DataflowDefinition& dataflow : spec.dataflows) {
    const RunningJob* const old = serving(dataflow.name);
    if (!dataflow.is_view() && old != nullptr && old->view(dataflow.name) == nullptr) successors.push_back(dataflow.name);
  }
  if (successors.empty()) co_return Result<void>();
  spec.paused.clear();
  const std::unique_ptr<RunningJob> job = make_job({job_dir(id)}, std::move(spec));
  WEIR_CO_CHECK(co_await job->open());
  for (const std::string& name : successors) {
    const uint64_t old = store_.objects().entry(name)->job;
    co_await stop_job(old);
    if (jobs_.at(old)->has_abandoned_epoch()) {
      // Its successors take over from its last stored epoch.
      std::unique_ptr<RunningJob> stored = make_job({job_dir(old)}, jobs_.at(old)->spec());
      destroy_job(old);
      WEIR_CO_CHECK(co_await stored->open());
      co_await stored->stop();
      jobs_.emplace(old, std::move(stored));
    }
    WEIR_CO_CHECK(co_await job->inherit_keys(name, jobs_.at(old).get()));
    WEIR_CO_CHECK(streams::catch_spill_failure([&] { job->inherit(name, *jobs_.at(old)); }));
  }
  co_return co_await job->store_inherited_state();
}

Task<void> JobManager::reconcile() {
  if (is_shared()) co_return context_.failover->scheduler().update_specs(context_.failover->revision());
  std::map<uint64_t, JobSpec> wanted = desired_jobs();
  std::set<uint64_t> obsolete;
  for (const auto& [id, job] : jobs_) {
    const auto spec = wanted.find(id);
    if (spec == wanted.end() || !can_keep_running(*job, spec->second)) {
      obsolete.insert(id);
      co_await job->stop();
    } else if (!spec->second.paused.empty()) {
      co_await job->pause(spec->second.paused);
    } else {
      job->set_silences(spec->second);
    }
  }
  for (const uint64_t id : obsolete) {
    if (wanted.contains(id)) continue;
    destroy_job(id);
    const Result<void> removed = co_await context_.env.disk.remove_all(job_dir(id));
    if (!removed) context_.env.log.warning("cannot remove the state of job {}: {}", id, removed.error().describe());
  }
  for (auto& [id, spec] : wanted) {
    if (obsolete.contains(id)) destroy_job(id);
    if (!jobs_.contains(id)) co_await open_job(id, std::move(spec));
  }
  connect_inputs();
  context_.notifier.notify();
}

void JobManager::destroy_job(uint64_t id) {
  const auto removed = jobs_.extract(id);
  for (const auto& [other, job] : jobs_) job->unsubscribe(*removed.mapped());
}

void JobManager::adopt(uint64_t id, std::unique_ptr<RunningJob> job) {
  job->start();
  jobs_.emplace(id, std::move(job));
  ++opened_jobs_;
  connect_inputs();
  context_.notifier.notify();
}

void JobManager::remove(uint64_t id) {
  destroy_job(id);
  connect_inputs();
}

Task<void> JobManager::open_job(uint64_t id, JobSpec spec) {
  std::unique_ptr<RunningJob> job = make_job({job_dir(id)}, std::move(spec));
  // A corrupt job must not prevent the others from starting.
  const Result<void> opened = co_await job->open();
  if (!opened) context_.env.log.error("cannot open job {}; its objects are unavailable: {}", id, opened.error().describe());
  job->start();
  jobs_.emplace(id, std::move(job));
  ++opened_jobs_;
  context_.notifier.notify();
}

void JobManager::connect_inputs() {
  const Objects& objects = store_.objects();
  has_failed_job_ = false;
  context_.system_views->clear_subscriptions();
  for (const auto& [id, job] : jobs_) {
    has_failed_job_ = has_failed_job_ || job->has_failed();
    for (size_t input = 0; input < job->spec().inputs.size(); ++input) {
      if (context_.system_views->contains(job->spec().inputs[input].name)) {
        job->subscribe_to_system_view(input);
        continue;
      }
      const ObjectEntry* const view = objects.entry(job->spec().inputs[input].name);
      // A replacement never subscribes to a version that is itself being replaced: that version could read the replacement.
      const bool must_wait = view == nullptr || (view->previous && builds_replacement(objects, id)) ||
                             needs_other_version(objects, id, job->spec(), *view);
      const auto upstream = must_wait ? jobs_.end() : jobs_.find(view->serving_job());
      job->subscribe(input, upstream == jobs_.end() || upstream->first == id ? nullptr : upstream->second.get());
    }
  }
}

}  // namespace weir::engine
