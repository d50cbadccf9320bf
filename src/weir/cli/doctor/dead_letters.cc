#include "weir/cli/doctor/dead_letters.h"

#include <algorithm>
#include <sstream>
#include <string_view>

#include <fmt/format.h>

namespace weir::cli {
namespace {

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

void check_dead_letters(const std::string& metrics, Findings& findings) {
  constexpr std::string_view kPrefix = "weir_share_dead_letter_error{group=";
  constexpr std::string_view kErrorLabel = ",error=\"";
  constexpr std::string_view kSuffix = "\"} 1";
  std::istringstream lines(metrics);
  for (std::string line; std::getline(lines, line);) {
    if (!line.starts_with(kPrefix) || !line.ends_with(kSuffix)) continue;
    const std::string labels = line.substr(kPrefix.size(), line.size() - kPrefix.size() - kSuffix.size());
    const size_t group_end = labels.rfind(kErrorLabel);
    if (group_end == std::string::npos) continue;
    const std::string error = labels.substr(group_end + kErrorLabel.size());
    const Finding finding{Severity::kError, "share group " + labels.substr(0, group_end),
                          "cannot write to its dead-letter topic: " + error, dead_letter_advice(error)};
    const auto is_same = [&](const Finding& other) { return other.about == finding.about && other.what == finding.what; };
    if (std::ranges::none_of(findings, is_same)) findings.push_back(finding);
  }
}

}  // namespace weir::cli
