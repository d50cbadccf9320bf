#include "weir/metadata/controller/request_decisions.h"

#include <algorithm>
#include <cmath>
#include <set>

#include <fmt/format.h>

#include "weir/base/ip_address.h"
#include "weir/metadata/client_limits.h"

namespace weir::metadata {
namespace {

using QuotaEntry = protocol::AlterClientQuotasRequest::EntryData;
using QuotaChange = protocol::AlterClientQuotasRequest::OpData;
using QuotaResult = protocol::AlterClientQuotasResponse::EntryData;

struct QuotaOption {
  std::string_view name;
  bool is_for_addresses;
  double most = 0;  // the maximum of an integer quota; 0 for a fractional one
};
constexpr QuotaOption kQuotaOptions[] = {
    {"producer_byte_rate", false, 9223372036854775807.0},
    {"consumer_byte_rate", false, 9223372036854775807.0},
    {"request_percentage", false},
    {"controller_mutation_rate", false},
    {kConnectionRateQuota, true, 2147483647.0},
};

std::unexpected<Error> bad_quota(std::string why) { return fail(ErrorCode::kInvalidRequest, std::move(why)); }

QuotaEntity entity_in(const QuotaEntry& entry) {
  QuotaEntity entity;
  for (const auto& part : entry.entity) entity.push_back({part.entity_type, part.entity_name});
  std::ranges::sort(entity);
  return entity;
}

// Returns whether the entity is an IP address.
Result<bool> check_entity(const QuotaEntity& entity) {
  if (entity.empty()) return bad_quota("the quota entity must not be empty");
  for (size_t i = 0; i < entity.size(); ++i) {
    const auto& [type, name] = entity[i];
    if (type != kQuotaUser && type != kQuotaClientId && type != kQuotaIp) {
      return bad_quota(fmt::format("invalid entity type \"{}\": expected user, client-id or ip", type));
    }
    if (i > 0 && entity[i - 1].type == type) return bad_quota(fmt::format("duplicate entity type {}", type));
    if (name && name->empty()) return bad_quota(fmt::format("the {} name must not be empty", type));
    if (type != kQuotaIp) continue;
    if (entity.size() > 1) return bad_quota("ip cannot be combined with user or client-id");
    if (name && !normalize_address(*name)) return bad_quota(fmt::format("\"{}\" is not an IP address", *name));
  }
  return entity.front().type == kQuotaIp;
}

Result<void> check_value(std::string_view key, double value, bool is_address) {
  const auto option = std::ranges::find(kQuotaOptions, key, &QuotaOption::name);
  if (option == std::end(kQuotaOptions) || option->is_for_addresses != is_address) {
    return bad_quota(fmt::format("invalid quota \"{}\" for {}", key, is_address ? "an IP address" : "a user or client ID"));
  }
  if (!(value > 0)) return bad_quota(fmt::format("{} must be greater than 0", key));  // also rejects NaN
  if (option->most == 0) return {};
  if (value > option->most) return bad_quota(fmt::format("{} is too large", key));
  if (value != std::floor(value)) return bad_quota(fmt::format("{} must be an integer", key));
  return {};
}

protocol::ClientQuotaRecord quota_record(const QuotaEntity& entity, const QuotaChange& change) {
  protocol::ClientQuotaRecord record;
  for (const auto& [type, name] : entity) record.entity.push_back({type, name});
  record.key = change.key;
  record.value = change.remove ? 0 : change.value;
  record.remove = change.remove;
  return record;
}

// The records for one entity. Unchanged values need none.
Result<std::vector<MetadataRecord>> alter_one(const MetadataImage& image, const QuotaEntity& entity, const QuotaEntry& entry) {
  WEIR_TRY(const bool is_address, check_entity(entity));
  const QuotaMap* const known = image.quotas.find(entity);
  std::set<std::string_view> keys;
  std::vector<MetadataRecord> records;
  for (const auto& change : entry.ops) {
    if (!keys.insert(change.key).second) return bad_quota(fmt::format("duplicate key {} in the request", change.key));
    if (!change.remove) WEIR_CHECK(check_value(change.key, change.value, is_address));
    const double* const before = known == nullptr ? nullptr : known->find(change.key);
    const bool stays = change.remove ? before == nullptr : before != nullptr && *before == change.value;
    if (!stays) records.emplace_back(quota_record(entity, change));
  }
  return records;
}

}  // namespace

Decision<protocol::AlterClientQuotasResponse> alter_client_quotas(const ControllerContext& context,
                                                                  const protocol::AlterClientQuotasRequest& request) {
  Decision<protocol::AlterClientQuotasResponse> decision;
  Mentions<QuotaEntity> mentions;
  for (const QuotaEntry& entry : request.entries) mentions.count(entity_in(entry));
  for (const QuotaEntry& entry : request.entries) {
    const QuotaEntity entity = entity_in(entry);
    const Mention mention = mentions.next(entity);
    if (mention == Mention::kRepeated) continue;
    Result<std::vector<MetadataRecord>> records =
        mention == Mention::kFirstOfMany ? bad_quota("duplicate entity in the request") : alter_one(context.image, entity, entry);
    QuotaResult response;
    response.error_message.reset();
    for (const auto& [type, name] : entity) response.entity.push_back({type, name});
    if (records) {
      std::ranges::move(*records, std::back_inserter(decision.records));
    } else {
      set_error(response, records.error());
    }
    decision.response.entries.push_back(std::move(response));
  }
  if (request.validate_only) decision.records.clear();
  return decision;
}

}  // namespace weir::metadata
