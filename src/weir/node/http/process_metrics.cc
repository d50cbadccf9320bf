#include "weir/node/http/process_metrics.h"

#include "weir/base/metric_text.h"

namespace weir::node {

void add_process_metrics(std::string& text, const ProcessStats& stats) {
  add_metric(text, "process_cpu_seconds_total", "counter", "CPU time of this process, user and system.", stats.cpu_seconds);
  add_metric(text, "process_resident_memory_bytes", "gauge", "Resident memory.", stats.resident_bytes);
  add_metric(text, "process_virtual_memory_bytes", "gauge", "Virtual memory.", stats.virtual_bytes);
  add_metric(text, "process_open_fds", "gauge", "Number of open file descriptors.", stats.open_descriptors);
  add_metric(text, "process_max_fds", "gauge", "Maximum number of open file descriptors.", stats.descriptors_max);
  add_metric(text, "process_start_time_seconds", "gauge", "Start time of the process in seconds since the Unix epoch.",
             stats.start_unix_seconds);
  add_metric(text, "weir_loop_turns_total", "counter", "Event loop iterations.", stats.loop_turns);
  add_metric(text, "weir_loop_stalls_total", "counter", "Event loop iterations that took longer than 10 ms.", stats.loop_stalls);
  add_metric(text, "weir_loop_longest_turn_seconds", "gauge", "Duration of the longest event loop iteration.",
             stats.longest_turn_seconds);
}

void add_shard_metrics(std::string& text, const runtime::ShardPool& shards) {
  MetricRows rows(text, "weir_shard_cpu_seconds_total", "counter", "CPU time of each shard's thread, user and system.");
  for (size_t i = 0; i < shards.size(); ++i) {
    rows.add(fmt::format("shard=\"{}\"", i), static_cast<double>(shards.cpu_time(i).count()) * 1e-9);
  }
}

}  // namespace weir::node
