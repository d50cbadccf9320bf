#include "weir/engine/system/system_rows.h"

#include <algorithm>
#include <tuple>
#include "weir/columnar/array.h"
#include "weir/engine/object_status.h"

namespace weir::engine {
namespace {

std::string_view sampled_state_of(const ObjectStatus& object) {
  if (object.flow.is_paused) return "paused";
  if (object.job.failure) return "stopped";
  if (object.job.records_lag < 0) return "starting";
  return object.job.is_catching_up ? "catching up" : "running";
}

int64_t issue_count_of(const streams::JobStatus& job, streams::RowIssue::Kind kind) {
  int64_t count = 0;
  for (const streams::RowIssue& issue : job.issues) count += issue.kind == kind ? issue.count : 0;
  return count;
}

std::string text_array_cell(const std::vector<std::string>& elements) {
  columnar::ColumnBuilder column({columnar::TypeKind::kText});
  for (const std::string& element : elements) column.add_value({{columnar::TypeKind::kText}, element});
  return columnar::array_from(*column.finish());
}

// An idle source holds nothing back, so active ones come first.
streams::SourceTime slowest_source_of(const streams::JobStatus& job) {
  const auto slowest = std::ranges::min_element(job.sources, {}, [](const streams::SourceTime& one) {
    return std::tuple(one.is_idle, one.is_idle && one.watermark == streams::kNoTime, one.watermark);
  });
  return slowest == job.sources.end() ? streams::SourceTime() : *slowest;
}

}  // namespace

Sample sample_views(const std::vector<ObjectStatus>& objects, bool is_restarting, bool has_watermarks) {
  Sample sample{.problem = "an object is starting"};
  for (const ObjectStatus& object : objects) {
    if (!object.has_job()) continue;
    const std::string_view state = sampled_state_of(object);
    const bool is_open = object.flow.memory_bytes >= 0;
    const bool is_view = object.kind == sql::ObjectKind::kMaterializedView;
    const auto count = [](bool is_known, uint64_t value) { return is_known ? static_cast<int64_t>(value) : -1; };
    SampledRow& row = sample.add().text(object.name).text(name_of(object.kind)).text(state);
    row.integer(object.flow.is_paused ? -1 : object.job.records_lag);
    row.integer(count(is_open && is_view, object.rows)).integer(count(is_open && !is_view, object.unsent));
    row.integer(object.flow.memory_bytes).integer(object.flow.spilled_bytes);
    row.integer(count(is_open, object.job.bad_records)).integer(count(is_open, object.job.late_rows));
    row.integer(is_open ? issue_count_of(object.job, streams::RowIssue::Kind::kFailed) : -1);
    const streams::SourceTime slowest = slowest_source_of(object.job);
    if (has_watermarks) row.time(slowest.watermark).text(slowest.source).integer(slowest.partition);
    row.is_provisional = is_restarting && state == "starting";
  }
  return sample;
}

SampledRow watermark_row(std::string_view object, const streams::SourceTime& time) {
  SampledRow row;
  row.text(object).text(time.source).time(time.watermark).boolean(time.is_idle).integer(time.partition);
  row.interval_ms(time.partition < 0 || time.watermark == streams::kNoTime ? -1 : time.held_back_us / 1000);
  return row;
}

Sample sample_watermarks(const std::vector<ObjectStatus>& objects, bool is_restarting) {
  Sample sample{.problem = "an object is starting"};
  for (const ObjectStatus& object : objects) {
    if (!object.has_job()) continue;
    const bool is_starting = is_restarting && sampled_state_of(object) == "starting";
    if (is_starting && object.job.sources.empty()) sample.has_all_rows_of[object.name] = false;
    for (const streams::SourceTime& time : object.job.sources)
      sample.rows.emplace_back(watermark_row(object.name, time)).is_provisional = is_starting;
  }
  return sample;
}

Sample sample_gaps(const std::vector<ObjectStatus>& objects, bool is_restarting) {
  Sample sample{.problem = "an object is starting"};
  for (const ObjectStatus& object : objects) {
    if (is_restarting && object.has_job() && sampled_state_of(object) == "starting") sample.has_all_rows = false;
    const int64_t input = issue_count_of(object.job, streams::RowIssue::Kind::kInputGap);
    const int64_t output = issue_count_of(object.job, streams::RowIssue::Kind::kOutputGap);
    if (input + output > 0) sample.add().text(object.name).text(name_of(object.kind)).integer(input).integer(output);
  }
  return sample;
}

Sample sample_connectors(const std::vector<ObjectStatus>& objects, bool is_restarting, bool has_failing_since) {
  Sample sample{.problem = "a connector is starting"};
  for (const ObjectStatus& object : objects) {
    if (!object.connector) continue;
    const connect::Status& status = *object.connector;
    SampledRow& row =
        sample.add().text(object.name).text(name_of(object.kind)).text(status.connector).text(name_of(status.state));
    row.interval_ms(status.lag_ms).integer(status.lag_bytes).integer(status.lag_records);
    for (const uint64_t count : {status.records, status.dead_letters, status.errors}) row.integer(static_cast<int64_t>(count));
    row.integer(status.last_error_ms > 0 ? status.last_error_ms * 1000 : -1);
    if (has_failing_since) row.integer(status.failing_since_ms > 0 ? status.failing_since_ms * 1000 : -1);
    row.is_provisional = is_restarting && status.state == connect::State::kStarting;
  }
  return sample;
}

Sample sample_jobs(const JobSummaries& summaries) {
  Sample sample{.problem = "the group or the status topic of the SQL jobs is unavailable"};
  for (const JobSummary& job : summaries.jobs) {
    SampledRow& row = sample.add().text(job.job);
    row.cells.emplace_back(text_array_cell(job.objects));
    row.text(job.state).text(job.owner).cells.emplace_back(text_array_cell(job.standbys));
    row.text(job.preferred_owner).integer(job.lag_records).integer(job.standby_lag_records).integer(job.state_bytes);
    row.integer(job.replicas).integer(job.in_sync_replicas).text(job.reason);
    row.is_stale = !summaries.is_connected || job.state == "unknown";
  }
  return sample;
}

}  // namespace weir::engine
