#include "weir/engine/job/job_report.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "weir/base/reader.h"
#include "weir/base/writer.h"
#include "weir/engine/job/running_job.h"
#include "weir/sql/planner/explain_format.h"

namespace weir::engine {
namespace {

constexpr size_t kReportBytesMax = 900 << 10;

// The copy of a view counts under the first step that reads it. Its readers have equal shares of its size.
std::vector<streams::StepStatistics> statistics_with_copies(const RunningJob& job, std::string_view name) {
  std::vector<streams::StepStatistics> steps = job.statistics(name);
  const std::vector<DataflowDefinition>& dataflows = job.spec().dataflows;
  const auto dataflow =
      job.spec().inputs.empty() ? dataflows.end() : std::ranges::find(dataflows, name, &DataflowDefinition::name);
  if (dataflow == dataflows.end()) return steps;
  const sql::ExplainLines plan = sql::explain_lines(*dataflow->plan());
  for (const streams::ViewLayout& view : job.spec().inputs) {
    const auto leaf = std::ranges::find(plan.lines, view.name, [](const sql::ExplainLine& line) { return line.step->name; });
    if (leaf == plan.lines.end() || leaf->statistics >= steps.size()) continue;
    const auto readers = static_cast<uint64_t>(std::ranges::count_if(dataflows, [&](const DataflowDefinition& one) {
      return std::ranges::count(one.views, view.name, &streams::ViewLayout::name) > 0;
    }));
    streams::StepStatistics& step = steps[leaf->statistics];
    for (const streams::StepStatistics& copy : job.statistics(view.name)) {
      step.state_rows += copy.state_rows;
      step.memory_bytes += copy.memory_bytes / readers;
      step.spilled_bytes += copy.spilled_bytes / readers;
    }
  }
  return steps;
}

// Writes or reads fields, so that one function describes a structure for both directions. A field that the input lacks keeps its
// value.
class ReportCoder {
 public:
  ReportCoder() = default;
  explicit ReportCoder(ByteView input) : in_(input), is_reading_(true) {}

  bool has_failed() const { return in_.failed(); }
  Bytes take() { return std::move(out_).take(); }

  template <typename... Numbers>
  void numbers(Numbers&... values) {
    ((values = static_cast<Numbers>(number(static_cast<int64_t>(values)))), ...);
  }
  void text(std::string& value) {
    if (is_reading_ && in_.remaining() == 0) return;
    const ByteView read = bytes(as_bytes(value));
    if (is_reading_) value = as_text(read);
  }
  // Each element has its length, so that it can gain fields.
  template <typename T>
  void list(std::vector<T>& elements) {
    const auto count = static_cast<size_t>(number(std::ssize(elements)));
    for (size_t i = 0; i < count && !has_failed(); ++i) {
      ReportCoder element = is_reading_ ? ReportCoder(bytes({})) : ReportCoder();
      element.code(is_reading_ ? elements.emplace_back() : elements[i]);
      if (!is_reading_) bytes(element.out_.view());
      if (element.has_failed()) in_.fail();
    }
  }

  void code(std::string& value) { text(value); }
  void code(streams::Position& position) {
    int64_t partition = position.partition.value();
    int64_t next = position.next.value();
    int64_t epoch = position.epoch.value();
    numbers(position.source, position.topic.high, position.topic.low, partition, next, epoch);
    position.epoch = LeaderEpoch(static_cast<int32_t>(epoch));
    position.partition = PartitionIndex(static_cast<int32_t>(partition));
    position.next = Offset(next);
  }
  void code(streams::RowIssue& issue) {
    numbers(issue.kind, issue.count);
    for (std::string* const field : {&issue.reason, &issue.location, &issue.view}) text(*field);
    numbers(issue.unreadable_keys);
  }
  void code(streams::InputWarning& warning) {
    text(warning.summary);
    text(warning.detail);
  }
  void code(streams::EditOffset& edit) {
    text(edit.topic);
    numbers(edit.partition, edit.offset);
  }
  void code(streams::SourceTime& time) {
    text(time.source);
    numbers(time.watermark, time.idle_clock, time.is_idle, time.partition, time.held_back_us, time.is_stalled);
  }
  void code(streams::StepStatistics& step) {
    numbers(step.input_rows, step.output_rows, step.cpu_ns, step.state_rows, step.memory_bytes, step.spilled_bytes);
  }
  void code(connect::Status& status) {
    numbers(status.state, status.lag_ms, status.lag_bytes, status.lag_records, status.records, status.dead_letters, status.errors,
            status.last_error_ms);
    if (status.state > connect::State::kFailed) status.state = connect::State::kStarting;
    text(status.connector);
    text(status.last_error);
    list(status.warnings);
    numbers(status.has_stopped_tables, status.failing_since_ms, status.has_no_commit);
  }
  void code(streams::JobStatus& status) {
    ErrorCode failure = status.failure ? status.failure->code() : ErrorCode::kNone;
    std::string message = status.failure ? status.failure->message() : "";
    numbers(status.frontier.epoch, status.frontier.watermark, status.frontier.now, status.durable_epoch, status.records,
            status.late_rows, status.tombstones, status.bad_records, status.records_lag, status.state_bytes, status.spilled_bytes,
            status.is_catching_up, failure);
    for (std::string* const field : {&message, &status.last_bad_record, &status.failed_topic}) text(*field);
    if (is_reading_ && failure != ErrorCode::kNone) status.failure = Error(failure, std::move(message));
    list(status.frontier.positions);
    list(status.issues);
  }
  void code(ObjectReport& object) {
    text(object.name);
    numbers(object.is_open, object.is_paused, object.is_stopped, object.failure_mentions_pause, object.has_caught_up,
            object.writes_dead_letters, object.rows, object.unsent, object.changed_epoch, object.caught_up_epoch);
    code(object.status);
    std::vector<connect::Status> connectors;
    if (object.connector) connectors.push_back(*object.connector);
    list(connectors);
    if (!connectors.empty()) object.connector = std::move(connectors.front());
    list(object.statistics);
    list(object.stale_inputs);
    list(object.status.sources);
    streams::AlertProgress& alert = object.status.alert;
    numbers(alert.waiting_rows, alert.waits_until, alert.has_event_time, alert.is_held, alert.is_stopped);
    list(object.status.input_warnings);
    list(object.edit_offsets);
    numbers(object.status.failing_since_ms, object.failed_notifications.count, object.failed_notifications.last_failure_us);
    numbers(object.lacks_mail_server, object.keeps_failed_messages);
  }
  void code(JobReport& report) {
    numbers(report.is_running, report.applied_revision, report.standby_lag, report.answered_request, report.is_topic_lost);
    text(report.error);
    list(report.objects);
  }

