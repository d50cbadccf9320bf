#include "weir/replication/metrics.h"

#include <map>

#include "weir/base/metric_text.h"
#include "weir/replication/retention_holds.h"

namespace weir::replication {
namespace {

// Of the broker, as Kafka has it, without a label; then by topic. Topic names are [a-zA-Z0-9._-]: no escapes needed in labels.
void add_traffic(std::string& text, const PartitionManager& partitions) {
  std::map<std::string, PartitionTraffic> topics;
  partitions.for_each([&](const Partition& partition) { topics[partition.name().topic] += partition.traffic(); });
  const PartitionTraffic broker = partitions.traffic();
  const auto family = [&](std::string_view name, std::string_view help, uint64_t PartitionTraffic::* field) {
    MetricRows rows(text, name, "counter", help);
    rows.add(broker.*field);
    for (const auto& [topic, traffic] : topics) rows.add(fmt::format("topic=\"{}\"", topic), traffic.*field);
  };
  family("kafka_server_brokertopicmetrics_messagesin_total", "Records received from producers.", &PartitionTraffic::records_in);
  family("kafka_server_brokertopicmetrics_bytesin_total", "Bytes received from producers.", &PartitionTraffic::bytes_in);
  family("kafka_server_brokertopicmetrics_bytesout_total", "Bytes sent to consumers.", &PartitionTraffic::bytes_out);
}

void add_logs(std::string& text, const PartitionManager& partitions) {
  const auto family = [&](std::string_view name, std::string_view help, auto value) {
    MetricRows rows(text, name, "gauge", help);
    partitions.for_each([&](const Partition& partition) {
      rows.add(fmt::format("topic=\"{}\",partition=\"{}\"", partition.name().topic, partition.name().partition), value(partition));
    });
  };
  family("kafka_log_log_size", "Size of the partition's log in bytes.", [](const Partition& p) { return p.log().size_bytes(); });
  family("kafka_log_log_logstartoffset", "Log start offset of the partition.", [](const Partition& p) { return p.log_start_offset(); });
  family("kafka_log_log_logendoffset", "Log end offset of the partition.", [](const Partition& p) { return p.log_end_offset(); });
}

}  // namespace

void add_metrics(std::string& text, const PartitionManager& partitions) {
  size_t offline = 0;
  size_t under_replicated = 0;
  size_t under_min_isr = 0;
  partitions.for_each([&](const Partition& partition) {
    offline += partition.log().failure().has_value() ? 1 : 0;
    under_replicated += partition.is_under_replicated() ? 1 : 0;
    under_min_isr += partition.is_under_min_isr() ? 1 : 0;
  });
  add_metric(text, "kafka_server_replicamanager_partitioncount", "gauge", "Partitions on this broker.", partitions.size());
  add_metric(text, "kafka_server_replicamanager_leadercount", "gauge", "Partitions this broker leads.", partitions.leaders());
  add_metric(text, "kafka_server_replicamanager_underreplicatedpartitions", "gauge", "Partitions with out-of-sync replicas.",
             under_replicated);
  add_metric(text, "kafka_server_replicamanager_underminisrpartitioncount", "gauge", "Partitions with fewer in-sync replicas than min.insync.replicas.",
             under_min_isr);
  add_metric(text, "kafka_server_replicamanager_offlinereplicacount", "gauge", "Partitions whose log failed.", offline);
  const auto [sent, fetched] = partitions.throttled_bytes_per_second();
  add_metric(text, "kafka_server_leaderreplication_byte_rate", "gauge", "Bytes per second sent to throttled replicas.", sent);
  add_metric(text, "kafka_server_followerreplication_byte_rate", "gauge", "Bytes per second fetched for throttled replicas.", fetched);
  add_traffic(text, partitions);
  add_logs(text, partitions);
  partitions.holds().add_metrics(text);
}

}  // namespace weir::replication
