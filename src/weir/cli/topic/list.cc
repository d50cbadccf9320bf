// weir topic list.
#include <algorithm>

#include <fmt/format.h>

#include "weir/cli/cluster_command.h"
#include "weir/codec/json_writer.h"

namespace weir::cli {
namespace {

constexpr std::string_view kTopicListPage = R"(weir topic list: list the topics of a cluster

usage: weir topic list [options]

  --all, -a                   include internal topics
  {connection options}
  --json                      print one JSON object per line

examples
  weir topic list
  weir topic list --all --json
)";

struct TopicListArgs {
  ClusterArgs cluster;
  bool all = false;  // include internal topics
};

size_t replicas_of(const client::Topic& topic) {
  size_t most = 0;
  for (const client::Partition& partition : topic.partitions) most = std::max(most, partition.replicas.size());
  return most;
}

Task<Result<void>> list_topics(ClientContext& context, TopicListArgs args) {
  WEIR_CO_TRY(const std::vector<client::TopicPtr> topics, co_await context.cluster.all_topics(context.patience()));
  Table table({"TOPIC", ">PARTITIONS", ">REPLICAS", "STATE"});
  for (const client::TopicPtr& topic : topics) {
    if (topic->is_internal && !args.all) continue;
    const auto offline =
        std::ranges::count_if(topic->partitions, [](const client::Partition& one) { return one.leader == kNoBroker; });
    const auto under_replicated = std::ranges::count_if(
        topic->partitions, [](const client::Partition& one) { return one.isr.size() < one.replicas.size(); });
    if (args.cluster.json) {
      codec::JsonWriter json;
      json.begin_object().field("topic", topic->name).field("id", topic->id.text()).field("partitions", topic->partitions.size());
      json.field("replicas", replicas_of(*topic)).field("internal", topic->is_internal).field("offline", offline);
      command::print_json_line(json.field("under_replicated", under_replicated).end_object());
      continue;
    }
    const std::string state = offline > 0            ? fmt::format("{} without leader", offline)
                              : under_replicated > 0 ? fmt::format("{} under-replicated", under_replicated)
                                                     : "ok";
    table.add({topic->name, fmt::to_string(topic->partitions.size()), fmt::to_string(replicas_of(*topic)), state});
  }
  if (!args.cluster.json) table.print();
  co_return Result<void>();
}

void declare_topic_list(OptionList& options, TopicListArgs& args) {
  options.cluster(args.cluster);
  options.flag("--all,-a", args.all);
}

}  // namespace

extern constinit const Command kTopicListCommand{"topic list", kTopicListPage, &with_cluster<declare_topic_list, list_topics>};

}  // namespace weir::cli
