#include "weir/node/http/metric_aliases.h"

#include <gtest/gtest.h>

#include "weir/base/metric_text.h"
#include "weir/base/metrics.h"

namespace weir::node {
namespace {

// Property: a renamed metric is also exported under its former name, with the same type, labels and values. Fails if a sample is
// missing, a neighboring family is copied, or the original text changes.
TEST(MetricAliases, renamed_metrics_keep_their_former_names) {
  MetricRegistry registry;
  registry.counter("weir_quota_throttled_total", "Throttled.", {{"quota", "fetch"}}).add(2);
  registry.counter("weir_quota_throttled_total", "Throttled.", {{"quota", "produce"}}).add(3);
  std::string text = registry.prometheus_text();
  add_metric(text, "weir_response_bytes_in_memory", "gauge", "Unsent.", 7);
  add_metric(text, "weir_view_rows", "gauge", "Rows.", 9);
  const std::string original = text;
  add_metric_aliases(text);
  EXPECT_EQ(text, original +
                      "# HELP weir_quota_rests_total Former name of weir_quota_throttled_total.\n"
                      "# TYPE weir_quota_rests_total counter\n"
                      "weir_quota_rests_total{quota=\"fetch\"} 2\n"
                      "weir_quota_rests_total{quota=\"produce\"} 3\n"
                      "# HELP weir_answer_bytes_in_memory Former name of weir_response_bytes_in_memory.\n"
                      "# TYPE weir_answer_bytes_in_memory gauge\n"
                      "weir_answer_bytes_in_memory 7\n");
}

// Property: a family without samples keeps its declaration, and an absent family gets no alias. Fails if either is invented or
// dropped.
TEST(MetricAliases, only_declared_families_are_aliased) {
  std::string text;
  add_metric_aliases(text);
  EXPECT_EQ(text, "");
  const MetricRows rows(text, "weir_view_lag_records", "gauge", "Lag.");
  add_metric_aliases(text);
  EXPECT_TRUE(text.ends_with("# TYPE weir_view_behind_records gauge\n")) << text;
}

}  // namespace
}  // namespace weir::node
