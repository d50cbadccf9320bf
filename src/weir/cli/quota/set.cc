// weir quota set.
#include <fmt/format.h>

#include "weir/base/amounts.h"
#include "weir/cli/cluster_command.h"
#include "weir/cli/quota/entity.h"
#include "weir/codec/json_writer.h"

namespace weir::cli {
namespace {

constexpr std::string_view kQuotaSetPage = R"(weir quota set: set per-broker quotas for a client ID, user or IP address

usage: weir quota set --client ID|--user NAME|--ip ADDRESS LIMIT... [options]

entity
  --client ID                 a client ID; with --user, that user's clients with this ID
  --user NAME                 a user
  --ip ADDRESS                an IP address
  --any-client                the default for client IDs without their own quota; also --any-user, --any-ip

limits
  --produce SIZE              bytes produced per second, such as 500k or 20m
  --consume SIZE              bytes fetched per second
  --requests PERCENT          request processing time, as a percentage of one broker thread
  --mutations N               partitions created or deleted per second
  --connections N             new connections per second from an IP address

  {connection options}
  --json                      print one JSON object

examples
  weir quota set --client reports --consume 5m
  weir quota set --any-ip --connections 20
)";

struct QuotaSetArgs {
  ClusterArgs cluster;
  QuotaEntityArgs entity_args;
  uint64_t produce = 0;
  uint64_t consume = 0;
  double requests = 0;
  double changes = 0;
  double connections = 0;
};

Task<Result<void>> set_quotas(ClientContext& context, QuotaSetArgs args) {
  WEIR_CO_TRY(const client::QuotaEntity entity, args.entity_args.entity());
  std::vector<std::pair<std::string, std::optional<double>>> quotas;
  const auto add = [&](const char* name, double value) {
    if (value > 0) quotas.emplace_back(name, value);
  };
  add("producer_byte_rate", static_cast<double>(args.produce));
  add("consumer_byte_rate", static_cast<double>(args.consume));
  add("request_percentage", args.requests);
  add("controller_mutation_rate", args.changes);
  add("connection_creation_rate", args.connections);
  if (quotas.empty())
    co_return fail(ErrorCode::kInvalidArgument,
                   "no limit specified; use --produce, --consume, --requests, --mutations or --connections");
  const size_t count = quotas.size();
  WEIR_CO_CHECK(co_await client::alter_quotas(context.cluster, entity, std::move(quotas), context.patience()));
  if (args.cluster.json)
    command::print_json_line(codec::JsonWriter().begin_object().field("changed", count).end_object());
  else
    fmt::print("set {} for {}\n", counted(count, "quota"), quota_entity_text(entity));
  co_return Result<void>();
}

void declare_quota_set(OptionList& options, QuotaSetArgs& args) {
  options.cluster(args.cluster);
  declare_entity(options, args.entity_args);
  options.bytes("--produce", args.produce, INT64_MAX);
  options.bytes("--consume", args.consume, INT64_MAX);
  options.number("--requests", args.requests);
  options.number("--mutations", args.changes);
  options.number("--connections", args.connections);
}

}  // namespace

extern constinit const Command kQuotaSetCommand{"quota set", kQuotaSetPage, &with_cluster<declare_quota_set, set_quotas>};

}  // namespace weir::cli
