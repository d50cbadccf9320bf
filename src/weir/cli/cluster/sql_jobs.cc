#include "weir/cli/cluster/sql_jobs.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/admin/partitions.h"
#include "weir/base/amounts.h"
#include "weir/cli/any_command.h"
#include "weir/cli/cluster/state.h"
#include "weir/codec/json_members.h"
#include "weir/command/progress.h"

namespace weir::cli {
namespace {

constexpr size_t kJobsShownMax = 50;
constexpr Duration kDrainPollInterval = 200ms;
constexpr Duration kDrainStartTimeMax = 30s;
constexpr int kGroupReadsMax = 5;  // while it is rebalancing

std::vector<std::string> job_field_texts(const codec::JsonValue& object, std::string_view name) {
  std::vector<std::string> texts;
  for (const codec::JsonValue& item : member_or_null(object, name).items) texts.push_back(item.text);
  return texts;
}

Task<Result<placement::GroupDescription>> describe_stable_group(command::ClientContext* context) {
  for (int attempt = 1;; ++attempt) {
    Result<placement::GroupDescription> group = co_await admin::describe_sql_group(&context->cluster);
    if (!group || !group->is_rebalancing || attempt == kGroupReadsMax) co_return group;
  }
}

Task<Result<void>> wait_for_handover(command::ClientContext* context, std::string member) {
  runtime::Executor& executor = context->env.executor;
  const MonoTime began = executor.now();
  command::Progress progress;
  for (;;) {
    WEIR_CO_CHECK(co_await runtime::sleep_until(executor, executor.now() + kDrainPollInterval, context->stop));
    const Result<placement::GroupDescription> group = co_await admin::describe_sql_group(&context->cluster);
    if (!group && group.error().code() != ErrorCode::kDeadlineExceeded) co_return fail(group.error());
    if (!group || group->is_rebalancing) continue;
    const auto report = group->reports.find(member);
    if (report == group->reports.end()) co_return Result<void>();  // it has stopped
    if (!report->second.is_leaving && executor.now() > began + kDrainStartTimeMax)
      co_return fail(ErrorCode::kUnavailable, "it does not respond; stop the node, then run the command again");
    const auto moving = std::ranges::count_if(group->placement.workloads, [&](const auto& one) {
      return one.second.previous_owner == member || (one.second.owner == member && !one.second.successor.empty());
    });
    if (report->second.is_leaving && moving == 0) co_return Result<void>();
    progress.show_text(fmt::format("{} left to move", counted(static_cast<uint64_t>(moving), "SQL job")), executor.now());
  }
}

}  // namespace

std::optional<admin::SqlJobs> parse_sql_jobs(const codec::JsonValue& response) {
  if (!member_or_null(response, "shared").flag) return std::nullopt;
  admin::SqlJobs found{.warning = member_or_null(response, "warning").text,
                       .has_catalog_failure = member_or_null(response, "catalog_failed").flag};
  for (const codec::JsonValue& job : member_or_null(response, "jobs").items) {
    found.jobs.push_back({.job = member_or_null(job, "job").text,
                          .objects = job_field_texts(job, "objects"),
                          .state = member_or_null(job, "state").text,
                          .owner = member_or_null(job, "owner").text,
                          .standbys = job_field_texts(job, "standbys"),
                          .lag_records = member_or_null(job, "lag_records").whole.value_or(-1),
                          .standby_lag_records = member_or_null(job, "standby_lag_records").whole.value_or(-1),
                          .reason = member_or_null(job, "reason").text,
                          .wants_standby = member_or_null(job, "wants_standby").flag});
  }
  return found;
}

Task<admin::SqlJobs> read_jobs_from_group(command::ClientContext* context, const std::map<BrokerId, admin::Options>* options) {
  const Result<placement::GroupDescription> group = co_await admin::describe_sql_group(&context->cluster);
  if (!group) co_return admin::SqlJobs{.warning = "the jobs are unknown: " + admin::reason_of(group.error())};
  admin::SqlJobs found = admin::jobs_of_group(*group);
  const bool has_standbys = std::ranges::any_of(*options, [](const auto& broker) {
    const auto standbys = broker.second.find("weir.sql.standbys");
    return standbys != broker.second.end() && standbys->second != "0";
  });
  for (admin::SqlJob& job : found.jobs) job.wants_standby = job.wants_standby && has_standbys;
  co_return found;
}

void print_sql_jobs(const admin::SqlJobs& jobs) {
  if (jobs.jobs.empty() && jobs.warning.empty()) return;
  const auto text = [](std::string value) { return value.empty() ? "-" : std::move(value); };
  const auto number = [](int64_t value) { return value < 0 ? "-" : std::to_string(value); };
  // If the list is cut, the jobs without an owner must be in it.
  std::vector<const admin::SqlJob*> rows;
  for (const bool has_owner : {false, true}) {
    for (const admin::SqlJob& job : jobs.jobs) {
      if ((job.state != "unassigned") == has_owner && rows.size() < kJobsShownMax) rows.push_back(&job);
    }
  }
  command::Table table({"SQL JOB", "OBJECTS", "STATE", ">OWNER", "STANDBY", ">LAG", ">STANDBY LAG"});
  for (const admin::SqlJob* const job : rows) {
    table.add({job->job, text(abbreviated_list(job->objects)), text(job->state), text(job->owner),
               text(abbreviated_list(job->standbys)), number(job->lag_records), number(job->standby_lag_records)});
  }
  fmt::print("\n");
  if (!rows.empty()) table.print();
  if (jobs.jobs.size() > rows.size()) fmt::print("and {} more; see weir sql jobs\n", jobs.jobs.size() - rows.size());
  if (!jobs.warning.empty()) fmt::print("SQL: {}\n", printable(jobs.warning));
}

void write_sql_jobs(const admin::SqlJobs& jobs, codec::JsonWriter& json) {
  const auto text = [](const std::string& value) { return value.empty() ? std::nullopt : std::optional(value); };
  const auto number = [](int64_t value) { return value < 0 ? std::nullopt : std::optional(value); };
  json.key("sql_jobs").begin_array();
  for (const admin::SqlJob& job : jobs.jobs) {
    json.begin_object().field("job", job.job).key("objects").array(job.objects).field("state", text(job.state));
    json.field("owner", text(job.owner)).key("standbys").array(job.standbys).field("lag_records", number(job.lag_records));
    json.field("standby_lag_records", number(job.standby_lag_records)).field("reason", text(job.reason)).end_object();
  }
  json.end_array().field("sql_warning", text(jobs.warning));
}

Task<JobRemoval> plan_job_removal(command::ClientContext* context, BrokerId node, bool is_up) {
  const Result<placement::GroupDescription> group = co_await describe_stable_group(context);
  if (!group) co_return JobRemoval{.warning = "the jobs are unknown: " + admin::reason_of(group.error())};
  const std::string member = std::to_string(node.value());
  const admin::SqlJobs jobs = admin::jobs_of_group(*group);
  JobRemoval removal{.warning = jobs.warning, .is_member = is_up && std::ranges::contains(group->placement.members, member)};
  if (is_up && !removal.is_member)
    removal.warning =
        fmt::format("node {} runs no shared SQL jobs; objects that it has not imported into the catalog are lost", member);
  for (const admin::SqlJob& job : jobs.jobs) {
    const auto unit = std::ranges::find(group->units, job.objects, &placement::Unit::objects);
    if (unit->required_member == member)
      removal.lost.push_back(job);
    else if (job.owner == member)
      removal.moved.push_back(job);
  }
  co_return removal;
}

void print_job_removal(const JobRemoval& removal, BrokerId node) {
  for (const admin::SqlJob& job : removal.moved) fmt::print("move SQL {} to another node\n", printable(admin::job_text(job)));
  for (const admin::SqlJob& job : removal.lost) {
    fmt::print("SQL {} will be lost, because it uses the files of node {}; drop its objects and create them on another node\n",
               printable(admin::job_text(job)), node.value());
  }
}

Task<Result<void>> drain_jobs(command::ClientContext* context, BrokerId node) {
  const client::Resource broker{client::ResourceType::kBroker, std::to_string(node.value())};
  std::vector<client::ConfigChange> changes(1, {"weir.sql.drain", "true"});
  Result<void> done = co_await context->admin.alter_configs(broker, changes, context->patience());
  if (done) done = co_await wait_for_handover(context, broker.name);
  // Also after Ctrl-C. The option would otherwise apply to a later node with this ID.
  changes.front().value.reset();
  const Result<void> reset = co_await context->admin.alter_configs(broker, changes, {context->patience().deadline, {}});
  if (!reset)
    report_warning(fmt::format("cannot remove weir.sql.drain from broker {}: {}", broker.name, reset.error().describe()));
  if (done || done.error().code() == ErrorCode::kCancelled) co_return done;
  co_return fail(done.error().within(fmt::format("cannot move the SQL jobs of node {}", broker.name)));
}

}  // namespace weir::cli
