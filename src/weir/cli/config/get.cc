// weir config get.
#include <algorithm>

#include <fmt/format.h>

#include "weir/cli/cluster_command.h"
#include "weir/cli/config/target.h"
#include "weir/command/json_text.h"
#include "weir/command/words.h"

namespace weir::cli {

using command::nearest_hint;

namespace {

constexpr std::string_view kConfigGetPage = R"(weir config get: show configuration options

usage: weir config get topic|broker|group|client-metrics NAME [OPTION...] [options]

  NAME                        resource name, or the broker ID
  OPTION                      show only these options (default: all options with a non-default value)
  --all, -a                   include options with default values
  {connection options}
  --json                      print one JSON object per line

The source "properties file" is the broker's static configuration, which includes environment variables and --override.

examples
  weir config get topic clicks
  weir config get broker 1 log.retention.hours num.partitions
)";

struct ConfigGetArgs {
  ClusterArgs cluster;
  ConfigTarget target;
  std::vector<std::string> names;  // of options
  bool all = false;                // defaults too
};

std::string_view source_text(client::ConfigSource source) {
  switch (source) {
    case client::ConfigSource::kTopic: return "topic";
    case client::ConfigSource::kBroker: return "broker";
    case client::ConfigSource::kAllBrokers: return "all brokers";
    case client::ConfigSource::kPropertiesFile: return "properties file";
    case client::ConfigSource::kDefault: return "default";
    case client::ConfigSource::kUnknown: return "?";
    default: return "set";  // of a group, or of client metrics
  }
}

Task<Result<void>> show_options(ClientContext& context, ConfigGetArgs args) {
  const client::Resource resource = args.target.resource();
  WEIR_CO_TRY(const auto entries,
              co_await with_config_explained(context, args.target, context.admin.describe_configs(resource, context.patience())));
  std::vector<std::string> names;
  for (const client::ConfigEntry& one : entries) names.push_back(one.name);
  for (const std::string& word : args.names) {
    if (std::ranges::find(names, word) != names.end()) continue;
    co_return fail(ErrorCode::kNotFound, fmt::format("{} {} has no option \"{}\"{}", args.target.type, args.target.name, word, nearest_hint(word, names)));
  }
  Table table({"OPTION", "VALUE", "FROM"});
  for (const client::ConfigEntry& one : entries) {
    const bool wanted = args.names.empty() ? args.all || one.source != client::ConfigSource::kDefault : std::ranges::find(args.names, one.name) != args.names.end();
    if (!wanted) continue;
    if (args.cluster.json) {
      fmt::print("{{\"option\":{},\"value\":{},\"from\":{},\"read_only\":{},\"sensitive\":{}}}\n", json_string(one.name),
                 one.value ? json_string(*one.value) : "null", json_string(source_text(one.source)), one.is_read_only, one.is_sensitive);
    } else {
      table.add({one.name, one.is_sensitive ? "(hidden)" : one.value.value_or("-"), std::string(source_text(one.source))});
    }
  }
  if (!args.cluster.json) table.print();
  co_return Result<void>();
}

void declare_config_get(OptionList& options, ConfigGetArgs& args) {
  options.cluster(args.cluster);
  declare_target(options, args.target);
  options.texts("words", args.names);
  options.flag("--all,-a", args.all);
}

}  // namespace

extern constinit const Command kConfigGetCommand{"config get", kConfigGetPage, &with_cluster<declare_config_get, show_options>};

}  // namespace weir::cli
