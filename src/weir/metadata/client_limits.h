// Resolves the quota that applies to a client, and the clients that share it. KIP-13, 55, 546.
//
// The most specific quota applies, in Kafka's order: (user, client ID), (user, default client ID), user, (default user, client
// ID), (default user, default client ID), default user, client ID, default client ID.
//
// Shard: any; these are pure functions of the image.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "weir/metadata/image.h"

namespace weir::metadata {

inline constexpr std::string_view kQuotaUser = "user";
inline constexpr std::string_view kQuotaClientId = "client-id";
inline constexpr std::string_view kQuotaIp = "ip";
inline constexpr std::string_view kConnectionRateQuota = "connection_creation_rate";

enum class Quota : uint8_t { kProduce, kFetch, kRequest, kMutation };
inline constexpr size_t kQuotaCount = 4;

// Returns the configuration name, such as "producer_byte_rate".
std::string_view name_of(Quota quota);

struct ClientLimit {
  double rate = 0;          // bytes per second, percent of one thread, or partitions per second
  std::string sharing_key;  // identical for all clients that share the quota
  friend bool operator==(const ClientLimit&, const ClientLimit&) = default;
};

using QuotaTable = PersistentMap<QuotaEntity, QuotaMap>;

// Returns nullopt if no quota applies.
std::optional<ClientLimit> client_limit(const QuotaTable& quotas, Quota quota, std::string_view user, std::string_view client_id);

// Returns the limit on new connections per second for each address. The key "" holds the default, which applies separately to
// each address that has no limit of its own.
std::map<std::string, double, std::less<>> connection_limits(const QuotaTable& quotas);

}  // namespace weir::metadata
