// weir topic create.
#include <fmt/format.h>

#include "weir/cli/cluster_command.h"
#include "weir/codec/json_writer.h"
#include "weir/command/words.h"

namespace weir::cli {

using command::parse_options;

namespace {

constexpr std::string_view kTopicCreatePage = R"(weir topic create: create topics

usage: weir topic create NAME... [options]

  --partitions N              number of partitions (default: the broker's num.partitions)
  --replicas N                replication factor (default: the broker's default.replication.factor)
  --config KEY=VALUE          set a topic option; repeatable
  --dry-run                   validate the request without creating the topics
  {connection options}
  --json                      print one JSON object per topic

examples
  weir topic create clicks
  weir topic create clicks --partitions 12 --config retention.ms=86400000 --config compression.type=zstd
)";

struct TopicCreateArgs {
  ClusterArgs cluster;
  std::vector<std::string> names;
  std::optional<int32_t> partitions;
  std::optional<int16_t> replicas;
  std::vector<std::string> configs;  // key=value
  bool dry_run = false;
};

Task<Result<client::CreatedTopic>> create_one(ClientContext& context, const client::NewTopic& topic, bool dry_run) {
  return with_topic_explained(context, topic.name, context.admin.create_topic(topic, dry_run, context.patience()));
}

Task<Result<void>> create_topics(ClientContext& context, TopicCreateArgs args) {
  client::NewTopic topic{.partitions = args.partitions.value_or(-1), .replication_factor = args.replicas.value_or(-1)};
  WEIR_CO_TRY(topic.configs, parse_options(args.configs));
  // Validate all topics first, so that an error creates nothing.
  for (const std::string& name : args.names) {
    topic.name = name;
    if (args.names.size() > 1) WEIR_CO_CHECK(co_await create_one(context, topic, true));
  }
  for (const std::string& name : args.names) {
    topic.name = name;
    WEIR_CO_TRY(const client::CreatedTopic made, co_await create_one(context, topic, args.dry_run));
    if (args.cluster.json) {
      codec::JsonWriter json;
      json.begin_object().field("topic", name).field("id", made.id.text()).field("partitions", made.partitions);
      command::print_json_line(json.field("replicas", made.replication_factor).end_object());
    } else {
      fmt::print("{} topic {}", args.dry_run ? "would create" : "created", name);
      if (made.partitions >= 0)
        fmt::print(": {} partition{}, {} replica{}", made.partitions, made.partitions == 1 ? "" : "s", made.replication_factor,
                   made.replication_factor == 1 ? "" : "s");
      fmt::print("\n");
    }
  }
  co_return Result<void>();
}

void declare_topic_create(OptionList& options, TopicCreateArgs& args) {
  options.cluster(args.cluster);
  options.texts("names", args.names).required();
  options.number("--partitions", args.partitions, 1, 1'000'000);
  options.texts("--config", args.configs);
  options.number("--replicas", args.replicas, 1, 32'767);
  options.flag("--dry-run", args.dry_run);
}

}  // namespace

extern constinit const Command kTopicCreateCommand{"topic create", kTopicCreatePage,
                                                   &with_cluster<declare_topic_create, create_topics>};

}  // namespace weir::cli
