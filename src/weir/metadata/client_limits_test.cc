#include "weir/metadata/client_limits.h"

#include <gtest/gtest.h>

namespace weir::metadata {
namespace {

QuotaEntity limits_entity(const char* client, const char* user) {
  QuotaEntity entity;
  const std::string any = "*";
  if (client != nullptr) entity.push_back({"client-id", client == any ? std::nullopt : std::optional<std::string>(client)});
  if (user != nullptr) entity.push_back({"user", user == any ? std::nullopt : std::optional<std::string>(user)});
  return entity;
}

// Property: the first matching quota in Kafka's order applies, and the next one once it is removed. Fails if a client ID quota
// overrides a user quota, or a default overrides a name.
TEST(ClientLimits, the_most_specific_quota_applies) {
  const QuotaEntity order[] = {limits_entity("c", "u"),     limits_entity("*", "u"),    limits_entity(nullptr, "u"),
                               limits_entity("c", "*"),     limits_entity("*", "*"),    limits_entity(nullptr, "*"),
                               limits_entity("c", nullptr), limits_entity("*", nullptr)};
  QuotaTable quotas;
  for (size_t i = 0; i < std::size(order); ++i) {
    QuotaMap map;
    map.set("producer_byte_rate", static_cast<double>(i + 1));
    quotas.set(order[i], map);
  }
  for (size_t i = 0; i < std::size(order); ++i) {
    const auto limit = client_limit(quotas, Quota::kProduce, "u", "c");
    ASSERT_TRUE(limit.has_value());
    EXPECT_EQ(limit->rate, static_cast<double>(i + 1));
    EXPECT_FALSE(client_limit(quotas, Quota::kFetch, "u", "c").has_value());
    quotas.erase(order[i]);
  }
  EXPECT_FALSE(client_limit(quotas, Quota::kProduce, "u", "c").has_value());
}

// Property: the clients of a user share the user's quota, and the default client ID quota applies to each client ID separately.
// Fails if all client IDs share the default, or a user gains by varying its client IDs.
TEST(ClientLimits, quotas_are_shared_by_entity) {
  QuotaMap map;
  map.set("consumer_byte_rate", 10.0);
  QuotaTable by_client;
  by_client.set(limits_entity("*", nullptr), map);
  EXPECT_NE(client_limit(by_client, Quota::kFetch, "u", "a")->sharing_key,
            client_limit(by_client, Quota::kFetch, "u", "b")->sharing_key);
  EXPECT_EQ(client_limit(by_client, Quota::kFetch, "u", "a")->sharing_key,
            client_limit(by_client, Quota::kFetch, "v", "a")->sharing_key);
  EXPECT_FALSE(client_limit(by_client, Quota::kFetch, "u", "").has_value());
  QuotaTable by_user;
  by_user.set(limits_entity(nullptr, "*"), map);
  EXPECT_EQ(client_limit(by_user, Quota::kFetch, "u", "a")->sharing_key,
            client_limit(by_user, Quota::kFetch, "u", "b")->sharing_key);
  EXPECT_NE(client_limit(by_user, Quota::kFetch, "u", "a")->sharing_key,
            client_limit(by_user, Quota::kFetch, "v", "a")->sharing_key);
}

// Property: an address has one limit in any notation, and other addresses get the default. Fails if ::1 and 0:0:0:0:0:0:0:1 are
// treated as different, or a host name is treated as an address.
TEST(ClientLimits, connections_by_address) {
  QuotaTable quotas;
  const auto set = [&](std::optional<std::string> name, double rate) {
    QuotaMap map;
    map.set("connection_creation_rate", rate);
    quotas.set({{"ip", std::move(name)}}, map);
  };
  set(std::nullopt, 5);
  set("10.0.0.1", 50);
  set("0:0:0:0:0:0:0:1", 7);
  set("::ffff:10.0.0.2", 8);
  set("some.host", 9);
  const std::map<std::string, double, std::less<>> expected = {{"", 5}, {"10.0.0.1", 50}, {"::1", 7}, {"10.0.0.2", 8}};
  EXPECT_EQ(connection_limits(quotas), expected);
}

}  // namespace
}  // namespace weir::metadata
