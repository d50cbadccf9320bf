#include "weir/metadata/metrics.h"

#include "weir/base/metric_text.h"

namespace weir::metadata {
namespace {

void add_brokers(std::string& text, const MetadataImage& image) {
  size_t fenced = 0;
  for (const auto& [id, broker] : image.brokers) fenced += broker->fenced ? 1 : 0;
  add_metric(text, "kafka_controller_kafkacontroller_activebrokercount", "gauge", "Registered brokers that are not fenced.",
             image.brokers.size() - fenced);
  add_metric(text, "kafka_controller_kafkacontroller_fencedbrokercount", "gauge", "Registered brokers that are fenced.", fenced);
}

void add_topics(std::string& text, const MetadataImage& image, bool is_current) {
  size_t partitions = 0;
  size_t without_leader = 0;
  size_t not_preferred = 0;
  for (const auto& [name, topic] : image.topics_by_name) {
    for (const auto& [index, partition] : topic->partitions) {
      ++partitions;
      if (partition->leader == kNoBroker) ++without_leader;
      if (partition->replicas.empty() || partition->leader != partition->replicas.front()) ++not_preferred;
    }
  }
  add_metric(text, "kafka_controller_kafkacontroller_globaltopiccount", "gauge", "Topics in the cluster.", image.topics_by_name.size());
  add_metric(text, "kafka_controller_kafkacontroller_globalpartitioncount", "gauge", "Partitions in the cluster.", partitions);
  if (!is_current) return;
  add_metric(text, "kafka_controller_kafkacontroller_offlinepartitionscount", "gauge", "Partitions without a leader.", without_leader);
  add_metric(text, "kafka_controller_kafkacontroller_preferredreplicaimbalancecount", "gauge",
             "Partitions whose leader is not the preferred replica.", not_preferred);
}

}  // namespace

void add_metrics(std::string& text, const MetadataImage& image, BrokerId self, BrokerId controller) {
  add_metric(text, "kafka_controller_kafkacontroller_activecontrollercount", "gauge", "1 on the active controller.",
             controller == self ? 1 : 0);
  add_metric(text, "kafka_server_metadataloader_currentcontrollerid", "gauge", "Node ID of the active controller, or -1 if none is active.",
             controller.value());
  const bool is_current = controller != kNoBroker;
  if (is_current) add_brokers(text, image);
  add_topics(text, image, is_current);
  add_metric(text, "kafka_controller_kafkacontroller_lastappliedrecordoffset", "gauge", "Offset of the last applied metadata record.", image.offset);
}

}  // namespace weir::metadata
