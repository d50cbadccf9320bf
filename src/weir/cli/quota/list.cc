// weir quota list.
#include <fmt/format.h>

#include "weir/base/amounts.h"
#include "weir/cli/cluster_command.h"
#include "weir/cli/quota/entity.h"
#include "weir/codec/json_writer.h"

namespace weir::cli {
namespace {

constexpr std::string_view kQuotaListPage = R"(weir quota list: list client quotas

usage: weir quota list [options]

  {connection options}
  --json                      print one JSON object per line

example
  weir quota list
)";

std::string amount_of(std::string_view quota, double value) {
  if (quota.ends_with("byte_rate")) return bytes_text(value) + "/s";
  if (quota == "request_percentage") return fmt::format("{:g} % of a thread", value);
  return fmt::format("{:g}/s", value);
}

Task<Result<void>> list_quotas(ClientContext& context, ClusterArgs args) {
  WEIR_CO_TRY(const std::vector<client::QuotaEntry> entries,
              co_await client::describe_quotas(context.cluster, context.patience()));
  Table table({"ENTITY", "QUOTA", ">LIMIT"});
  for (const client::QuotaEntry& entry : entries) {
    if (args.json) {
      codec::JsonWriter json;
      json.begin_object();
      for (const auto& [type, name] : entry.entity) json.field(type, name);
      for (const auto& [quota, value] : entry.quotas) json.field(quota, value);
      command::print_json_line(json.end_object());
      continue;
    }
    for (const auto& [quota, value] : entry.quotas) table.add({quota_entity_text(entry.entity), quota, amount_of(quota, value)});
  }
  if (!args.json) table.print();
  co_return Result<void>();
}

}  // namespace

extern constinit const Command kQuotaListCommand{"quota list", kQuotaListPage, &with_cluster<declare_connection, list_quotas>};

}  // namespace weir::cli
