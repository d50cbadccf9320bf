#include "weir/storage/clean/metrics.h"

#include "weir/base/metric_text.h"

namespace weir::storage {
namespace {

int percent(double share) { return static_cast<int>(share * 100); }

// By directory, as Kafka has it.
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
  family("kafka_log_logcleanermanager_uncleanable_partitions_count",
         "Partitions whose compaction failed, until it is tried again.", partitions);
  family("kafka_log_logcleanermanager_uncleanable_bytes", "Bytes that wait for compaction in them.", bytes);
}

}  // namespace

void add_cleaner_metrics(std::string& text, const Cleaner& cleaner, MonoTime now) {
  const CleanerStats& stats = cleaner.stats();
  const int64_t read = std::max<int64_t>(1, stats.last.bytes_read);
  const auto gauge = [&](std::string_view name, std::string_view help, int64_t value) {
    add_metric(text, name, "gauge", help, value);
  };
  gauge("kafka_log_logcleanermanager_max_dirty_percent", "Dirty share of the dirtiest compacted log.",
        percent(stats.max_dirty_ratio));
  gauge("kafka_log_logcleanermanager_time_since_last_run_ms", "Since the cleaner looked for work last.",
        (now - stats.last_scan) / 1ms);
  gauge("kafka_log_logcleaner_max_buffer_utilization_percent", "How full the table of keys was in the last pass.",
        percent(stats.last.key_table_used));
  gauge("kafka_log_logcleaner_cleaner_recopy_percent", "Share of what the last pass read that it wrote again.",
        100 * stats.last.bytes_written / read);
  gauge("kafka_log_logcleaner_max_clean_time_secs", "How long the last pass took.", stats.last_duration / 1s);
  gauge("kafka_log_logcleaner_max_compaction_delay_secs", "How long a log is overdue by max.compaction.lag.ms.",
        stats.overdue_ms / 1000);
  add_failures(text, cleaner);
  const auto counter = [&](std::string_view name, std::string_view help, uint64_t value) {
    add_metric(text, name, "counter", help, value);
  };
  counter("weir_cleaner_passes_total", "Logs compacted.", stats.passes);
  counter("weir_cleaner_failures_total", "Compactions that failed.", stats.failures);
  counter("weir_cleaner_read_bytes_total", "Bytes read by compaction.", stats.bytes_read);
  counter("weir_cleaner_written_bytes_total", "Bytes written by compaction.", stats.bytes_written);
  counter("weir_cleaner_reclaimed_bytes_total", "Bytes of segments that compaction made superfluous.", stats.bytes_reclaimed);
}

}  // namespace weir::storage
