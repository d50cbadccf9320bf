#include "weir/node/http/metric_aliases.h"

#include <string_view>

#include <fmt/format.h>

namespace weir::node {
namespace {

struct MetricAlias {
  std::string_view name;
  std::string_view former_name;
};

// Counters and gauges only: the samples of a histogram have suffixes.
constexpr MetricAlias kMetricAliases[] = {
    {"weir_audit_rejecting_changes", "weir_audit_refuses_changes"},
    {"weir_quota_throttle_time_ms_total", "weir_quota_rest_ms_total"},
    {"weir_quota_throttled_total", "weir_quota_rests_total"},
    {"weir_response_bytes_in_memory", "weir_answer_bytes_in_memory"},
    {"weir_tls_certificates_rejected", "weir_tls_certificates_refused"},
    {"weir_view_lag_records", "weir_view_behind_records"},
};

// Removes the first line of `text` and returns it, including its line feed.
std::string_view take_exposition_line(std::string_view& text) {
  const size_t end = text.find('\n');
  const std::string_view line = text.substr(0, end == std::string_view::npos ? end : end + 1);
  text.remove_prefix(line.size());
  return line;
}

// The family under its former name, or an empty string if `text` does not contain it. Samples directly follow their TYPE line.
std::string aliased_family(std::string_view text, const MetricAlias& alias) {
  const std::string type_prefix = fmt::format("\n# TYPE {} ", alias.name);
  const size_t at = text.find(type_prefix);
  if (at == std::string_view::npos) return {};
  text.remove_prefix(at + type_prefix.size());
  std::string family =
      fmt::format("# HELP {0} Former name of {1}.\n# TYPE {0} {2}", alias.former_name, alias.name, take_exposition_line(text));
  while (text.starts_with(alias.name)) {
    family.append(alias.former_name).append(take_exposition_line(text).substr(alias.name.size()));
  }
  return family;
}

}  // namespace

void add_metric_aliases(std::string& text) {
  std::string aliases;
  for (const MetricAlias& alias : kMetricAliases) aliases += aliased_family(text, alias);
  text += aliases;
}

}  // namespace weir::node
