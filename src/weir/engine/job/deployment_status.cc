#include "weir/engine/job/deployment_status.h"

#include <algorithm>

#include "weir/engine/job/resume_statements.h"

namespace weir::engine {
namespace {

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

const RunningJob* DeploymentStatus::serving(std::string_view name) const {
  const ObjectEntry* const entry = objects().entry(name);
  if (entry == nullptr) return nullptr;
  const RunningJob* const own = jobs_.find(entry->serving_job());
  return own != nullptr ? own : follower(entry->serving_job());
}

streams::JobStatus DeploymentStatus::status(std::string_view name) const {
  const Objects& objects = store_.objects();
  const RunningJob* const job = serving(name);
  streams::JobStatus status = job == nullptr ? streams::JobStatus() : job->status(name);
  if (const ObjectReport* const remote = remote_report(name)) status = with_local_frontier(*remote, job);
  if (const auto invalid = objects.invalid.find(name); invalid != objects.invalid.end()) status.failure = invalid->second;
  const ObjectEntry* const entry = objects.entry(name);
  if (entry != nullptr && !entry->previous) add_resume_hint(objects, *entry, status);
  // The job is being reopened.
  if (!status.failure && job == nullptr && entry != nullptr && entry->pause)
    status.failure = Error(ErrorCode::kUnavailable, entry->pause->reason);
  if (status.failure || entry == nullptr || !entry->previous) return status;
  std::optional<Error> reason;
  if (const RunningJob* const successor = jobs_.find(entry->job)) reason = successor->stop_reason(name);
  if (const ObjectReport* const remote = published(entry->job, name); remote != nullptr && remote->is_stopped)
    reason = remote->status.failure;
  if (reason) status.failure = reason->within("serving rows of the previous definition, because the new definition has stopped");
  return status;
}

const ObjectReport* DeploymentStatus::remote_report(std::string_view name) const {
  const ObjectEntry* const entry = objects().entry(name);
  return entry == nullptr || entry->job == 0 ? nullptr : published(entry->serving_job(), name);
}

std::optional<ObjectReport> DeploymentStatus::report(std::string_view name) const {
  if (const ObjectReport* const remote = remote_report(name)) return *remote;
  const RunningJob* const job = serving(name);
  if (job == nullptr || job->is_follower() || std::ranges::count(job->spec().dataflows, name, &DataflowDefinition::name) == 0)
    return std::nullopt;
  return report_of(*job, name);
}

}  // namespace weir::engine
