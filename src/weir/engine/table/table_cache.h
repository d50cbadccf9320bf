// The cache of one keyed table or source. It requests the topic's offsets for its readers, and replaces its job whenever a replay
// could give other rows: after records were deleted, partitions were added or the topic was recreated.
//
// Owner: shared by TableCaches, its task and the reads that wait. On the engine's shard.
//
// Invariants:
// - A ticket is confirmed only by a request that was sent after the ticket was issued.
// - One request is in progress at a time, so tickets are confirmed in order.
// - A closed cache has no job.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/engine/table/cache_job.h"

namespace weir::engine {

class TableCache : public std::enable_shared_from_this<TableCache> {
 public:
  // A write notices deleted records and added partitions after this time at the latest.
  static constexpr Duration kRecentStateAgeMax = 100ms;

  TableCache(EngineContext& context, runtime::TaskGroup& tasks, rpc::Lane lane, streams::SourceDefinition source)
      : context_(context), tasks_(tasks), lane_(lane), source_(std::move(source)) {}

  const streams::SourceDefinition& source() const { return source_; }
  MonoTime used_at() const { return used_at_; }
  bool has_failed() const { return retry_delay_ != Duration::zero(); }
  void set_indexes(std::vector<std::vector<size_t>> indexes);
  // Waiting calls share one request.
  Task<Result<StableRange>> stable_range(uint64_t ticket, runtime::StopToken stop);
  // Returns the job once it has every record from before `ticket`, or null if the topic must be replayed.
  Task<std::shared_ptr<CacheJob>> current_job(uint64_t ticket, runtime::StopToken stop);
  // The state of the job, if current_job() has returned it within kRecentStateAgeMax. It may lack the latest records.
  std::optional<TableState> recent_state();
  // As current_job(). The rows of the result are null if the topic must be replayed.
  Task<Result<TableState>> current_state(uint64_t ticket, runtime::StopToken stop);
  // Null unless a job is running.
  streams::View* use_view();
  // Frees a job that has stopped or is outdated, or whose memory is needed.
  void maintain();
  void close();

 private:
  static Task<void> request_ranges(std::shared_ptr<TableCache> self);
  void drop_job();

  EngineContext& context_;
  runtime::TaskGroup& tasks_;
  const rpc::Lane lane_;
  const streams::SourceDefinition source_;
  std::vector<std::vector<size_t>> indexes_;
  MonoTime used_at_ = context_.env.executor.now();
  MonoTime replays_until_;
  Duration retry_delay_{};  // zero unless the last job has failed
  uint64_t wanted_ticket_ = 0;
  uint64_t confirmed_ticket_ = 0;
  StableRange range_;
  StableRange read_range_;  // the last one that the job has read
  MonoTime recent_until_;
  Result<void> last_request_;
  runtime::WaitQueue confirmations_;
  std::shared_ptr<CacheJob> job_;
  bool is_closed_ = false;
};

}  // namespace weir::engine
