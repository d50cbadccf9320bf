#include "weir/metadata/client_limits.h"

#include <array>

#include "weir/base/ip_address.h"

namespace weir::metadata {
namespace {

constexpr std::array<std::string_view, kQuotaCount> kQuotaNames = {"producer_byte_rate", "consumer_byte_rate",
                                                                   "request_percentage", "controller_mutation_rate"};

const double* quota_of(const QuotaTable& quotas, const QuotaEntity& entity, std::string_view name) {
  const QuotaMap* found = quotas.find(entity);
  const double* const rate = found == nullptr ? nullptr : found->find(name);
  // Kafka's controllers accept NaN, which imposes no limit.
  return rate != nullptr && *rate > 0 ? rate : nullptr;
}

// How an entity refers to a type: not at all, by the default, or by name.
enum class Match : uint8_t { kAbsent, kAny, kNamed };

QuotaEntity entity_of(Match user_match, std::string_view user, Match client_match, std::string_view client_id) {
  QuotaEntity entity;
  const auto add = [&](Match match, std::string_view type, std::string_view name) {
    if (match == Match::kAbsent) return;
    entity.push_back({std::string(type), match == Match::kAny ? std::nullopt : std::optional<std::string>(name)});
  };
  add(client_match, kQuotaClientId, client_id);  // sorted by type
  add(user_match, kQuotaUser, user);
  return entity;
}

struct Precedence {
  Match user;
  Match client;
};
constexpr Precedence kPrecedence[] = {
    {Match::kNamed, Match::kNamed}, {Match::kNamed, Match::kAny},  {Match::kNamed, Match::kAbsent}, {Match::kAny, Match::kNamed},
    {Match::kAny, Match::kAny},     {Match::kAny, Match::kAbsent}, {Match::kAbsent, Match::kNamed}, {Match::kAbsent, Match::kAny},
};

}  // namespace

std::string_view name_of(Quota quota) { return kQuotaNames[static_cast<size_t>(quota)]; }

std::optional<ClientLimit> client_limit(const QuotaTable& quotas, Quota quota, std::string_view user,
                                        std::string_view client_id) {
  if (quotas.empty()) return std::nullopt;
  for (const Precedence& level : kPrecedence) {
    if (client_id.empty() && level.client != Match::kAbsent) continue;  // client ID quotas do not apply to an empty client ID
    const double* rate = quota_of(quotas, entity_of(level.user, user, level.client, client_id), name_of(quota));
    if (rate == nullptr) continue;
    // The length prefix distinguishes user "a" with client ID "b" from user "ab".
    const std::string_view sharing_user = level.user == Match::kAbsent ? std::string_view() : user;
    const std::string_view sharing_client = level.client == Match::kAbsent ? std::string_view() : client_id;
    std::string sharing_key = std::to_string(sharing_user.size()) + ":";
    sharing_key.append(sharing_user).append(sharing_client);
    return ClientLimit{*rate, std::move(sharing_key)};
  }
  return std::nullopt;
}

std::map<std::string, double, std::less<>> connection_limits(const QuotaTable& quotas) {
  std::map<std::string, double, std::less<>> limits;
  for (const auto& [entity, values] : quotas) {
    if (entity.size() != 1 || entity.front().type != kQuotaIp) continue;
    const double* rate = values.find(kConnectionRateQuota);
    // A Kafka controller may have accepted a host name. It is ignored.
    const std::optional<std::string> address = entity.front().name ? normalize_address(*entity.front().name) : std::string();
    if (rate != nullptr && *rate > 0 && address) limits[*address] = *rate;
  }
  return limits;
}

}  // namespace weir::metadata
