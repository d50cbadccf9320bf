// Quotas of a cluster, Weir's or Kafka's: who has which, and changes to them.
//
// Errors   what the cluster answers, with its message; kUnsupportedVersion when it lacks the API; those of Cluster.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "weir/client/cluster.h"

namespace weir::client {

// "user", "client-id" or "ip", and a name; none: any that has no quota of its own.
using QuotaEntity = std::vector<std::pair<std::string, std::optional<std::string>>>;

struct QuotaEntry {
  QuotaEntity entity;
  std::vector<std::pair<std::string, double>> quotas;  // by Kafka's names
};

// Sorted by subject.
Task<Result<std::vector<QuotaEntry>>> describe_quotas(Cluster& cluster, Patience patience);
// A quota without a value is taken away.
Task<Result<void>> alter_quotas(Cluster& cluster, QuotaEntity entity,
                                std::vector<std::pair<std::string, std::optional<double>>> quotas, Patience patience);

}  // namespace weir::client
