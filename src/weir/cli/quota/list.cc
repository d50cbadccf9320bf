// weir quota list.
#include <fmt/format.h>

#include "weir/cli/cluster_command.h"
#include "weir/cli/quota/entity.h"
#include "weir/codec/json_writer.h"
#include "weir/command/amounts.h"
#include "weir/command/output.h"
#include "weir/command/table.h"

namespace weir::cli {

using command::Table;

namespace {

constexpr std::string_view kQuotaListPage = R"(weir quota list: list client quotas

usage: weir quota list [options]

  {connection options}
  --json                      print one JSON object per line

example
  weir quota list
)";

std::string amount_of(std::string_view quota, double value) {
  if (quota.ends_with("byte_rate")) return command::bytes_text(value) + "/s";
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

std::function<int()> declare_quota_list(OptionList& options) {
  const auto args = std::make_shared<ClusterArgs>();
  options.cluster(*args);
  return [args] { return run_client(*args, *args, &list_quotas); };
}

}  // namespace

extern constinit const Command kQuotaListCommand{"quota list", kQuotaListPage, &declare_quota_list};

}  // namespace weir::cli
