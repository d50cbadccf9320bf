#include "weir/engine/query/view_refresh.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "weir/base/sql_state.h"
#include "weir/client/admin.h"
#include "weir/streams/job/durable_epoch_tracker.h"

namespace weir::engine {
namespace {

constexpr Duration kEndOffsetsTimeMax = 30s;
constexpr Duration kRefreshCheck = 20ms;
// A job has no position in a partition without records to read. After this time its own lag is recent enough instead.
constexpr Duration kReportedLagAge = 2s;
constexpr Duration kRemoteRefreshCheckMax = 500ms;
// A follower that has not received an epoch after this time may never: its owner may have failed before it was stored.
constexpr Duration kRefreshedEpochTimeMax = 2s;
// An error, such as an unavailable broker, may block a view for this long before the wait fails.
constexpr Duration kRefreshBlockedTimeMax = 30s;

using EndOffsets = std::map<std::string, std::vector<client::PartitionOffset>>;  // by source

Task<Result<EndOffsets>> end_offsets_of(client::Cluster* cluster, std::vector<streams::SourceDefinition> sources,
                                        client::Patience patience) {
  client::Admin admin(*cluster);
  EndOffsets ends;
  for (const streams::SourceDefinition& source : sources) {
    WEIR_CO_TRY(const std::vector<client::TopicPtr> found, co_await cluster->refresh({source.topic}, patience));
    if (found.empty()) continue;
    WEIR_CO_TRY(ends[source.name],
                co_await admin.list_offsets(source.topic, {}, client::kLatest, patience, client::Isolation::kReadCommitted));
  }
  co_return ends;
}

bool has_read_up_to(const EndOffsets& ends, const JobSpec& job, const streams::Frontier& frontier) {
  return std::ranges::all_of(ends, [&](const auto& of_source) {
    return std::ranges::all_of(of_source.second, [&](const client::PartitionOffset& end) {
      return end.offset.value() == 0 || std::ranges::any_of(frontier.positions, [&](const streams::Position& at) {
               return at.source < job.sources.size() && job.sources[at.source].name == of_source.first &&
                      at.partition == end.partition && at.next >= end.offset;
             });
    });
  });
}

// Whether the view's rows at this process have reached `epoch`, or do so soon.
Task<Result<bool>> wait_for_local_epoch(EngineContext* context, CurrentReads deployment, std::string name, uint64_t epoch,
                                        QueryControl* control) {
  co_await deployment->load(std::vector(1, name), kLoadTimeMax, control->token());
  WEIR_CO_CHECK(control->check());
  WEIR_CO_CHECK(deployment->check_loaded(name));
  const Deadline deadline = Deadline::at(context->env.executor.now() + kRefreshedEpochTimeMax);
  do {
    const RunningJob* const job = deployment->serving(name);
    if (job != nullptr && job->is_open() && job->status().frontier.epoch >= epoch) co_return true;
  } while (context->env.executor.now() < deadline.when &&
           co_await context->notifier.waiting.wait(context->env.executor, deadline, control->token()));
  co_return false;
}

// Decides whether an error in the status of a view ends the wait. A job reports a fatal one some time before it stops.
struct RefreshFailures {
  // Whether the rows may be incomplete, although the view has read its input.
  bool blocks(const streams::JobStatus& status) const {
    return status.failure && (!lacks_topic || status.failure->code() == ErrorCode::kOutputTooLarge || !status.stopped.empty());
  }
  bool has_lasted(const streams::JobStatus& status, MonoTime now) {
    deadline = status.failure ? std::min(deadline, now + kRefreshBlockedTimeMax) : kFarFuture;
    return now >= deadline;
  }

