#include "weir/engine/failover/shared_deployment.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/alert/delivery/transfer.h"
#include "weir/base/loopback.h"
#include "weir/base/sql_state.h"
#include "weir/base/text.h"
#include "weir/engine/catalog/source_definition.h"
#include "weir/engine/connector/connector_sinks.h"
#include "weir/engine/failover/job_statements.h"
#include "weir/engine/failover/local_files.h"
#include "weir/engine/failover/owner_requests.h"
#include "weir/engine/failover/unit_versions.h"
#include "weir/engine/job/resume_statements.h"
#include "weir/engine/status/reports.h"
#include "weir/engine/view_warnings.h"
#include "weir/streams/state/epoch_record.h"

namespace weir::engine {
namespace {

constexpr Duration kStartupLoadReadTimeMax = 2s;
constexpr Duration kSourceRequestsTimeMax = 30s;
constexpr Duration kFirstStateTimeMax = 60s;
constexpr Duration kLoadCheckInterval = 250ms;
constexpr Duration kListingRefreshTimeMax = 300ms;
constexpr Duration kWriteRefreshTimeMax = 30s;
constexpr Duration kFirstPlacementTimeMax = 30s;
constexpr std::string_view kAdoptedRecoveryProperty = "recovery";

// Does not quote the URL, which may be secret.
std::string loopback_webhook_warning(const sql::Prepared& prepared) {
  const auto* const create = std::get_if<sql::CreateAlert>(&prepared.what);
  if (create == nullptr) return "";
  for (const sql::CreateAlert::Notification& notification : create->notifications) {
    for (const auto& [name, value] : notification.arguments) {
      if (name != "url") continue;
      // A placeholder in the port or the path need not be valid in a URL.
      const std::string host = ascii_lower(alert::parts_of(value.substr(0, value.find("{{"))).host);
      if (!is_loopback_address(host) && !host.ends_with(".localhost")) continue;
      return fmt::format(
          "alert \"{}\" has a webhook to the loopback address {}, but it may run on any node: use an address that every node can "
          "reach, or run the receiver on each",
          create->object->name, host);
    }
  }
  return "";
}

// With their jobs.
std::vector<std::pair<uint64_t, std::string>> dropped_connector_sinks(const Objects& before, const ChangePlan& plan) {
  std::vector<std::pair<uint64_t, std::string>> dropped;
  for (const ObjectChange& change : plan.changes) {
    if (connector_sink_named(before, change.name) != nullptr && connector_sink_named(plan.next, change.name) == nullptr)
      dropped.emplace_back(before.entry(change.name)->job, change.name);
  }
  return dropped;
}

// Whether the job has no state in its topic yet, and no owner that could write it.
bool lacks_first_state(Failover& failover, uint64_t job) {
  const std::map<uint64_t, JobRecord>& records = failover.catalog().latest().jobs;
  const auto record = records.find(job);
  return record != records.end() && !record->second.is_initialized() &&
         health_of_job(failover, job).state == JobHealth::State::kUnassigned;
}

}  // namespace

Task<void> SharedDeployment::begin() {
  // A part of a text may need the state of the jobs that the previous part has created.
  if (awaited_.empty())
    first_revision_ = revision();
  else
    (void)co_await failover_.wait_until_applied(first_revision_, revision());
  co_await failover_.update_objects();
  if (awaited_.empty()) first_job_ = objects().file.next_job;
}

Task<Result<bool>> SharedDeployment::accept_startup_file(std::string* unit, std::string_view sql) {
  const UnitVersion version = find_unit_version(catalog(), sql);
  if (version == UnitVersion::kCurrent) context_.env.log.info("the group has loaded this version of {} already", *unit);
  if (version == UnitVersion::kEarlier) {
    context_.env.log.warning(
        "ignoring {}, because the group has loaded a later version; to go back to this one, use weir sql load", *unit);
  }
  if (version != UnitVersion::kNew) co_return false;
  // The caller retries. A write would wait much longer, and delay a shutdown.
  WEIR_CO_CHECK(co_await failover_.catalog().sync(context_.patience(kStartupLoadReadTimeMax)));
  *unit = choose_group_unit(objects().file, *unit, sql);
  WEIR_CO_CHECK(check_same_file(objects().file, *unit, sql));
  co_return true;
}

Task<Result<OldestRelease>> SharedDeployment::oldest_release() {
  // Without a broker, only the placement shows the other members. They join their group once a catalog exists.
  if (context_.options.membership || catalog().revision == 0) co_return context_.oldest_release();
  runtime::Executor& executor = context_.env.executor;
  for (const MonoTime end = executor.now() + kFirstPlacementTimeMax; !context_.oldest_placed;) {
    if (executor.now() >= end)
      co_return fail(ErrorCode::kUnavailable, fmt::format("group {} is unavailable; try again", failover_.names().group()));
    WEIR_CO_CHECK(co_await runtime::sleep_until(executor, executor.now() + kLoadCheckInterval, context_.stop.token()));
  }
  co_return context_.oldest_release();
}

Result<void> SharedDeployment::check(DdlChange change) {
  for (size_t i = 0; i < change.statements.size(); ++i)
    append_warning(change.results[i].warnings, loopback_webhook_warning(change.statements[i]));
  for (const SourceRequest& request : source_requests(catalog())) {
    const sql::ObjectPtr source = connector_source_in(change.plan.next, request.source);
    if (request.action != SourceRequest::Action::kCleanUp || source == nullptr) continue;
    if (is_same_connector_source(connector_source_in(objects(), request.source), source)) continue;
    // The owner would delete the topics of the new definition.
    return fail(
        SqlState::kObjectNotInPrerequisiteState,
        fmt::format("the topics of an earlier definition of source \"{}\" are still being deleted; try again", request.source));
  }
  return explain_failover_limits(objects(), change.plan, catalog(), member(), context_.options.group.empty() ? "node" : "member",
                                 change.results.back());
}

Task<void> SharedDeployment::wait_for_first_states(const Objects* next) {
  if (next->file.next_job == objects().file.next_job) co_return;
  const JobIds changed = changed_jobs(objects(), *next);
  const auto is_starting = [&](uint64_t id) {
    const auto record = catalog().jobs.find(id);
    return record != catalog().jobs.end() && record->second.seed.has_state() && !lacks_first_state(failover_, id);
  };
  runtime::Executor& executor = context_.env.executor;
  const MonoTime end = executor.now() + kFirstStateTimeMax;
  // After a concurrent change, the scheduler needs the DDL lock to be released.
  while (executor.now() < end && catalog().objects_revision == revision() && std::ranges::any_of(changed, is_starting)) {
    if (!co_await runtime::sleep_until(executor, executor.now() + kLoadCheckInterval, context_.stop.token())) break;
  }
}

Task<Result<void>> SharedDeployment::apply(DdlChange change) {
  normalize_jobs(change.plan.next);
  co_await wait_for_first_states(&change.plan.next);
  std::pair<std::string, std::string> versions;
  if (!context_.options.group.empty() && !change.unit.empty())
    versions = {unit_versions_property(change.unit), unit_versions_with(catalog(), change.unit, change.sql)};
  auto dropped_sinks = dropped_connector_sinks(objects(), change.plan);
  WEIR_CO_CHECK(co_await failover_.commit(std::move(change.plan.next), change.plan.new_dataflows, nullptr, std::move(versions)));
  awaited_.push_back({revision(), std::move(dropped_sinks)});
  for (const auto& [name, job] : resumed_objects(change.statements, objects())) WEIR_CO_CHECK(co_await failover_.resume(job));
  const std::vector<SourceRequest> requests = requests_of_statements(change.statements, objects(), revision());
  if (requests.empty()) co_return Result<void>();
  const auto add = [&](CatalogState& catalog) -> Result<bool> {
    for (size_t i = 0; i < requests.size(); ++i) add_source_request(requests[i], i + 1, catalog);
    return true;
  };
  const Result<void> added = co_await failover_.catalog().update(add, context_.patience(kSourceRequestsTimeMax));
  if (!added) co_return fail(added.error().within("the change is stored, but the request to retry or to take a snapshot is not"));
  co_return added;
}

Task<Result<void>> SharedDeployment::store_renames(RenamePlan* plan) {
  co_await wait_for_first_states(&plan->next);
  WEIR_CO_CHECK(co_await failover_.commit(std::move(plan->next), Names(), plan));
  awaited_.push_back({revision()});
  co_return Result<void>();
}

Task<Result<void>> SharedDeployment::end(StatementResult* last) {
  const std::vector<AwaitedChange> awaited = std::exchange(awaited_, {});
  const uint64_t first_revision = first_revision_;
  const uint64_t first_job = first_job_;
  store_.ddl_lock().release();
  if (last == nullptr || awaited.empty()) co_return Result<void>();
  for (const AwaitedChange& change : awaited) WEIR_CO_CHECK(co_await wait_for_owners(&failover_, &change, last));
  const std::string late = co_await failover_.wait_until_applied(first_revision, revision());
  append_warning(last->warnings, late);
  for (const auto& [id, record] : catalog().jobs) {
    if (record.unconverted && id >= first_job && record.revision <= awaited.back().revision)
      co_return fail(record.unconverted->error().within(fmt::format("the change is stored, but job {} has stopped", id)));
  }
  co_return Result<void>();
}

Task<Result<void>> SharedDeployment::commit(Objects next) {
  const Result<void> stored = co_await failover_.commit(std::move(next));
  if (!stored) isolated_revision_.reset();  // a failed attempt stops no job, so the next check may repeat it
  co_return stored;
}

// The catalog of a promoted standby names the nodes of the primary.
Task<void> SharedDeployment::maintain(runtime::StopToken stopping) {
  const Recovery* const last = last_recovery_with_state(context_.connectors.recoveries());
  if (last == nullptr || last->mirror.empty() || context_.hold() != SqlHold::kNone || catalog().revision == 0) co_return;
  if (!context_.options.membership) co_return;  // the members of a group keep their names
  const std::string id = last->id.text();
  const auto has_adopted = [&](const CatalogState& state) {
    const auto adopted = state.properties.find(kAdoptedRecoveryProperty);
    return adopted != state.properties.end() && adopted->second == id;
  };
  if (has_adopted(catalog())) co_return;
  const auto is_absent = [this](const std::string& node) {
    return std::ranges::none_of(context_.options.membership->nodes,
                                [&](BrokerId one) { return std::to_string(one.value()) == node; });
  };
  const auto adopt = [&](CatalogState& state) -> Result<bool> {
    if (has_adopted(state) || state.objects_revision != revision()) return false;
    state.properties[std::string(kAdoptedRecoveryProperty)] = id;
    std::erase_if(state.properties, [&](const auto& one) { return is_file_member_property(one.first) && is_absent(one.second); });
    for (auto& [number, record] : state.jobs) {
      if (is_absent(record.preferred_member)) record.preferred_member.clear();
    }
    WEIR_CHECK(pin_local_objects(objects(), member(), state));
    return true;
  };
  // The next call retries.
  (void)co_await failover_.catalog().update(adopt, {context_.patience(kStartupLoadReadTimeMax).deadline, std::move(stopping)});
}

Task<void> SharedDeployment::refresh() { (void)co_await failover_.refresh(revision(), kListingRefreshTimeMax); }

Task<Result<void>> SharedDeployment::require_current(runtime::StopToken stop) {
  const client::Patience patience{Deadline::at(context_.env.executor.now() + kWriteRefreshTimeMax), stop};
  const Result<void> current = co_await failover_.catch_up(patience);
  if (current) co_return current;
  if (stop.stop_requested()) co_return fail(ErrorCode::kCancelled, "canceling statement due to user request");
  co_return fail(ErrorCode::kUnavailable,
                 fmt::format("cannot write rows, because the current definitions could not be read from topic {}: {}",
                             failover_.names().catalog(), current.error().describe()));
}

Task<bool> SharedDeployment::should_bind_again(uint64_t revision, Error* error) {
  if (error->code() == ErrorCode::kCancelled || error->sql_state() == SqlState::kSyntaxError) co_return false;
  if (co_await failover_.refresh(revision)) co_return true;
  const bool is_unknown_name = error->sql_state() == SqlState::kUndefinedTable || error->code() == ErrorCode::kNotFound;
  if (!is_unknown_name || (failover_.was_refreshed() && !failover_.catalog().failure())) co_return false;
  const std::string hint =
      fmt::format("topic {} is unavailable, so recent changes of the objects may be missing here", failover_.names().catalog());
  SqlDetail detail = error->sql_detail() == nullptr ? SqlDetail{.summary = error->message()} : *error->sql_detail();
  detail.hint += (detail.hint.empty() ? "" : "; ") + hint;
  *error = Error(error->code(), error->message() + "; " + hint).with(error->sql_state()).with(std::move(detail));
  co_return false;
}

Task<Result<StatementResult>> SharedDeployment::execute_job_statement(const sql::Prepared* statement, const Request* request) {
  return engine::execute_job_statement(&failover_, &jobs_, &privileges_, statement, request);
}

Task<void> SharedDeployment::load(std::vector<std::string> names, Duration time_max, runtime::StopToken stop) {
  runtime::Executor& executor = context_.env.executor;
  for (const MonoTime end = executor.now() + time_max;;) {
    std::erase_if(names, [&](const std::string& name) {
      const ObjectEntry* const entry = objects().entry(name);
      return entry == nullptr || entry->job == 0 || lacks_first_state(failover_, entry->serving_job());
    });
    for (const std::string& name : names) keep_loaded(name);
    if (std::ranges::all_of(names, [&](const std::string& name) { return serving(name) != nullptr; })) co_return;
    if (executor.now() >= end || stop.stop_requested() || context_.stop.stop_requested()) co_return;
    (void)co_await context_.notifier.waiting.wait(executor, Deadline::at(std::min(end, executor.now() + kLoadCheckInterval)),
                                                  stop);
  }
}

Result<void> SharedDeployment::check_loaded(std::string_view name) const {
  const ObjectEntry* const entry = objects().entry(name);
  if (entry == nullptr || entry->job == 0) return {};
  const RunningJob* const job = serving(name);
  if (job != nullptr && (job->is_open() || !job->has_failed())) return {};
  const std::string subject = fmt::format("{} \"{}\"", name_of(entry->kind), name);
  if (job != nullptr) {
    // The callers report an object that cannot be opened anywhere.
    const ObjectReport* const remote = remote_report(name);
    if (remote == nullptr || !remote->is_open) return {};
    return fail(ErrorCode::kUnavailable,
                fmt::format("{} cannot be read at {}; try another: {}", subject, member_text(failover_, failover_.member()),
                            job->status().failure->message()));
  }
  std::string problem = health_of_job(failover_, entry->serving_job()).problem;
  if (lacks_first_state(failover_, entry->serving_job()))
    return fail(SqlState::kObjectNotInPrerequisiteState, fmt::format("{} cannot be read, because {}", subject, problem));
  const JobReplica* const replica = failover_.scheduler().replica(entry->serving_job());
  if (replica != nullptr && replica->error()) problem = replica->error()->describe();
  return fail(ErrorCode::kUnavailable,
              fmt::format("{} is still being loaded from topic {}; try again later{}", subject,
                          failover_.names().job(entry->serving_job()), problem.empty() ? "" : " (" + problem + ")"));
}

void SharedDeployment::keep_loaded(std::string_view name) {
  const ObjectEntry* const entry = objects().entry(name);
  if (entry != nullptr && entry->job != 0) failover_.scheduler().request_reader(entry->serving_job());
}

const RunningJob* SharedDeployment::follower(uint64_t job) const {
  const JobReplica* const replica = failover_.scheduler().replica(job);
  return replica == nullptr ? nullptr : replica->job();
}

JobSummaries SharedDeployment::job_summaries() const {
  const JobScheduler& scheduler = failover_.scheduler();
  JobSummaries all{.warnings = as_warnings(catalog_warning()),
                   .is_shared = true,
                   .is_connected = catalog().revision == 0 || scheduler.is_connected(),
                   .has_catalog_failure = failover_.catalog().failure().has_value(),
                   .takeovers = scheduler.takeovers()};
  if (!all.is_connected) {
    append_warning(all.warnings,
                   warning_line(fmt::format("owners and standbys may be outdated, because {} is not connected to group {}",
                                            member_text(failover_, member()), failover_.names().group())));
  }
  std::map<uint64_t, JobSummary> by_number;
  for (const auto& [id, record] : catalog().jobs) {
    const JobSpec* const spec = scheduler.spec(id);
    by_number[id].preferred_owner = record.preferred_member;
    by_number[id].wants_standby =
        context_.options.standbys > 0 && record.required_member.empty() && spec != nullptr && spec->paused.empty();
  }
  all.jobs = summarize_jobs(*this, std::move(by_number), [&](uint64_t id, JobSummary& summary) {
    add_placement(failover_, summary);
    if (id != 0) return;
    const auto preferred = catalog().properties.find(preferred_member_property(summary.objects.front()));
    if (preferred != catalog().properties.end()) summary.preferred_owner = preferred->second;
  });
  return all;
}

std::string SharedDeployment::catalog_warning() const {
  const std::optional<Error>& failure = failover_.catalog().failure();
  return failure ? warning_line(failure->message()) : "";
}

bool SharedDeployment::uses_remote_files(std::string_view name, const streams::ConnectorOptions& options) const {
  const std::string owner = file_member_of(catalog(), name);
  return !owner.empty() && owner != member() && uses_local_files(options);
}

}  // namespace weir::engine
