// Which quota holds for a client, and with whom it shares what the quota allows. The most specific one that was set wins, by
// Kafka's order: user and client id, user with any client id, user, any user with the client id, any user with any client id, any
// user, client id, any client id. KIP-13, 55, 546.
//
// Shard    any: pure functions of the image.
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

// As it is set: "producer_byte_rate".
std::string_view name_of(Quota quota);

struct ClientLimit {
  double rate = 0;          // bytes a second, percent of one thread, partitions a second
  std::string sharing_key;  // the same for all who share it
  friend bool operator==(const ClientLimit&, const ClientLimit&) = default;
};

using QuotaTable = PersistentMap<QuotaEntity, QuotaMap>;

// None: no limit.
std::optional<ClientLimit> client_limit(const QuotaTable& quotas, Quota quota, std::string_view user, std::string_view client_id);

// The address as a socket tells it; none when `text` is no address.
std::optional<std::string> plain_address(std::string_view text);
// Its 4 or 16 bytes; those of 127.0.0.1 when `text` is none.
Bytes address_bytes(std::string_view text);
// New connections a second by address, which each has for itself; "" stands for any other address.
std::map<std::string, double, std::less<>> connection_limits(const QuotaTable& quotas);

}  // namespace weir::metadata
