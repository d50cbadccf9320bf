// The tiered storage of one replica: schedules its Synchronizer, and serves reads from the latest manifest.
//
// Owner: the partition, run() and the lookups in progress.
//
// Shard: the broker shard.
//
// Invariants: a leader whose log may be behind the tiered records accepts no request until it has read the manifest. All other
// local traffic is independent of the object store.
#pragma once

#include "weir/tier/log_trend.h"
#include "weir/tier/remote_reader.h"
#include "weir/tier/synchronizer.h"

namespace weir::tier {

class TieredPartition final : public replication::RemoteLog,
                              public DownloadObserver,
                              private SyncObserver,
                              private runtime::Timer {
 public:
  TieredPartition(replication::Partition& partition, Bucket& bucket, BucketCheck& check, DownloadCache& cache,
                  codec::Codecs& codecs, const std::string& directory);

  // Runs until close(), or until tiered storage is disabled and empty.
  static Task<void> run(std::shared_ptr<TieredPartition> self);
  void update(const TierConfig& config, const metadata::Partition& state);
  void wake() { has_work_.set(); }

  Result<std::optional<replication::RemoteRead>> read(Offset from, Offset below, size_t bytes_max,
                                                      bool at_least_one_batch) override;
  Task<Result<std::optional<storage::TimestampOffset>>> find_timestamp(TimestampMs target, Offset from, Offset below,
                                                                       Deadline deadline) override;
  Task<Result<replication::RemoteExtent>> extent(Deadline deadline) override;
  replication::RemoteStatus status() const override;
  Task<Result<int>> apply_retention(storage::RetentionHold* hold) override;
  void on_offset_moved() override;
  void on_caught_up() override;
  void close() override;

 private:
  // Why the leader accepts no requests.
  enum class Recovery : uint8_t {
    kNone,
    kAttempt,  // after an unclean election or from a snapshot, until the first attempt has ended or timed out
    kRequired,
  };

  void on_fire() override;
  void on_downloaded() override;
  void on_manifest(std::shared_ptr<const Manifest> manifest) override;
  void on_recovery(bool is_recovering) override;
  void set_recovery(Recovery recovery);
  ReplicaRole current_role() const { return {*partition_, role_stop_.token()}; }
  Task<Result<void>> prepare_log(ReplicaRole role);
  Task<Result<Synchronizer::Next>> step(ReplicaRole role);
  void report(const Result<Synchronizer::Next>& outcome);
  Result<bool> has_manifest();
  std::unexpected<Error> fail_read(const Error& cause, Offset offset);

  replication::Partition* partition_;  // null after close()
  Bucket& bucket_;
  codec::Codecs& codecs_;
  TierConfig config_;
  Synchronizer synchronizer_;
  RemoteReader reader_;
  LogTrend trend_;

  LeaderEpoch epoch_ = kNoLeaderEpoch;
  runtime::StopSource role_stop_;
  Recovery recovery_ = Recovery::kNone;
  bool is_caught_up_ = false;
  Synchronizer::FollowerNeeds needs_;
  std::shared_ptr<const Manifest> manifest_;  // null until it has been read in this role
  runtime::Event has_work_;
  runtime::WaitQueue lookups_;

  std::optional<MonoTime> working_since_;
  std::optional<Error> error_;
  struct ReadError {
    std::string text;
    Offset offset;
    MonoTime at;
  };
  std::optional<ReadError> read_error_;
};

}  // namespace weir::tier
