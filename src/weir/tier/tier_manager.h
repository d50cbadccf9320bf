// The tiered storage of a broker: gives each replica of a tiered topic its TieredPartition, and owns what they share.
//
// Owner: node::Broker. The partitions outlive it.
//
// Shard: the broker shard.
#pragma once

#include "weir/replication/partition_manager.h"
#include "weir/tier/bucket_check.h"
#include "weir/tier/download_cache.h"

namespace weir::tier {

struct TierServices {
  runtime::Environment& env;
  metadata::MetadataService& metadata;
  const metadata::StaticConfig& config;
  codec::Codecs& codecs;
  BrokerId self;
  std::string cluster_id;
  runtime::StopToken stop;  // also ends the requests of the store
  std::function<bool()> has_declared_snapshot;
};

class TierManager final : private replication::RemoteLogs {
 public:
  // `store` is null without weir.tier.url.
  TierManager(TierServices services, replication::PartitionManager& partitions, std::unique_ptr<s3::ObjectStore> store);
  ~TierManager();

  // Call before the partitions receive their first image.
  void start();
  // Call before the stop is requested. Nothing is written afterwards.
  Task<void> close();
  // Call after the stop has been requested, and the partitions are retired.
  Task<void> join();
  Bucket& bucket() { return bucket_; }
  const BucketCheck& check() const { return check_; }
  void add_metrics(std::string& text) const;

 private:
  void update(replication::Partition& partition, const metadata::Partition& state, const metadata::MetadataImage& image) override;
  int64_t option(std::string_view name) const;
  static Task<void> check_bucket(TierManager* self);
  static Task<void> maintain(TierManager* self);

  const TierServices services_;
  replication::PartitionManager& partitions_;
  const std::unique_ptr<s3::ObjectStore> store_;
  Bucket bucket_;
  BucketCheck check_;
  DownloadCache cache_;
  runtime::Event is_closing_;
  runtime::Event is_closed_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::tier
