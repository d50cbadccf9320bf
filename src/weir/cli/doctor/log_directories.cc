#include "weir/cli/doctor/log_directories.h"

#include <sstream>
#include <string_view>
#include <vector>

#include <fmt/format.h>

namespace weir::cli {
namespace {

// Returns the quoted `dir` labels for which the gauge `name` is 1.
std::vector<std::string> directories_with(std::string_view name, const std::string& metrics) {
  const std::string prefix = fmt::format("{}{{dir=", name);
  constexpr std::string_view kSuffix = "} 1";
  std::vector<std::string> directories;
  std::istringstream lines(metrics);
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with(prefix) && line.ends_with(kSuffix))
      directories.push_back(line.substr(prefix.size(), line.size() - prefix.size() - kSuffix.size()));
  }
  return directories;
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

}  // namespace weir::cli
