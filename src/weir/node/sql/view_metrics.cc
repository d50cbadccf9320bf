#include "weir/node/sql/view_metrics.h"

#include <set>

#include <fmt/format.h>

#include "weir/base/metric_text.h"
#include "weir/engine/view_warnings.h"
#include "weir/node/sql/engine_host.h"

namespace weir::node {
namespace {

using Objects = std::vector<engine::ObjectStatus>;

// Adds a metric family with one sample for each object that has a value.
template <typename ValueOf>
void add_family(std::string& text, const Objects& objects, std::string_view name, std::string_view type, std::string_view help,
                const ValueOf& value_of) {
  MetricRows rows(text, name, type, help);
  for (const engine::ObjectStatus& object : objects) {
    const std::optional<uint64_t> value = value_of(object);
    if (value) rows.add(fmt::format("name=\"{}\",kind=\"{}\"", escaped_label(object.name), name_of(object.kind)), *value);
  }
}

void add_sql_memory_metrics(std::string& text, const streams::MemoryUsage& usage) {
  add_metric(text, "weir_sql_memory_budget_bytes", "gauge", "Value of weir.sql.memory.budget; 0 means no limit.",
             usage.budget_bytes);
  MetricRows used(text, "weir_sql_memory_used_bytes", "gauge", "Memory counted against the budget.");
  used.add(R"(kind="objects")", usage.object_bytes);
  used.add(R"(kind="queries")", usage.query_bytes);
  used.add(R"(kind="buffers")", usage.buffer_bytes);
  MetricRows exceeded(text, "weir_sql_memory_limit_exceeded_total", "counter", "Objects and queries stopped by a memory limit.");
  exceeded.add(R"(kind="objects")", usage.object_overruns);
  exceeded.add(R"(kind="queries")", usage.query_overruns);
}

void add_connector_metrics(std::string& text, const Objects& objects) {
  struct Family {
    std::string_view name;
    std::string_view help;
    int64_t (*value_of)(const engine::ObjectStatus&);  // negative if unknown
  };
  using Status = const engine::ObjectStatus&;
  constexpr Family kFamilies[] = {
      {"weir_connector_up", "1 while the connector is running or taking a snapshot, and no table has stopped, otherwise 0.",
       [](Status object) -> int64_t {
         const connect::State state = object.connector->state;
         if (object.connector->has_stopped_tables) return 0;
         return !object.job.failure && (state == connect::State::kRunning || state == connect::State::kSnapshotting) ? 1 : 0;
       }},
      {"weir_connector_lag_milliseconds", "Age of the oldest change that has not been stored.",
       [](Status object) { return object.connector->lag_ms; }},
      {"weir_connector_lag_bytes", "Bytes of WAL or of a file that the source has not stored.",
       [](Status object) { return object.connector->lag_bytes; }},
      {"weir_connector_lag_records", "Rows that the sink has not stored.",
       [](Status object) { return object.connector->lag_records; }},
      {"weir_connector_records_total", "Records stored since startup.",
       [](Status object) { return static_cast<int64_t>(object.connector->records); }},
      {"weir_connector_errors_total", "Failed attempts since startup.",
       [](Status object) { return static_cast<int64_t>(object.connector->errors); }}};
  const auto labels = [](Status object) {
    return fmt::format(R"(name="{}",kind="{}",connector="{}")", escaped_label(object.name), name_of(object.kind),
                       object.connector->connector);
  };
  for (const Family& family : kFamilies) {
    MetricRows rows(text, family.name, family.name.ends_with("_total") ? "counter" : "gauge", family.help);
    for (Status object : objects) {
      if (object.connector && family.value_of(object) >= 0) rows.add(labels(object), family.value_of(object));
    }
  }
  MetricRows states(text, "weir_connector_state", "gauge", "1 for the connector's current state, 0 for the others.");
  for (Status object : objects) {
    if (!object.connector) continue;
    for (const std::string_view state : connect::kStateNames)
      states.add(fmt::format(R"({},state="{}")", labels(object), state), state == name_of(object.connector->state) ? 1 : 0);
  }
  add_family(text, objects, "weir_dead_letters_total", "counter", "Records that a source or a sink has rejected.",
             [](Status object) { return object.dead_letters; });
}

// The errors are those that `weir doctor` reports.
void add_object_error_metrics(std::string& text, const Objects& objects) {
  MetricRows errors(text, "weir_sql_object_error", "gauge", "1 while the object has this error; otherwise absent.");
  for (const engine::ObjectStatus& object : objects) {
    std::set<std::string_view> names;
    for (const engine::Warning& warning : object.warning_objects) {
      if (warning.is_error()) names.insert(name_of(warning.error));
    }
    for (const std::string_view error : names)
      errors.add(fmt::format(R"(name="{}",kind="{}",error="{}")", escaped_label(object.name), name_of(object.kind), error), 1);
  }
  add_family(text, objects, "weir_sql_object_failing_since_seconds", "gauge",
             "Unix time since which the source, sink or alert has been retrying; otherwise absent.",
             [](const engine::ObjectStatus& object) -> std::optional<uint64_t> {
               const int64_t since_ms = engine::retrying_since_ms(object.job, object.connector ? &*object.connector : nullptr);
               if (since_ms <= 0) return std::nullopt;
               return static_cast<uint64_t>(since_ms / 1000);
             });
}

void add_view_metrics(std::string& text, std::vector<engine::ObjectStatus> objects) {
  std::erase_if(objects, [](const engine::ObjectStatus& object) { return !object.has_job(); });

  using Status = engine::ObjectStatus;
  using Value = std::optional<uint64_t>;
  add_family(text, objects, "weir_view_up", "gauge", "1 while the view, alert or sink is running, 0 when it is stopped.",
             [](const Status& object) -> Value { return object.job.failure ? 0 : 1; });
  add_family(text, objects, "weir_view_lag_records", "gauge", "Records in the input topics that have not been processed yet.",
             [](const Status& object) -> Value {
               if (object.job.records_lag < 0) return std::nullopt;
               return static_cast<uint64_t>(object.job.records_lag);
             });
  add_family(text, objects, "weir_view_records_total", "counter", "Records read since startup.",
             [](const Status& object) -> Value { return object.job.records; });
  add_family(text, objects, "weir_view_bad_records_total", "counter", "Records skipped because they could not be read.",
             [](const Status& object) -> Value { return object.job.bad_records; });
  add_family(text, objects, "weir_view_late_rows_total", "counter", "Rows that arrived for closed windows or expired state.",
             [](const Status& object) -> Value { return object.job.late_rows; });
  add_family(text, objects, "weir_view_state_bytes", "gauge",
             "Memory used by the object's state, which is shared with the other views of the same SQL file.",
             [](const Status& object) -> Value { return object.job.state_bytes; });
  add_family(text, objects, "weir_view_memory_bytes", "gauge", "Memory that the view, alert or sink itself holds.",
             [](const Status& object) -> Value { return object.flow.memory_bytes < 0 ? Value() : object.flow.memory_bytes; });
  add_family(text, objects, "weir_view_spilled_bytes", "gauge",
             "Disk space used by the object's spilled state, which is shared with the other views of the same SQL file.",
             [](const Status& object) -> Value { return object.job.spilled_bytes; });
  add_family(text, objects, "weir_view_rows", "gauge", "Number of rows in the view.", [](const Status& object) -> Value {
    if (object.kind == sql::ObjectKind::kAlert || object.kind == sql::ObjectKind::kSink) return std::nullopt;
    return object.rows;
  });
  add_family(text, objects, "weir_alert_unsent", "gauge", "Firings of the alert that have an unsent notification.",
             [](const Status& object) -> Value {
               if (object.kind != sql::ObjectKind::kAlert) return std::nullopt;
               return object.unsent;
             });
  add_family(text, objects, "weir_sink_unsent", "gauge", "Records that the sink has not yet written to its topic.",
             [](const Status& object) -> Value {
               if (object.kind != sql::ObjectKind::kSink) return std::nullopt;
               return object.unsent;
             });
}

void add_job_metrics(std::string& text, const engine::JobSummaries& all) {
  uint64_t owned = 0;
  uint64_t without_owner = 0;
  uint64_t without_standby = 0;
  for (const engine::JobSummary& job : all.jobs) {
    owned += job.is_owned ? 1 : 0;
    without_owner += job.state == "unassigned" ? 1 : 0;
    without_standby += job.wants_standby && job.standbys.empty() ? 1 : 0;
  }
  add_metric(text, "weir_sql_jobs_owned", "gauge", "Jobs and connector sources that this node owns.", owned);
  add_metric(text, "weir_sql_jobs_without_owner", "gauge", "Jobs and connector sources in the cluster that no node can run.",
             without_owner);
  add_metric(text, "weir_sql_jobs_without_standby", "gauge", "Jobs in the cluster that should have a standby but have none.",
             without_standby);
  add_metric(text, "weir_sql_job_takeovers_total", "counter", "Jobs that this node took over from an owner that had failed.",
             all.takeovers);
  add_metric(text, "weir_sql_group_connected", "gauge", "1 while this node is connected to the group that assigns jobs.",
             all.is_connected ? 1 : 0);
  add_metric(text, "weir_sql_catalog_failed", "gauge", "1 while the SQL catalog is lost or cannot be read by this release.",
             all.has_catalog_failure ? 1 : 0);
  MetricRows lag(text, "weir_sql_standby_lag_records", "gauge", "Records of the job's topic that its best standby has not read.");
  for (const engine::JobSummary& job : all.jobs) {
    if (job.is_owned && job.standby_lag_records >= 0) lag.add(fmt::format("sql_job=\"{}\"", job.job), job.standby_lag_records);
  }
}

}  // namespace

Task<EngineMetrics> read_engine_metrics(EngineHost* host) {
  const Result<engine::Engine*> engine = host->current_engine();
  if (!engine) co_return EngineMetrics();
  co_return co_await host->call(
      [&] { return EngineMetrics{(*engine)->objects(), (*engine)->memory_usage(), (*engine)->jobs()}; });
}

void add_engine_metrics(std::string& text, EngineMetrics metrics) {
  text += metrics.endpoints;
  add_sql_memory_metrics(text, metrics.memory);
  add_job_metrics(text, metrics.jobs);
  std::erase_if(metrics.objects, [](const engine::ObjectStatus& object) { return object.is_remote; });
  add_object_error_metrics(text, metrics.objects);
  add_connector_metrics(text, metrics.objects);
  add_view_metrics(text, std::move(metrics.objects));
}

}  // namespace weir::node
