// weir quota delete.
#include <algorithm>

#include <fmt/format.h>

#include "weir/base/amounts.h"
#include "weir/cli/cluster_command.h"
#include "weir/cli/quota/entity.h"
#include "weir/codec/json_writer.h"

namespace weir::cli {
namespace {

constexpr std::string_view kQuotaDeletePage = R"(weir quota delete: delete all quotas of a client ID, user or IP address

usage: weir quota delete --client ID|--user NAME|--ip ADDRESS [options]

  --any-client                delete the default quotas for client IDs; also --any-user, --any-ip
  {connection options}
  --json                      print one JSON object

example
  weir quota delete --client reports
)";

struct QuotaDeleteArgs {
  ClusterArgs cluster;
  QuotaEntityArgs entity_args;
};

Task<Result<void>> delete_quotas(ClientContext& context, QuotaDeleteArgs args) {
  WEIR_CO_TRY(const client::QuotaEntity entity, args.entity_args.entity());
  WEIR_CO_TRY(const std::vector<client::QuotaEntry> entries,
              co_await client::describe_quotas(context.cluster, context.patience()));
  const auto entry = std::ranges::find(entries, entity, &client::QuotaEntry::entity);
  if (entry == entries.end()) {
    co_return fail(ErrorCode::kInvalidArgument, fmt::format("{} has no quota; see weir quota list", quota_entity_text(entity)));
  }
  std::vector<std::pair<std::string, std::optional<double>>> quotas;
  for (const auto& [name, value] : entry->quotas) quotas.emplace_back(name, std::nullopt);
  const size_t count = quotas.size();
  WEIR_CO_CHECK(co_await client::alter_quotas(context.cluster, entity, std::move(quotas), context.patience()));
  if (args.cluster.json)
    command::print_json_line(codec::JsonWriter().begin_object().field("deleted", count).end_object());
  else
    fmt::print("deleted {} of {}\n", counted(count, "quota"), quota_entity_text(entity));
  co_return Result<void>();
}

void declare_quota_delete(OptionList& options, QuotaDeleteArgs& args) {
  options.cluster(args.cluster);
  declare_entity(options, args.entity_args);
}

}  // namespace

extern constinit const Command kQuotaDeleteCommand{"quota delete", kQuotaDeletePage,
                                                   &with_cluster<declare_quota_delete, delete_quotas>};

}  // namespace weir::cli
