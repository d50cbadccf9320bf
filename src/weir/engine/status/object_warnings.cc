#include "weir/engine/status/object_warnings.h"

#include <algorithm>
#include <set>

#include <fmt/core.h>

#include "weir/base/amounts.h"
#include "weir/engine/catalog/expiring_windows.h"
#include "weir/engine/connector/sink_loop.h"
#include "weir/engine/status/reports.h"
#include "weir/engine/status/stopped_inputs.h"
#include "weir/engine/system/system_views.h"
#include "weir/sql/optimizer/dataflow_times.h"
#include "weir/streams/source/topic_readers.h"

namespace weir::engine {
namespace {

constexpr Duration kUnreportedProducerDelay = 3s;  // follows every restart of a broker

void add_placement_warnings(const DeploymentStatus& deployment, int64_t now_ms, const ObjectEntry& entry,
                            WarningSubject& subject) {
  if (const std::string problem = entry.job == 0 ? "" : deployment.job_health(entry.serving_job()).problem; !problem.empty()) {
    const int64_t updated_ms = subject.status.frontier.now / 1000;
    const Duration age = (std::max<int64_t>(now_ms - updated_ms, 1) + 999) / 1000 * 1s;
    subject.stale_inputs.push_back(
        updated_ms == 0 ? "is not up to date, because " + problem
                        : fmt::format("may be outdated, because {}; it was last updated {} ago", problem, duration_text(age)));
  }
  for (const auto& [source, status] : subject.connectors) {
    const JobHealth health = deployment.source_health(source);
    const bool is_own = source == entry.name;
    // Otherwise the problem is this process's, and was reported for the job.
    if (health.problem.empty() || (health.state != JobHealth::State::kUnassigned && entry.job != 0)) continue;
    subject.stale_inputs.push_back(
        fmt::format("{}may be outdated, because {}", is_own ? "" : "reads a source that ", health.problem));
  }
}

// The sources with a connector that the object is, or reads directly or indirectly.
std::vector<std::pair<std::string, connect::Status>> connector_inputs_of(const DeploymentStatus& deployment,
                                                                         std::string_view name) {
  std::vector<std::pair<std::string, connect::Status>> inputs;
  if (!deployment.objects().has_connector_sources) return inputs;
  visit_upstream_objects(deployment.objects().catalog, name, [&](const sql::Object& object) {
    if (std::optional<connect::Status> found = deployment.source_status(object.name))
      inputs.emplace_back(object.name, std::move(*found));
  });
  return inputs;
}

// The warnings about the topics that the object reads directly or indirectly.
void add_topic_condition_warnings(const Objects& objects, const streams::TopicReaders& readers, WarningSubject& subject) {
  if (readers.conditions().empty()) return;
  std::set<std::string> topics;
  visit_upstream_objects(objects.catalog, subject.name, [&](const sql::Object& object) {
    if (object.kind != sql::ObjectKind::kSink) topics.insert(object.topic);
    for (const auto& direct : object.topics) topics.insert(direct->topic);
  });
  for (const std::string& topic : topics) {
    for (const streams::InputWarning& warning : readers.warnings_of(topic)) subject.status.input_warnings.push_back(warning);
  }
}

// Whether the plan has a pattern, or a join by event time.
bool has_step_in_time_order(const streams::PlanNode& plan) {
  bool is_found = false;
  visit_steps_once(plan, [&](const streams::PlanNode& step) {
    if (step.pattern != nullptr || (step.temporal && step.temporal->left_time != nullptr)) is_found = true;
  });
  return is_found;
}

// Whether the rows of the object, or of a view below it, appear or expire with the watermark.
bool waits_for_watermark(const sql::Catalog& catalog, std::string_view name) {
  bool waits = false;
  visit_upstream_objects(catalog, name, [&](const sql::Object& object) {
    waits = waits || object.kind == sql::ObjectKind::kAlert || object.state_options.ttl_us ||
            object.state_options.emits_on_window_close ||
            (object.logical_plan != nullptr && has_step_in_time_order(*object.logical_plan));
  });
  return waits;
}

// `producer_delay` is how much longer idle partitions count as active after the failure of a broker.
void add_watermark_warnings(const Objects& objects, Duration producer_delay, WarningSubject& subject) {
  const auto is_stream = [&](const streams::SourceTime& time) {
    const streams::SourceDefinition* const source = objects.definitions.source(time.source);
    return source != nullptr && source->time_column;
  };
  if (producer_delay > kUnreportedProducerDelay && std::ranges::any_of(subject.status.sources, is_stream) &&
      waits_for_watermark(objects.catalog, subject.name)) {
    subject.status.input_warnings.push_back(
        {"may be delayed, because its watermark waits for the producers of a broker that stopped responding"});
  }
  for (const streams::SourceTime& time : subject.status.sources) {
    if (!time.is_stalled || !waits_for_watermark(objects.catalog, subject.name)) continue;
    // Beside a stream, a table does not hold back windows.
    if (!is_stream(time) && std::ranges::any_of(subject.status.sources, is_stream)) continue;
    const int64_t hours = time.held_back_us / (3600s / 1us);
    subject.status.input_warnings.push_back(
        {fmt::format("has a watermark that is held back by {} hour{}", hours, hours == 1 ? "" : "s"),
         fmt::format(
             "it waits for partition {} of source \"{}\"; check the clocks of its producers, or set a shorter idle_timeout",
             time.partition, time.source)});
  }
}

void add_stopped_inputs(const DeploymentStatus& deployment, WarningSubject& subject) {
  if (subject.is_paused || (!subject.status.failure && !subject.status.is_catching_up)) return;
  for (const StoppedInput& input : stopped_inputs_of(deployment, subject.name))
    subject.status.input_warnings.push_back(
        {fmt::format("depends on a {} view", input.state), fmt::format("\"{}\"", input.view)});
}

void add_rebuild_warning(const DeploymentStatus& deployment, const ObjectEntry& entry, WarningSubject& subject) {
  if (!entry.previous) return;
  const RunningJob* const job = deployment.jobs().find(entry.job);
  const std::optional<Error> failure = job != nullptr ? job->status(entry.name).failure : std::nullopt;
  subject.status.input_warnings.push_back(
      {"is catching up with its new definition, and has the rows of the previous one", failure ? failure->message() : ""});
}

// A sink that does not inline a view sees only the states that the view publishes.
void add_expiry_warning(const Objects& objects, const sql::Object& sink, WarningSubject& subject) {
  const DataflowDefinition* const dataflow = objects.dataflow(sink.name);
  if (dataflow == nullptr || dataflow->views.empty()) return;
  const std::set<std::string> expiring = views_with_expiring_windows(sink, objects.catalog);
  for (const streams::ViewLayout& view : dataflow->views) {
    if (!expiring.contains(view.name)) continue;
    subject.status.input_warnings.push_back(
        {"misses windows that expire during a backfill or an outage",
         fmt::format("it reads only the current rows of view \"{}\"; drop the sink and create it again, together with the view "
                     "if the view's topics no longer have all records",
                     view.name)});
  }
}

void add_acknowledgements(const Objects& objects, WarningSubject& subject) {
  const auto add = [&](const std::string& view) {
    const ObjectEntry* const entry = objects.entry(view.empty() ? subject.name : view);
    if (entry == nullptr || subject.acknowledgements.contains(view)) return;
    for (const WarningAcknowledgement& one : entry->acknowledgements) {
      if (one.built_us == entry->history.built_us) subject.acknowledgements[view].push_back(one);
    }
  };
  if (!subject.status.issues.empty() || subject.failed_notifications.count > 0) add("");
  for (const streams::RowIssue& issue : subject.status.issues) add(issue.view);
}

// Which losses the options of the object and of its inputs accept in advance.
void add_accepted_losses(const sql::Catalog& catalog, WarningSubject& subject) {
  if (subject.status.issues.empty()) return;
  // Only the last skipped record is known, so an earlier one may be of any source that skips by default. Weir itself writes the
  // records of tables.
  bool may_hide_losses = false;
  visit_upstream_objects(catalog, subject.name, [&](const sql::Object& object) {
    subject.accepts_late_rows = subject.accepts_late_rows || object.state_options.ttl_us ||
                                object.state_options.requests_closing() || !object.late_topic.empty();
    const bool is_source = object.kind == sql::ObjectKind::kSource && object.parent.empty();
    may_hide_losses = may_hide_losses || (is_source && object.skips_by_default) || !object.topics.empty();
    if ((is_source || object.kind == sql::ObjectKind::kTable) && !object.skips_by_default && !object.topic.empty())
      subject.topics_with_error_policy.insert(object.topic);
  });
  if (may_hide_losses) subject.topics_with_error_policy.clear();
}

bool is_pause_chosen(const ObjectEntry& entry, SqlHold hold, const WarningSubject& subject) {
  if (hold == SqlHold::kOption || hold == SqlHold::kStandby) return true;
  if (entry.pause) return entry.pause->is_chosen();
  // It is paused with a view that it reads, which has its own warning.
  const std::optional<Error>& reason = subject.status.failure;
  return hold == SqlHold::kNone && subject.is_paused && reason && reason->code() == ErrorCode::kUnavailable;
}

// That view has its own warning, and is the error if there is one.
bool waits_for_stopped_input(const DeploymentStatus& deployment, const WarningSubject& subject) {
  if (!subject.status.failure || subject.is_paused || subject.status.failing_since_ms != 0) return false;
  const bool has_own_error = std::ranges::any_of(subject.connectors, [&](const auto& one) {
    return one.first == subject.name && (one.second.state == connect::State::kFailed || one.second.failing_since_ms != 0);
  });
  return !has_own_error && !stopped_inputs_of(deployment, subject.name).empty();
}

}  // namespace

WarningSubject ObjectWarnings::subject(std::string_view name) const {
  const ObjectEntry* const entry = store_.objects().entry(name);
  const RunningJob* const job = deployment_->serving(name);
  if (entry == nullptr) return {.name = std::string(name), .status = {}};
  const ObjectReport* const remote = deployment_->remote_report(name);
  WarningSubject subject{.kind = entry->kind,
                         .name = entry->name,
                         .status = deployment_->status(name),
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
  subject.lacks_mail_server = remote != nullptr ? remote->lacks_mail_server : job != nullptr && job->lacks_mail_server(name);
  subject.import_problem = store_.import_problem();
  subject.stale_inputs = remote != nullptr ? remote->stale_inputs : deployment_->jobs().system_views().stale_inputs_of(name);
  const sql::ObjectPtr planned = store_.objects().catalog.find(name);
  if (planned != nullptr && planned->times != nullptr) subject.outdated_plan = planned->times->outdated;
  if (planned != nullptr && !planned->misread_column.empty())
    subject.status.input_warnings.push_back(
        {"may have wrong rows, because an earlier release confused two columns", planned->misread_column});
  subject.connectors = connector_inputs_of(*deployment_, name);
  if (entry->pause && entry->job == 0 && deployment_->source_status(name))
    subject.is_paused = subject.failure_mentions_pause = true;
  subject.now_ms = context_.env.clock.wall_ms();
  subject.is_pause_chosen = is_pause_chosen(*entry, context_.hold(), subject) || waits_for_stopped_input(*deployment_, subject);
  if (remote != nullptr || job != nullptr)
    subject.failed_notifications = remote != nullptr ? remote->failed_notifications : job->failed_notifications(name);
  add_accepted_losses(store_.objects().catalog, subject);
  add_acknowledgements(store_.objects(), subject);
  add_stopped_inputs(*deployment_, subject);
  add_topic_condition_warnings(store_.objects(), deployment_->jobs().readers(), subject);
  add_rebuild_warning(*deployment_, *entry, subject);
  add_waiting_warning(store_.objects(), *entry, subject);
  const Duration producer_delay = deployment_->jobs().readers().records_delayed_until() - context_.env.executor.now();
  add_watermark_warnings(store_.objects(), producer_delay, subject);
  if (planned != nullptr) add_expiry_warning(store_.objects(), *planned, subject);
  add_placement_warnings(*deployment_, subject.now_ms, *entry, subject);
  std::optional<connect::Status> sink = job == nullptr ? std::nullopt : job->connector_sink_status(name);
  if (remote != nullptr) sink = remote->connector;
  if (std::string loop = sink_loop_warning(store_.objects(), name); sink && !loop.empty())
    sink->warnings.push_back(std::move(loop));
  if (sink) subject.connectors.emplace_back(name, std::move(*sink));
  return subject;
}

Task<std::vector<std::vector<Warning>>> ObjectWarnings::each(std::vector<WarningSubject> subjects,
                                                             const auth::Caller* caller) const {
  std::vector<std::vector<Warning>> found;
  found.reserve(subjects.size());
  for (const WarningSubject& one : subjects) found.push_back(warning_objects(one, true));
  if (!privileges_.is_restricted(*caller) || std::ranges::all_of(found, [](const auto& some) { return some.empty(); }))
    co_return found;
  // The first warning of such an object is the reason, which its owner also gets from SHOW CREATE.
  const auto lacks_input = [&](const WarningSubject& one) {
    const ObjectEntry* const entry = store_.objects().entry(one.name);
    return entry != nullptr && entry->has_dropped_input() && one.is_paused && one.status.failure;
  };
  VisibleObjects visible;
  if (std::ranges::any_of(subjects, lacks_input)) visible = co_await privileges_.visible_objects(caller);
  // Otherwise owning an object is not enough: it may inherit warnings from a view whose source the owner may not read.
  const VisibleObjects readable = co_await privileges_.all_allowed(caller, auth::Permission::kRead);
  const sql::Catalog& catalog = store_.objects().catalog;
  for (size_t i = 0; i < subjects.size(); ++i) {
    if (found[i].empty()) continue;
    const sql::ObjectPtr object = catalog.find(subjects[i].name);
    if (object != nullptr && readable.can_see_dependencies(*object, catalog)) continue;
    const std::vector<Warning> detailed = std::exchange(found[i], warning_objects(subjects[i], false));
    if (lacks_input(subjects[i]) && visible.own.contains(subjects[i].name)) found[i].front() = detailed.front();
  }
  co_return found;
}

Task<std::vector<Warning>> ObjectWarnings::visible_to(const auth::Caller* caller) const {
  std::vector<std::string> names;
  for (const ObjectEntry& entry : store_.objects().file.objects) names.push_back(entry.name);
  const Names visible = co_await privileges_.allowed(caller, auth::Permission::kDescribe, std::move(names));
  std::vector<WarningSubject> subjects;
  for (const std::string& name : visible) subjects.push_back(subject(name));
  const std::vector<std::vector<Warning>> found = co_await each(std::move(subjects), caller);
  std::vector<Warning> warnings;
  for (const std::vector<Warning>& of_one : found) warnings.insert(warnings.end(), of_one.begin(), of_one.end());
  co_return warnings;
}

Task<Warnings> ObjectWarnings::all(std::vector<WarningSubject> subjects, const auth::Caller* caller) const {
  const std::vector<std::vector<Warning>> found = co_await each(std::move(subjects), caller);
  Warnings warnings;
  for (const std::vector<Warning>& of_one : found) warnings.append_range(open_warning_lines(of_one));
  co_return warnings;
}

Task<Warnings> ObjectWarnings::all_for(const sql::TextResult* shown, const auth::Caller* caller) const {
  std::vector<WarningSubject> subjects;
  if (!shown->object_name.empty()) subjects.push_back(subject(shown->object_name));
  for (const std::string& name : shown->listed) subjects.push_back(subject(name));
  Warnings warnings = as_warnings(deployment_->catalog_warning());
  const Warnings of_objects = co_await all(std::move(subjects), caller);
  warnings.append_range(of_objects);
  co_return warnings;
}

}  // namespace weir::engine
