// AlterClientQuotas. The expected error codes were observed on Apache Kafka 4.3.1.
#include "weir/metadata/controller/request_decisions.h"

#include <limits>

#include "weir/metadata/controller/controller_fixture_test.h"

namespace weir::metadata {
namespace {

using Entity = std::vector<std::pair<const char*, const char*>>;  // a null name is the default

AlterClientQuotasRequest one_quota(const Entity& entity, const char* key, double value, bool remove = false) {
  AlterClientQuotasRequest request;
  auto& entry = request.entries.emplace_back();
  for (const auto& [type, name] : entity) {
    entry.entity.push_back({type, name == nullptr ? std::nullopt : std::optional<std::string>(name)});
  }
  entry.ops.push_back({key, value, remove});
  return request;
}

// Property: each quota of each entity type is accepted or rejected with Kafka's error code, and a rejection changes nothing.
TEST(AlterClientQuotas, validates_as_kafka_does) {
  struct Case {
    Entity entity;
    const char* key;
    double value;
    ErrorCode code;
  };
  constexpr ErrorCode kBad = ErrorCode::kInvalidRequest;
  const Case cases[] = {
      {{{"client-id", "c"}}, "producer_byte_rate", 1000, ErrorCode::kNone},
      {{{"user", nullptr}, {"client-id", "c"}}, "consumer_byte_rate", 1, ErrorCode::kNone},
      {{{"client-id", nullptr}}, "request_percentage", 12.5, ErrorCode::kNone},
      {{{"ip", "10.0.0.1"}}, "connection_creation_rate", 3, ErrorCode::kNone},
      {{{"client-id", "c"}}, "producer_byte_rate", 0, kBad},
      {{{"client-id", "c"}}, "producer_byte_rate", 1.5, kBad},
      {{{"client-id", "c"}}, "request_percentage", std::numeric_limits<double>::quiet_NaN(), kBad},  // Kafka accepts NaN
      {{{"client-id", "c"}}, "connection_creation_rate", 3, kBad},
      {{{"client-id", "c"}}, "speed", 3, kBad},
      {{{"ip", "10.0.0.1"}}, "producer_byte_rate", 3, kBad},
      {{{"ip", "10.0.0.1"}}, "connection_creation_rate", 2147483648.0, kBad},
      {{{"ip", "no address"}}, "connection_creation_rate", 3, kBad},
      {{{"ip", "10.0.0.1"}, {"user", "u"}}, "connection_creation_rate", 3, kBad},
      {{{"client-id", ""}}, "producer_byte_rate", 3, kBad},
      {{{"group", "g"}}, "producer_byte_rate", 3, kBad},
      {{}, "producer_byte_rate", 3, kBad},
  };
  for (const Case& one : cases) {
    Cluster cluster(1);
    const auto response = cluster.run(alter_client_quotas, one_quota(one.entity, one.key, one.value));
    ASSERT_EQ(response.entries.size(), 1u);
    EXPECT_EQ(response.entries[0].error_code, one.code) << one.key << " " << one.value;
    EXPECT_EQ(cluster.image->quotas.size(), one.code == ErrorCode::kNone ? 1u : 0u) << one.key;
  }
}

// Property: setting an unchanged value or removing an absent one writes nothing, removing the last quota removes the entity,
// validate_only changes nothing, and a duplicate entity is rejected once. Fails if the metadata log grows with each repeated
// request.
TEST(AlterClientQuotas, writes_records_only_for_changes) {
  Cluster cluster(1);
  const Entity client = {{"client-id", "c"}};
  AlterClientQuotasRequest only_checked = one_quota(client, "producer_byte_rate", 5);
  only_checked.validate_only = true;
  EXPECT_TRUE(alter_client_quotas(cluster.context(), only_checked).records.empty());
  cluster.run(alter_client_quotas, one_quota(client, "producer_byte_rate", 5));
  EXPECT_TRUE(alter_client_quotas(cluster.context(), one_quota(client, "producer_byte_rate", 5)).records.empty());
  EXPECT_TRUE(alter_client_quotas(cluster.context(), one_quota(client, "consumer_byte_rate", 0, true)).records.empty());
  AlterClientQuotasRequest twice = one_quota(client, "producer_byte_rate", 6);
  twice.entries.push_back(twice.entries.front());
  const auto rejected = cluster.run(alter_client_quotas, twice);
  ASSERT_EQ(rejected.entries.size(), 1u);
  EXPECT_EQ(rejected.entries[0].error_code, ErrorCode::kInvalidRequest);
  EXPECT_EQ(*cluster.image->quotas.begin()->value.find("producer_byte_rate"), 5);
  cluster.run(alter_client_quotas, one_quota(client, "producer_byte_rate", 0, true));
  EXPECT_TRUE(cluster.image->quotas.empty());
}

}  // namespace
}  // namespace weir::metadata
