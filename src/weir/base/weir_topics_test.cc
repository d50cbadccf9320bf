#include "weir/base/weir_topics.h"

#include <string>
#include <utility>

#include <gtest/gtest.h>

namespace weir {
namespace {

std::string topic_rules_text(std::string_view topic) {
  const TopicRules rules = topic_rules(topic);
  const std::pair<bool, const char*> words[] = {
      {rules.has_managed_replicas, "managed"}, {rules.is_sql_state, "state"},     {rules.is_sql_log, "log"},
      {rules.is_sql_control, "control"},       {rules.can_be_mirrored, "mirror"}, {rules.can_be_tiered, "tier"},
      {rules.is_open_to_mqtt, "mqtt"}};
  std::string text;
  for (const auto& [holds, word] : words) {
    if (holds) text.append(text.empty() ? "" : " ").append(word);
  }
  return text;
}

// Property: each topic has the rules that it had in 0.4.0. Fails if a row changes, or a prefix hides a longer name.
TEST(WeirTopics, rules_are_those_of_the_release) {
  for (const char* topic : {"__consumer_offsets", "__transaction_state", "__share_group_state", "__cluster_metadata",
                            "__weir_audit", "__weir_source.shop"})
    EXPECT_EQ(topic_rules_text(topic), "managed") << topic;
  EXPECT_EQ(topic_rules_text("__weir_sql_objects"), "managed control");
  EXPECT_EQ(topic_rules_text("__weir_sql_catalog"), "managed state log control");
  EXPECT_EQ(topic_rules_text("__weir_sql_status"), "managed state control");
  EXPECT_EQ(topic_rules_text("__weir_sql_job_7"), "managed state log");
  for (const char* topic : {"__weir_sql_export", "__weir_sql_objects2", "__weir_sql_catalog2"})
    EXPECT_EQ(topic_rules_text(topic), "state") << topic;
  for (const char* topic : {"__weir_sql", "__weir_audit2", "__weir_source"}) EXPECT_EQ(topic_rules_text(topic), "") << topic;
  EXPECT_EQ(topic_rules_text("_schemas"), "managed mirror");
  EXPECT_EQ(topic_rules_text("__remote_log_metadata"), "tier mqtt");
  for (const char* topic : {"orders", "", "_schemas2", "__weir", "__consumer_offsets2"})
    EXPECT_EQ(topic_rules_text(topic), "mirror tier mqtt") << topic;
}

}  // namespace
}  // namespace weir
