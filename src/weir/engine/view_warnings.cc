#include "weir/engine/view_warnings.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/utf8.h"
#include "weir/streams/job/unreadable_keys.h"
#include "weir/streams/source_traits.h"

namespace weir::engine {
namespace {

using streams::RowIssue;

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
  text += is_source && !is_gap ? fmt::format("has {}", counted_noun(issue.count, "dead letter"))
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
  if (!shows_details) return fmt::format("is {}: the reason is visible to its owner", state);
  const std::string reason = failure.message().empty() ? failure.describe() : failure.message();
  return subject.failure_mentions_pause ? "is " + reason : fmt::format("is {}: {}", state, reason);
}

WarningCause cause_of_issue(const RowIssue& issue, const WarningSubject& subject, size_t warning) {
  WarningCause cause{.warning = warning, .count = issue.count, .is_inherited = !issue.view.empty()};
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

std::vector<std::string> view_warnings(const WarningSubject& subject, bool shows_details, std::vector<WarningCause>* causes) {
  const streams::JobStatus& status = subject.status;
  std::vector<std::string> warnings;
  const auto add = [&](std::string_view text) {
    const std::string who = subject.name.empty() ? "the query" : fmt::format("{} \"{}\"", name_of(subject.kind), subject.name);
    warnings.push_back(warning_line(fmt::format("{} {}", who, text)));
  };
  // The failure of a sink that is retrying is reported with its connector.
  const bool has_stopped =
      status.failure && (subject.kind != sql::ObjectKind::kSink || std::ranges::none_of(subject.connectors, [&](const auto& one) {
                           return one.first == subject.name && one.second.state == connect::State::kRetrying;
                         }));
  if (has_stopped && !subject.is_paused && causes != nullptr) causes->push_back({warnings.size(), status.failure->describe()});
  if (has_stopped)
    add(failure_text(*status.failure, subject, shows_details));
  else if (status.is_catching_up && status.records_lag > 0)
    add(fmt::format("is catching up: {} behind", counted_noun(status.records_lag, "record")));
  else if (status.is_catching_up)
    add("is catching up");
  for (const streams::InputWarning& warning : status.input_warnings)
    add(shows_details && !warning.detail.empty() ? warning.summary + ": " + warning.detail : warning.summary);
  if (!subject.import_problem.empty()) add("is not in the shared catalog" + (shows_details ? ": " + subject.import_problem : ""));
  if (!subject.outdated_plan.empty()) add(subject.outdated_plan);
  for (const std::string& input : subject.stale_inputs) add(input);
  for (const RowIssue& issue : status.issues) {
    if (causes != nullptr) causes->push_back(cause_of_issue(issue, subject, warnings.size()));
    add(issue_text(issue, subject, shows_details));
  }
  for (const auto& [name, connector] : subject.connectors) {
    const bool is_own = name == subject.name;
    const std::string state = connector_state_text(connector, shows_details);
    const std::string input = shows_details ? fmt::format("reads source \"{}\", which ", name) : "reads a source that ";
    // Nobody reads the rows of a sink, so only its errors matter.
    const bool has_error = connector.state == connect::State::kRetrying || connector.state == connect::State::kFailed;
    const bool is_covered = is_own && (has_stopped || (subject.kind == sql::ObjectKind::kSink && !has_error));
    // The warnings of a paused source start with the reason.
    const bool has_reason = is_own && shows_details && connector.state == connect::State::kPaused && !connector.warnings.empty();
    if (!state.empty() && !is_covered && !has_reason) add(is_own ? state : input + state);
    for (size_t i = is_covered && has_reason ? 1 : 0; is_own && shows_details && i < connector.warnings.size(); ++i)
      add((i == 0 && has_reason ? "is " : "reports: ") + connector.warnings[i]);
  }
  return warnings;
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
