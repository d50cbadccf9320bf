#include "weir/cli/doctor/metrics.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "weir/base/metric_text.h"
#include "weir/base/split.h"

namespace weir::cli {
namespace {

// Returns the text between `prefix` and `suffix` of each line that has both.
std::vector<std::string> labels_between(std::string_view metrics, std::string_view prefix, std::string_view suffix) {
  std::vector<std::string> labels;
  for (const std::string_view line : nonempty_parts(metrics, "\n")) {
    if (line.starts_with(prefix) && line.ends_with(suffix))
      labels.emplace_back(line.substr(prefix.size(), line.size() - prefix.size() - suffix.size()));
  }
  return labels;
}

// Returns the quoted `dir` labels for which the gauge `name` is 1.
std::vector<std::string> directories_with(std::string_view name, const std::string& metrics) {
  return labels_between(metrics, fmt::format("{}{{dir=", name), "} 1");
}

std::string dead_letter_advice(std::string_view error) {
  if (error == name_of(ErrorCode::kUnsupportedVersion))
    return "failed records are archived without a dead letter; run weir cluster upgrade --release-version 4.4";
  std::string_view fix = "see the log of the consumed partition's leader";
  if (error == name_of(ErrorCode::kUnknownTopicOrPartition))
    fix = "create the topic with errors.deadletterqueue.group.enable=true";
  if (error == name_of(ErrorCode::kInvalidConfig)) fix = "set errors.deadletterqueue.group.enable=true on the topic";
  if (error == name_of(ErrorCode::kInvalidTopicException))
    fix = "choose a name that starts with errors.deadletterqueue.topic.name.prefix";
  return fmt::format("failed records wait, and will stall the group; {}", fix);
}

}  // namespace

void check_log_directories(const std::string& subject, const Result<std::string>& metrics, Findings& findings) {
  if (!metrics) {
    findings.push_back(
        {Severity::kOk, subject, fmt::format("its log directories were not checked: {}", metrics.error().message()), ""});
    return;
  }
  for (const std::string& dir : directories_with("weir_journal_corrupt", *metrics)) {
    findings.push_back({Severity::kWarning, subject,
                        fmt::format("the journal in {} was corrupt after a crash; acknowledged records may be missing", dir),
                        "see \"The journal is corrupt\" in docs/runbooks.md"});
  }
  for (const std::string& dir : directories_with("weir_log_records_lost", *metrics)) {
    findings.push_back(
        {Severity::kWarning, subject,
         fmt::format("at startup, a log in {} was missing, ended below its high watermark or could not be fully recovered", dir),
         "the broker's log names the partition; if it has no other replica, restore it with weir restore"});
  }
}

void check_dead_letters(const std::string& metrics, Findings& findings) {
  constexpr std::string_view kErrorLabel = ",error=\"";
  for (const std::string& labels : labels_between(metrics, "weir_share_dead_letter_error{group=", "\"} 1")) {
    const size_t group_end = labels.rfind(kErrorLabel);
    if (group_end == std::string::npos) continue;
    const std::string error = labels.substr(group_end + kErrorLabel.size());
    const Finding finding{Severity::kError, "share group " + labels.substr(0, group_end),
                          "cannot write to its dead-letter topic: " + error, dead_letter_advice(error)};
    const auto is_same = [&](const Finding& other) { return other.about == finding.about && other.what == finding.what; };
    if (std::ranges::none_of(findings, is_same)) findings.push_back(finding);
  }
}

void check_unlisted_objects(const std::string& metrics, const std::set<std::string>& listed, Findings& findings) {
  constexpr std::string_view kKindLabel = "\",kind=\"";
  constexpr std::string_view kErrorLabel = "\",error=\"";
  for (const std::string& labels : labels_between(metrics, "weir_sql_object_error{name=\"", "\"} 1")) {
    const size_t name_end = labels.rfind(kKindLabel);
    const size_t kind_end = labels.rfind(kErrorLabel);
    if (name_end == std::string::npos || kind_end == std::string::npos) continue;
    const std::string name = labels.substr(0, name_end);
    if (std::ranges::any_of(listed, [&](const std::string& one) { return escaped_label(one) == name; })) continue;
    findings.push_back({Severity::kError, "SQL",
                        fmt::format("object \"{}\" has an error: {}", name, labels.substr(kind_end + kErrorLabel.size())),
                        "for the reason and the remedy, run weir doctor as a user who may describe the object"});
  }
}

}  // namespace weir::cli
