#include "weir/engine/failover/job_scheduler.h"

#include <algorithm>

#include "weir/engine/failover/broker_watch.h"
#include "weir/streams/state/epoch_record.h"

namespace weir::engine {
namespace {

constexpr Duration kSchedulerInterval = 1s;
// Each job that starts wakes the scheduler, and each pass visits all jobs.
constexpr Duration kSchedulerPausePerReplica = 25us;
constexpr Duration kHandOverPlacementTimeMax = 3s;
constexpr Duration kHandOverTimeMax = 15s;  // the broker kills a SQL process that has not exited after 30 s
constexpr Duration kHandOverPoll = 20ms;
constexpr Duration kLeftoverSearchInterval = 1min;
constexpr Duration kActiveReaderTime = 5s;
constexpr Duration kStandbyEvictionTime = 5min;
constexpr uint64_t kSchedulerHeadroomShare = 5;  // followers are closed while less than this part of the budget is free

bool is_loss_reported(const StatusTopic& status, const std::string& workload, const placement::Assignment* assigned) {
  return assigned != nullptr && std::ranges::any_of(assigned->standbys, [&](const std::string& standby) {
           const JobReport* const report = status.report(workload, standby);
           return report != nullptr && report->is_topic_lost;
         });
}

bool lacks_release(const JobReplica* replica) {
  const RunningJob* const job = replica == nullptr || replica->has_taken_over() ? nullptr : replica->job();
  return job != nullptr && job->is_open() && !job->job().replica_status().is_released;
}

// The free memory with which JobSupervisor would resume an object of this member, as far as it is at most `reachable`.
uint64_t bytes_to_resume(const EngineContext& context, const JobManager& jobs, uint64_t reachable) {
  uint64_t most = 0;
  for (const ObjectEntry& entry : jobs.objects().file.objects) {
    if (!entry.pause || entry.pause->cause != Pause::Cause::kMemory || !jobs.jobs().contains(entry.job)) continue;
    if (context.options.memory_max != 0 && entry.pause->bytes >= context.options.memory_max) continue;
    const uint64_t wanted = entry.pause->bytes + entry.pause->bytes / 4;
    const RunningJob* const job = jobs.find(entry.serving_job());
    const uint64_t missing = wanted - std::min(wanted, job == nullptr ? 0 : job->status(entry.name).state_bytes);
    if (missing <= reachable) most = std::max(most, missing);
  }
  return most;
}

}  // namespace

JobScheduler::JobScheduler(EngineContext& context, JobManager& jobs, SharedCatalog& catalog, const StatusTopic& status,
                           const TopicNames& names, const std::string& member, Callback<> on_change)
    : context_(context),
      status_(status),
      services_{context, jobs, catalog, topics_, member, [this] { woken_.set(); }},
      topics_(context, jobs, catalog, names, member),
      on_change_(on_change),
      group_(context.cluster,
             {.group = names.group(),
              .member = member,
              .standbys = context.options.standbys,
              .members_are_brokers = context.options.membership.has_value()},
             [this] { woken_.set(); }),
      replica_tasks_(context.env.executor),
      tasks_(context.env.executor) {}

void JobScheduler::start() {
  tasks_.spawn(&JobScheduler::run, this);
  tasks_.spawn(&JobScheduler::remove_leftovers, this);
}

Task<void> JobScheduler::run(JobScheduler* self) {
  runtime::Executor& executor = self->context_.env.executor;
  while (!self->stop_.stop_requested()) {
    self->woken_.reset();
    std::erase_if(self->replicas_, [](const auto& one) { return one.second->is_finished(); });
    if (!self->placement().members.empty())
      self->context_.oldest_placed = oldest_release_of(self->placement().state_level, kMemberLevel);
    self->topics_.drop_unused_offers();
    self->release_memory();
    if (self->services_.catalog.latest().objects_revision == self->services_.objects_revision) self->update_targets();
    self->report();
    self->on_change_();
    const MonoTime earliest = executor.now() + static_cast<int64_t>(self->replicas_.size()) * kSchedulerPausePerReplica;
    (void)co_await self->woken_.wait(executor, Deadline::at(executor.now() + kSchedulerInterval), self->stop_.token());
    (void)co_await runtime::sleep_until(executor, earliest, self->stop_.token());
  }
}

Task<void> JobScheduler::run_group(JobScheduler* self) { co_await self->group_.run(self->group_stop_.token()); }

// One member searches, and only after a rebalance, because only a member that stops leaves topics behind.
Task<void> JobScheduler::remove_leftovers(JobScheduler* self) {
  runtime::Executor& executor = self->context_.env.executor;
  uint64_t searched_generation = 0;
  while (co_await runtime::sleep_until(executor, executor.now() + kLeftoverSearchInterval, self->stop_.token())) {
    const uint64_t generation = self->group_.generation();
    const std::vector<std::string>& members = self->placement().members;
    if (self->context_.hold() != SqlHold::kNone) continue;
    if (generation == searched_generation || members.empty() || std::ranges::min(members) != self->services_.member) continue;
    if (co_await self->topics_.remove_leftovers(self->stop_.token())) searched_generation = generation;
  }
}

void JobScheduler::update_specs(uint64_t objects_revision, const JobIds& changed) {
  for (const uint64_t id : changed) specs_.erase(id);
  for (auto& [id, spec] : services_.jobs.desired_jobs(changed))
    specs_.emplace(id, std::make_shared<const JobSpec>(std::move(spec)));
  services_.objects_revision = objects_revision;
  on_catalog_changed();
}

void JobScheduler::on_catalog_changed() {
  needs_units_ = true;
  woken_.set();
}

void JobScheduler::request_reader(uint64_t id) {
  read_at_[id] = context_.env.executor.now();
  if (!replicas_.contains(id)) woken_.set();
}

void JobScheduler::restart(uint64_t id) {
  if (const auto found = replicas_.find(id); found != replicas_.end()) found->second->restart();
}

const placement::Assignment* JobScheduler::assignment(std::string_view workload) const {
  const auto found = placement().workloads.find(workload);
  return found == placement().workloads.end() ? nullptr : &found->second;
}

bool JobScheduler::owns_source(std::string_view name) const {
  const placement::Assignment* const assigned = assignment(source_workload(name));
  if (assigned == nullptr || assigned->owner != services_.member || context_.hold() != SqlHold::kNone) return false;
  // The placement may be that of a dropped source of the same name.
  const auto& properties = services_.catalog.latest().properties;
  const auto required = properties.find(source_member_property(name));
  return required == properties.end() || required->second == services_.member;
}

const JobReplica* JobScheduler::replica(uint64_t id) const {
  const auto found = replicas_.find(id);
  return found == replicas_.end() ? nullptr : found->second.get();
}

JobRole JobScheduler::role_in(uint64_t id, const std::set<uint64_t>& suspended) const {
  const placement::Assignment* const assigned = assignment(job_workload(id));
  const JobReplica* const current = replica(id);
  // The leader of the group may have had an older catalog.
  const bool stays_owner = !placement().members.empty() && current != nullptr && current->role() == JobRole::kOwner;
  const bool is_owner = assigned != nullptr ? assigned->owner == services_.member : stays_owner;
  // A clean promotion waits for the release of each log, also of one whose owner has crashed.
  const bool may_own = context_.hold() == SqlHold::kNone || (context_.hold() == SqlHold::kOption && lacks_release(current));
  if (is_owner && !suspended.contains(id) && may_own) return JobRole::kOwner;
  if (!has_objects(id)) return JobRole::kNone;
  const bool is_standby = assigned != nullptr && std::ranges::count(assigned->standbys, services_.member) > 0;
  if (is_owner || (is_standby && (!evicted_until_.contains(id) || assigned->successor == services_.member)))
    return JobRole::kStandby;
  // Otherwise the group would forget that this member has declined the job, and offer it again.
  const bool has_declined = current != nullptr && current->is_declined();
  return has_declined || read_at_.contains(id) ? JobRole::kReader : JobRole::kNone;
}

// A fence is always safe, but an origin that has stopped by itself leaves no e-mail in doubt.
bool JobScheduler::may_initialize(uint64_t id, const JobRecord& record, const std::set<uint64_t>& suspended) const {
  if (record.is_initialized() || !has_objects(id) || !is_connected()) return false;
  if (!record.seed.directory_member.empty() && record.seed.directory_member != services_.member) return false;
  for (const uint64_t origin : record.seed.origins()) {
    const placement::Assignment* const assigned = assignment(job_workload(origin));
    if (assigned != nullptr && !assigned->previous_owner.empty()) return false;
    if (replica(origin) != nullptr && replica(origin)->has_taken_over()) return false;
  }
  return !waits_for_dropped_sink(services_.catalog.latest(), id, *specs_.at(id), suspended);
}

void JobScheduler::update_targets() {
  const CatalogState& catalog = services_.catalog.latest();
  WEIR_ASSERT(catalog.objects_revision == services_.objects_revision, catalog.objects_revision, services_.objects_revision);
  if (std::exchange(needs_units_, false)) group_.set_units(placement_units(catalog, specs_));
  if (catalog.revision > 0 && !std::exchange(is_in_group_, true)) {
    tasks_.spawn(&JobScheduler::run_group, this);
    tasks_.spawn(&watch_brokers, &context_.cluster, &services_.jobs.readers(), group_stop_.token());
  }
  const MonoTime now = context_.env.executor.now();
  std::erase_if(read_at_, [&](const auto& one) { return now > one.second + kReaderIdleTime; });
  std::erase_if(evicted_until_, [&](const auto& one) {
    const placement::Assignment* const assigned = assignment(job_workload(one.first));
    const uint64_t headroom = context_.budget.bytes_max() / kSchedulerHeadroomShare;
    return now > one.second && (assigned == nullptr || context_.budget.available() >= headroom + assigned->state_bytes);
  });
  for (const auto& [id, replica] : replicas_) {
    if (!catalog.jobs.contains(id)) replica->set_target({});
  }
  const std::set<uint64_t> suspended = suspended_jobs(catalog);
  for (const auto& [id, record] : catalog.jobs) {
    const JobRole role = role_in(id, suspended);
    if (!replicas_.contains(id)) {
      if (role == JobRole::kNone) continue;
      replica_tasks_.spawn(&JobReplica::run, (replicas_[id] = std::make_unique<JobReplica>(services_, id)).get());
    }
    const placement::Assignment* const assigned = assignment(job_workload(id));
    const bool is_owner = role == JobRole::kOwner;
    replicas_[id]->set_target({.role = role,
                               .spec = has_objects(id) ? specs_.at(id) : nullptr,
                               .record = record,
                               .objects_revision = services_.objects_revision,
                               .generation = is_owner ? group_.generation() : 0,
                               .is_connected = is_owner && is_connected(),
                               .awaits_release = is_owner && assigned != nullptr && !assigned->previous_owner.empty(),
                               .may_initialize = is_owner && may_initialize(id, record, suspended),
                               .may_be_lost = is_owner && is_loss_reported(status_, job_workload(id), assigned)});
  }
}

// Closes the largest follower that nobody is reading. Standbys go last.
void JobScheduler::release_memory() {
  streams::MemoryBudget& budget = context_.budget;
  if (budget.bytes_max() == 0) return;
  const MonoTime now = context_.env.executor.now();
  std::pair<bool, uint64_t> best;  // whether it is only a reader, and its size
  uint64_t chosen = 0;
  uint64_t reachable = budget.available();  // if all such followers were closed
  for (const auto& [id, replica] : replicas_) {
    if (replica->job() == nullptr || replica->role() == JobRole::kOwner || replica->is_declined()) continue;
    if (replica->role() == JobRole::kNone) return;  // it is about to free its memory
    const std::pair rank(replica->role() == JobRole::kReader, replica->job()->status().state_bytes);
    const bool is_being_read = read_at_.contains(id) && now < read_at_.at(id) + kActiveReaderTime;
    const bool is_successor = !rank.first && evicted_until_.contains(id);
    if (is_being_read || is_successor || rank.second < budget.bytes_max() / 100) continue;
    reachable += rank.second;
    if (rank <= best) continue;
    best = rank;
    chosen = id;
  }
  if (chosen == 0) return;
  const uint64_t headroom = budget.bytes_max() / kSchedulerHeadroomShare;
  if (budget.available() >= std::max(headroom, bytes_to_resume(context_, services_.jobs, reachable))) return;
  read_at_.erase(chosen);
  if (best.first) return;
  evicted_until_[chosen] = now + kStandbyEvictionTime;
  context_.env.log.warning("closing the standby of job {}, because weir.sql.memory.budget is nearly used up", chosen);
}

void JobScheduler::report() {
  const bool is_draining = context_.options.membership && context_.options.membership->is_draining;
  placement::Report report{.free_memory_bytes = context_.budget.available(),
                           .has_mail = !context_.options.sender.smtp_url.empty(),
                           .is_leaving = is_leaving_ || is_draining || context_.hold() == SqlHold::kUnsupportedMember,
                           .state_level = kMemberLevel};
  if (const MonoTime now = context_.env.executor.now(); now >= next_measurement_) {
    state_bytes_.clear();
    next_measurement_ = now + kSchedulerInterval;
  }
  for (const auto& [id, replica] : replicas_) {
    if (replica->has_taken_over() && !state_bytes_.contains(id)) state_bytes_[id] = replica->job()->status().state_bytes;
    if (replica->is_declined()) report.declined.insert(job_workload(id));
    if (replica->has_taken_over())
      report.running[job_workload(id)] = state_bytes_[id];
    else if (replica->role() >= JobRole::kStandby)  // a job without a log has nothing to catch up with
      report.standby[job_workload(id)] = replica->is_hot() || (replica->job() != nullptr && !replica->job()->is_open()) ||
                                         !services_.catalog.latest().jobs.contains(id) ||
                                         !services_.catalog.latest().jobs.at(id).is_initialized();
  }
  for (const auto& [workload, assigned] : placement().workloads) {
    if (assigned.owner == services_.member && workload.starts_with(source_workload(""))) report.running[workload] = 0;
  }
  group_.set_report(std::move(report));
  if (std::exchange(services_.needs_rebalance, false)) group_.request_rebalance();
}

bool JobScheduler::is_handing_over() const {
  return std::ranges::any_of(placement().workloads, [&](const auto& one) {
    const placement::Assignment& assigned = one.second;
    return assigned.owner == services_.member && !assigned.successor.empty();
  });
}

Task<void> JobScheduler::hand_over() {
  runtime::Executor& executor = context_.env.executor;
  const bool owns_workload =
      std::ranges::any_of(placement().workloads, [&](const auto& one) { return one.second.owner == services_.member; });
  if (!is_connected() || placement().members.size() < 2 || !owns_workload) co_return;
  is_leaving_ = true;
  report();
  const uint64_t generation = group_.generation();
  const MonoTime began = executor.now();
  for (;;) {
    (void)co_await runtime::sleep_until(executor, executor.now() + kHandOverPoll);
    const bool is_placed = group_.generation() > generation;
    if (executor.now() > began + (is_placed ? kHandOverTimeMax : kHandOverPlacementTimeMax)) co_return;
    if (is_placed && !is_handing_over()) co_return;
  }
}

Task<void> JobScheduler::close() {
  stop_.request_stop();
  for (const auto& [id, replica] : replicas_) replica->set_target({});
  (void)co_await replica_tasks_.join();
  replicas_.clear();
  group_stop_.request_stop();
  (void)co_await tasks_.join();
}

}  // namespace weir::engine
