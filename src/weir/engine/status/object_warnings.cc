#include "weir/engine/status/object_warnings.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/amounts.h"
#include "weir/engine/connector/connector_sources.h"
#include "weir/engine/failover/job_health.h"
#include "weir/engine/failover/job_reports.h"
#include "weir/engine/system/system_views.h"

namespace weir::engine {
namespace {

void add_placement_warnings(const EngineContext& context, const ObjectEntry& entry, WarningSubject& subject) {
  if (const std::string problem = entry.job == 0 ? "" : health_of_job(context, entry.serving_job()).problem; !problem.empty()) {
    const int64_t updated_ms = subject.status.frontier.now / 1000;
    const Duration age = (std::max<int64_t>(context.env.clock.wall_ms() - updated_ms, 1) + 999) / 1000 * 1s;
    subject.stale_inputs.push_back(
        updated_ms == 0 ? "is not up to date, because " + problem
                        : fmt::format("may be outdated, because {}; it was last updated {} ago", problem, duration_text(age)));
  }
  for (const auto& [source, status] : subject.connectors) {
    const JobHealth health = health_of_source(context, source);
    const bool is_own = source == entry.name;
    // Otherwise the problem is this process's, and was reported for the job.
    if (health.problem.empty() || (health.state != JobHealth::State::kUnassigned && entry.job != 0)) continue;
    subject.stale_inputs.push_back(
        fmt::format("{}may be outdated, because {}", is_own ? "" : "reads a source that ", health.problem));
  }
}

}  // namespace

WarningSubject ObjectWarnings::subject(std::string_view name) const {
  const ObjectEntry* const entry = store_.objects().entry(name);
  const RunningJob* const job = jobs_.serving(name);
  if (entry == nullptr) return {.kind = "", .name = std::string(name), .status = {}};
  const ObjectReport* const remote = jobs_.reports().remote_object(name);
  WarningSubject subject{.kind = entry->kind,
                         .name = entry->name,
                         .status = jobs_.status(name),
                         .is_paused = job != nullptr && job->is_paused(),
                         .failure_mentions_pause = job != nullptr && job->reason_mentions_pause(name)};
  if (remote != nullptr) {
    subject.is_paused = remote->is_paused;
    subject.failure_mentions_pause = remote->failure_mentions_pause;
  }
  subject.has_ttl = std::ranges::any_of(subject.status.issues, [&](const streams::RowIssue& issue) {
    const sql::ObjectPtr object = store_.objects().catalog.find(issue.view.empty() ? entry->name : issue.view);
    return object != nullptr && object->state_options.ttl_us.has_value();
  });
  subject.import_problem = store_.import_problem();
  subject.stale_inputs = remote != nullptr ? remote->stale_inputs : jobs_.system_views().stale_inputs_of(name);
  subject.connectors = jobs_.sources().inputs_of(name);
  if (entry->pause && entry->job == 0 && jobs_.sources().status(name)) subject.is_paused = subject.failure_mentions_pause = true;
  add_placement_warnings(jobs_.reports().context(), *entry, subject);
  std::optional<connect::Status> sink = job == nullptr ? std::nullopt : job->connector_sink_status(name);
  if (remote != nullptr) sink = remote->connector;
  if (sink) subject.connectors.emplace_back(name, std::move(*sink));
  return subject;
}

Task<std::vector<std::vector<std::string>>> ObjectWarnings::lines(std::vector<WarningSubject> subjects,
                                                                  const auth::Caller* caller) const {
  std::vector<std::vector<std::string>> found;
  found.reserve(subjects.size());
  for (const WarningSubject& one : subjects) found.push_back(view_warnings(one, true));
  if (!privileges_.is_restricted(*caller) || std::ranges::all_of(found, [](const auto& some) { return some.empty(); }))
    co_return found;
  // Owning an object is not enough: it may inherit warnings from a view whose source the owner may not read.
  VisibleObjects readable;
  readable.describable = co_await privileges_.allowed(caller, auth::Permission::kRead, names_in(store_.objects().catalog));
  const sql::Catalog& catalog = store_.objects().catalog;
  for (size_t i = 0; i < subjects.size(); ++i) {
    if (found[i].empty()) continue;
    const sql::ObjectPtr object = catalog.find(subjects[i].name);
    if (object == nullptr || !readable.can_see_dependencies(*object, catalog)) found[i] = view_warnings(subjects[i], false);
  }
  co_return found;
}

Task<std::string> ObjectWarnings::text(std::vector<WarningSubject> subjects, const auth::Caller* caller) const {
  const std::vector<std::vector<std::string>> found = co_await lines(std::move(subjects), caller);
  std::string warning;
  for (const std::vector<std::string>& of_one : found) {
    for (const std::string& line : of_one) append_warning(warning, line);
  }
  co_return warning;
}

Task<std::string> ObjectWarnings::text_for(const sql::TextResult* shown, const auth::Caller* caller) const {
  std::vector<WarningSubject> subjects;
  if (!shown->object_name.empty()) subjects.push_back(subject(shown->object_name));
  for (const std::string& name : shown->listed) subjects.push_back(subject(name));
  std::string warning = catalog_warning(jobs_.reports().context());
  append_warning(warning, co_await text(std::move(subjects), caller));
  co_return warning;
}

}  // namespace weir::engine
