// Describes and alters the client quotas of a Weir or Kafka cluster.
//
// Errors: the broker's error with its message; kUnsupportedVersion if the broker lacks the API; any error from Cluster.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "weir/client/cluster.h"

namespace weir::client {

// Pairs of an entity type ("user", "client-id" or "ip") and a name. A null name means the default entity.
using QuotaEntity = std::vector<std::pair<std::string, std::optional<std::string>>>;

struct QuotaEntry {
  QuotaEntity entity;
  std::vector<std::pair<std::string, double>> quotas;  // keyed by Kafka's quota names
};

// The result is sorted by entity.
Task<Result<std::vector<QuotaEntry>>> describe_quotas(Cluster& cluster, Patience patience);
// A null value removes the quota.
Task<Result<void>> alter_quotas(Cluster& cluster, QuotaEntity entity,
                                std::vector<std::pair<std::string, std::optional<double>>> quotas, Patience patience);

}  // namespace weir::client
