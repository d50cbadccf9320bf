#include "weir/engine/view_warnings.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/auth/digest.h"
#include "weir/base/utf8.h"
#include "weir/streams/job/unreadable_keys.h"
#include "weir/streams/source_traits.h"

namespace weir::engine {
namespace {

using streams::RowIssue;

constexpr size_t kWarningIdBytes = 6;

struct WarningType {
  std::string_view title;
  std::string_view remedy;
};
constexpr WarningType kStoppedWarning{"Stopped", "Remove the cause, then run ALTER ... RESUME if the object does not continue."};
constexpr WarningType kPausedWarning{"Paused", "Remove the cause, if there is one, then run ALTER ... RESUME."};
constexpr WarningType kCatchingUpWarning{"Catching up", "Wait until the remaining records have been processed."};
constexpr WarningType kInputWarning{"Delayed or incomplete input", "Check the inputs of the object."};
constexpr WarningType kEditWarning{"Edit not accepted yet", "Accept the edit, or return to the previous definition."};
constexpr WarningType kImportWarning{"Not shared with the cluster", "Resolve the conflict with the shared catalog."};
constexpr WarningType kPlanWarning{"Outdated plan", "Drop and recreate the object, if its topics still have all records."};
constexpr WarningType kStaleWarning{"Outdated rows", "Check the nodes with weir doctor, and the jobs with SHOW JOBS."};
constexpr WarningType kConnectorWarning{"Connector status", "Check the connector with SHOW CONNECTORS."};
constexpr WarningType kQueryWarning{"Incomplete query input", "Check the relations that the query reads."};

WarningType issue_type(RowIssue::Kind kind, bool has_ttl) {
  switch (kind) {
    case RowIssue::Kind::kSkipped: return {"Unreadable records", "Fix the producer or the type of the column."};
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

std::string failure_text(const Error& failure, const WarningSubject& subject, bool shows_details) {
  const std::string_view state = subject.is_paused ? "paused" : "stopped";
  if (!shows_details && subject.is_paused && failure.code() == ErrorCode::kTopicAuthorizationFailed)
    return "is paused: its owner lacks a required permission";
  if (!shows_details) return fmt::format("is {}: the reason is visible to its owner", state);
  const std::string reason = failure.message().empty() ? failure.describe() : failure.message();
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

Warning warning_of_issue(const RowIssue& issue, const WarningSubject& subject, bool shows_details) {
  Warning warning = warning_about(subject, issue_type(issue.kind, subject.has_ttl), issue_text(issue, subject, shows_details));
  warning.cause = cause_of_issue(issue, subject);
  const WarningCause& cause = warning.cause;
  // Without a record's offset, only the count tells occurrences apart.
  const bool has_offset = !cause.topic.empty();
  warning.id = warning_hash(fmt::format("{}\n{}\n{}", std::to_underlying(issue.kind), shows_details ? cause.key : "",
                                        shows_details && has_offset ? 0 : cause.count));
  for (const auto& [view, stored] : subject.acknowledgements) {
    if (!view.empty() && view != issue.view) continue;
    for (const WarningAcknowledgement& one : stored) {
      if (one.occurrence == cause.occurrence && (has_offset ? cause.count <= one.count : cause.count == one.count))
        warning.acknowledgement = one;
    }
  }
  return warning;
}

}  // namespace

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
  const bool has_stopped =
      status.failure && (subject.kind != sql::ObjectKind::kSink || std::ranges::none_of(subject.connectors, [&](const auto& one) {
                           return one.first == subject.name && one.second.state == connect::State::kRetrying;
                         }));
  if (has_stopped) {
    add(subject.is_paused ? kPausedWarning : kStoppedWarning, failure_text(*status.failure, subject, shows_details));
    if (!subject.is_paused) warnings.back().cause.key = status.failure->describe();
  } else if (status.is_catching_up) {
    add(kCatchingUpWarning, "is catching up");
    if (status.records_lag > 0) warnings.back().details += fmt::format(": {} behind", counted_noun(status.records_lag, "record"));
  }
  for (const streams::InputWarning& warning : status.input_warnings)
    add(kInputWarning, shows_details && !warning.detail.empty() ? warning.summary + ": " + warning.detail : warning.summary);
  if (!subject.awaited_edit.empty()) add(kEditWarning, subject.awaited_edit);
  if (!subject.import_problem.empty())
    add(kImportWarning, "is not in the shared catalog" + (shows_details ? ": " + subject.import_problem : ""));
  if (!subject.outdated_plan.empty()) add(kPlanWarning, subject.outdated_plan);
  for (const std::string& input : subject.stale_inputs) add(kStaleWarning, input);
  for (const RowIssue& issue : status.issues) warnings.push_back(warning_of_issue(issue, subject, shows_details));
  for (const auto& [name, connector] : subject.connectors) {
    const bool is_own = name == subject.name;
    const std::string state = connector_state_text(connector, shows_details);
    const std::string input = shows_details ? fmt::format("reads source \"{}\", which ", name) : "reads a source that ";
    // Nobody reads the rows of a sink, so only its errors matter.
    const bool has_error = connector.state == connect::State::kRetrying || connector.state == connect::State::kFailed;
    const bool is_covered = is_own && (has_stopped || (subject.kind == sql::ObjectKind::kSink && !has_error));
    // The warnings of a paused source start with the reason.
    const bool has_reason = is_own && shows_details && connector.state == connect::State::kPaused && !connector.warnings.empty();
    if (!state.empty() && !is_covered && !has_reason) add(kConnectorWarning, is_own ? state : input + state);
    for (size_t i = is_covered && has_reason ? 1 : 0; is_own && shows_details && i < connector.warnings.size(); ++i)
      add(kConnectorWarning, (i == 0 && has_reason ? "is " : "reports: ") + connector.warnings[i]);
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
