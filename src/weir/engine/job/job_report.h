// What a member publishes about its copy of a job, or about a source with a connector that it runs. Performs no I/O.
//
// Format: docs/formats/sql-status.md.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/bytes.h"
#include "weir/connect/status.h"
#include "weir/engine/warning.h"
#include "weir/streams/job/job_status.h"
#include "weir/streams/step_statistics.h"

namespace weir::engine {

class RunningJob;

struct ObjectReport {
  std::string name;
  streams::JobStatus status = {};
  bool is_open = false;
  bool is_paused = false;
  bool is_stopped = false;  // paused or failed
  bool failure_mentions_pause = false;
  bool has_caught_up = false;
  bool writes_dead_letters = false;
  bool lacks_mail_server = false;
  bool keeps_failed_messages = false;  // for RESEND
  uint64_t rows = 0;
  uint64_t unsent = 0;
  // Of a view: the epoch that last changed a row, and the one that had done so when the view caught up.
  uint64_t changed_epoch = 0;
  uint64_t caught_up_epoch = 0;
  std::optional<connect::Status> connector = {};
  std::vector<streams::StepStatistics> statistics = {};
  std::vector<std::string> stale_inputs = {};  // see SystemViews::stale_inputs_of(); only the owner samples them
  std::vector<streams::EditOffset> edit_offsets = {};
  FailedNotifications failed_notifications = {};
};

struct JobReport {
  bool is_running = false;  // as the owner; otherwise there are no objects
  uint64_t applied_revision = 0;
  int64_t standby_lag = -1;
  int64_t answered_request = -1;  // the offset of the last request for a report that this one is newer than
  bool is_topic_lost = false;
  std::string error = {};  // what the member is retrying
  std::vector<ObjectReport> objects = {};

  // Null if it has no such object.
  const ObjectReport* object(std::string_view name) const;
};

ObjectReport report_of(const RunningJob& job, std::string_view name);

// Omits the positions and the statistics of a report that would be too large for a record.
Bytes encode_report(JobReport report);
// Differs between two reports unless only time has passed.
Bytes fingerprint_of(JobReport report);
// Ignores the fields that a later release has added. Errors: kMalformedFile.
Result<JobReport> decode_report(ByteView bytes);

}  // namespace weir::engine
