// Formats the warnings that explain why the result of a view, sink or alert is incomplete. Performs no I/O.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "weir/connect/status.h"
#include "weir/engine/warning.h"
#include "weir/engine/warnings.h"
#include "weir/sql/object_kind.h"
#include "weir/streams/job/job.h"

namespace weir::engine {

struct WarningSubject {
  sql::ObjectKind kind = {};
  std::string name;           // empty for the query of a subscription
  streams::JobStatus status;  // the status of this object only
  bool is_paused = false;
  bool failure_mentions_pause = false;  // the message of status.failure already says "paused"
  bool has_ttl = false;                 // the object has a ttl, or reports the issues of a view that has one
  bool lacks_mail_server = false;       // e-mails of the alert wait for one
  // By name: its own connector, and those of the sources that it reads.
  std::vector<std::pair<std::string, connect::Status>> connectors = {};
  std::vector<std::string> stale_inputs = {};  // why its rows are outdated; each continues a sentence and names no object
  std::string import_problem = {};             // see ObjectStore::import_problem()
  std::string outdated_plan = {};              // see sql::DataflowTimes::outdated
  std::string awaited_edit = {};               // why it, or a reader, waits for ACCEPT; continues a sentence
  // By RowIssue::view: its own, and those of the views whose issues it reports.
  std::map<std::string, std::vector<WarningAcknowledgement>> acknowledgements = {};
  FailedNotifications failed_notifications = {};
  // These decide which warnings are errors.
  int64_t now_ms = 0;
  bool is_pause_chosen = false;  // by a user or an option; also if it is paused only because another object is
  bool accepts_late_rows = false;
  std::set<std::string> topics_with_error_policy = {};  // a user has chosen to skip their bad records
};

// Since when the connector, or else the job, has been retrying. 0 if it works, is paused or has stopped.
int64_t retrying_since_ms(const streams::JobStatus& job, const connect::Status* connector);

// Includes the acknowledged warnings. The details are valid UTF-8 without control characters. Without `shows_details` they
// contain only counts: no record text, offsets, topics or names of other objects.
std::vector<Warning> warning_objects(const WarningSubject& subject, bool shows_details);
// The details of those that are not acknowledged.
Warnings open_warning_lines(const std::vector<Warning>& warnings);
// Both of the above.
Warnings view_warnings(const WarningSubject& subject, bool shows_details);
// A warning about the input of an ad hoc query.
Warning query_warning(std::string line);

// Continues a warning about records that `subject` has skipped. Empty unless it reads a PostgreSQL source.
std::string skipped_records_remedy(const WarningSubject& subject);

// Returns `text` with control characters and invalid UTF-8 escaped. This is needed because error messages quote records, which
// may have been truncated in the middle of a character.
std::string warning_line(std::string_view text);

// Continues a sentence about a source that is not up to date: "is paused". Empty if it is running.
std::string connector_state_text(const connect::Status& status, bool shows_details);

}  // namespace weir::engine
