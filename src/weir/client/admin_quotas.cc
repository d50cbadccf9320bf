#include "weir/client/admin_quotas.h"

#include <algorithm>

#include "weir/client/admin.h"
#include "weir/protocol/alter_client_quotas.h"
#include "weir/protocol/describe_client_quotas.h"

namespace weir::client {

Task<Result<std::vector<QuotaEntry>>> describe_quotas(Cluster& cluster, Patience patience) {
  WEIR_CO_TRY(const protocol::DescribeClientQuotasResponse response,
              co_await cluster.call_any(protocol::DescribeClientQuotasRequest(), patience));
  if (response.error_code != ErrorCode::kNone) co_return fail(response_error(response.error_code, response.error_message));
  std::vector<QuotaEntry> entries;
  if (!response.entries) co_return entries;
  for (const auto& description : *response.entries) {
    QuotaEntry& entry = entries.emplace_back();
    for (const auto& part : description.entity) entry.entity.emplace_back(part.entity_type, part.entity_name);
    for (const auto& value : description.values) entry.quotas.emplace_back(value.key, value.value);
    std::ranges::sort(entry.entity);
    std::ranges::sort(entry.quotas);
  }
  std::ranges::sort(entries, {}, &QuotaEntry::entity);
  co_return entries;
}

Task<Result<void>> alter_quotas(Cluster& cluster, QuotaEntity entity,
                                std::vector<std::pair<std::string, std::optional<double>>> quotas, Patience patience) {
  protocol::AlterClientQuotasRequest request;
  auto& entry = request.entries.emplace_back();
  for (auto& [type, name] : entity) entry.entity.push_back({type, std::move(name)});
  for (auto& [key, value] : quotas) entry.ops.push_back({std::move(key), value.value_or(0), !value.has_value()});
  WEIR_CO_TRY(const protocol::AlterClientQuotasResponse response, co_await cluster.call_any(std::move(request), patience));
  for (const auto& changed : response.entries) {
    if (changed.error_code != ErrorCode::kNone) co_return fail(response_error(changed.error_code, changed.error_message));
  }
  co_return Result<void>();
}

}  // namespace weir::client
