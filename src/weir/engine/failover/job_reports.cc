#include "weir/engine/failover/job_reports.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "weir/engine/connector/connector_sources.h"
#include "weir/engine/failover/failover.h"
#include "weir/engine/failover/job_health.h"
#include "weir/engine/failover/status_topic.h"
#include "weir/engine/system/system_views.h"
#include "weir/streams/job/durable_epoch_tracker.h"

namespace weir::engine {
namespace {

constexpr Duration kReportInterval = 1s;
constexpr Duration kReportEpochPoll = 10ms;  // while a request waits for epochs
constexpr Duration kReportRequestTimeMax = 2s;

}  // namespace

struct JobReports::State {
  using Records = std::vector<StatusTopic::Record>;
  // The requests for reports of a job that runs here, by their offsets.
  struct Requests {
    int64_t answered = -1;
    int64_t pending = -1;
    uint64_t epoch = 0;  // that the job must reach to answer `pending`
  };

  Failover& failover() const { return *context.failover; }
  const JobScheduler& scheduler() const { return failover().scheduler(); }
  const JobReport* find(std::string_view workload, std::string_view member) const;
  const JobReport* of_owner(std::string_view workload) const;

  static Task<void> follow_topic(State* self, runtime::StopToken stop) { return self->topic.run(std::move(stop)); }
  void on_topic_changed() {
    woken.set();
    context.notifier.notify();
  }
  bool answer_requests();
  JobReport report_of_replica(uint64_t id, const JobReplica& replica, const JobReport* published) const;
  void add_if_changed(const std::string& workload, JobReport report, Records& records) const;
  Records changes(bool is_due) const;
  void add_tombstones(const std::set<std::string>& existing, const std::set<std::string>& own, Records& records) const;

