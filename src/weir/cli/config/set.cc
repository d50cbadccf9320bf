// weir config set.
#include <fmt/format.h>

#include "weir/base/amounts.h"
#include "weir/cli/cluster_command.h"
#include "weir/cli/config/target.h"
#include "weir/codec/json_writer.h"
#include "weir/command/words.h"

namespace weir::cli {

using command::parse_options;

namespace {

constexpr std::string_view kConfigSetPage = R"(weir config set: change configuration options

usage: weir config set topic|broker|group|client-metrics NAME KEY=VALUE... [options]

  --reset KEY                 reset an option to its default; repeatable
  {connection options}
  --json                      print one JSON object

examples
  weir config set topic clicks retention.ms=3600000
  weir config set client-metrics all metrics=* interval.ms=10000      expose client metrics at /metrics
)";

struct ConfigSetArgs {
  ClusterArgs cluster;
  ConfigTarget target;
  std::vector<std::string> pairs;   // key=value
  std::vector<std::string> resets;  // keys
};

Task<Result<void>> set_options(ClientContext& context, ConfigSetArgs args) {
  std::vector<client::ConfigChange> changes;
  WEIR_CO_TRY(const auto pairs, parse_options(args.pairs, args.resets));
  for (const auto& [name, value] : pairs) {
    changes.push_back({name, value});
  }
  for (const std::string& key : args.resets) changes.push_back({key, std::nullopt});
  if (changes.empty()) co_return fail(ErrorCode::kInvalidArgument, "nothing to change; specify KEY=VALUE or --reset KEY");
  const size_t count = changes.size();
  WEIR_CO_CHECK(co_await with_config_explained(
      context, args.target, context.admin.alter_configs(args.target.resource(), std::move(changes), context.patience())));
  if (args.cluster.json)
    command::print_json_line(codec::JsonWriter().begin_object().field("changed", count).end_object());
  else
    fmt::print("changed {} of {} {}\n", counted(count, "option"), args.target.type, args.target.name);
  co_return Result<void>();
}

void declare_config_set(OptionList& options, ConfigSetArgs& args) {
  options.cluster(args.cluster);
  declare_target(options, args.target);
  options.texts("words", args.pairs);
  options.texts("--reset", args.resets);
}

}  // namespace

extern constinit const Command kConfigSetCommand{"config set", kConfigSetPage, &with_cluster<declare_config_set, set_options>};

}  // namespace weir::cli
