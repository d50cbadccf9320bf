#include "weir/engine/view_refresh.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "weir/base/sql_state.h"
#include "weir/client/admin.h"

namespace weir::engine {
namespace {

constexpr Duration kEndOffsetsTimeMax = 30s;
constexpr Duration kRefreshCheck = 20ms;
// A job has no position in a partition without records to read. After this time its own lag is recent enough instead.
constexpr Duration kReportedLagAge = 2s;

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
               return job.sources[at.source].name == of_source.first && at.partition == end.partition && at.next >= end.offset;
             });
    });
  });
}

// Returns false if the view has stopped. A view that waits for a topic or a broker reports that in its warnings.
Task<Result<bool>> wait_until_current(EngineContext* context, const ObjectStore* store, const JobManager* jobs, std::string name,
                                      QueryControl* control) {
  runtime::Executor& executor = context->env.executor;
  const DataflowDefinition* const dataflow = store->objects().dataflow(name);
  if (dataflow == nullptr) co_return false;
  const client::Patience patience{Deadline::at(executor.now() + kEndOffsetsTimeMax), control->token()};
  WEIR_CO_TRY(const EndOffsets ends, co_await end_offsets_of(&context->cluster, dataflow->sources, patience));
  const MonoTime lag_is_recent = executor.now() + kReportedLagAge;
  std::optional<uint64_t> first_epoch;
  for (;;) {
    const ObjectEntry* const entry = store->objects().entry(name);
    if (entry == nullptr || entry->job == 0) co_return false;
    if (const auto found = jobs->jobs().find(entry->job); found != jobs->jobs().end()) {
      const RunningJob& job = *found->second;
      if (job.stop_reason(name) || !job.is_open()) co_return false;
      const streams::JobStatus status = job.status(name);
      first_epoch = first_epoch.value_or(status.frontier.epoch);
      // The epoch that was running at the start may have missed the last changes of the views that it reads.
      const bool has_inputs = job.spec().inputs.empty() || status.frontier.epoch >= *first_epoch + 2;
      const bool has_records =
          has_read_up_to(ends, job.spec(), status.frontier) || (status.records_lag == 0 && executor.now() >= lag_is_recent);
      if (status.failure || (has_inputs && has_records && job.has_caught_up(name) && !entry->previous)) co_return true;
      if (!has_inputs) job.wake();
    }
    (void)co_await runtime::sleep_until(executor, executor.now() + kRefreshCheck, control->token());
    WEIR_CO_CHECK(control->check());
  }
}

}  // namespace

Task<Result<void>> refresh_views(EngineContext* context, const ObjectStore* store, const JobManager* jobs,
                                 std::vector<std::string> names, QueryControl* control) {
  // Each view, with the member of `names` that reads it. Errors name only those.
  std::vector<std::pair<std::string, std::string>> views;
  std::map<std::string, std::string> needed;
  for (const std::string& name : names) needed.emplace(name, name);
  const Objects& objects = store->objects();
  for (auto entry = objects.file.objects.rbegin(); entry != objects.file.objects.rend(); ++entry) {
    const auto reader = needed.find(entry->name);
    if (reader == needed.end()) continue;
    if (entry->job != 0) views.emplace_back(*reader);
    for (const std::string& read : objects.catalog.find(entry->name)->reads) needed.emplace(read, reader->second);
  }
  std::ranges::reverse(views);
  for (const auto& [view, reader] : views) {
    WEIR_CO_TRY(const bool is_running, co_await wait_until_current(context, store, jobs, view, control));
    if (is_running) continue;
    co_return fail(
        SqlState::kObjectNotInPrerequisiteState,
        fmt::format("\"{}\" cannot become up to date, because {} is paused or has stopped; run SHOW CREATE for the reason",
                    reader, view == reader ? "it" : "a view that it reads"));
  }
  co_return Result<void>();
}

}  // namespace weir::engine