  EngineContext& context;
  const ObjectStore& store;
  const JobManager& jobs;
  StatusTopic topic{context.cluster, TopicNames(context.options.group).status(), [this] { on_topic_changed(); }};
  std::map<uint64_t, Requests> requests = {};
  uint64_t generation = 0;  // of the placement, as readers were last told
  bool had_problem = false;
  runtime::Event woken = {};
  runtime::TaskGroup tasks{context.env.executor};
};

const JobReport* JobReports::State::find(std::string_view workload, std::string_view member) const {
  const StatusTopic::Workload* const known = topic.find(workload);
  if (known == nullptr) return nullptr;
  const auto found = known->reports.find(member);
  return found == known->reports.end() ? nullptr : found->second.get();
}

const JobReport* JobReports::State::of_owner(std::string_view workload) const {
  const StatusTopic::Workload* const known = topic.find(workload);
  if (known == nullptr) return nullptr;
  const placement::Assignment* const assigned = scheduler().assignment(workload);
  const JobReport* const current = assigned == nullptr ? nullptr : find(workload, assigned->owner);
  return current != nullptr && current->is_running ? current : known->last_running.get();
}

// Returns true while a request waits for epochs.
bool JobReports::State::answer_requests() {
  std::erase_if(requests, [&](const auto& one) { return !jobs.jobs().contains(one.first); });
  bool is_waiting = false;
  for (const auto& [id, job] : jobs.jobs()) {
    const StatusTopic::Workload* const known = topic.find(job_workload(id));
    if (known == nullptr || known->request < 0) {
      requests.erase(id);
      continue;
    }
    Requests& state = requests[id];
    if (state.answered == known->request) continue;
    const uint64_t epoch = job->status().frontier.epoch;
    if (state.pending == state.answered) {
      state.pending = known->request;
      // The epoch that is running may have missed the last changes of the views that it reads.
      state.epoch = job->spec().inputs.empty() ? 0 : epoch + 2;
    }
    const bool is_running = job->is_open() && !job->is_paused() && !job->has_failed();
    if (is_running && epoch < state.epoch) {
      job->wake();
      is_waiting = true;
      continue;
    }
    state.answered = state.pending;
    is_waiting = is_waiting || state.answered != known->request;
    for (const DataflowDefinition& dataflow : job->spec().dataflows) {
      if (const streams::View* const view = is_running ? job->view(dataflow.name) : nullptr)
        job->job().durable_epoch_tracker()->request(view->changed_epoch());
    }
  }
  return is_waiting;
}

JobReport JobReports::State::report_of_replica(uint64_t id, const JobReplica& replica, const JobReport* published) const {
  JobReport report = replica_report(replica);
  report.is_running = jobs.jobs().contains(id);
  if (!report.is_running) return report;
  if (requests.contains(id)) report.answered_request = requests.at(id).answered;
  const RunningJob& job = *jobs.jobs().at(id);
  for (const DataflowDefinition& dataflow : job.spec().dataflows) {
    ObjectReport& object = report.objects.emplace_back(report_of(job, dataflow.name));
    object.stale_inputs = context.system_views->stale_inputs_of(dataflow.name);
    if (object.status.is_catching_up) continue;
    const ObjectReport* const before = published == nullptr ? nullptr : published->object(object.name);
    const bool had_caught_up = before != nullptr && !before->status.is_catching_up;
    object.caught_up_epoch = std::min(object.changed_epoch, had_caught_up ? before->caught_up_epoch : UINT64_MAX);
  }
  return report;
}

void JobReports::State::add_if_changed(const std::string& workload, JobReport report, Records& records) const {
  const JobReport* const published = find(workload, failover().member());
  if (published == nullptr || fingerprint_of(*published) != fingerprint_of(report))
    records.push_back({workload, failover().member(), encode_report(std::move(report))});
}

// Without `is_due`, only the reports that a statement may be waiting for.
JobReports::State::Records JobReports::State::changes(bool is_due) const {
  Records records;
  std::set<std::string> existing;
  std::set<std::string> own;
  const JobReport nothing;
  for (const auto& [id, record] : failover().catalog().latest().jobs) {
    const std::string workload = job_workload(id);
    const JobReplica* const replica = scheduler().replica(id);
    if (is_due) existing.insert(workload);
    if (replica == nullptr || replica->role() < JobRole::kStandby) continue;
    own.insert(workload);
    const JobReport* const published = find(workload, failover().member());
    const JobReport& known = published == nullptr ? nothing : *published;
    const bool is_awaited =
        jobs.jobs().contains(id) && (replica->applied_revision() != known.applied_revision ||
                                     (requests.contains(id) && requests.at(id).answered != known.answered_request));
    if (is_due || is_awaited) add_if_changed(workload, report_of_replica(id, *replica, published), records);
  }
  if (!is_due) return records;
  for (const ObjectEntry& entry : store.objects().file.objects) {
    if (!has_source_connector(&entry)) continue;
    const std::string workload = source_workload(entry.name);
    existing.insert(workload);
    if (!scheduler().owns_source(entry.name)) continue;
    own.insert(workload);
    JobReport report{.is_running = true};
    report.objects.push_back({.name = entry.name, .connector = context.sources->status(entry.name)});
    add_if_changed(workload, std::move(report), records);
  }
  // Before the first placement, the old reports of this member may be the last ones of their jobs.
  if (scheduler().is_connected()) add_tombstones(existing, own, records);
  return records;
}

// Each member deletes its own records. One member also deletes those of former members, and old requests.
void JobReports::State::add_tombstones(const std::set<std::string>& existing, const std::set<std::string>& own,
                                       Records& records) const {
  const std::vector<std::string>& members = scheduler().placement().members;
  const bool is_cleaner = !members.empty() && std::ranges::min(members) == failover().member();
  for (const auto& [workload, known] : topic.workloads()) {
    const placement::Assignment* const assigned = scheduler().assignment(workload);
    const JobReport* const current = assigned == nullptr ? nullptr : find(workload, assigned->owner);
    const bool is_removed = !existing.contains(workload) && assigned == nullptr;
    for (const auto& [member, report] : known.reports) {
      const bool is_mine = member == failover().member();
      const bool is_unused = is_mine ? !own.contains(workload) : is_cleaner && std::ranges::count(members, member) == 0;
      const bool is_superseded = is_removed || !report->is_running || (current != nullptr && current->is_running);
      if (is_unused && is_superseded) records.push_back({workload, member, std::nullopt});
    }
    if (is_cleaner && is_removed && known.request >= 0) records.push_back({workload, "", std::nullopt});
  }
}

JobReports::JobReports(EngineContext& context, const ObjectStore& store, const JobManager& jobs)
    : state_(new State{.context = context, .store = store, .jobs = jobs}) {
  context.reports = this;
}

JobReports::~JobReports() = default;

Task<void> JobReports::run(runtime::StopToken stop) {
  State& state = *state_;
  runtime::Executor& executor = state.context.env.executor;
  while (state.scheduler().placement().workloads.empty()) {
    state.woken.reset();
    if (!co_await state.woken.wait(executor, Deadline::never(), stop)) co_return;
  }
  state.tasks.spawn(&State::follow_topic, &state, stop);
  std::optional<ErrorCode> logged;
  for (MonoTime due_at = executor.now(); !stop.stop_requested();) {
    state.woken.reset();
    const bool is_waiting = state.answer_requests();
    const bool is_due = executor.now() >= due_at;
    if (state.topic.is_current()) {
      if (is_due) due_at = executor.now() + kReportInterval;
      State::Records records = state.changes(is_due);
      Result<Offset> written = kNoOffset;
      if (!records.empty()) written = co_await state.topic.write(std::move(records), stop);
      if (!written && !stop.stop_requested() && std::exchange(logged, written.error().code()) != written.error().code())
        state.context.env.log.warning("cannot publish the status of SQL jobs; will retry: {}", written.error().describe());
      if (!written) (void)co_await runtime::sleep_until(executor, due_at, stop);
    }
    // The topic wakes this task once it is current.
    const MonoTime next = is_waiting ? executor.now() + kReportEpochPoll : state.topic.is_current() ? due_at : kFarFuture;
    (void)co_await state.woken.wait(executor, Deadline::at(next), stop);
  }
  (void)co_await state.tasks.join();
}

// The scheduler calls it at least once a second. The warnings of a job with a problem give its age, so they keep changing.
void JobReports::on_replicas_changed() {
  State& state = *state_;
  state.woken.set();
  const bool has_problem = std::ranges::any_of(state.failover().catalog().latest().jobs, [&](const auto& one) {
    return !health_of_job(state.context, one.first).problem.empty();
  });
  const bool is_new_placement = std::exchange(state.generation, state.scheduler().generation()) != state.scheduler().generation();
  if (std::exchange(state.had_problem, has_problem) || has_problem || is_new_placement) state.context.notifier.notify();
}

uint64_t JobReports::applied_revision(uint64_t job) const {
  const StatusTopic::Workload* const known = state_->topic.find(job_workload(job));
  if (known == nullptr) return 0;
  uint64_t revision = known->last_running == nullptr ? 0 : known->last_running->applied_revision;
  for (const auto& [member, report] : known->reports) revision = std::max(revision, report->applied_revision);
  return revision;
}

const JobReport* JobReports::find(std::string_view workload, std::string_view member) const {
  return state_->find(workload, member);
}

const ObjectReport* JobReports::remote_object(uint64_t job, std::string_view name) const {
  const JobReport* const report = state_->jobs.jobs().contains(job) ? nullptr : state_->of_owner(job_workload(job));
  return report == nullptr ? nullptr : report->object(name);
}

const ObjectReport* JobReports::remote_object(std::string_view name) const {
  const ObjectEntry* const entry = state_->topic.workloads().empty() ? nullptr : state_->store.objects().entry(name);
  return entry == nullptr || entry->job == 0 ? nullptr : remote_object(entry->serving_job(), name);
}

std::optional<ObjectReport> JobReports::object(std::string_view name) const {
  if (const ObjectReport* const remote = remote_object(name)) return *remote;
  const RunningJob* const job = state_->jobs.serving(name);
  if (job == nullptr || job->is_follower() || std::ranges::count(job->spec().dataflows, name, &DataflowDefinition::name) == 0)
    return std::nullopt;
  return report_of(*job, name);
}

const DataflowDefinition* JobReports::serving_dataflow(std::string_view name) const {
  const Objects& objects = state_->store.objects();
  const auto previous = objects.previous_dataflows.find(name);
  return previous == objects.previous_dataflows.end() ? objects.dataflow(name) : &previous->second;
}

std::optional<connect::Status> JobReports::source_status(std::string_view name) const {
  const JobReport* const report = state_->of_owner(source_workload(name));
  return report == nullptr || report->objects.empty() ? std::nullopt : report->objects.front().connector;
}

bool JobReports::is_unavailable() const { return state_->topic.is_unavailable(); }

const EngineContext& JobReports::context() const { return state_->context; }

Task<bool> JobReports::request_report(uint64_t job, runtime::StopToken stop) {
  State& state = *state_;
  runtime::Executor& executor = state.context.env.executor;
  const std::string workload = job_workload(job);
  StatusTopic::Record request{workload, "", Bytes()};
  const Result<Offset> written = co_await state.topic.write(State::Records(1, request), stop);
  const Deadline deadline = Deadline::at(executor.now() + kReportRequestTimeMax);
  while (written && executor.now() < deadline.when) {
    const JobReport* const report = state.of_owner(workload);
    if (report != nullptr && report->answered_request >= written->value()) co_return true;
    if (!co_await state.context.notifier.waiting.wait(executor, deadline, stop)) break;
  }
  co_return false;
}

}  // namespace weir::engine
