#include "weir/engine/failover/job_replica.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/client/recoveries.h"
#include "weir/engine/connector/connector_sinks.h"
#include "weir/engine/failover/owner_requests.h"
#include "weir/engine/topic_names.h"

namespace weir::engine {
namespace {

constexpr Duration kReplicaRetryDelay = 500ms;
constexpr Duration kReplicaReopenDelay = 10s;
constexpr Duration kDeclinedReopenDelay = 5min;  // each attempt reads the whole log
constexpr Duration kReplicaCatalogTimeMax = 10s;
constexpr Duration kSinkReplyTimeMax = 5s;
constexpr int64_t kHotStandbyLagMax = 64;  // records
// Without a supervising broker, nobody knows which job crashed a process. The counts are those of
// ReplicaStatus::failed_takeovers.
constexpr int kSuspectTakeovers = 2;
constexpr int kCrashingTakeovers = 4;
constexpr Duration kSuspectInterval = 12s;  // longer than the time after which a takeover counts as successful

// A process of `weir sql run --group` has no broker that passes it the recoveries, so it reads them. Makes the promotions that
// have brought the catalog of the group known to the context. Does nothing on a node, without a group, or if the cluster does not
// reveal its recoveries. Errors: the cluster is unreachable.
Task<Result<void>> read_group_recoveries(EngineContext* context, client::Patience patience) {
  if (context->options.membership || context->options.group.empty()) co_return Result<void>();
  Result<Recoveries> known = co_await client::read_recoveries(context->cluster, patience);
  if (!known && (client::is_transport_failure(known.error().code()) || patience.stop.stop_requested()))
    co_return fail(known.error());
  if (!known) co_return Result<void>();
  const std::string catalog = TopicNames(context->options.group).catalog();
  std::erase_if(*known, [&](const Recovery& one) {
    return one.mirror.empty() || std::ranges::count(one.topics, catalog, &TopicFork::name) == 0;
  });
  for (Recovery& one : *known) one.has_sql_state = true;
  if (!known->empty()) context->connectors.set_recoveries(std::move(*known));
  co_return Result<void>();
}

bool is_incompatible_state(ErrorCode code) {
  return code == ErrorCode::kInvalidArgument || code == ErrorCode::kUnsupportedFeature;
}

}  // namespace

Task<void> JobReplica::run(JobReplica* self) {
  runtime::Environment& env = self->services_.context.env;
  for (;;) {
    self->changed_ = {};
    self->aborted_ = {};
    if (self->job_ != nullptr && self->must_close()) {
      co_await self->close();
      continue;
    }
    if (self->target_.role == JobRole::kNone) break;
    const Result<void> done = co_await self->step();
    if (done) self->error_.reset();
    if (done || self->aborted_.stop_requested()) continue;
    if (!self->error_ || self->error_->code() != done.error().code())
      env.log.warning("job {} will retry after an error: {}", self->id_, done.error().describe());
    self->error_ = done.error();
    (void)co_await runtime::sleep_until(env.executor, self->now() + kReplicaRetryDelay, self->aborted_.token());
  }
  self->is_finished_ = true;
  self->services_.on_change();
}

void JobReplica::set_target(ReplicaTarget target) {
  const ReplicaTarget& old = target_;
  const bool is_same = target.role == old.role && target.spec == old.spec && target.is_connected == old.is_connected &&
                       target.awaits_release == old.awaits_release && target.may_initialize == old.may_initialize &&
                       target.record.revision == old.record.revision && target.record.topic_id == old.record.topic_id &&
                       target.record.resumes == old.record.resumes && target.record.dropped_sinks == old.record.dropped_sinks &&
                       target.record.uses_relay == old.record.uses_relay && target.may_be_lost == old.may_be_lost;
  if (is_same && target.generation == old.generation && target.objects_revision == old.objects_revision) return;
  // Both change with the DDL of any object, and matter only until the job runs.
  if (is_same && phase_ == Phase::kRunning && job_ != nullptr && job_->is_open() && !job_->is_stopped() && !job_->has_failed()) {
    target_ = std::move(target);
    return;
  }
  const bool has_other_dataflows =
      target.spec != old.spec && (target.spec == nullptr || old.spec == nullptr || !has_same_dataflows(*target.spec, *old.spec));
  const bool loses_role = target.role == JobRole::kNone || (old.role == JobRole::kOwner && target.role != JobRole::kOwner);
  if (has_other_dataflows) is_declined_ = false;
  if (has_other_dataflows || loses_role || target.record.topic_id != old.record.topic_id) aborted_.request_stop();
  target_ = std::move(target);
  changed_.request_stop();
}

void JobReplica::restart() {
  needs_reopen_ = true;
  changed_.request_stop();
}

bool JobReplica::must_close() const {
  if (needs_reopen_ || target_.role == JobRole::kNone || target_.spec == nullptr || storage_.topic != topic()) return true;
  if (!has_same_dataflows(job_->spec(), *target_.spec)) return true;
  if (storage_.keeps_only_results && target_.role != JobRole::kReader) return true;
  if (!has_taken_over()) return is_following_ended_ && is_owner();
  const streams::ReplicaStatus status = job_->job().replica_status();
  if (!is_owner() || status.is_fenced) return true;
  return phase_ == Phase::kRunning && job_->is_open() && !status.is_lost && !can_keep_running(*job_, *target_.spec);
}

bool JobReplica::may_take_over() const {
  return is_owner() && target_.is_connected && target_.generation > fenced_generation_ &&
         (!target_.awaits_release || job_->job().replica_status().is_released);
}

void JobReplica::on_job_changed() {
  if (job_ == nullptr) return;
  if (has_taken_over() || may_take_over()) return changed_.request_stop();
  if (is_hot_ || storage_.keeps_only_results || job_->job().replica_status().lag > kHotStandbyLagMax) return;
  is_hot_ = true;
  services_.on_change();
}

Task<Result<void>> JobReplica::wait_for_change(Deadline deadline) {
  runtime::WaitQueue never;
  (void)co_await never.wait(services_.context.env.executor, deadline, changed_.token());
  co_return Result<void>();
}

Task<Result<void>> JobReplica::step() {
  if (target_.spec == nullptr || !target_.record.is_initialized()) {
    retained_.reset();
    if (!is_owner() || (target_.spec != nullptr && !target_.may_initialize)) co_return co_await wait_for_change();
    if (target_.spec != nullptr) {
      WEIR_CO_CHECK(co_await services_.topics.initialize(id_, target_.spec, aborted_.token()));
    } else {
      const bool may_be_sending = !target_.record.dropped_sinks.empty() && previous_lease_end_.value_or(kFarFuture) > now();
      WEIR_CO_CHECK(co_await services_.topics.remove(id_, may_be_sending ? streams::kOwnershipLease : 0s, aborted_.token()));
    }
    co_return co_await wait_for_change(Deadline::at(now() + kReplicaRetryDelay));
  }
  if (job_ == nullptr) co_return co_await open();
  if (!job_->is_open()) co_return co_await report_failure();
  if (phase_ == Phase::kFollowing) co_return co_await (may_take_over() ? take_over() : follow());
  if (phase_ == Phase::kRunning) co_return co_await maintain();
  if (target_.objects_revision < required_revision_ || services_.context.hold() != SqlHold::kNone)
    co_return co_await wait_for_change(Deadline::at(now() + kReplicaRetryDelay));
  // start() frees the tables of a paused job. The target may change meanwhile, so this is a step of its own.
  if (!target_.spec->paused.empty() && !std::exchange(is_compacted_, true)) {
    const Result<void> compacted = co_await job_->job().compact_log({Deadline::never(), aborted_.token()});
    needs_reopen_ = needs_reopen_ || !compacted;
    co_return compacted;
  }
  start();
  co_return Result<void>();
}

Task<Result<void>> JobReplica::open() {
  needs_reopen_ = false;
  storage_ = {.dir = services_.context.options.dir,
              .topic = topic(),
              .keeps_only_results = target_.role == JobRole::kReader,
              .opening = ++services_.opened_jobs};
  resumes_ = target_.record.resumes;
  std::unique_ptr<RunningJob> job = services_.jobs.make_job(storage_, *target_.spec);
  job->set_observer([this] { on_job_changed(); });
  streams::ReusedState reused{std::move(retained_)};
  Result<void> opened;
  if (target_.record.unconverted)
    opened = job->fail_to_open(target_.record.unconverted->error());
  else
    opened = co_await job->open(aborted_.token(), std::move(reused));
  const ErrorCode code = opened ? ErrorCode::kNone : opened.error().code();
  if (code == ErrorCode::kCancelled || code == ErrorCode::kOffsetOutOfRange) {
    co_await job->release();
    co_return opened;
  }
  if (!opened && now() > reopen_at_ + kReplicaReopenDelay)
    services_.context.env.log.error("cannot open job {}; its objects are unavailable: {}", id_, opened.error().describe());
  is_declined_ = job->spec().dataflows.empty() || is_incompatible_state(code);
  reopen_at_ = opened ? MonoTime() : now() + (is_declined_ ? kDeclinedReopenDelay : kReplicaReopenDelay);
  follower_ = std::move(job);
  job_ = follower_.get();
  if (job_->is_open()) on_job_changed();
  services_.context.notifier.notify();
  services_.on_change();
  co_return Result<void>();
}

// The owner of a job that cannot be opened keeps it, so that its objects report the reason.
Task<Result<void>> JobReplica::report_failure() {
  if (is_owner() && phase_ != Phase::kRunning) start();
  if (is_owner()) WEIR_CO_CHECK(co_await update_record());
  if (!job_->has_failed()) co_return co_await wait_for_change();  // it has no valid objects
  needs_reopen_ = needs_reopen_ || now() >= reopen_at_ || resumes_ != target_.record.resumes;
  if (needs_reopen_) co_return Result<void>();
  co_return co_await wait_for_change(Deadline::at(reopen_at_));
}

Task<Result<void>> JobReplica::follow() {
  job_->set_pause_reasons(target_.spec->paused);
  if (is_following_ended_) co_return co_await wait_for_change();
  const Result<void> followed = co_await job_->job().follow(changed_.token());
  if (followed || followed.error().code() == ErrorCode::kCancelled) co_return Result<void>();
  // The rows stay readable, with a warning, until the owner has written a new topic.
  is_following_ended_ = job_->job().replica_status().is_lost;
  needs_reopen_ = needs_reopen_ || !is_following_ended_;
  is_hot_ = false;
  services_.on_change();
  co_return is_following_ended_ || followed.error().code() == ErrorCode::kOffsetOutOfRange ? Result<void>() : followed;
}

Task<Result<void>> JobReplica::take_over() {
  WEIR_ASSERT(!has_read_catalog_ && !storage_.keeps_only_results && services_.jobs.find(id_) == nullptr, id_);
  const streams::ReplicaStatus before = job_->job().replica_status();
  const bool is_unsupervised = !services_.context.options.membership;
  if (is_unsupervised && !before.is_released && before.failed_takeovers >= kSuspectTakeovers && target_.spec->paused.empty()) {
    if (before.failed_takeovers >= kCrashingTakeovers) {
      for (const DataflowDefinition& dataflow : target_.spec->dataflows) {
        services_.crashed[dataflow.name] =
            fmt::format("{} processes in a row ended within seconds of starting its job", before.failed_takeovers);
      }
      services_.on_change();
      co_return co_await wait_for_change();
    }
    if (now() < services_.next_suspect_at) co_return co_await wait_for_change(Deadline::at(services_.next_suspect_at));
    services_.next_suspect_at = now() + kSuspectInterval;
  }
  const client::Patience patience{Deadline::never(), aborted_.token()};
  Result<void> taken = co_await job_->job().take_over(services_.member, patience);
  previous_lease_end_ = before.is_released ? now() : now() + streams::kOwnershipLease;
  if (taken) {
    phase_ = Phase::kTakenOver;
    services_.on_change();
    taken = co_await services_.catalog.sync(patience);
  }
  // A promotion is recorded before its topics are writable.
  if (taken) taken = co_await read_group_recoveries(&services_.context, patience);
  needs_reopen_ = needs_reopen_ || !taken;
  required_revision_ = services_.catalog.latest().objects_revision;
  has_read_catalog_ = taken.has_value();
  if (taken && !before.is_released) ++services_.takeovers;
  if (taken && !before.is_released) services_.context.env.log.info("took over job {} from an owner that did not release it", id_);
  co_return taken;
}

void JobReplica::start() {
  WEIR_ASSERT(is_owner() && follower_.get() == job_, id_);
  WEIR_ASSERT(
      !job_->is_open() || (phase_ == Phase::kTakenOver && has_read_catalog_ && target_.objects_revision >= required_revision_),
      id_, target_.objects_revision, required_revision_);
  phase_ = Phase::kRunning;
  if (job_->is_open()) {
    job_->set_pause_reasons(target_.spec->paused);
    job_->set_resume_requests(target_.spec->resumes);
    job_->update_options(*target_.spec);
  }
  if (target_.record.uses_relay) job_->require_mail_relay();
  job_->set_forked_by(target_.record.forked_by);
  job_->start();
  services_.jobs.add(id_, std::move(follower_));
  services_.jobs.connect_inputs();
  services_.on_change();
}

Task<Result<void>> JobReplica::maintain() {
  WEIR_ASSERT(follower_ == nullptr && services_.jobs.find(id_) == job_, id_);
  if (job_->job().replica_status().is_lost && target_.is_connected) {
    co_await job_->stop();
    const Result<void> written = co_await services_.topics.rewrite(id_, job_, storage_.topic, aborted_.token());
    // Without its complete state, the job can only report the loss.
    needs_reopen_ = needs_reopen_ || (!written && written.error().code() == ErrorCode::kInvalidArgument);
    WEIR_CO_CHECK(written);
    co_return co_await wait_for_change(Deadline::at(now() + kReplicaReopenDelay));
  }
  if (std::exchange(resumes_, target_.record.resumes) != target_.record.resumes) {
    needs_reopen_ = needs_reopen_ || std::ranges::any_of(job_->spec().dataflows, [&](const DataflowDefinition& dataflow) {
                      return job_->needs_restart(dataflow.name);
                    });
    if (needs_reopen_) co_return Result<void>();
  }
  Deadline release_at = Deadline::never();
  if (target_.spec->paused.empty()) {
    job_->update_options(*target_.spec);
  } else {
    PauseReasons reasons = target_.spec->paused;
    co_await flush_ending_sinks();
    co_await job_->pause(std::move(reasons));
    const MonoTime trimmed_at = job_->job().replica_status().trimmed_at;
    if (now() < trimmed_at) release_at = Deadline::at(trimmed_at);
    co_await (now() < trimmed_at ? job_->stop() : job_->release());
    services_.jobs.connect_inputs();
    services_.context.notifier.notify();
  }
  // The target may have changed meanwhile.
  if (changed_.stop_requested()) co_return Result<void>();
  WEIR_CO_CHECK(co_await update_record());
  if (!target_.may_be_lost || job_->is_stopped()) co_return co_await wait_for_change(release_at);
  // An idle job would not notice the loss until its next write.
  (void)co_await job_->job().confirm_ownership(changed_.token());
  co_return co_await wait_for_change(Deadline::at(now() + streams::kOwnershipLease));
}

// The job runs with the spec of the target, so it no longer has the sinks that were dropped until then.
Task<Result<void>> JobReplica::update_record() {
  const uint64_t revision = target_.record.revision;
  if (std::exchange(applied_revision_, revision) != revision) services_.on_change();
  const bool starts_using_relay = !target_.record.uses_relay && !services_.context.options.sender.smtp_url.empty() &&
                                  std::ranges::any_of(job_->spec().dataflows, &DataflowDefinition::is_alert);
  if (target_.record.dropped_sinks.empty() && !starts_using_relay) co_return Result<void>();
  if (!target_.record.dropped_sinks.empty()) {
    const MonoTime lease_end = previous_lease_end_.value_or(now() + streams::kOwnershipLease);
    WEIR_CO_CHECK(co_await runtime::sleep_until(services_.context.env.executor, lease_end, aborted_.token()));
    co_await services_.topics.abort_dropped_transactions(id_, aborted_.token());
  }
  const auto edit = [&](CatalogState& catalog) -> Result<bool> {
    const auto found = catalog.jobs.find(id_);
    if (found == catalog.jobs.end() || found->second.revision != revision) return false;
    found->second.dropped_sinks.clear();
    found->second.uses_relay = found->second.uses_relay || starts_using_relay;
    return true;
  };
  co_return co_await services_.catalog.update(edit, {Deadline::at(now() + kReplicaCatalogTimeMax), aborted_.token()});
}

Task<void> JobReplica::close() {
  if (phase_ == Phase::kRunning) co_await flush_ending_sinks();
  if (job_->job().replica_status().is_fenced) {
    services_.context.env.log.warning("job {} has stopped here, because another member has taken it over", id_);
    fenced_generation_ = target_.generation;
    previous_lease_end_.reset();
    services_.needs_rebalance = true;
  }
  if (!is_owner()) previous_lease_end_.reset();
  // The next owner of the job reads these seeds from the catalog, so it stores no epoch while they exist.
  const JobIds seeded = has_taken_over() ? services_.topics.jobs_seeded_from(id_) : JobIds();
  co_await job_->release();
  retained_ = job_->job().retain_state();
  services_.topics.offer_state(seeded, id_, retained_);
  job_ = nullptr;
  if (follower_ == nullptr) {
    services_.jobs.remove(id_);
    services_.jobs.connect_inputs();
  }
  follower_.reset();
  phase_ = Phase::kFollowing;
  is_following_ended_ = is_hot_ = has_read_catalog_ = is_compacted_ = false;
  applied_revision_ = 0;
  services_.context.notifier.notify();
  services_.on_change();
}

// Commits the waiting rows of the sinks that were dropped, rebuilt or paused, but not of those that continue elsewhere, and
// stores a reply for each dropped one.
Task<void> JobReplica::flush_ending_sinks() {
  SharedCatalog& catalog = services_.catalog;
  const client::Patience patience = services_.context.patience(kSinkFlushTimeMax);
  std::vector<OwnerReply> replies;
  for (const DataflowDefinition& dataflow : job_->spec().dataflows) {
    if (dataflow.connector() == nullptr) continue;
    const bool is_dropped = connector_sink_named(services_.jobs.objects(), dataflow.name) == nullptr;
    if (!is_dropped) {
      const ObjectEntry& entry = *services_.jobs.objects().entry(dataflow.name);
      const auto record = catalog.latest().jobs.find(entry.job);
      const bool keeps_state = entry.job == id_ || (record != catalog.latest().jobs.end() && record->second.seed.origin == id_);
      if (keeps_state && !entry.pause) continue;
    }
    std::string unsent = co_await flush_sink(&services_.context, job_, dataflow.name, patience);
    if (is_dropped)
      replies.push_back({sink_reply_subject(id_, dataflow.name), std::move(unsent), false, services_.objects_revision});
  }
  // The counts of a job that was fenced are outdated.
  if (replies.empty() || job_->job().replica_status().is_fenced) co_return;
  const auto reply = [&](CatalogState& next) -> Result<bool> {
    for (const OwnerReply& one : replies) add_owner_reply(one, next);
    return true;
  };
  (void)co_await catalog.update(reply, services_.context.patience(kSinkReplyTimeMax));
}

}  // namespace weir::engine
