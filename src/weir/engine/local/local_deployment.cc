#include "weir/engine/local/local_deployment.h"

#include <algorithm>
#include <set>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/engine/connector/connector_sinks.h"
#include "weir/engine/job/first_state.h"
#include "weir/engine/job/resume_statements.h"
#include "weir/engine/status/reports.h"
#include "weir/streams/job/retained_state.h"
#include "weir/streams/state/spill.h"

namespace weir::engine {
namespace {

constexpr Duration kClaimTimeMax = 30s;
constexpr Duration kPublishTimeMax = 5s;
constexpr Duration kNameLookupTimeout = 3s;  // the longest wait after a mistyped name
constexpr Duration kRetryPause = 2s;
// A start waits for its smallest jobs, up to this total size of their logs. They take a few milliseconds to load.
constexpr uint64_t kUndeferredLogBytesMax = 1 << 20;

// A source with a connector and its tables are not mere declarations: they exist on one node.
std::string claimed_kind(const ObjectEntry& entry, const ObjectsFile& file) {
  if (has_source_connector(&entry)) return "connector source";
  std::string kind(name_of(entry.kind));
  const size_t dot = entry.name.find('.');
  if (dot == std::string::npos || entry.kind != sql::ObjectKind::kSource) return kind;
  const auto source = std::ranges::find(file.objects, entry.name.substr(0, dot), &ObjectEntry::name);
  return source != file.objects.end() && has_source_connector(&*source) ? "source table" : kind;
}

// Commits the waiting rows of the connector sinks that `plan` drops, rebuilds or pauses. Returns a warning if rows are discarded.
Task<Warnings> flush_connector_sinks(EngineContext* context, const JobManager* jobs, const ChangePlan* plan) {
  const client::Patience patience = context->patience(kSinkFlushTimeMax);
  Warnings warnings;
  // The DDL lock keeps the jobs as they are.
  for (const ObjectEntry& entry : jobs->objects().file.objects) {
    const std::string& name = entry.name;
    if (entry.kind != sql::ObjectKind::kSink || connector_sink_named(jobs->objects(), name) == nullptr) continue;
    const RunningJob* const job = jobs->find(entry.job);
    const bool is_dropped = connector_sink_named(plan->next, name) == nullptr;
    if (job == nullptr || (!is_dropped && !plan->new_dataflows.contains(name) && !plan->next.entry(name)->pause)) continue;
    const std::string unsent = co_await flush_sink(context, job, name, patience);
    if (is_dropped && std::ranges::count(plan->changes, name, &ObjectChange::name) > 0) append_warning(warnings, unsent);
  }
  co_return warnings;
}

}  // namespace

Task<Result<void>> LocalDeployment::start(bool defers_large_jobs) {
  store_.update_hold();
  Unauthorized unauthorized = co_await privileges_.unauthorized_objects();
  store_.set_unauthorized(std::move(unauthorized));
  WEIR_CO_CHECK(co_await remove_unused_directories());
  for (const auto& [name, error] : objects().invalid) context_.env.log.error("cannot load {}", error.message());
  stopped_jobs_ = changed_jobs({}, objects());
  defers_large_jobs_ = defers_large_jobs;
  // Objects may have been paused, or become invalid, since their jobs were stored.
  Objects next = with_unauthorized_isolated();
  normalize_jobs(next);
  if (next.file.next_job == objects().file.next_job) {
    co_await reconcile();
  } else if (const Result<void> stored = co_await commit(std::move(next)); !stored) {
    context_.env.log.error("cannot separate stopped objects from their jobs: {}", stored.error().describe());
  }
  is_stopped_ = false;
  co_await sources_.reconcile();
  co_return Result<void>();
}

Task<void> LocalDeployment::defer_large_jobs(std::map<uint64_t, JobSpec>* wanted) {
  std::set<std::pair<uint64_t, uint64_t>> by_size;
  for (const auto& [id, spec] : *wanted) {
    const auto files = co_await context_.env.disk.list(jobs_.job_dir(id));
    uint64_t bytes = 0;
    for (const runtime::DirEntry& file : files.value_or(std::vector<runtime::DirEntry>())) bytes += file.size;
    by_size.emplace(bytes, id);
  }
  uint64_t total_bytes = 0;
  for (const auto& [bytes, id] : by_size) {
    total_bytes += bytes;
    if (total_bytes <= kUndeferredLogBytesMax) continue;
    deferred_jobs_.push_back(id);
    wanted->erase(id);
  }
}

Task<void> LocalDeployment::load_deferred_jobs() {
  for (; has_deferred_jobs(); deferred_jobs_.pop_front()) co_await restart(deferred_jobs_.front());
}

bool LocalDeployment::is_deferred(uint64_t job) const {
  return std::ranges::count(deferred_jobs_, job) > 0 && jobs_.find(job) == nullptr;
}

JobHealth LocalDeployment::job_health(uint64_t job) const {
  return {is_deferred(job) ? JobHealth::State::kStarting : JobHealth::State::kRunning, member()};
}

Task<void> LocalDeployment::load(std::vector<std::string> names, Duration time_max, runtime::StopToken stop) {
  const Deadline deadline = Deadline::at(context_.env.executor.now() + time_max);
  while (std::ranges::any_of(names, [this](const std::string& name) { return !check_loaded(name); })) {
    const Result<void> woken = co_await context_.notifier.waiting.wait(context_.env.executor, deadline, stop);
    if (!woken) break;
  }
}

Task<void> LocalDeployment::wait_for_start() {
  std::vector<std::string> names;
  if (has_deferred_jobs()) std::ranges::transform(objects().file.objects, std::back_inserter(names), &ObjectEntry::name);
  return load(std::move(names), kShortLoadTimeMax, {});
}

Result<void> LocalDeployment::check_loaded(std::string_view name) const {
  const ObjectEntry* const entry = has_deferred_jobs() ? objects().entry(name) : nullptr;
  if (entry == nullptr || !is_deferred(entry->serving_job())) return {};
  return fail(ErrorCode::kUnavailable,
              fmt::format("{} \"{}\" is still being loaded; try again later", name_of(entry->kind), name));
}

Task<void> LocalDeployment::stop(bool saves_spill_caches) {
  is_stopped_ = true;
  co_await sources_.stop_all();
  co_await jobs_.stop_all(saves_spill_caches);
}

Result<void> LocalDeployment::check_changeable() const {
  if (!is_stopped_) return Deployment::check_changeable();
  return fail(ErrorCode::kUnavailable, "cannot change the objects of this node now: " + store_.import_problem());
}

Task<void> LocalDeployment::update_hold() {
  if (!is_stopped_) co_await Deployment::update_hold();
}

Task<Result<void>> LocalDeployment::apply(DdlChange change) {
  const Warnings unsent = co_await flush_connector_sinks(&context_, &jobs_, &change.plan);
  change.results.back().warnings.append_range(unsent);
  std::vector<std::string> obsolete = co_await sources_.begin_change(change);
  WEIR_CO_CHECK(co_await commit(std::move(change.plan.next), std::move(change.plan.new_dataflows)));
  for (const auto& [name, id] : resumed_objects(change.statements, objects())) {
    const RunningJob* const job = jobs_.find(id);
    if (job != nullptr && job->needs_restart(name)) co_await restart(id);
  }
  co_return co_await sources_.end_change(std::move(obsolete), change);
}

Task<Result<void>> LocalDeployment::end(StatementResult* /*last*/) {
  const runtime::HeldPermit held(store_.ddl_lock());
  // Dropped names are released before the response. If the announcement fails, maintain() retries it.
  (void)co_await publish_names(kPublishTimeMax, context_.stop.token());
  co_return Result<void>();
}

Task<void> LocalDeployment::maintain(runtime::StopToken stopping) {
  if (is_stopped_) co_return;
  co_await sources_.reconcile();
  if (context_.env.executor.now() < next_publish_at_) co_return;
  const Result<void> published = co_await publish_names(kClaimTimeMax, std::move(stopping));
  if (!published && published.error().code() != ErrorCode::kCancelled)
    context_.env.log.warning("{}", published.error().message());
}

Task<Result<StatementResult>> LocalDeployment::execute_job_statement(const sql::Prepared* statement, const Request* /*request*/) {
  co_return fail(
      SqlState::kObjectNotInPrerequisiteState,
      fmt::format("{} requires a cluster or a group; this process keeps its objects in its own directory", statement->tag));
}

JobSummaries LocalDeployment::job_summaries() const {
  return {summarize_jobs(*this, {}, [](uint64_t, JobSummary&) {})};
}

Task<Result<void>> LocalDeployment::commit(Objects next, Names new_dataflows) {
  WEIR_ASSERT(next.file.next_job >= objects().file.next_job);
  normalize_jobs(next);
  const Result<void> written = co_await write_new_jobs(&next, &new_dataflows);
  const Result<void> stored = co_await store_objects(written, std::move(next));
  co_await reconcile();
  co_return stored;
}

Task<Result<void>> LocalDeployment::store_renames(RenamePlan* plan) {
  const Result<void> written = co_await write_renamed_jobs(plan);
  WEIR_CO_CHECK(co_await store_objects(written, std::move(plan->next)));
  for (const auto& [id, job] : plan->jobs) {
    const RunningJob* const origin = jobs_.find(job.origin);
    const auto retained = origin == nullptr ? nullptr : origin->job().retain_state();
    if (retained != nullptr) renamed_states_[id] = retained->renamed(job.renames);
  }
  co_return Result<void>();
}

Task<Result<void>> LocalDeployment::store_objects(Result<void> written, Objects next) {
  // If this fails, the file may still have been replaced, so the new directories stay until the next start.
  if (written) co_return co_await store_.commit(std::move(next));
  (void)co_await remove_unused_directories();
  co_return written;
}

Task<void> LocalDeployment::stop_job(uint64_t id) {
  stopped_jobs_.insert(id);
  if (RunningJob* const job = jobs_.find(id)) co_await job->stop();
}

Task<void> LocalDeployment::restart(uint64_t job) {
  co_await stop_job(job);
  co_await reconcile();
}

Task<Result<void>> LocalDeployment::remove_unused_directories() {
  std::set<std::string> used;
  for (const ObjectEntry& entry : objects().file.objects)
    used.insert({jobs_.job_dir(entry.job), jobs_.job_dir(entry.serving_job())});
  for (const ObjectEntry& saved : objects().file.saved) used.insert(jobs_.job_dir(saved.job));
  WEIR_CO_TRY(const std::vector<runtime::DirEntry> entries, co_await context_.env.disk.list(context_.options.dir));
  for (const runtime::DirEntry& entry : entries) {
    const std::string path = context_.options.dir + "/" + entry.name;
    if (entry.is_directory && entry.name.starts_with("job-") && !used.contains(path))
      WEIR_CO_CHECK(co_await context_.env.disk.remove_all(path));
  }
  co_return Result<void>();
}

Task<Result<void>> LocalDeployment::write_renamed_jobs(const RenamePlan* plan) {
  for (const auto& [id, job] : plan->jobs) {
    WEIR_CO_CHECK(co_await context_.env.disk.remove_all(jobs_.job_dir(id)));
    WEIR_CO_CHECK(co_await context_.env.disk.create_directories(jobs_.job_dir(id)));
    co_await stop_job(job.origin);
    WEIR_CO_CHECK(
        co_await streams::copy_epoch_log(&context_.env.disk, jobs_.job_dir(job.origin), jobs_.job_dir(id), &job.renames));
  }
  co_return Result<void>();
}

Task<Result<void>> LocalDeployment::write_new_jobs(const Objects* next, const Names* new_dataflows) {
  const std::map<uint64_t, JobOrigin> origins = job_origins(objects(), *next);
  for (auto& [id, spec] : jobs_of(*next, [&](uint64_t job) { return job >= objects().file.next_job; })) {
    WEIR_CO_CHECK(co_await context_.env.disk.remove_all(jobs_.job_dir(id)));
    WEIR_CO_CHECK(co_await context_.env.disk.create_directories(jobs_.job_dir(id)));
    if (const auto origin = origins.find(id); origin != origins.end()) {
      WEIR_CO_CHECK(co_await write_state_from(&origin->second, id, std::move(spec)));
    } else {
      WEIR_CO_CHECK(co_await write_inherited_state(id, std::move(spec)));
    }
  }
  co_return Result<void>();
}

Task<Result<void>> LocalDeployment::write_state_from(const JobOrigin* origin, uint64_t id, JobSpec spec) {
  co_await stop_job(origin->job);
  const RunningJob* const stopped = jobs_.find(origin->job);
  FirstState first{.spec = std::move(spec),
                   .storage = {jobs_.job_dir(id)},
                   .continued = origin->continued,
                   .origin = {jobs_.job_dir(origin->job)},
                   .retained = stopped == nullptr ? nullptr : stopped->job().retain_state()};
  // A copy of the log needs neither memory nor a valid plan.
  if (first.continued.empty() && (first.retained == nullptr || first.spec.dataflows.empty()))
    co_return co_await streams::copy_epoch_log(&context_.env.disk, first.origin.dir, first.storage.dir);
  const Result<chain::LogTopic> written = co_await write_first_state(&context_, &jobs_, std::move(first), context_.stop.token());
  if (!written) co_return fail(written.error().within("nothing was changed, because the stored state cannot be carried over"));
  co_return Result<void>();
}

// An alert or a sink that replaces another continues with its pending messages.
Task<Result<void>> LocalDeployment::write_inherited_state(uint64_t id, JobSpec spec) {
  std::vector<std::string> successors;
  for (const DataflowDefinition& dataflow : spec.dataflows) {
    const RunningJob* const old = serving(dataflow.name);
    if (!dataflow.is_view() && old != nullptr && old->view(dataflow.name) == nullptr) successors.push_back(dataflow.name);
  }
  if (successors.empty()) co_return Result<void>();
  spec.paused.clear();
  const std::unique_ptr<RunningJob> job = jobs_.make_job({jobs_.job_dir(id)}, std::move(spec));
  WEIR_CO_CHECK(co_await job->open());
  for (const std::string& name : successors) {
    const uint64_t old = objects().entry(name)->job;
    co_await stop_job(old);
    if (jobs_.find(old)->has_abandoned_epoch()) {
      // Its successors take over from its last stored epoch.
      std::unique_ptr<RunningJob> stored = jobs_.make_job({jobs_.job_dir(old)}, jobs_.find(old)->spec());
      jobs_.remove(old);
      WEIR_CO_CHECK(co_await stored->open());
      co_await stored->stop();
      jobs_.add(old, std::move(stored));
    }
    WEIR_CO_CHECK(co_await job->inherit_keys(name, jobs_.find(old)));
    WEIR_CO_CHECK(streams::catch_spill_failure([&] { job->inherit(name, *jobs_.find(old)); }));
  }
  co_return co_await job->store_inherited_state();
}

Task<void> LocalDeployment::reconcile() {
  JobIds changed = store_.take_changed_jobs();
  changed.merge(std::exchange(stopped_jobs_, {}));
  std::map<uint64_t, JobSpec> wanted = jobs_.desired_jobs(changed);
  if (std::exchange(defers_large_jobs_, false)) co_await defer_large_jobs(&wanted);
  auto renamed_states = std::exchange(renamed_states_, {});
  for (auto& [id, spec] : wanted) {
    if (store_.hold_reason().empty()) break;
    for (const DataflowDefinition& dataflow : spec.dataflows)
      spec.paused.emplace(dataflow.name, PauseReason{Error(ErrorCode::kUnavailable, std::string(store_.hold_reason())), false});
  }
  JobIds obsolete;
  for (const uint64_t id : changed) {
    RunningJob* const job = jobs_.find(id);
    if (job == nullptr) continue;
    const auto spec = wanted.find(id);
    if (spec == wanted.end() || !can_keep_running(*job, spec->second)) {
      obsolete.insert(id);
      co_await job->stop();
    } else if (!spec->second.paused.empty()) {
      co_await job->pause(spec->second.paused);
    } else {
      job->update_options(spec->second);
    }
  }
  for (const uint64_t id : obsolete) {
    if (wanted.contains(id)) continue;
    jobs_.remove(id);
    const Result<void> removed = co_await context_.env.disk.remove_all(jobs_.job_dir(id));
    if (!removed) context_.env.log.warning("cannot remove the state of job {}: {}", id, removed.error().describe());
  }
  for (auto& [id, spec] : wanted) {
    streams::ReusedState reused{std::move(renamed_states[id])};
    if (obsolete.contains(id)) {
      reused.retained = jobs_.find(id)->job().retain_state();
      jobs_.remove(id);
    }
    if (jobs_.find(id) != nullptr) continue;
    std::unique_ptr<RunningJob> job = jobs_.make_job({jobs_.job_dir(id)}, std::move(spec));
    // A corrupt job must not prevent the others from starting.
    const Result<void> opened = co_await job->open({}, std::move(reused));
    if (!opened) context_.env.log.error("cannot open job {}; its objects are unavailable: {}", id, opened.error().describe());
    WEIR_ASSERT(
        std::ranges::all_of(
            obsolete, [&](uint64_t old) { return old <= id || jobs_.find(old) == nullptr || jobs_.find(old)->is_stopped(); }),
        id);
    job->start();
    jobs_.add(id, std::move(job));
  }
  jobs_.connect_inputs();
  context_.notifier.notify();
}

Task<Redirects> LocalDeployment::redirects_for(const auth::Caller* caller) {
  if (!has_separate_nodes()) co_return Redirects();
  const Result<void> refreshed = co_await cluster_catalog_.refresh(context_.patience(kNameLookupTimeout));
  if (!refreshed) co_return Redirects();
  Redirects redirects = cluster_catalog_.redirects();
  std::vector<std::string> names;
  for (const auto& [name, message] : redirects) names.push_back(name);
  const Names known = co_await privileges_.allowed(caller, auth::Permission::kDescribe, std::move(names));
  std::erase_if(redirects, [&](const auto& one) { return !known.contains(one.first); });
  co_return redirects;
}

Task<Result<void>> LocalDeployment::reserve_names(const ObjectsFile* next) {
  std::vector<ClaimedObject> added;
  for (size_t i = 0; has_separate_nodes() && i < next->objects.size(); ++i) {
    const ObjectEntry& entry = next->objects[i];
    const ObjectEntry* const before = objects().entry(entry.name);
    const std::string kind = claimed_kind(entry, *next);
    if (before == nullptr || claimed_kind(*before, objects().file) != kind)
      added.push_back({entry.name, kind, cluster_catalog_.address()});
  }
  WEIR_CO_CHECK(co_await cluster_catalog_.claim(std::move(added), context_.patience(kClaimTimeMax)));
  cluster_catalog_.mark_stale();
  co_return Result<void>();
}

Task<Result<void>> LocalDeployment::publish_names(Duration time_max, runtime::StopToken stopping) {
  if (cluster_catalog_.is_published()) co_return Result<void>();
  std::vector<ClaimedObject> present;
  const ObjectsFile& file = objects().file;
  for (const ObjectEntry& entry : file.objects)
    present.push_back({entry.name, claimed_kind(entry, file), cluster_catalog_.address()});
  const client::Patience patience{Deadline::at(context_.env.executor.now() + time_max), std::move(stopping)};
  const Result<void> published = co_await cluster_catalog_.publish(std::move(present), patience);
  next_publish_at_ = context_.env.executor.now() + kRetryPause;
  co_return published;
}

}  // namespace weir::engine
