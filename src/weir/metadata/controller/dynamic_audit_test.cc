// An audit of every row of the option tables: what a dynamic update accepts, it applies. A new row that is dynamic must be added
// to one of the lists here.
#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "weir/metadata/client_metrics.h"
#include "weir/metadata/controller/configs.h"
#include "weir/metadata/controller/controller_fixture_test.h"
#include "weir/metadata/describe_configs.h"
#include "weir/metadata/dynamic_options.h"
#include "weir/metadata/metadata_version.h"

namespace weir::metadata {
namespace {

// Broker options, other than topic defaults, whose code reads them from the metadata image.
constexpr std::string_view kReadFromTheImage[] = {
    "cordoned.log.dirs",                                 // node/dynamic_config.cc
    "errors.deadletterqueue.auto.create.topics.enable",  // metadata/dead_letter_config.cc
    "errors.deadletterqueue.topic.name.prefix",          // metadata/dead_letter_config.cc
    "follower.replication.throttled.rate",               // replication/partition_manager.cc
    "leader.replication.throttled.rate",                 // replication/partition_manager.cc
    "group.consumer.assignment.interval.ms",             // coordinator/group/consumer/group_context.cc
    "group.share.assignment.interval.ms",                // coordinator/share/options.cc
    "group.streams.assignment.interval.ms",              // coordinator/group/streams/options.cc
    "log.cleaner.backoff.ms",                            // node/node_cleaner_config.cc
    "log.cleaner.dedupe.buffer.size",                    // node/node_cleaner_config.cc
    "log.cleaner.io.buffer.load.factor",                 // node/node_cleaner_config.cc
    "log.cleaner.io.buffer.size",                        // node/node_cleaner_config.cc
    "log.cleaner.io.max.bytes.per.second",               // node/node_cleaner_config.cc
    "max.connection.creation.rate",                      // server/broker_server.cc
    "max.connections",                                   // server/broker_server.cc
    "max.connections.per.ip",                            // server/broker_server.cc
    "num.recovery.threads.per.data.dir",                 // node/broker.cc
    "producer.id.expiration.ms",                         // replication/partition_config.cc
    "replica.alter.log.dirs.io.max.bytes.per.second",    // replication/log_moves.cc
    "transaction.partition.verification.enable",         // server/handlers/00_produce.cc
    "weir.balance.auto",                                 // balance/balancer.cc
    "weir.balance.disk.percent",                         // balance/survey.cc
    "weir.balance.down.ms",                              // balance/balancer.cc
    "weir.balance.replicas.min",                         // balance/survey.cc
    "weir.balance.throttle.bytes",                       // balance/round.cc
    "weir.request.max.elements",                         // server/quota/request_elements.cc
    "weir.sql.drain",                                    // node/sql/registered_nodes.cc
    "weir.sql.hold",                                     // node/sql/registered_nodes.cc
    "weir.sql.state",                                    // node/sql/registered_nodes.cc
};

// Dynamic options without effect that concern only performance.
constexpr std::string_view kOnlyTuning[] = {
    "background.threads",
    "follower.fetch.last.tiered.offset.enable",
    "group.consumer.assignor.offload.enable",
    "group.coordinator.cached.buffer.max.bytes",
    "group.share.assignor.offload.enable",
    "group.streams.assignor.offload.enable",
    "internal.segment.bytes",
    "log.cleaner.threads",
    "log.preallocate",
    "metric.reporters",
    "num.io.threads",
    "num.network.threads",
    "num.replica.fetchers",
    "preallocate",
    "remote.log.index.file.cache.total.size.bytes",
    "remote.log.manager.copier.thread.pool.size",
    "remote.log.manager.expiration.thread.pool.size",
    "remote.log.manager.follower.thread.pool.size",
    "remote.log.reader.threads",
    "share.coordinator.cached.buffer.max.bytes",
};

// Dynamic options that only say when to renew a Kerberos ticket, which a Weir broker never has.
constexpr std::string_view kTicketTimers[] = {"sasl.kerberos.min.time.before.relogin", "sasl.kerberos.ticket.renew.jitter",
                                              "sasl.kerberos.ticket.renew.window.factor"};

// Tiered storage reads its options from the image, and not through TopicConfig.
bool is_tier_option(const ConfigOption& option) {
  return option.name.contains("remote.") || option.name.contains("local.retention.") || option.name == "weir.tier.roll.ms";
}

bool may_lack_effect(const ConfigOption& option) { return std::ranges::find(kOnlyTuning, option.name) != std::end(kOnlyTuning); }

// A valid value that differs from the default, where the option allows one.
std::string audit_value(const ConfigOption& option) {
  for (const std::string_view value : {"7", "2097152", "0.25", "true", "false", "compact", "gzip", "LogAppendTime", "*"}) {
    if (value != option.default_value && parse_value(option, value)) return std::string(value);
  }
  return std::string(option.default_value.value_or(""));
}

Cluster audited_cluster() {
  Cluster cluster(1);
  cluster.apply({FeatureLevelRecord{"metadata.version", kLevelCordoned}});
  return cluster;
}

ErrorCode audit_change(Cluster& cluster, const ConfigResource& resource, std::string_view key, std::optional<std::string> value) {
  IncrementalAlterConfigsRequest request;
  const int8_t operation = value ? 0 : 1;
  request.resources.push_back(
      {static_cast<int8_t>(resource.type), resource.name, {{std::string(key), operation, std::move(value)}}});
  return cluster.run(incremental_alter_configs, request).responses.at(0).error_code;
}

// Property: a broker option that can be set dynamically changes the configuration of topics, is read from the image, or only
// tunes performance. Fails if a row is dynamic although its code reads it at startup, or not at all.
TEST(DynamicAudit, an_accepted_broker_option_is_applied) {
  std::set<std::string_view> unseen(std::begin(kReadFromTheImage), std::end(kReadFromTheImage));
  unseen.insert(std::begin(kTicketTimers), std::end(kTicketTimers));
  for (const ConfigOption& option : options_of(ConfigScope::kBroker)) {
    for (const std::string broker : {"1", ""}) {
      Cluster cluster = audited_cluster();
      const TopicConfig before = effective_topic_config(cluster.context().configs(), {});
      const std::string value = audit_value(option);
      if (audit_change(cluster, {ConfigResourceType::kBroker, broker}, option.name, value) != ErrorCode::kNone) continue;
      unseen.erase(option.name);
      if (status_of(option.effect) == ConfigStatus::kRefused) {
        EXPECT_EQ(value, option.default_value) << option.name;
      } else if (status_of(option.effect) == ConfigStatus::kAccepted) {
        const bool is_ticket_timer = std::ranges::count(kTicketTimers, option.name) > 0;
        EXPECT_TRUE(is_ticket_timer || (may_lack_effect(option) && is_harmless_to_ignore(option))) << option.name;
      } else if (!is_tier_option(option) && std::ranges::find(kReadFromTheImage, option.name) == std::end(kReadFromTheImage)) {
        EXPECT_FALSE(effective_topic_config(cluster.context().configs(), {}) == before) << option.name;
      }
    }
  }
  EXPECT_THAT(unseen, testing::IsEmpty());
}

// Property: each topic option changes the topic's configuration or only tunes performance. Fails if a row is not read.
TEST(DynamicAudit, an_accepted_topic_option_is_applied) {
  Cluster cluster = audited_cluster();
  const TopicConfig before = effective_topic_config(cluster.context().configs(), {});
  for (const ConfigOption& option : options_of(ConfigScope::kTopic)) {
    if (status_of(option.effect) == ConfigStatus::kAccepted) EXPECT_TRUE(may_lack_effect(option)) << option.name;
    if (status_of(option.effect) != ConfigStatus::kHonoured || is_tier_option(option)) continue;
    if (option.name.ends_with(".throttled.replicas")) continue;          // ReplicationQuota's tests cover them
    if (option.name == "errors.deadletterqueue.group.enable") continue;  // tests/broker/queues covers it
    if (option.name.starts_with("weir.retention.")) continue;            // PartitionConfig's tests cover them
    ConfigMap overrides;
    overrides.set(std::string(option.name), audit_value(option));
    EXPECT_FALSE(effective_topic_config(cluster.context().configs(), overrides) == before) << option.name;
  }
}

// Property: with a listener prefix, only the TLS options that tls::with_options() reads are accepted, and only for one broker.
// Fails if a prefix hides an option from the checks.
TEST(DynamicAudit, a_listener_accepts_only_its_tls_options) {
  std::set<std::string> accepted;
  Cluster cluster = audited_cluster();
  for (const ConfigOption& option : options_of(ConfigScope::kBroker)) {
    for (const std::string prefix : {"listener.name.x.", "listener.name.X.", "listener.name.x.plain.", "listener.name."}) {
      const std::string key = prefix + std::string(option.name);
      if (audit_change(cluster, {ConfigResourceType::kBroker, "1"}, key, "1") == ErrorCode::kNone) accepted.insert(key);
      EXPECT_EQ(audit_change(cluster, {ConfigResourceType::kBroker, ""}, key, "1"), ErrorCode::kInvalidRequest) << key;
    }
  }
  std::set<std::string> expected;
  for (const std::string option : {"cipher.suites", "enabled.protocols", "key.password", "keystore.certificate.chain",
                                   "keystore.key", "keystore.location", "keystore.password", "keystore.type",
                                   "truststore.certificates", "truststore.location", "truststore.password", "truststore.type"}) {
    expected.insert("listener.name.x.ssl." + option);
  }
  EXPECT_EQ(accepted, expected);
}

// Property: a misspelled option, or an option of another resource, is rejected for a broker; the keys of plugins and of Weir's
// commands are stored. Fails if min.insync.replica=2 is reported as a success.
TEST(DynamicAudit, rejects_unknown_keys_that_resemble_options) {
  for (const ConfigScope scope : {ConfigScope::kBroker, ConfigScope::kTopic, ConfigScope::kGroup}) {
    for (const ConfigOption& option : options_of(scope)) {
      const std::string key = std::string(option.name) + (scope == ConfigScope::kBroker ? "x" : "");
      if (find_option(ConfigScope::kBroker, key) == nullptr) EXPECT_FALSE(check_dynamic_key(key, false).has_value()) << key;
    }
  }
  EXPECT_FALSE(check_dynamic_key("listener.x.max.connections", false).has_value());
  for (const std::string_view key : {"foo.bar", "acme.reporter.url", "weir.saved.x", "weir.ended.login.x"})
    EXPECT_TRUE(check_dynamic_key(key, true).has_value()) << key;
}

// Property: a stored key can be deleted although it cannot be set. Fails if a value from an earlier release stays forever.
TEST(DynamicAudit, deletes_a_key_that_cannot_be_set) {
  Cluster cluster = audited_cluster();
  const ConfigResource broker{ConfigResourceType::kBroker, "1"};
  cluster.apply({ConfigRecord{4, "1", "sasl.jaas.config", "x"}});
  EXPECT_EQ(audit_change(cluster, broker, "sasl.jaas.config", "y"), ErrorCode::kInvalidRequest);
  EXPECT_EQ(audit_change(cluster, broker, "sasl.jaas.config", std::nullopt), ErrorCode::kNone);
  EXPECT_TRUE(cluster.image->config(broker).empty());
}

// Property: in a cluster, unclean elections cannot be configured for one broker. Fails if the setting is accepted although it
// stops applying when another controller becomes active.
TEST(DynamicAudit, unclean_elections_are_not_set_per_broker) {
  Cluster cluster(2);
  constexpr std::string_view kKey = "unclean.leader.election.enable";
  EXPECT_EQ(audit_change(cluster, {ConfigResourceType::kBroker, "2"}, kKey, "false"), ErrorCode::kInvalidRequest);
  EXPECT_EQ(audit_change(cluster, {ConfigResourceType::kBroker, ""}, kKey, "false"), ErrorCode::kNone);
}

// Property: cordoning needs the metadata version that records it. Fails if the option is stored and the broker still gets
// replicas.
TEST(DynamicAudit, cordoning_needs_its_metadata_version) {
  Cluster cluster(1);
  cluster.apply({FeatureLevelRecord{"metadata.version", kLevelCordoned - 1}});
  EXPECT_EQ(audit_change(cluster, {ConfigResourceType::kBroker, "1"}, kCordonedLogDirs, "*"), ErrorCode::kInvalidConfig);
}

// Property: client metrics have Kafka's defaults, sources and error codes. Fails if only the options that are set are described,
// or if a value of the wrong type is INVALID_REQUEST.
TEST(ClientMetricsConfig, has_kafkas_defaults_and_errors) {
  Cluster cluster = audited_cluster();
  const ConfigResource subscription{ConfigResourceType::kClientMetrics, "s"};
  const auto described = [&] {
    std::string text;
    for (const DescribedConfig& row : describe_client_metrics_config(cluster.context().configs(), "s"))
      text +=
          fmt::format("{}={} {} {};", row.name, row.value.value_or("null"), static_cast<int>(row.source), row.synonyms.size());
    return text;
  };
  EXPECT_EQ(described(), "interval.ms=300000 5 0;match= 5 0;metrics= 5 0;");
  EXPECT_EQ(audit_change(cluster, subscription, "interval.ms", "soon"), ErrorCode::kInvalidConfig);
  EXPECT_EQ(audit_change(cluster, subscription, "interval.ms", "99"), ErrorCode::kInvalidRequest);
  EXPECT_EQ(audit_change(cluster, subscription, "interval", "100"), ErrorCode::kInvalidRequest);
  EXPECT_EQ(audit_change(cluster, subscription, "metrics", "a,,b"), ErrorCode::kInvalidConfig);
  EXPECT_EQ(audit_change(cluster, subscription, "metrics", "a, b"), ErrorCode::kNone);
  EXPECT_EQ(described(), "interval.ms=300000 5 0;match= 5 0;metrics=a,b 7 1;");
  EXPECT_EQ(audit_change(cluster, subscription, "interval.ms", " 500"), ErrorCode::kNone);
  EXPECT_EQ(audit_change(cluster, subscription, "match", "client_id=a,client_id=b"), ErrorCode::kNone);
  const std::vector<MetricsSubscription> parsed = metrics_subscriptions(*cluster.image);
  EXPECT_EQ(parsed.at(0).interval_ms, 500);
  EXPECT_TRUE(parsed.at(0).match.matches({"", "b"}));
}

}  // namespace
}  // namespace weir::metadata
