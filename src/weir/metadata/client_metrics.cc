#include "weir/metadata/client_metrics.h"

#include <algorithm>

#include <fmt/format.h>
#include <re2/re2.h>

#include "weir/base/abbreviated_message.h"
#include "weir/base/parse_prefix.h"
#include "weir/base/regex_size.h"
#include "weir/base/split.h"
#include "weir/base/text.h"

namespace weir::metadata {
namespace {

constexpr int64_t kMatchMemoryMax = int64_t{1} << 20;

// Removes and returns the first item of a comma-separated list.
std::string_view next_item(std::string_view& rest) { return trim(take_part(rest, ','), " "); }

}  // namespace

Result<MetricsMatch> MetricsMatch::parse(std::string_view text) {
  re2::RE2::Options options;
  options.set_log_errors(false);
  options.set_max_mem(kMatchMemoryMax);
  MetricsMatch match;
  while (!text.empty()) {
    const std::string_view item = next_item(text);
    const size_t equals = item.find('=');
    const std::string_view name = trim(item.substr(0, equals), " ");
    const auto selector = std::ranges::find(kMetricsSelectors, name);
    const std::string_view pattern = equals == std::string_view::npos ? std::string_view() : trim(item.substr(equals + 1), " ");
    if (selector == std::end(kMetricsSelectors) || pattern.empty() || pattern.contains('=')) {
      return fail(ErrorCode::kInvalidConfig, fmt::format("match: invalid client selector \"{}\"", item));
    }
    if (is_regex_too_large(pattern)) return fail(ErrorCode::kInvalidConfig, kRegexTooLarge);
    const auto compiled = std::make_shared<const re2::RE2>(std::string(pattern), options);
    if (!compiled->ok()) {
      return fail(ErrorCode::kInvalidConfig,
                  abbreviated_message(fmt::format("match: invalid regular expression \"{}\": {}", pattern, compiled->error())));
    }
    const auto index = static_cast<size_t>(selector - std::begin(kMetricsSelectors));
    std::erase_if(match.rules_,
                  [index](const Rule& rule) { return rule.selector == index; });  // as in Kafka, the last one counts
    match.rules_.push_back({index, compiled});
  }
  return match;
}

bool MetricsMatch::matches(const MetricsClient& client) const {
  return std::ranges::all_of(rules_, [&](const Rule& rule) {
    const std::string& text = client[rule.selector];
    return !text.empty() && re2::RE2::FullMatch(text, *rule.pattern);
  });
}

std::vector<MetricsSubscription> metrics_subscriptions(const MetadataImage& image) {
  std::vector<MetricsSubscription> all;
  for (auto at = image.configs.lower_bound(ConfigResource{ConfigResourceType::kClientMetrics, ""});
       at != image.configs.end() && at->key.type == ConfigResourceType::kClientMetrics; ++at) {
    MetricsSubscription one{.name = at->key.name, .interval_ms = kMetricsIntervalDefaultMs};
    if (const std::string* metrics = at->value.find("metrics")) {
      for (std::string_view rest = *metrics; !rest.empty();) {
        if (const std::string_view prefix = next_item(rest); !prefix.empty()) one.metrics.emplace_back(prefix);
      }
    }
    if (const std::string* interval = at->value.find("interval.ms"))
      one.interval_ms = parse_prefix(trim(trim(*interval), "+"), one.interval_ms);
    const std::string* const match = at->value.find("match");
    Result<MetricsMatch> parsed = MetricsMatch::parse(match == nullptr ? "" : *match);
    if (!parsed) continue;  // a Kafka controller accepted Java-only syntax
    one.match = std::move(*parsed);
    all.push_back(std::move(one));
  }
  return all;
}

}  // namespace weir::metadata
