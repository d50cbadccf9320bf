#include "weir/metadata/config_table.h"

#include <algorithm>
#include <array>

#include "weir/metadata/config_rows_authorizer.h"
#include "weir/metadata/config_rows_broker.h"
#include "weir/metadata/config_rows_client_metrics.h"
#include "weir/metadata/config_rows_group.h"
#include "weir/metadata/config_rows_sasl.h"
#include "weir/metadata/config_rows_topic.h"
#include "weir/metadata/config_rows_weir.h"

namespace weir::metadata {
namespace {

// Kafka's options and Weir's own, sorted by name.
constexpr auto kBrokerOptions = [] {
  std::array<ConfigOption, std::size(config_rows::kBrokerRows) + std::size(config_rows::kAuthorizerRows) +
                               std::size(config_rows::kSaslRows) + std::size(config_rows::kWeirRows)>
      all{};
  auto end = std::ranges::copy(config_rows::kBrokerRows, all.begin()).out;
  end = std::ranges::copy(config_rows::kAuthorizerRows, end).out;
  end = std::ranges::copy(config_rows::kSaslRows, end).out;
  std::ranges::copy(config_rows::kWeirRows, end);
  std::ranges::sort(all, {}, &ConfigOption::name);
  return all;
}();

constexpr bool rows_are_sorted(std::span<const ConfigOption> rows) {
  for (size_t i = 1; i < rows.size(); ++i) {
    if (rows[i - 1].name >= rows[i].name) return false;
  }
  return true;
}
static_assert(rows_are_sorted(kBrokerOptions));
static_assert(rows_are_sorted(config_rows::kTopicRows));
static_assert(rows_are_sorted(config_rows::kGroupRows));
static_assert(rows_are_sorted(config_rows::kClientMetricsRows));

constexpr int64_t kMinuteMs = 60'000;
constexpr int64_t kHourMs = 3'600'000;

// Sorted by topic option; the order within one is the order of precedence.
constexpr BrokerSynonym kBrokerSynonyms[] = {
    {"cleanup.policy", "log.cleanup.policy"},
    {"compression.gzip.level", "compression.gzip.level"},
    {"compression.lz4.level", "compression.lz4.level"},
    {"compression.type", "compression.type"},
    {"compression.zstd.level", "compression.zstd.level"},
    {"delete.retention.ms", "log.cleaner.delete.retention.ms"},
    {"file.delete.delay.ms", "log.segment.delete.delay.ms"},
    {"flush.messages", "log.flush.interval.messages"},
    {"flush.ms", "log.flush.interval.ms"},
    {"flush.ms", "log.flush.scheduler.interval.ms"},
    {"index.interval.bytes", "log.index.interval.bytes"},
    {"local.retention.bytes", "log.local.retention.bytes"},
    {"local.retention.ms", "log.local.retention.ms"},
    {"max.compaction.lag.ms", "log.cleaner.max.compaction.lag.ms"},
    {"max.decompressed.message.bytes", "max.decompressed.message.bytes"},
    {"max.message.bytes", "message.max.bytes"},
    {"message.timestamp.after.max.ms", "log.message.timestamp.after.max.ms"},
    {"message.timestamp.before.max.ms", "log.message.timestamp.before.max.ms"},
    {"message.timestamp.type", "log.message.timestamp.type"},
    {"min.cleanable.dirty.ratio", "log.cleaner.min.cleanable.ratio"},
    {"min.compaction.lag.ms", "log.cleaner.min.compaction.lag.ms"},
    {"min.insync.replicas", "min.insync.replicas"},
    {"preallocate", "log.preallocate"},
    {"remote.copy.lag.bytes", "log.remote.copy.lag.bytes"},
    {"remote.copy.lag.ms", "log.remote.copy.lag.ms"},
    {"retention.bytes", "log.retention.bytes"},
    {"retention.ms", "log.retention.ms"},
    {"retention.ms", "log.retention.minutes", kMinuteMs},
    {"retention.ms", "log.retention.hours", kHourMs},
    {"segment.bytes", "log.segment.bytes"},
    {"segment.index.bytes", "log.index.size.max.bytes"},
    {"segment.jitter.ms", "log.roll.jitter.ms"},
    {"segment.jitter.ms", "log.roll.jitter.hours", kHourMs},
    {"segment.ms", "log.roll.ms"},
    {"segment.ms", "log.roll.hours", kHourMs},
    {"unclean.leader.election.enable", "unclean.leader.election.enable"},
    {"weir.flush.on.ack", "weir.flush.on.ack"},
};

// The Levenshtein distance of short names, or `limit` as soon as it is known to be at least that.
size_t edit_distance(std::string_view a, std::string_view b, size_t limit) {
  if (std::max(a.size(), b.size()) - std::min(a.size(), b.size()) >= limit) return limit;
  std::vector<size_t> row(b.size() + 1);
  for (size_t j = 0; j <= b.size(); ++j) row[j] = j;
  for (size_t i = 1; i <= a.size(); ++i) {
    size_t diagonal = row[0];
    row[0] = i;
    for (size_t j = 1; j <= b.size(); ++j) {
      const size_t above = row[j];
      row[j] = std::min({row[j] + 1, row[j - 1] + 1, diagonal + (a[i - 1] == b[j - 1] ? 0 : 1)});
      diagonal = above;
    }
    if (std::ranges::min(row) >= limit) return limit;
  }
  return row[b.size()];
}

}  // namespace

ConfigStatus status_of(ConfigEffect effect) {
  if (effect == ConfigEffect::kHonoured) return ConfigStatus::kHonoured;
  return effect >= ConfigEffect::kRefusedPlugin ? ConfigStatus::kRefused : ConfigStatus::kAccepted;
}

std::string_view reason_of(ConfigEffect effect) {
  switch (effect) {
    case ConfigEffect::kHonoured: return "";
    case ConfigEffect::kNoTwoPhaseCommit: return "no stable Kafka API uses two-phase commit yet";
    case ConfigEffect::kFixed: return "Weir uses a fixed value";
    case ConfigEffect::kNoTiering: return "tiered storage uses weir.tier.url instead of plug-ins";
    case ConfigEffect::kNoSasl: return "Weir's SASL implementation does not use it";
    case ConfigEffect::kNoConnectionLimits: return "per-address overrides are not supported yet";
    case ConfigEffect::kJvmOnly: return "it applies only to the JVM or to Java classes";
    case ConfigEffect::kOwnThreads: return "Weir sizes its thread pools automatically";
    case ConfigEffect::kNoPreallocation: return "segments are not preallocated";
    case ConfigEffect::kNoPurgatory: return "completed requests are removed immediately, so nothing needs purging";
    case ConfigEffect::kMetadataRolls: return "metadata segments roll by size only; snapshots limit retention";
    case ConfigEffect::kRequestsByBytes: return "queued requests are limited by size, not by count";
    case ConfigEffect::kNoAuthorizer: return "the order in which listeners start is fixed";
    case ConfigEffect::kDoneOtherwise: return "Weir implements this differently";
    case ConfigEffect::kRefusedPlugin: return "Java classes cannot be loaded";
  }
  return "";
}

std::span<const ConfigOption> options_of(ConfigScope scope) {
  switch (scope) {
    case ConfigScope::kTopic: return config_rows::kTopicRows;
    case ConfigScope::kBroker: return kBrokerOptions;
    case ConfigScope::kGroup: return config_rows::kGroupRows;
    case ConfigScope::kClientMetrics: return config_rows::kClientMetricsRows;
  }
  return {};
}

const ConfigOption* find_option(ConfigScope scope, std::string_view name) {
  const std::span<const ConfigOption> rows = options_of(scope);
  const auto found = std::ranges::lower_bound(rows, name, {}, &ConfigOption::name);
  return found != rows.end() && found->name == name ? &*found : nullptr;
}

std::string_view nearest_option(ConfigScope scope, std::string_view name) {
  constexpr size_t kNameLengthMax = 200;
  if (name.size() > kNameLengthMax) return {};
  size_t best = name.size() / 3 + 1;  // farther than a third of the letters is another word
  std::string_view nearest;
  for (const ConfigOption& option : options_of(scope)) {
    const size_t distance = edit_distance(name, option.name, best);
    if (distance < best) {
      best = distance;
      nearest = option.name;
    }
  }
  return nearest;
}

std::span<const BrokerSynonym> broker_synonyms(std::string_view topic_option) {
  const auto range = std::ranges::equal_range(kBrokerSynonyms, topic_option, {}, &BrokerSynonym::topic_option);
  return {range.begin(), range.end()};
}

}  // namespace weir::metadata
