// The validation of tiered topics, through the controller's requests.
#include <map>

#include "weir/metadata/controller/configs.h"
#include "weir/metadata/controller/controller_fixture_test.h"
#include "weir/metadata/controller/topics.h"

namespace weir::metadata {
namespace {

struct TierConfigs : testing::Test {
  using Values = std::map<std::string, std::optional<std::string>>;  // null deletes
  static constexpr char kEnable[] = "remote.storage.enable";

  TierConfigs() { cluster.fixed["weir.tier.url"] = "file:///tier"; }

  static bool is_accepted(ErrorCode code) {
    EXPECT_TRUE(code == ErrorCode::kNone || code == ErrorCode::kInvalidConfig);
    return code == ErrorCode::kNone;
  }
  bool create(const std::string& name, const Values& values) {
    CreateTopicsRequest request;
    auto& wanted = request.topics.emplace_back();
    wanted.name = name;
    wanted.num_partitions = wanted.replication_factor = 1;
    for (const auto& [key, value] : values) wanted.configs.push_back({key, value});
    return is_accepted(cluster.run(create_topics, request).topics.at(0).error_code);
  }
  bool alter(const std::string& name, const Values& values, ConfigResourceType type = ConfigResourceType::kTopic) {
    IncrementalAlterConfigsRequest request;
    request.resources.push_back({static_cast<int8_t>(type), name, {}});
    for (const auto& [key, value] : values)
      request.resources[0].configs.push_back({key, static_cast<int8_t>(value ? 0 : 1), value});
    return is_accepted(cluster.run(incremental_alter_configs, request).responses.at(0).error_code);
  }

  Cluster cluster{1};
};

// Property: conflicting options are rejected only together with tiering. Fails if a request skipped the check, or an ordinary
// topic were subject to it.
TEST_F(TierConfigs, conflicts) {
  const Values conflicts[] = {{{"cleanup.policy", "delete,compact"}},
                              {{"local.retention.ms", "-1"}},
                              {{"local.retention.ms", "604800001"}},
                              {{"retention.bytes", "0"}, {"local.retention.bytes", "1"}},
                              {{"remote.log.copy.disable", "true"}, {"local.retention.bytes", "1"}}};
  ASSERT_TRUE(create("tiered", {{kEnable, "TRUE"}, {"local.retention.ms", "604800000"}}));
  std::string name;
  for (Values values : conflicts) {
    name += 't';
    SCOPED_TRACE(name);
    EXPECT_TRUE(create(name, values));
    EXPECT_FALSE(alter(name, {{kEnable, "true"}}));
    EXPECT_FALSE(alter("tiered", values));
    values[kEnable] = "true";
    EXPECT_FALSE(create("new", values));
  }
  for (const char* internal : {"__consumer_offsets", "__weir_sql_catalog", "_schemas"})
    EXPECT_FALSE(create(internal, {{kEnable, "true"}}));
  EXPECT_FALSE(alter("", {{"log.cleanup.policy", "compact"}}, ConfigResourceType::kBroker));
  EXPECT_TRUE(alter("tiered", {{"cleanup.policy", "delete"}, {"remote.log.copy.disable", "true"}}));
  EXPECT_TRUE(alter("", {{"log.cleanup.policy", "compact"}}, ConfigResourceType::kBroker));
}

// Property: each way to disable tiering needs remote.log.delete.on.disable. Fails if omitting the option deleted records.
TEST_F(TierConfigs, disabling) {
  ASSERT_TRUE(create("t", {{kEnable, "true"}}));
  EXPECT_FALSE(alter("t", {{kEnable, "false"}}));
  EXPECT_FALSE(alter("t", {{kEnable, std::nullopt}}));
  AlterConfigsRequest request;
  request.resources.push_back({static_cast<int8_t>(ConfigResourceType::kTopic), "t", {}});
  EXPECT_EQ(cluster.run(alter_configs, request).responses.at(0).error_code, ErrorCode::kInvalidConfig);
  EXPECT_TRUE(alter("t", {{kEnable, "false"}, {"remote.log.delete.on.disable", "true"}}));
  cluster.fixed.clear();
  EXPECT_FALSE(alter("t", {{kEnable, "true"}}));
}

}  // namespace
}  // namespace weir::metadata