 private:
  int64_t number(int64_t value) {
    if (is_reading_) return in_.remaining() == 0 ? value : in_.varlong();
    out_.varlong(value);
    return value;
  }
  ByteView bytes(ByteView value) {
    if (is_reading_) return in_.bytes(static_cast<size_t>(in_.varlong()));
    out_.varlong(std::ssize(value));
    out_.bytes(value);
    return value;
  }

  Writer out_;
  Reader in_{ByteView()};
  bool is_reading_ = false;
};

// Also removes from `report` what it omits.
Bytes encode_within_limit(JobReport& report) {
  ReportCoder whole;
  whole.code(report);
  Bytes bytes = whole.take();
  if (bytes.size() <= kReportBytesMax) return bytes;
  for (ObjectReport& object : report.objects) {
    object.status.frontier.positions.clear();
    object.statistics.clear();
  }
  ReportCoder reduced;
  reduced.code(report);
  return reduced.take();
}

}  // namespace

const ObjectReport* JobReport::object(std::string_view name) const {
  const auto found = std::ranges::find(objects, name, &ObjectReport::name);
  return found == objects.end() ? nullptr : &*found;
}

ObjectReport report_of(const RunningJob& job, std::string_view name) {
  ObjectReport report{
      .name = std::string(name),
      .status = job.status(name),
      .is_open = job.is_open(),
      .is_paused = job.is_paused(),
      .is_stopped = job.stop_reason(name).has_value(),
      .failure_mentions_pause = job.reason_mentions_pause(name),
      .has_caught_up = job.has_caught_up(name),
      .lacks_mail_server = job.lacks_mail_server(name),
      .keeps_failed_messages = job.alert(name) != nullptr && job.alert(name)->firing_store().keeps_failed_messages(),
      .connector = job.connector_sink_status(name),
      .failed_notifications = job.failed_notifications(name)};
  if (job.is_open()) report.statistics = statistics_with_copies(job, name);
  if (job.is_open()) report.edit_offsets = job.job().dataflow_status(name).edit_offsets;
  if (const streams::View* const view = job.view(name)) {
    report.rows = view->rows();
    report.changed_epoch = view->changed_epoch();
  }
  if (const alert::AlertDataflow* const alert = job.alert(name)) report.unsent = alert->unsent();
  if (const streams::TopicSink* const sink = job.sink(name)) {
    report.unsent = sink->outbox().unsent();
    report.writes_dead_letters = sink->definition().writes_dead_letters;
  }
  if (report.connector) report.unsent = std::max<int64_t>(report.connector->lag_records, 0);
  return report;
}

Bytes encode_report(JobReport report) { return encode_within_limit(report); }

Bytes fingerprint_of(JobReport report) {
  for (ObjectReport& object : report.objects) {
    object.status.frontier.epoch = 0;
    object.status.frontier.now = object.status.frontier.watermark = 0;
    for (streams::SourceTime& time : object.status.sources) time.idle_clock = 0;
    for (streams::StepStatistics& step : object.statistics) step.cpu_ns = 0;
  }
  return encode_within_limit(report);
}

Result<JobReport> decode_report(ByteView bytes) {
  JobReport report;
  ReportCoder coder(bytes);
  coder.code(report);
  if (coder.has_failed()) return fail(ErrorCode::kMalformedFile, "malformed status report");
  return report;
}

}  // namespace weir::engine
