// Follows and writes the compacted topic in which the members publish their reports.
//
// Owner: Failover, on the engine's shard.
//
// Format: docs/formats/sql-status.md.
//
// Invariants: each member has its own key for each workload, so a stale owner cannot overwrite the report of the current one.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/base/callback.h"
#include "weir/client/cluster.h"
#include "weir/engine/job/job_report.h"

namespace weir::client {
class Consumer;
}

namespace weir::engine {

class StatusTopic {
 public:
  using ReportPtr = std::shared_ptr<const JobReport>;
  struct Workload {
    std::map<std::string, ReportPtr, std::less<>> reports;  // by member
    ReportPtr last_running;                                 // the newest with `is_running`, even if it was replaced since
    int64_t request = -1;                                   // the offset of the last request for a report
    std::string flushed_sink = {};                          // that this request names
  };
  using Workloads = std::map<std::string, Workload, std::less<>>;
  struct Record {
    std::string workload;
    std::string member;          // empty for a request
    std::optional<Bytes> value;  // nullopt deletes the key
  };

  // `on_change` is called after records were read.
  StatusTopic(client::Cluster& cluster, std::string name, Callback<> on_change)
      : cluster_(cluster), name_(std::move(name)), on_change_(on_change) {}

  // Creates the topic whenever it is missing, and follows it until `stop`.
  runtime::Task<void> run(runtime::StopToken stop);
  // Returns the offset of the last record. After an error, any of them may have been stored.
  runtime::Task<Result<Offset>> write(std::vector<Record> records, runtime::StopToken stop);

  // Null until the topic has been read to its end once. A co_await invalidates the pointers.
  const Workload* find(std::string_view workload) const;
  // What `member` has published; null if nothing.
  const JobReport* report(std::string_view workload, std::string_view member) const;
  const Workloads& workloads() const { return workloads_; }
  // Whether workloads() reflects the topic, including every successful write().
  bool is_current() const { return is_loaded_ && next_ > written_; }
  // Whether the leader of the topic has not responded for several seconds.
  bool is_unavailable() const;

 private:
  MonoTime now() const { return cluster_.environment().executor.now(); }
  runtime::Task<Result<Uuid>> find_or_create(client::Patience patience);
  runtime::Task<Result<void>> follow(runtime::StopToken stop);
  runtime::Task<Result<void>> consume(client::Consumer* consumer, Offset end, runtime::StopToken stop);
  void apply(Offset offset, std::string_view key, std::optional<ByteView> value);

  client::Cluster& cluster_;
  const std::string name_;
  Callback<> on_change_;
  Workloads workloads_;
  std::optional<Uuid> id_;  // of the topic that `workloads_` was read from
  Offset next_{0};
  Offset written_ = kNoOffset;
  bool is_loaded_ = false;
  std::optional<MonoTime> heard_at_;  // nullopt before run()
};

}  // namespace weir::engine
