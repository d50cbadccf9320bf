#include "weir/engine/failover/job_reports.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "weir/connect/sink/connector_sink_writer.h"
#include "weir/engine/failover/job_health.h"
#include "weir/engine/system/system_views.h"
#include "weir/streams/job/durable_epoch_tracker.h"

namespace weir::engine {
namespace {

constexpr Duration kReportInterval = 1s;
constexpr Duration kReportEpochPoll = 10ms;  // while a request waits for epochs
constexpr Duration kReportRequestTimeMax = 2s;

}  // namespace

const JobReport* JobReports::of_owner(std::string_view workload) const {
  const StatusTopic::Workload* const known = topic_.find(workload);
  if (known == nullptr) return nullptr;
  const placement::Assignment* const assigned = scheduler_.assignment(workload);
  const JobReport* const current = assigned == nullptr ? nullptr : find(workload, assigned->owner);
  return current != nullptr && current->is_running ? current : known->last_running.get();
}

// Returns true while a request waits for epochs.
bool JobReports::answer_requests() {
  std::erase_if(requests_, [&](const auto& one) { return !jobs_.jobs().contains(one.first); });
  bool is_waiting = false;
  for (const auto& [id, job] : jobs_.jobs()) {
    const StatusTopic::Workload* const known = topic_.find(job_workload(id));
    if (known == nullptr || known->request < 0) {
      requests_.erase(id);
      continue;
    }
    Requests& state = requests_[id];
    if (state.answered == known->request) continue;
    const uint64_t epoch = job->status().frontier.epoch;
    if (state.pending == state.answered) {
      state.pending = known->request;
      if (connect::ConnectorSinkWriter* const writer = job->connector_writer(known->flushed_sink)) writer->request_flush();
      // The epoch that is running may have missed the last changes of the views that it reads.
      state.epoch = job->spec().inputs.empty() ? 0 : epoch + 2;
    }
    const bool is_running = job->is_open() && !job->is_paused() && !job->has_failed();
    if (is_running && job->status().input_epoch < state.epoch) {
      if (epoch >= state.epoch) continue;  // further epochs would not shorten its wait for input
      job->wake();
      is_waiting = true;
      continue;
    }
    state.answered = state.pending;
    is_waiting = is_waiting || state.answered != known->request;
    if (is_running) job->job().durable_epoch_tracker()->request(epoch);
  }
  return is_waiting;
}

JobReport JobReports::report_of_replica(uint64_t id, const JobReplica& replica, const JobReport* published) const {
  JobReport report = replica_report(replica);
  report.is_running = jobs_.jobs().contains(id);
  if (!report.is_running) return report;
  if (requests_.contains(id)) report.answered_request = requests_.at(id).answered;
  const RunningJob& job = *jobs_.jobs().at(id);
  for (const DataflowDefinition& dataflow : job.spec().dataflows) {
    ObjectReport& object = report.objects.emplace_back(report_of(job, dataflow.name));
    object.stale_inputs = jobs_.system_views().stale_inputs_of(dataflow.name);
    if (object.status.is_catching_up) continue;
    const ObjectReport* const before = published == nullptr ? nullptr : published->object(object.name);
    const bool had_caught_up = before != nullptr && !before->status.is_catching_up;
    object.caught_up_epoch = std::min(object.changed_epoch, had_caught_up ? before->caught_up_epoch : UINT64_MAX);
  }
  return report;
}

void JobReports::add_if_changed(const std::string& workload, JobReport report, Records& records) const {
  const JobReport* const published = find(workload, scheduler_.member());
  if (published == nullptr || fingerprint_of(*published) != fingerprint_of(report))
    records.push_back({workload, scheduler_.member(), encode_report(std::move(report))});
}

// Without `is_due`, only the reports that a statement may be waiting for.
JobReports::Records JobReports::changes(bool is_due) const {
  WEIR_ASSERT(topic_.is_current());
  Records records;
  std::set<std::string> existing;
  std::set<std::string> own;
  const JobReport nothing;
  for (const auto& [id, record] : scheduler_.catalog().latest().jobs) {
    const std::string workload = job_workload(id);
    const JobReplica* const replica = scheduler_.replica(id);
    if (is_due) existing.insert(workload);
    if (replica == nullptr || replica->role() < JobRole::kStandby) continue;
    if (is_due)
      own.insert(workload);
    else if (!jobs_.jobs().contains(id))
      continue;
    const JobReport* const published = find(workload, scheduler_.member());
    const JobReport& known = published == nullptr ? nothing : *published;
    const bool is_awaited =
        jobs_.jobs().contains(id) && (replica->applied_revision() != known.applied_revision ||
                                      (requests_.contains(id) && requests_.at(id).answered != known.answered_request));
    if (is_due || is_awaited) add_if_changed(workload, report_of_replica(id, *replica, published), records);
  }
  if (!is_due) return records;
  for (const ObjectEntry& entry : jobs_.objects().file.objects) {
    if (!has_source_connector(&entry)) continue;
    const std::string workload = source_workload(entry.name);
    existing.insert(workload);
    if (!scheduler_.owns_source(entry.name)) continue;
    own.insert(workload);
    JobReport report{.is_running = true};
    report.objects.push_back({.name = entry.name, .connector = source_status(entry.name)});
    add_if_changed(workload, std::move(report), records);
  }
  // Before the first placement, the old reports of this member may be the last ones of their jobs.
  if (scheduler_.is_connected()) add_tombstones(existing, own, records);
  return records;
}

// Each member deletes its own records. One member also deletes those of former members, and old requests.
void JobReports::add_tombstones(const std::set<std::string>& existing, const std::set<std::string>& own, Records& records) const {
  const std::vector<std::string>& members = scheduler_.placement().members;
  const bool is_cleaner = !members.empty() && std::ranges::min(members) == scheduler_.member();
  for (const auto& [workload, known] : topic_.workloads()) {
    const placement::Assignment* const assigned = scheduler_.assignment(workload);
    const JobReport* const current = assigned == nullptr ? nullptr : find(workload, assigned->owner);
    const bool is_removed = !existing.contains(workload) && assigned == nullptr;
    for (const auto& [member, report] : known.reports) {
      const bool is_mine = member == scheduler_.member();
      const bool is_unused = is_mine ? !own.contains(workload) : is_cleaner && std::ranges::count(members, member) == 0;
      const bool is_superseded = is_removed || !report->is_running || (current != nullptr && current->is_running);
      if (is_unused && is_superseded) records.push_back({workload, member, std::nullopt});
    }
    if (is_cleaner && is_removed && known.request >= 0) records.push_back({workload, "", std::nullopt});
  }
}

Task<void> JobReports::run(runtime::StopToken stop) {
  runtime::Executor& executor = context_.env.executor;
  while (scheduler_.placement().workloads.empty()) {
    woken_.reset();
    if (!co_await woken_.wait(executor, Deadline::never(), stop)) co_return;
  }
  tasks_.spawn(&JobReports::follow_topic, this, stop);
  std::optional<ErrorCode> logged;
  for (MonoTime due_at = executor.now(); !stop.stop_requested();) {
    woken_.reset();
    const bool is_waiting = answer_requests();
    const bool is_due = executor.now() >= due_at;
    if (topic_.is_current()) {
      if (is_due) due_at = executor.now() + kReportInterval;
      Records records = changes(is_due);
      for (const StatusTopic::Record& one : records)
        WEIR_ASSERT(one.value ? one.member == scheduler_.member() : is_due, one.workload, one.member);
      Result<Offset> written = kNoOffset;
      if (!records.empty()) written = co_await topic_.write(std::move(records), stop);
      if (!written && !stop.stop_requested() && std::exchange(logged, written.error().code()) != written.error().code())
        context_.env.log.warning("cannot publish the status of SQL jobs; will retry: {}", written.error().describe());
      if (!written) (void)co_await runtime::sleep_until(executor, due_at, stop);
    }
    // The topic wakes this task once it is current.
    const MonoTime next = is_waiting ? executor.now() + kReportEpochPoll : topic_.is_current() ? due_at : kFarFuture;
    (void)co_await woken_.wait(executor, Deadline::at(next), stop);
  }
  (void)co_await tasks_.join();
}

uint64_t JobReports::applied_revision(uint64_t job) const {
  const StatusTopic::Workload* const known = topic_.find(job_workload(job));
  if (known == nullptr) return 0;
  uint64_t revision = known->last_running == nullptr ? 0 : known->last_running->applied_revision;
  for (const auto& [member, report] : known->reports) revision = std::max(revision, report->applied_revision);
  return revision;
}

const ObjectReport* JobReports::published(uint64_t job, std::string_view name) const {
  const JobReport* const report = jobs_.jobs().contains(job) ? nullptr : of_owner(job_workload(job));
  return report == nullptr ? nullptr : report->object(name);
}

std::optional<connect::Status> JobReports::source_status(std::string_view name) const {
  const JobReport* const report = of_owner(source_workload(name));
  return sources_.status(name, report == nullptr || report->objects.empty() ? std::nullopt : report->objects.front().connector);
}

Task<const JobSpec*> JobReports::request_report(uint64_t job, std::string flushed_sink, runtime::StopToken stop) {
  runtime::Executor& executor = context_.env.executor;
  const std::string workload = job_workload(job);
  StatusTopic::Record request{workload, "", to_bytes(flushed_sink)};
  const Result<Offset> written = co_await topic_.write(Records(1, request), stop);
  const Deadline deadline = Deadline::at(executor.now() + kReportRequestTimeMax);
  while (written && executor.now() < deadline.when) {
    const JobReport* const report = of_owner(workload);
    if (report != nullptr && report->answered_request >= written->value()) co_return scheduler_.spec(job);
    if (!co_await context_.notifier.waiting.wait(executor, deadline, stop)) break;
  }
  co_return nullptr;
}

}  // namespace weir::engine
