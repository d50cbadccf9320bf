#include "weir/engine/connector/connector_report.h"

#include <fmt/core.h>

#include "weir/engine/connector/connector_sources.h"
#include "weir/engine/failover/job_reports.h"
#include "weir/engine/job/job_manager.h"
#include "weir/engine/view_warnings.h"
#include "weir/streams/sink/connector_sink_definition.h"

namespace weir::engine {

std::optional<connect::Status> connector_status(const JobManager& jobs, std::string_view name) {
  const ObjectReport* const remote = jobs.reports().remote_object(name);
  if (remote != nullptr && remote->connector) return remote->connector;
  const RunningJob* const job = jobs.serving(name);
  if (auto sink = job == nullptr ? std::nullopt : job->connector_sink_status(name)) return sink;
  // The job of a sink is being opened.
  const DataflowDefinition* const dataflow = jobs.objects().dataflow(name);
  if (dataflow != nullptr && dataflow->connector() != nullptr)
    return connect::Status{.connector = dataflow->connector()->options.connector.value};
  std::optional<connect::Status> status = jobs.sources().status(name);
  // A source that stores unreadable records in a dead-letter topic has a dataflow for them.
  if (status) status->dead_letters += jobs.status(name).bad_records;
  return status;
}

columnar::Schema connector_columns() {
  const columnar::Type number{columnar::TypeKind::kBigint};
  const columnar::Type text{columnar::TypeKind::kText};
  return {{{"name", text},
           {"kind", text},
           {"connector", text},
           {"state", text},
           {"lag_ms", number},
           {"lag_bytes", number},
           {"lag_records", number},
           {"records", number},
           {"dead_letters", number},
           {"last_error", text},
           {"last_error_at", {columnar::TypeKind::kTimestamptz}}}};
}

std::vector<columnar::Value> connector_row(const std::string& name, const std::string& kind, const connect::Status& status) {
  constexpr int64_t kUsPerMs = 1000;
  const columnar::Schema columns = connector_columns();
  std::vector<columnar::Value> row;
  const auto next = [&]() -> columnar::Value& { return row.emplace_back(columnar::Value{columns.fields[row.size()].type, {}}); };
  for (const std::string& text : {name, kind, status.connector, std::string(name_of(status.state))}) next().datum = text;
  for (const int64_t number : {status.lag_ms, status.lag_bytes, status.lag_records, static_cast<int64_t>(status.records),
                               static_cast<int64_t>(status.dead_letters)}) {
    columnar::Value& value = next();
    if (number >= 0) value.datum = number;
  }
  columnar::Value& error = next();
  if (!status.last_error.empty()) error.datum = warning_line(status.last_error);
  columnar::Value& time = next();
  if (status.last_error_ms > 0) time.datum = status.last_error_ms * kUsPerMs;
  return row;
}

std::string connector_state_text(const connect::Status& status, bool shows_details) {
  const std::string reason = shows_details && !status.last_error.empty() ? ": " + status.last_error : "";
  switch (status.state) {
    case connect::State::kStarting: return "is starting";
    case connect::State::kSnapshotting: return "is still copying the existing data";
    case connect::State::kRunning: return "";
    case connect::State::kRetrying: return "is retrying after an error" + reason;
    case connect::State::kPaused: return "is paused";
    case connect::State::kFailed: return "has stopped" + reason;
  }
  return "";
}

}  // namespace weir::engine
