// weir topic: the parent of the topic commands.
#include "weir/cli/any_command.h"

namespace weir::cli {
namespace {

constexpr std::string_view kTopicPage = R"(weir topic: manage the topics of a Weir or Kafka cluster

usage: weir topic COMMAND [options]

  list                        list topics with their partition count and replication factor
  describe NAME...            show each partition's leader, offsets and replicas, and the topic's configuration
  create NAME...              create topics: --partitions N, --replicas N, --config KEY=VALUE
  delete NAME...              delete topics
  alter NAME                  add partitions or change the configuration
  delete-records NAME         delete the records before an offset or time

  {connection options}
  --json                      print one JSON object per line

examples
  weir topic create clicks --partitions 12 --config retention.ms=86400000
  weir topic list --bootstrap-server kafka1:9092
)";

}  // namespace

extern constinit const Command kTopicCommand{"topic", kTopicPage, nullptr};

}  // namespace weir::cli
