#include "weir/engine/failover/failover.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/engine/catalog/file_edit.h"
#include "weir/engine/failover/job_health.h"

namespace weir::engine {
namespace {

constexpr Duration kCatalogWriteTimeMax = 30s;
constexpr Duration kCatalogRetryInterval = 5s;
constexpr Duration kChangeAppliedTimeMax = 10s;
constexpr Duration kChangeAppliedPoll = 10ms;
constexpr Duration kShutdownStatementTimeMax = 2s;
constexpr Duration kShutdownLockPoll = 200ms;

}  // namespace

Failover::Failover(EngineContext& context, ObjectStore& store, Privileges& privileges, JobManager& jobs)
    : context_(context),
      store_(store),
      privileges_(privileges),
      jobs_(jobs),
      names_(context.options.group),
      member_(context.options.member_name()),
      catalog_(context.cluster, names_,
               [this] {
                 catalog_changed_.set();
                 scheduler_.on_catalog_changed();
               }),
      status_(context.cluster, names_.status(),
              [this] {
                reports_.wake();
                context_.notifier.notify();
              }),
      scheduler_(context, jobs, catalog_, status_, names_, member_, [this] { on_scheduler_changed(); }),
      sources_(context, store, scheduler_, names_.group()),
      reports_(context, jobs, status_, scheduler_, sources_),
      tasks_(context.env.executor) {}

Task<void> Failover::activate() {
  is_active_ = true;
  // Otherwise ObjectStore::open() has stored the pauses already.
  if (store_.objects().file.is_empty()) crashed_ = context_.options.crashed;
  set_objects({}, 0);
  co_await install();
  scheduler_.start();
  catalog_changed_.set();
  tasks_.spawn(&Failover::follow_catalog, this);
  tasks_.spawn(&Failover::apply_catalog, this);
  tasks_.spawn(&Failover::run_reports, this);
}

Task<void> Failover::follow_catalog(Failover* self) { co_await self->catalog_.run(self->stop_.token()); }
Task<void> Failover::run_reports(Failover* self) { co_await self->reports_.run(self->stop_.token()); }

void Failover::limit_statements_after(runtime::StopToken stopping) {
  tasks_.spawn(&Failover::cancel_slow_statements, this, std::move(stopping));
}

Task<void> Failover::cancel_slow_statements(Failover* self, runtime::StopToken stopping) {
  runtime::Executor& executor = self->context_.env.executor;
  runtime::Semaphore& lock = self->store_.ddl_lock();
  const runtime::StopToken stop = self->context_.stop.token();
  (void)co_await runtime::sleep_until(executor, kFarFuture, std::move(stopping));
  while (self->is_active_ && co_await runtime::sleep_until(executor, executor.now() + kShutdownLockPoll, stop)) {
    if (co_await lock.acquire(executor, 1, Deadline::at(executor.now() + kShutdownStatementTimeMax), stop))
      lock.release();
    else
      self->context_.stop.request_stop();
  }
}

Task<void> Failover::hand_over() { return scheduler_.hand_over(); }

Task<void> Failover::close() {
  co_await sources_.close();
  co_await scheduler_.close();
  stop_.request_stop();
  (void)co_await tasks_.join();
  co_await catalog_.close();
  if (is_active_) co_await store_copy();
}

// The scheduler calls it at least once a second. The warnings of a job with a problem give its age, so they keep changing.
void Failover::notify_readers() {
  const bool has_problem = std::ranges::any_of(catalog_.latest().jobs,
                                               [&](const auto& one) { return !health_of_job(*this, one.first).problem.empty(); });
  const bool is_new_placement = std::exchange(generation_, scheduler_.generation()) != scheduler_.generation();
  if (std::exchange(had_problem_, has_problem) || has_problem || is_new_placement) context_.notifier.notify();
}

void Failover::on_scheduler_changed() {
  sources_.update();
  reports_.wake();
  notify_readers();
  std::map<std::string, std::string> crashed = scheduler_.take_crashed();
  std::erase_if(crashed, [&](const auto& one) {
    const ObjectEntry* const entry = store_.objects().entry(one.first);
    return entry == nullptr || entry->pause;
  });
  if (crashed.empty()) return;
  crashed_.merge(crashed);
  catalog_changed_.set();
}

Task<void> Failover::apply_catalog(Failover* self) {
  runtime::Executor& executor = self->context_.env.executor;
  const runtime::StopToken stop = self->stop_.token();
  while (!stop.stop_requested()) {
    self->catalog_changed_.reset();
    if (self->revision_ != self->catalog_.latest().objects_revision || !self->crashed_.empty()) {
      if (!co_await self->store_.ddl_lock().acquire(executor, 1, Deadline::never(), stop)) co_return;
      co_await self->install();
      if (!self->crashed_.empty() && self->revision_ > 0) (void)co_await self->commit(self->store_.objects());
      self->store_.ddl_lock().release();
    }
    co_await self->store_copy();
    const bool must_retry = self->is_copy_failing_ || !self->crashed_.empty();
    (void)co_await self->catalog_changed_.wait(
        executor, must_retry ? Deadline::at(executor.now() + kCatalogRetryInterval) : Deadline::never(), stop);
  }
}

Task<void> Failover::install() {
  if (revision_ == catalog_.latest().objects_revision && crashed_.empty()) co_return;
  // Jobs spill to the directory. store_copy() reports an error.
  if (catalog_.latest().revision > 0) (void)co_await store_.lock_directory();
  const uint64_t revision = catalog_.latest().objects_revision;
  ObjectsFile file = catalog_.latest().objects;
  if (!apply_crashes(crashed_, file) && catalog_.latest().revision > 0) crashed_.clear();
  Objects next = Objects::of(std::move(file), &store_.objects());
  for (const auto& [name, error] : next.invalid) {
    if (!store_.objects().invalid.contains(name)) context_.env.log.error("cannot load {}", error.message());
  }
  // The periodic check would come after their jobs have started.
  Unauthorized unauthorized = co_await privileges_.unauthorized_objects(&next);
  store_.set_unauthorized(std::move(unauthorized));
  set_objects(std::move(next), revision);
}

void Failover::set_objects(Objects objects, uint64_t revision) {
  store_.replace(std::move(objects));
  revision_ = revision;
  scheduler_.update_specs(revision, store_.take_changed_jobs());
  jobs_.connect_inputs();
  context_.notifier.notify();
}

Task<void> Failover::store_copy() {
  const uint64_t revision = catalog_.latest().revision;
  if (revision == copied_revision_) co_return;
  const Result<void> stored = co_await store_.write_catalog_copy(catalog_.latest_text());
  if (stored) copied_revision_ = revision;
  if (!std::exchange(is_copy_failing_, !stored) && !stored)
    context_.env.log.warning("cannot store the local copy of the SQL catalog: {}", stored.error().describe());
}

Task<void> Failover::update_objects() {
  (void)co_await catalog_.sync(context_.patience(kReadTimeMax));
  co_await install();
}

Task<Result<void>> Failover::catch_up(client::Patience patience) {
  const Result<void> read = co_await catalog_.sync(patience);
  was_refreshed_ = read.has_value();
  const uint64_t wanted = catalog_.latest().objects_revision;
  while (revision_ < wanted)
    WEIR_CO_CHECK(co_await context_.notifier.waiting.wait(context_.env.executor, patience.deadline, patience.stop));
  co_return read;
}

Task<bool> Failover::refresh(uint64_t revision, Duration time_max) {
  (void)co_await catch_up(context_.patience(time_max));
  co_return revision_ != revision;
}

Task<Result<void>> Failover::commit(Objects next, Names new_dataflows, const RenamePlan* renames,
                                    std::pair<std::string, std::string> property) {
  if (renames == nullptr) normalize_jobs(next);
  uint64_t revision = 0;
  const auto edit = [&](CatalogState& catalog) -> Result<bool> {
    if (catalog.objects_revision != revision_)
      return fail(ErrorCode::kConcurrentTransactions, "the objects were changed on another node at the same time; try again");
    // Revisions of a new catalog are above those of any earlier one.
    if (catalog.revision == 0) catalog.objects_revision = static_cast<uint64_t>(context_.env.clock.wall_ms());
    WEIR_CHECK(
        apply_change({store_.objects(), next, new_dataflows, renames, member_, &context_.connectors.recoveries()}, catalog));
    if (!property.first.empty()) catalog.properties[property.first] = property.second;
    revision = catalog.objects_revision;
    return true;
  };
  const Result<void> stored = co_await catalog_.update(edit, context_.patience(kCatalogWriteTimeMax));
  if (stored) {
    crashed_.clear();  // install() has paused them in the objects from which `next` was derived
    set_objects(std::move(next), revision);
  }
  const ErrorCode code = stored ? ErrorCode::kNone : stored.error().code();
  if (code != ErrorCode::kDeadlineExceeded && code != ErrorCode::kCancelled) co_return stored;
  co_return fail(stored.error().within(
      fmt::format("topic {} is unavailable, {}", names_.catalog(),
                  revision == 0 ? "so nothing was changed" : "and the change may or may not take effect when it returns")));
}

Task<Result<void>> Failover::restore_catalog() {
  WEIR_CO_CHECK(co_await catalog_.restore(context_.patience(kCatalogWriteTimeMax)));
  context_.env.log.warning("restored topic {} from the local copy of the SQL catalog", names_.catalog());
  co_return Result<void>();
}

Task<Result<void>> Failover::resume(uint64_t job) {
  const auto edit = [&](CatalogState& catalog) -> Result<bool> {
    const auto record = catalog.jobs.find(job);
    if (record != catalog.jobs.end()) ++record->second.resumes;
    return record != catalog.jobs.end();
  };
  co_return co_await catalog_.update(edit, context_.patience(kCatalogWriteTimeMax));
}

bool Failover::is_applied(uint64_t id, const JobRecord& record) const {
  const JobReplica* const replica = scheduler_.replica(id);
  const uint64_t applied = std::max(replica == nullptr ? 0 : replica->applied_revision(), reports_.applied_revision(id));
  return applied >= record.revision && record.dropped_sinks.empty();
}

Task<std::string> Failover::wait_until_applied(uint64_t since, uint64_t until) {
  runtime::Executor& executor = context_.env.executor;
  const MonoTime deadline = executor.now() + kChangeAppliedTimeMax;
  for (;;) {
    const std::map<uint64_t, JobRecord>& records = catalog_.latest().jobs;
    const auto pending = std::ranges::find_if(records, [&](const auto& one) {
      return one.second.revision > since && one.second.revision <= until && !is_applied(one.first, one.second);
    });
    if (pending == records.end()) co_return "";
    if (executor.now() >= deadline || context_.stop.stop_requested())
      co_return fmt::format("the change is stored, but job {} has not applied it yet; see SHOW JOBS", pending->first);
    (void)co_await runtime::sleep_until(executor, executor.now() + kChangeAppliedPoll, context_.stop.token());
  }
}

}  // namespace weir::engine
