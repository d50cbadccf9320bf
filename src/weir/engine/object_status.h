// The status of an SQL object, as the console, the system views and the metrics report it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/alert/silence.h"
#include "weir/connect/status.h"
#include "weir/engine/warning.h"
#include "weir/sql/object_kind.h"
#include "weir/streams/job/job_status.h"

namespace weir::engine {

// The place of an object in the flow of data.
struct ObjectFlow {
  std::vector<std::string> inputs = {};  // the relations that it reads, including "topics.NAME" and system views
  std::string topic = {};                // that a source or a table reads, or a sink writes
  std::string dead_letter_topic = {};
  std::string late_topic = {};
  bool is_paused = false;
  // Of its own dataflow, which ObjectStatus::job does not tell apart; -1 if it has none.
  int64_t input_rows = -1;  // since its job was opened
  int64_t memory_bytes = -1;
  int64_t spilled_bytes = -1;
  bool has_open_window = false;  // see streams::StepStatistics
};

struct ObjectStatus {
  sql::ObjectKind kind = {};
  std::string name;
  std::string unit;
  std::string sql;
  std::string owner = {};  // "User:alice", whose permissions apply; empty if unrestricted
  uint64_t rows = 0;       // the row count of a view
  uint64_t unsent = 0;     // an alert's firings with an unsent message, or a sink's unsent records
  streams::JobStatus job;
  std::vector<std::string> warnings = {};         // why the result is incomplete, worded for the caller (view_warnings.h)
  std::optional<connect::Status> connector = {};  // of a source or a sink that has one
  std::optional<uint64_t> dead_letters = {};      // since startup; nullopt if the object has no dead-letter topic or connector
  ObjectFlow flow = {};
  sql::AlertKind alert_kind = sql::AlertKind::kIncident;
  bool is_paused = false;                     // by ALTER ... PAUSE
  std::vector<alert::Silence> silences = {};  // of an alert: those that have not expired
  // As in JobSummary; empty if the object has no job, or the job has no owner.
  std::string job_name = {};
  std::string job_owner = {};
  bool is_remote = false;                     // it has a job that this process does not own
  std::vector<Warning> warning_objects = {};  // those of `warnings`, and the acknowledged ones

  // Redacts the status for a user who may not see the object's inputs.
  void redact_sources() {
    job.last_bad_record.clear();
    job.failed_topic.clear();
    job.frontier.positions.clear();
    job.issues.clear();
    job.sources.clear();
    if (connector) connector->last_error.clear();
    if (connector) connector->warnings.clear();
    if (job.failure) job.failure = Error(job.failure->code(), "stopped; the reason is visible to its owner");
  }
  // Sources, tables and plain views have no state to maintain.
  bool has_job() const {
    return kind == sql::ObjectKind::kMaterializedView || kind == sql::ObjectKind::kAlert || kind == sql::ObjectKind::kSink;
  }
};

}  // namespace weir::engine
