// weir quota set.
#include <fmt/format.h>

#include "weir/cli/quota/entity.h"
#include "weir/command/amounts.h"
#include "weir/command/command.h"
#include "weir/command/json_text.h"

namespace weir::cli {

using command::ClientContext;
using command::ClusterArgs;
using command::Command;
using command::OptionList;
using command::run_client;
using runtime::Task;

namespace {

constexpr std::string_view kQuotaSetPage = R"(weir quota set: limits what a client, a user or an address may use of each broker

usage: weir quota set --client ID|--user NAME|--ip ADDRESS LIMIT... [options]

whose
  --client ID                 of this client id; with --user: of that user
  --user NAME
  --ip ADDRESS
  --any-client                each client that has no quota of its own; also --any-user, --any-ip

limits
  --produce SIZE              bytes a second: 500k, 20m
  --consume SIZE              bytes a second
  --requests PERCENT          of one thread of the broker
  --changes N                 partitions a second that it makes or deletes
  --connections N             new ones a second, of an address

  -b, --bootstrap-server LIST host:port[,host:port...] (default localhost:9092)
  --json                      one JSON object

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
    co_return fail(ErrorCode::kInvalidArgument, "which limit? --produce, --consume, --requests, --changes or --connections");
  const size_t count = quotas.size();
  WEIR_CO_CHECK(co_await client::alter_quotas(context.cluster, entity, std::move(quotas), context.patience()));
  if (args.cluster.json)
    fmt::print("{{\"changed\":{}}}\n", count);
  else
    fmt::print("set {} of {}\n", command::counted(count, "quota"), quota_entity_text(entity));
  co_return Result<void>();
}

std::function<int()> declare_quota_set(OptionList& options) {
  const auto args = std::make_shared<QuotaSetArgs>();
  options.cluster(args->cluster);
  declare_entity(options, args->entity_args);
  options.bytes("--produce", args->produce, INT64_MAX);
  options.bytes("--consume", args->consume, INT64_MAX);
  options.number("--requests", args->requests);
  options.number("--changes", args->changes);
  options.number("--connections", args->connections);
  return [args] { return run_client(*args, args->cluster, &set_quotas); };
}

}  // namespace

extern constinit const Command kQuotaSetCommand{"quota set", kQuotaSetPage, &declare_quota_set};

}  // namespace weir::cli
