#include "weir/engine/connector/connector_report.h"

#include <fmt/core.h>

#include "weir/engine/connector/sink_loop.h"
#include "weir/engine/job/deployment_status.h"
#include "weir/engine/view_warnings.h"
#include "weir/streams/sink/connector_sink_definition.h"

namespace weir::engine {

std::optional<connect::Status> connector_status(const DeploymentStatus& deployment, std::string_view name) {
  const ObjectReport* const remote = deployment.remote_report(name);
  const RunningJob* const job = deployment.serving(name);
  std::optional<connect::Status> reported = remote == nullptr ? std::nullopt : remote->connector;
  if (!reported && job != nullptr) reported = job->connector_sink_status(name);
  if (reported) {
    if (std::string loop = sink_loop_warning(deployment.objects(), name); !loop.empty())
      reported->warnings.push_back(std::move(loop));
    return reported;
  }
  // The job of a sink is being opened.
  const DataflowDefinition* const dataflow = deployment.objects().dataflow(name);
  if (dataflow != nullptr && dataflow->connector() != nullptr)
    return connect::Status{.connector = dataflow->connector()->options.connector.value};
  std::optional<connect::Status> status = deployment.source_status(name);
  // A source that stores unreadable records in a dead-letter topic has a dataflow for them.
  if (status) status->dead_letters += deployment.status(name).bad_records;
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
           {"last_error_at", {columnar::TypeKind::kTimestamptz}},
           {"failing_since", {columnar::TypeKind::kTimestamptz}}}};
}

SampledRow connector_row(const std::string& name, const std::string& kind, const connect::Status& status) {
  SampledRow row{.cells = {name, kind, status.connector}};
  row.text(name_of(status.state)).integer(status.lag_ms).integer(status.lag_bytes).integer(status.lag_records);
  row.integer(static_cast<int64_t>(status.records)).integer(static_cast<int64_t>(status.dead_letters));
  row.text(warning_line(status.last_error)).time(status.last_error_ms > 0 ? status.last_error_ms * 1000 : streams::kNoTime);
  row.time(status.failing_since_ms > 0 ? status.failing_since_ms * 1000 : streams::kNoTime);
  return row;
}

}  // namespace weir::engine
