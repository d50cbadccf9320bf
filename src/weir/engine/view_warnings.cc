#include "weir/engine/view_warnings.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/auth/digest.h"
#include "weir/base/text.h"
#include "weir/base/utf8.h"
#include "weir/sql/parser/print.h"
#include "weir/streams/job/unreadable_keys.h"
#include "weir/streams/sink/delivery_rule.h"
#include "weir/streams/source_traits.h"

namespace weir::engine {
namespace {

using streams::RowIssue;

constexpr size_t kWarningIdBytes = 6;

struct WarningType {
  std::string_view title;
  std::string_view remedy;
};
constexpr WarningType kRetryingWarning{"Retrying", "Remove the cause; it then continues automatically."};
constexpr WarningType kStoppedTableWarning{"Stopped table", "Apply the remedy that the source reports for the table."};
constexpr WarningType kCatchingUpWarning{"Catching up", "Wait until the remaining records have been processed."};
constexpr WarningType kInputWarning{"Delayed or incomplete input", "Check the inputs of the object."};
constexpr WarningType kEditWarning{"Edit not accepted yet", "Accept the edit, or return to the previous definition."};
constexpr WarningType kImportWarning{"Not shared with the cluster", "Resolve the conflict with the shared catalog."};
constexpr WarningType kPlanWarning{"Outdated plan", "Drop and recreate the object, if its topics still have all records."};
constexpr WarningType kStaleWarning{"Outdated rows", "Check the nodes with weir doctor, and the jobs with SHOW JOBS."};
constexpr WarningType kConnectorWarning{"Connector status", "Check the connector with SHOW CONNECTORS."};
constexpr WarningType kMailWarning{"No mail server", "Set weir.smtp.url on every node, and restart it."};
constexpr WarningType kQueryWarning{"Incomplete query input", "Check the relations that the query reads."};

WarningType issue_type(RowIssue::Kind kind, bool has_ttl) {
  switch (kind) {
    case RowIssue::Kind::kSkipped:
      return {"Unreadable records", "Fix the producer or the type of the column. To accept such records, set on_error."};
    case RowIssue::Kind::kLate:
      return {"Late rows", has_ttl ? "Increase the interval of the source's watermark."
                                   : "To count them, rebuild the view. To accept such rows, increase its allowed_lateness."};
    case RowIssue::Kind::kFailed: return {"Evaluation errors", "Fix the query, or correct the rows."};
    case RowIssue::Kind::kInputGap: return {"Gap in the input", "Recreate the object if its topics have all records."};
    case RowIssue::Kind::kOutputGap: return {"Gap in the output", "Recreate the sink to write all rows."};
    case RowIssue::Kind::kDoubt: return {"Change events fail a check", "Correct the source or the connector."};
  }
  return {};
}

std::string warning_hash(std::string_view text) {
  const Bytes hash = auth::digest(auth::Hash::kSha256, as_bytes(text));
  return fmt::format("{:02x}", fmt::join(ByteView(hash).first(kWarningIdBytes), ""));
}

// `text` continues a sentence about the subject. Objects with the same text share the ID.
Warning warning_about(const WarningSubject& subject, const WarningType& type, std::string_view text) {
  const std::string who = subject.name.empty() ? "the query" : fmt::format("{} \"{}\"", name_of(subject.kind), subject.name);
  return {.id = warning_hash(text),
          .title = std::string(type.title),
          .details = warning_line(fmt::format("{} {}", who, text)),
          .remedy = std::string(type.remedy),
          .object = subject.name};
}

std::string counted_noun(int64_t count, std::string_view noun) {
  return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s");
}

std::string issue_summary(const RowIssue& issue, bool has_ttl) {
  switch (issue.kind) {
    case RowIssue::Kind::kSkipped: return fmt::format("skipped {} that could not be read", counted_noun(issue.count, "record"));
    case RowIssue::Kind::kLate:
      // With a ttl, some late rows are applied.
      if (has_ttl) return fmt::format("received {} for expired state", counted_noun(issue.count, "late row"));
      return fmt::format("skipped {} for closed windows", counted_noun(issue.count, "late row"));
    case RowIssue::Kind::kFailed: return fmt::format("omitted {} because of evaluation errors", counted_noun(issue.count, "row"));
    case RowIssue::Kind::kInputGap: return fmt::format("continued after {} in its input", counted_noun(issue.count, "gap"));
    case RowIssue::Kind::kOutputGap: return fmt::format("has {} in its output", counted_noun(issue.count, "gap"));
    case RowIssue::Kind::kDoubt: return "may be wrong, because its change events fail a check";
  }
  return {};
}

// What the omitted rows mean for the result. Continues the summary.
std::string issue_effect(const RowIssue& issue, bool is_sink) {
  if (issue.kind == RowIssue::Kind::kFailed && is_sink) return ", so any previous versions of them are deleted from the target";
  if (issue.unreadable_keys == 0) return "";
  if (issue.unreadable_keys <= streams::kUnreadableKeysMax)
    return fmt::format(", which leaves {} outdated or missing", counted_noun(issue.unreadable_keys, "row"));
  return fmt::format(
      ", for more than {} keys, so any row may be outdated or missing, and a new sink deletes no existing rows of its target; "
      "correct the column types, or correct the records and recreate it after the topic has been compacted",
      streams::kUnreadableKeysMax);
}

std::string issue_text(const RowIssue& issue, const WarningSubject& subject, bool shows_details) {
  std::string text;
  if (!issue.view.empty()) text = shows_details ? fmt::format("reads view \"{}\", which ", issue.view) : "reads a view that ";
  const bool is_source =
      subject.kind == sql::ObjectKind::kSource || subject.kind == sql::ObjectKind::kTable;  // only its dead letters have a status
  const bool is_gap = issue.kind == RowIssue::Kind::kInputGap || issue.kind == RowIssue::Kind::kOutputGap;
  text += is_source && !is_gap && issue.kind != RowIssue::Kind::kDoubt
              ? fmt::format("has {}", counted_noun(issue.count, "dead letter"))
              : issue_summary(issue, subject.has_ttl);
  if (!is_source) text += issue_effect(issue, subject.kind == sql::ObjectKind::kSink);
  if (!shows_details) return text;
  if (!issue.reason.empty()) text += "; last reason: " + issue.reason;
  if (!issue.location.empty()) text += fmt::format(" ({})", issue.location);
  if (issue.kind == RowIssue::Kind::kSkipped) text += skipped_records_remedy(subject);
  return text;
}

std::string reason_text(const Error& failure) { return failure.message().empty() ? failure.describe() : failure.message(); }

std::string failure_text(const Error& failure, const WarningSubject& subject, bool shows_details) {
  const std::string_view state = subject.is_paused ? "paused" : "stopped";
  if (!shows_details && subject.is_paused && failure.code() == ErrorCode::kTopicAuthorizationFailed)
    return "is paused: its owner lacks a required permission";
  if (!shows_details) return fmt::format("is {}: the reason is visible to its owner", state);
  const std::string reason = reason_text(failure);
  return subject.failure_mentions_pause ? "is " + reason : fmt::format("is {}: {}", state, reason);
}

WarningCause cause_of_issue(const RowIssue& issue, const WarningSubject& subject) {
  WarningCause cause{.count = issue.count, .is_inherited = !issue.view.empty()};
  cause.occurrence = warning_hash(fmt::format("{}\n{}\n{}", std::to_underlying(issue.kind), issue.location, issue.reason));
  // A location is stored with the state as text, in the format of streams::location_of().
  const size_t quote = issue.location.find('"');
  if (issue.kind == RowIssue::Kind::kInputGap) {
    cause.key = issue.reason + issue.location;
  } else if (issue.kind == RowIssue::Kind::kOutputGap || quote == std::string::npos) {
    cause.key = fmt::format("{}\n{}", cause.is_inherited ? issue.view : subject.name, issue.reason);
  } else {
    cause.key = issue.location.substr(quote + 1);
    cause.topic = cause.key.substr(0, cause.key.find('"'));
  }
  return cause;
}

// An inherited issue is an error only for the view that has it.
bool is_unaccepted_loss(const RowIssue& issue, const WarningCause& cause, const WarningSubject& subject) {
  if (cause.is_inherited || issue.kind == RowIssue::Kind::kDoubt) return false;
  if (issue.kind == RowIssue::Kind::kSkipped) return !subject.topics_with_error_policy.contains(cause.topic);
  return issue.kind != RowIssue::Kind::kLate || !subject.accepts_late_rows;
}

// `is_exact` requires the count that was acknowledged.
void set_acknowledgement(const WarningSubject& subject, const std::string& origin, bool is_exact, Warning& warning) {
  const WarningCause& cause = warning.cause;
  for (const auto& [view, stored] : subject.acknowledgements) {
    if (!view.empty() && view != origin) continue;
    for (const WarningAcknowledgement& one : stored) {
      if (one.occurrence == cause.occurrence && (is_exact ? cause.count == one.count : cause.count <= one.count))
        warning.acknowledgement = one;
    }
  }
}

Warning warning_of_issue(const RowIssue& issue, const WarningSubject& subject, bool shows_details) {
  Warning warning = warning_about(subject, issue_type(issue.kind, subject.has_ttl), issue_text(issue, subject, shows_details));
  warning.cause = cause_of_issue(issue, subject);
  const WarningCause& cause = warning.cause;
  // Without a record's offset, only the count tells occurrences apart.
  const bool has_offset = !cause.topic.empty();
  warning.id = warning_hash(fmt::format("{}\n{}\n{}", std::to_underlying(issue.kind), shows_details ? cause.key : "",
                                        shows_details && has_offset ? 0 : cause.count));
  set_acknowledgement(subject, issue.view, /*is_exact=*/!has_offset, warning);
  if (is_unaccepted_loss(issue, cause, subject)) warning.error = ObjectError::kLostRecords;
  return warning;
}

std::string statement_about(const WarningSubject& subject, std::string_view action) {
  return fmt::format("ALTER {} {} {}", ascii_upper(name_of(subject.kind)), sql::print_name(subject.name), action);
}

Warning failed_notifications_warning(const WarningSubject& subject) {
  const FailedNotifications& failed = subject.failed_notifications;
  const std::string remedy =
      fmt::format("weir.deliveries has the errors. Remove their cause, then run {}.", statement_about(subject, "RESEND"));
  Warning warning = warning_about(subject, {"Failed notifications", remedy},
                                  fmt::format("has {}{}", failed.count < FailedNotifications::kCountMax ? "" : "at least ",
                                              counted_noun(failed.count, "failed notification")));
  const std::string key = fmt::format("{}\n{}", subject.name, failed.last_failure_us);
  warning.id = warning_hash(key);
  warning.cause = {.key = key, .count = failed.count, .occurrence = warning.id};
  warning.error = ObjectError::kFailedNotifications;
  set_acknowledgement(subject, "", /*is_exact=*/false, warning);
  return warning;
}

Warning stop_warning(const WarningSubject& subject, bool is_paused, std::string_view text) {
  const std::string resume = statement_about(subject, "RESUME");
  const std::string remedy = is_paused ? fmt::format("Remove the cause, if there is one, then run {}.", resume)
                                       : fmt::format("Remove the cause, then run {} if it does not continue.", resume);
  Warning warning = warning_about(subject, {is_paused ? "Paused" : "Stopped", remedy}, text);
  if (!subject.is_pause_chosen) warning.error = ObjectError::kStopped;
  return warning;
}

Warning retry_warning(const WarningSubject& subject, int64_t since_ms, std::string_view text) {
  Warning warning = warning_about(subject, kRetryingWarning, text);
  if (since_ms == 0 || (subject.now_ms - since_ms) * 1ms < streams::kDeliveryFailureTimeMax) return warning;
  warning.remedy = fmt::format("It has been failing for at least {} minutes. {}", streams::kDeliveryFailureTimeMax / 1min,
                               kRetryingWarning.remedy);
  if (!subject.is_pause_chosen) warning.error = ObjectError::kFailing;
  return warning;
}

// The warning about an object that has stopped, is paused, or is retrying without a connector.
std::optional<Warning> job_warning(const WarningSubject& subject, bool shows_details) {
  const std::optional<Error>& failure = subject.status.failure;
  const int64_t since_ms = retrying_since_ms(subject.status, nullptr);
  if (!failure && since_ms != 0)
    return retry_warning(subject, since_ms, "is retrying notifications that could not be sent; weir.deliveries has the errors");
  if (!failure) return std::nullopt;
  if (since_ms != 0 && subject.kind == sql::ObjectKind::kSink)
    return retry_warning(subject, since_ms, "is retrying after an error" + (shows_details ? ": " + reason_text(*failure) : ""));
  Warning warning = stop_warning(subject, subject.is_paused, failure_text(*failure, subject, shows_details));
  if (!subject.is_paused) warning.cause.key = failure->describe();
  if (subject.is_paused && failure->code() == ErrorCode::kTopicAuthorizationFailed)
    warning.remedy = "Restore the permissions of its owner, or give it another one with ALTER ... OWNER TO. It then continues.";
  return warning;
}

// `text` describes the state of the subject's own connector.
Warning connector_state_warning(const WarningSubject& subject, const connect::Status& connector, std::string_view text) {
  using enum connect::State;
  if (connector.state == kPaused || connector.state == kFailed) {
    Warning warning = stop_warning(subject, connector.state == kPaused, text);
    // A sink stops only for a decision, which RESUME alone does not make.
    if (connector.state == kFailed && subject.kind == sql::ObjectKind::kSink)
      warning.remedy =
          fmt::format("Follow its error, which SHOW CONNECTORS has. {} tries again.", statement_about(subject, "RESUME"));
    return warning;
  }
  if (connector.state != kRetrying) return warning_about(subject, kConnectorWarning, text);
  // A sink whose input fails has stopped as a view does.
  if (connector.failing_since_ms == 0 && subject.status.failure) return stop_warning(subject, false, text);
  return retry_warning(subject, connector.failing_since_ms, text);
}

void add_own_connector_warnings(const WarningSubject& subject, const connect::Status& connector, bool has_stopped,
                                bool shows_details, std::vector<Warning>& warnings) {
  // Nobody reads the rows of a sink, so only its errors matter.
  const bool has_error = connector.state == connect::State::kRetrying || connector.state == connect::State::kFailed;
  const bool is_covered = has_stopped || (subject.kind == sql::ObjectKind::kSink && !has_error);
  // The warnings of a paused source start with the reason.
  const bool has_reason = shows_details && connector.state == connect::State::kPaused && !connector.warnings.empty();
  const std::string state = has_reason ? "is " + connector.warnings.front() : connector_state_text(connector, shows_details);
  if (!state.empty() && !is_covered) warnings.push_back(connector_state_warning(subject, connector, state));
  if (connector.has_stopped_tables && connector.state != connect::State::kPaused) {
    warnings.push_back(warning_about(subject, kStoppedTableWarning, "does not capture all of its tables"));
    warnings.back().error = ObjectError::kStopped;
  }
  for (size_t i = has_reason ? 1 : 0; shows_details && i < connector.warnings.size(); ++i)
    warnings.push_back(warning_about(subject, kConnectorWarning, "reports: " + connector.warnings[i]));
}

}  // namespace

int64_t retrying_since_ms(const streams::JobStatus& job, const connect::Status* connector) {
  if (connector != nullptr) return connector->state == connect::State::kRetrying ? connector->failing_since_ms : 0;
  return job.alert.is_stopped ? 0 : job.failing_since_ms;
}

std::string skipped_records_remedy(const WarningSubject& subject) {
  for (const auto& [name, status] : subject.connectors) {
    const streams::SourceTraits* const traits = streams::find_source_traits(status.connector);
    if (name != subject.name && traits != nullptr && !traits->skipped_records_hint.empty())
      return fmt::format("; {}", traits->skipped_records_hint);
  }
  return "";
}

std::string warning_line(std::string_view text) {
  std::string line;
  while (!text.empty()) {
    const Character character = first_character(text);
    const bool is_control = character.code < 0x20 || (character.code >= 0x7f && character.code < 0xa0);
    if (!character.is_valid || is_control)
      line += fmt::format("\\x{:02x}", character.code);
    else
      line += text.substr(0, character.bytes);
    text.remove_prefix(character.bytes);
  }
  return line;
}

std::vector<Warning> warning_objects(const WarningSubject& subject, bool shows_details) {
  const streams::JobStatus& status = subject.status;
  std::vector<Warning> warnings;
  const auto add = [&](const WarningType& type, std::string_view text) {
    warnings.push_back(warning_about(subject, type, text));
  };
  // The failure of a sink that is retrying is reported with its connector.
  const bool is_connector_retrying =
      subject.kind == sql::ObjectKind::kSink && std::ranges::any_of(subject.connectors, [&](const auto& one) {
        return one.first == subject.name && one.second.state == connect::State::kRetrying;
      });
  const bool has_stopped = status.failure && !is_connector_retrying;
  if (std::optional<Warning> of_job = is_connector_retrying ? std::nullopt : job_warning(subject, shows_details))
    warnings.push_back(std::move(*of_job));
  if (!has_stopped && status.is_catching_up) {
    add(kCatchingUpWarning, "is catching up");
    if (status.records_lag > 0) warnings.back().details += fmt::format(": {} behind", counted_noun(status.records_lag, "record"));
  }
  for (const streams::InputWarning& warning : status.input_warnings)
    add(kInputWarning, shows_details && !warning.detail.empty() ? warning.summary + ": " + warning.detail : warning.summary);
  if (subject.lacks_mail_server) add(kMailWarning, "has pending e-mails, because its node has no mail server; set weir.smtp.url");
  if (!subject.awaited_edit.empty()) add(kEditWarning, subject.awaited_edit);
  if (!subject.import_problem.empty())
    add(kImportWarning, "is not in the shared catalog" + (shows_details ? ": " + subject.import_problem : ""));
  if (!subject.outdated_plan.empty()) add(kPlanWarning, subject.outdated_plan);
  for (const std::string& input : subject.stale_inputs) add(kStaleWarning, input);
  for (const RowIssue& issue : status.issues) warnings.push_back(warning_of_issue(issue, subject, shows_details));
  if (subject.failed_notifications.count > 0) warnings.push_back(failed_notifications_warning(subject));
  for (const auto& [name, connector] : subject.connectors) {
    if (name == subject.name) {
      add_own_connector_warnings(subject, connector, has_stopped, shows_details, warnings);
    } else if (const std::string state = connector_state_text(connector, shows_details); !state.empty()) {
      add(kConnectorWarning, (shows_details ? fmt::format("reads source \"{}\", which ", name) : "reads a source that ") + state);
    }
  }
  return warnings;
}

Warnings open_warning_lines(const std::vector<Warning>& warnings) {
  Warnings lines;
  for (const Warning& warning : warnings) {
    if (!warning.acknowledgement) lines.push_back(warning.details);
  }
  return lines;
}

Warnings view_warnings(const WarningSubject& subject, bool shows_details) {
  return open_warning_lines(warning_objects(subject, shows_details));
}

Warning query_warning(std::string line) {
  Warning warning = warning_about({}, kQueryWarning, line);
  warning.details = std::move(line);
  return warning;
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
