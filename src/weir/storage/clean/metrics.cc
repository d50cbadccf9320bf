#include "weir/storage/clean/metrics.h"

#include "weir/base/metric_text.h"

namespace weir::storage {
namespace {

int percent(double share) { return static_cast<int>(share * 100); }

// Labeled by log directory, as in Kafka.
void add_failures(std::string& text, const Cleaner& cleaner) {
  const std::vector<DirectoryInfo> directories = cleaner.logs().directories();
  std::vector<int64_t> partitions(directories.size());
  std::vector<int64_t> bytes(directories.size());
  for (const auto& [partition, failure] : cleaner.failures()) {
    if (cleaner.logs().find(partition.topic, partition.partition) == nullptr) continue;
    const size_t directory = cleaner.logs().directory_of(partition.topic, partition.partition);
    ++partitions[directory];
    bytes[directory] += cleaner.dirty_bytes(partition);
  }
  const auto family = [&](std::string_view name, std::string_view help, const std::vector<int64_t>& values) {
    MetricRows rows(text, name, "gauge", help);
    for (size_t i = 0; i < values.size(); ++i)
      rows.add(fmt::format("logdirectory=\"{}\"", escaped_label(directories[i].path)), values[i]);
  };
  family("kafka_log_logcleanermanager_uncleanable_partitions_count", "Partitions whose last compaction failed.", partitions);
  family("kafka_log_logcleanermanager_uncleanable_bytes", "Bytes awaiting compaction in uncleanable partitions.", bytes);
}

}  // namespace

void add_cleaner_metrics(std::string& text, const Cleaner& cleaner, MonoTime now) {
  const CleanerStats& stats = cleaner.stats();
  const int64_t read = std::max<int64_t>(1, stats.last.bytes_read);
  const auto gauge = [&](std::string_view name, std::string_view help, int64_t value) {
    add_metric(text, name, "gauge", help, value);
  };
  gauge("kafka_log_logcleanermanager_max_dirty_percent", "Highest dirty ratio of any compacted log, in percent.",
        percent(stats.max_dirty_ratio));
  gauge("kafka_log_logcleanermanager_time_since_last_run_ms", "Time since the cleaner last checked for logs to compact.",
        (now - stats.last_scan) / 1ms);
  gauge("kafka_log_logcleaner_max_buffer_utilization_percent", "Utilization of the key table in the last compaction, in percent.",
        percent(stats.last.key_table_used));
  gauge("kafka_log_logcleaner_cleaner_recopy_percent", "Bytes written by the last compaction, in percent of the bytes read.",
        100 * stats.last.bytes_written / read);
  gauge("kafka_log_logcleaner_max_clean_time_secs", "Duration of the last compaction.", stats.last_duration / 1s);
  gauge("kafka_log_logcleaner_max_compaction_delay_secs", "Longest time by which a log exceeds max.compaction.lag.ms.",
        stats.overdue_ms / 1000);
  gauge("weir_cleaner_partitions_awaiting_replicas",
        "Compacted partitions that retain their tombstones and transaction markers until all replicas are in sync.",
        stats.awaiting_replicas);
  add_failures(text, cleaner);
  const auto counter = [&](std::string_view name, std::string_view help, uint64_t value) {
    add_metric(text, name, "counter", help, value);
  };
  counter("weir_cleaner_passes_total", "Completed compactions.", stats.passes);
  counter("weir_cleaner_failures_total", "Failed compactions.", stats.failures);
  counter("weir_cleaner_read_bytes_total", "Bytes read by compaction.", stats.bytes_read);
  counter("weir_cleaner_written_bytes_total", "Bytes written by compaction.", stats.bytes_written);
  counter("weir_cleaner_reclaimed_bytes_total", "Bytes reclaimed by compaction.", stats.bytes_reclaimed);
}

}  // namespace weir::storage