  bool lacks_topic = false;  // a view waits for a topic that does not exist, and so has no records that it could miss
  MonoTime deadline = kFarFuture;
};

// `is_read` also waits for the rows at this process. Returns false if the view has stopped.
Task<Result<bool>> wait_until_current(EngineContext* context, CurrentReads deployment, std::string name, bool is_read,
                                      Refresh until, RefreshFailures* failures, QueryControl* control) {
  runtime::Executor& executor = context->env.executor;
  const DataflowDefinition* const dataflow = deployment->objects().dataflow(name);
  if (dataflow == nullptr) co_return false;
  const client::Patience patience{Deadline::at(executor.now() + kEndOffsetsTimeMax), control->token()};
  const size_t sources = dataflow->sources.size();
  const bool is_view = dataflow->is_view();  // otherwise it writes dead letters or is an output, so no row depends on it
  WEIR_CO_TRY(const EndOffsets ends, co_await end_offsets_of(&context->cluster, dataflow->sources, patience));
  *failures = {.lacks_topic = failures->lacks_topic || ends.size() < sources};
  const MonoTime lag_is_recent = executor.now() + kReportedLagAge;
  std::optional<uint64_t> first_epoch;
  uint64_t epoch_without_lag = UINT64_MAX;
  const auto is_current = [&](const JobSpec& spec, const streams::JobStatus& status, bool has_caught_up) {
    if (status.failure && !is_view) return true;
    if (failures->blocks(status) || (!has_caught_up && !status.failure)) return false;
    if (has_read_up_to(ends, spec, status.frontier)) return true;
    if (status.records_lag != 0 || executor.now() < lag_is_recent) return false;
    // The lag that a node of version 0.3.0 reports excludes the records of the epoch that is being computed.
    epoch_without_lag = std::min(epoch_without_lag, status.frontier.epoch);
    return status.frontier.epoch > epoch_without_lag;
  };
  std::optional<uint64_t> current_epoch;  // since which the view has been current
  const auto is_done = [&](bool is_current_now, const streams::JobStatus& status) {
    current_epoch = is_current_now ? current_epoch.value_or(status.frontier.epoch) : std::optional<uint64_t>();
    return current_epoch && (until == Refresh::kVisible || status.failure || status.durable_epoch >= *current_epoch);
  };
  for (Duration pause = kRefreshCheck;;) {
    const ObjectEntry* const entry = deployment->objects().entry(name);
    if (entry == nullptr || entry->job == 0 || entry->pause) co_return false;
    if (const RunningJob* const found = deployment->jobs().find(entry->job)) {
      const RunningJob& job = *found;
      if (job.stop_reason(name) || !job.is_open()) co_return false;
      const streams::JobStatus status = job.status(name);
      first_epoch = first_epoch.value_or(status.frontier.epoch);
      // The epoch that was running at the start may have missed the last changes of the views that it reads.
      const bool has_inputs = job.spec().inputs.empty() || status.input_epoch >= *first_epoch + 2;
      if (is_done(has_inputs && !entry->previous && is_current(job.spec(), status, job.has_caught_up(name)), status))
        co_return true;
      job.job().durable_epoch_tracker()->request(current_epoch.value_or(0));
      if (failures->has_lasted(status, executor.now())) co_return false;
      if ((!has_inputs && status.frontier.epoch < *first_epoch + 2) || status.frontier.epoch == epoch_without_lag) job.wake();
    } else {
      const uint64_t id = entry->job;
      const bool is_replacing = entry->previous.has_value();
      if (const JobHealth health = deployment->job_health(id); health.state == JobHealth::State::kUnassigned)
        co_return fail(SqlState::kObjectNotInPrerequisiteState, "a view cannot become up to date, because " + health.problem);
      const JobSpec* const spec = co_await deployment->request_report(id, "", control->token());
      const ObjectReport* const report = spec != nullptr ? deployment->published(id, name) : nullptr;
      if (report != nullptr && (report->is_stopped || !report->is_open)) co_return false;
      if (report != nullptr && failures->has_lasted(report->status, executor.now())) co_return false;
      if (report != nullptr &&
          is_done(!is_replacing && is_current(*spec, report->status, report->has_caught_up), report->status)) {
        if (!is_read) co_return true;
        const uint64_t epoch = std::max(report->changed_epoch, report->status.durable_epoch);
        WEIR_CO_TRY(const bool has_arrived, co_await wait_for_local_epoch(context, deployment, name, epoch, control));
        if (has_arrived) co_return true;
      }
      first_epoch.reset();
      pause = std::min(pause + kRefreshCheck, kRemoteRefreshCheckMax);
    }
    (void)co_await runtime::sleep_until(executor, executor.now() + pause, control->token());
    WEIR_CO_CHECK(control->check());
  }
}

}  // namespace

Task<Result<void>> refresh_views(EngineContext* context, CurrentReads deployment, std::vector<std::string> names,
                                 QueryControl* control, Refresh until) {
  // Each view, with the member of `names` that reads it. Errors name only those.
  std::vector<std::pair<std::string, std::string>> views;
  std::map<std::string, std::string> needed;
  for (const std::string& name : names) needed.emplace(name, name);
  std::set<std::string> read_here(names.begin(), names.end());  // directly, or through plain views
  const Objects& objects = deployment->objects();
  for (auto entry = objects.file.objects.rbegin(); entry != objects.file.objects.rend(); ++entry) {
    const auto reader = needed.find(entry->name);
    if (reader == needed.end()) continue;
    if (entry->job != 0) views.emplace_back(*reader);
    if (entry->is_output()) read_here.erase(entry->name);
    for (const std::string& read : objects.catalog.find(entry->name)->reads) {
      needed.emplace(read, reader->second);
      if (entry->job == 0 && read_here.contains(entry->name)) read_here.insert(read);
    }
  }
  std::ranges::reverse(views);
  RefreshFailures failures;
  for (const auto& [view, reader] : views) {
    WEIR_CO_TRY(const bool is_running,
                co_await wait_until_current(context, deployment, view, read_here.contains(view), until, &failures, control));
    if (is_running) continue;
    co_return fail(
        SqlState::kObjectNotInPrerequisiteState,
        fmt::format("\"{}\" cannot become up to date, because {} is paused or has stopped; run SHOW CREATE for the reason",
                    reader, view == reader ? "it" : "a view that it reads"));
  }
  co_return Result<void>();
}

}  // namespace weir::engine
