// weir topic alter.
#include <fmt/format.h>

#include "weir/cli/cluster_command.h"
#include "weir/codec/json_writer.h"
#include "weir/command/words.h"

namespace weir::cli {

using command::parse_options;

namespace {

constexpr std::string_view kTopicAlterPage = R"(weir topic alter: add partitions to a topic or change its configuration

usage: weir topic alter NAME [options]

  --partitions N              increase the partition count to N; this changes the mapping of keys to partitions
  --config KEY=VALUE          set a topic option; repeatable
  --reset KEY                 reset a topic option to its default; repeatable
  {connection options}
  --json                      print one JSON object

example
  weir topic alter clicks --partitions 24 --reset retention.ms
)";

struct TopicAlterArgs {
  ClusterArgs cluster;
  std::string name;
  std::optional<int32_t> partitions;
  std::vector<std::string> configs;  // key=value
  std::vector<std::string> resets;   // keys
};

Task<Result<void>> alter_topic(ClientContext& context, TopicAlterArgs args) {
  std::vector<client::ConfigChange> changes;
  WEIR_CO_TRY(const auto pairs, parse_options(args.configs, args.resets));
  for (const auto& [name, value] : pairs) {
    changes.push_back({name, value});
  }
  for (const std::string& key : args.resets) changes.push_back({key, std::nullopt});
  if (changes.empty() && !args.partitions) {
    co_return fail(ErrorCode::kInvalidArgument, "nothing to change; specify --partitions N, --config KEY=VALUE or --reset KEY");
  }
  WEIR_CO_CHECK(co_await find_topic(context, args.name));
  if (args.partitions) {
    WEIR_CO_CHECK(co_await with_topic_explained(
        context, args.name, context.admin.create_partitions(args.name, *args.partitions, context.patience())));
  }
  if (!changes.empty()) {
    WEIR_CO_CHECK(co_await with_topic_explained(
        context, args.name,
        context.admin.alter_configs({client::ResourceType::kTopic, args.name}, std::move(changes), context.patience())));
  }
  if (args.cluster.json)
    command::print_json_line(codec::JsonWriter().begin_object().field("altered", args.name).end_object());
  else
    fmt::print("altered topic {}\n", args.name);
  co_return Result<void>();
}

void declare_topic_alter(OptionList& options, TopicAlterArgs& args) {
  options.cluster(args.cluster);
  options.single_argument("name", args.name);
  options.number("--partitions", args.partitions, 1, 1'000'000);
  options.texts("--config", args.configs);
  options.texts("--reset", args.resets);
}

}  // namespace

extern constinit const Command kTopicAlterCommand{"topic alter", kTopicAlterPage,
                                                  &with_cluster<declare_topic_alter, alter_topic>};

}  // namespace weir::cli
