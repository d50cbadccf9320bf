#include "weir/cli/doctor/journal.h"

#include <sstream>
#include <string_view>

#include <fmt/format.h>

namespace weir::cli {

void check_journals(const std::string& subject, const Result<std::string>& metrics, Findings& findings) {
  constexpr std::string_view kPrefix = "weir_journal_corrupt{dir=";
  constexpr std::string_view kSuffix = "} 1";
  if (!metrics) {
    findings.push_back({Severity::kOk, subject, fmt::format("its journals were not checked: {}", metrics.error().message()), ""});
    return;
  }
  std::istringstream lines(*metrics);
  for (std::string line; std::getline(lines, line);) {
    if (!line.starts_with(kPrefix) || !line.ends_with(kSuffix)) continue;
    const std::string dir = line.substr(kPrefix.size(), line.size() - kPrefix.size() - kSuffix.size());
    findings.push_back({Severity::kWarning, subject,
                        fmt::format("the journal in {} was corrupt after a crash; acknowledged records may be missing", dir),
                        "see \"The journal is corrupt\" in docs/runbooks.md"});
  }
}

}  // namespace weir::cli
