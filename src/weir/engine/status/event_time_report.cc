#include "weir/engine/status/reports.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/core.h>

#include "weir/codec/json_writer.h"
#include "weir/columnar/time/time_text.h"
#include "weir/engine/system/system_rows.h"
#include "weir/sql/system_views.h"

namespace weir::engine {
namespace {

using alert::Firing;
using streams::SourceTime;

// An alert follows the slowest active source, or the newest one if all are idle. Null if every source has reached `due`.
const SourceTime* awaited_source(const std::vector<SourceTime>& sources, streams::TimestampUs due) {
  const SourceTime* active = nullptr;
  const SourceTime* idle = nullptr;
  for (const SourceTime& one : sources) {
    if (one.watermark >= due) continue;
    if (!one.is_idle && (active == nullptr || one.watermark < active->watermark)) active = &one;
    if (one.is_idle && (idle == nullptr || one.idle_clock > idle->idle_clock)) idle = &one;
  }
  return active != nullptr ? active : idle;
}

std::string awaited_source_text(const SourceTime& time) {
  if (time.is_idle && time.watermark == streams::kNoTime) return fmt::format("source \"{}\" has no records yet", time.source);
  if (time.is_idle) return fmt::format("source \"{}\" is idle, so event time advances with the clock", time.source);
  const std::string partition = time.partition < 0 ? "" : fmt::format("partition {} of ", time.partition);
  if (time.watermark == streams::kNoTime) return fmt::format("{}source \"{}\" has no watermark yet", partition, time.source);
  return fmt::format("{}source \"{}\" holds the watermark at {}", partition, time.source,
                     columnar::iso_text(alert::floor_tick(time.watermark)));
}

// Whether the object, or one that it reads, matches.
bool any_upstream_object(const sql::Catalog& catalog, std::string_view name, bool (*matches)(const sql::Object&)) {
  bool is_found = false;
  visit_upstream_objects(catalog, name, [&](const sql::Object& object) { is_found = is_found || matches(object); });
  return is_found;
}

bool has_final_windows(const sql::Object& object) { return object.state_options.emits_on_window_close; }

bool has_condition_on_now(const streams::PlanPtr& logical) {
  return logical->kind == streams::PlanNode::Kind::kTimeFilter || std::ranges::any_of(logical->inputs, has_condition_on_now);
}

// Whether it has timers that do not close a window.
bool has_expiry_timers(const sql::Object& object) {
  return object.state_options.ttl_us || (object.logical_plan != nullptr && has_condition_on_now(object.logical_plan));
}

// When the first input row of an alert is due, or else its first window. 0 if that is unknown, and nullopt if nothing waits.
std::optional<streams::TimestampUs> input_due(const Objects& objects, const std::string& alert,
                                              const streams::JobStatus& status) {
  const streams::TimestampUs due = status.alert.waits_until;  // without waiting rows, the next timer of its plan
  if (status.alert.waiting_rows > 0) return due;
  const DataflowDefinition* const dataflow = objects.dataflow(alert);
  if (dataflow == nullptr || !any_upstream_object(objects.catalog, alert, has_final_windows)) return std::nullopt;
  if (due != 0 && !any_upstream_object(objects.catalog, alert, has_expiry_timers)) return due;
  const auto has_windows = [&](const streams::ViewLayout& view) {
    return any_upstream_object(objects.catalog, view.name, has_final_windows);
  };
  if (due == 0 && std::ranges::none_of(dataflow->views, has_windows)) return std::nullopt;
  // The windows are not known here, but an active partition keeps all those after its watermark open.
  if (std::ranges::all_of(status.sources, &SourceTime::is_idle)) return std::nullopt;
  return 0;
}

}  // namespace

columnar::Schema watermark_columns() {
  columnar::Schema schema = *sql::system_view_definition("weir.watermarks").plan->schema;
  schema.fields.pop_back();
  return schema;
}

void add_watermark_rows(const std::string& name, const streams::JobStatus& status, ViewRows& rows) {
  for (const SourceTime& time : status.sources) add_listed_row(watermark_row(name, time), rows);
}

void explain_wait(Firing& firing, const streams::JobStatus& status, bool shows_sources) {
  if (firing.state != Firing::State::kWaiting) return;
  const streams::AlertProgress& progress = status.alert;
  std::string& reason = firing.wait.reason;
  reason = "DELAY lasts";
  const bool is_window = firing.kind == Firing::Kind::kInput && firing.count == 0;
  const bool has_event_time = is_window || progress.has_event_time;
  if (is_window)
    reason = firing.due != 0 ? "rows wait in an open window" : "open windows wait for the watermark";
  else if (firing.kind == Firing::Kind::kInput)
    reason = firing.count == 1 ? "1 input row waits" : fmt::format("{} input rows wait", firing.count);
  if (firing.due != 0) reason += fmt::format(" until {}{}", has_event_time ? "event time " : "", columnar::iso_text(firing.due));
  const SourceTime* const source = awaited_source(status.sources, firing.due != 0 ? firing.due : INT64_MAX);
  if (progress.is_stopped) {
    reason += "; the alert is not running";
  } else if (progress.is_held) {
    reason += "; a transaction or snapshot of its input is incomplete";
  } else if (source != nullptr && has_event_time && shows_sources) {
    reason += "; " + awaited_source_text(*source);
    firing.wait.source = source->source;
    firing.wait.partition = source->partition;
  }
}

std::vector<Firing> listed_firings(const DeploymentStatus& deployment, const std::string& alert, size_t limit,
                                   const alert::FiringFilter& filter, bool shows_sources) {
  const RunningJob* const job = deployment.serving(alert);
  const alert::AlertDataflow* const dataflow = job == nullptr ? nullptr : job->alert(alert);
  if (dataflow == nullptr) return {};
  std::vector<Firing> firings = dataflow->firings(limit, filter);
  const streams::JobStatus status = deployment.status(alert);
  const std::optional<streams::TimestampUs> due =
      filter.kinds == alert::FiringFilter().kinds ? std::nullopt : input_due(deployment.objects(), alert, status);
  Firing input{.alert = alert,
               .appeared = due.value_or(0),
               .due = due.value_or(0),
               .kind = Firing::Kind::kInput,
               .count = status.alert.waiting_rows};
  if (due && matches_filter(input, filter)) firings.insert(firings.begin(), std::move(input));
  for (Firing& firing : firings) explain_wait(firing, status, shows_sources);
  return firings;
}

columnar::Schema waiting_firing_columns() {
  using enum columnar::TypeKind;
  return {{{"alert", {kText}},
           {"id", {kText}},
           {"row", {kText}},
           {"due", {kTimestamptz}},
           {"source", {kText}},
           {"partition", {kInteger}},
           {"reason", {kText}}}};
}

void add_waiting_firing_row(const Firing& firing, ViewRows& rows) {
  const bool is_input = firing.kind == Firing::Kind::kInput;
  codec::JsonWriter json;
  json.begin_object();
  for (const auto& [name, value] : firing.row) json.key(name).raw(columnar::json_of(value));
  SampledRow row;
  row.text(firing.alert).text(is_input ? "" : fmt::format("{:016x}", firing.id)).text(is_input ? "" : json.end_object().take());
  row.time(firing.due == 0 ? streams::kNoTime : firing.due).text(firing.wait.source).integer(firing.wait.partition);
  add_listed_row(row.text(firing.wait.reason), rows);
}

}  // namespace weir::engine
