// Copies the records of the mirrored partitions that this broker leads.
//
// Owner: the node. Await stop() before the logs are closed.
//
// Shard: the broker shard.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "weir/admin/mirrors.h"
#include "weir/metadata/mirror_partition.h"
#include "weir/mirror/source.h"
#include "weir/replication/partition_manager.h"

namespace weir::mirror {

class MirrorFetcher;

class PartitionStateStore {
 public:
  // Sends the updates to the active controller. The caller learns the outcome from later images.
  virtual Task<Result<void>> save(std::vector<metadata::MirrorPartitionUpdate> updates, rpc::Patience patience) = 0;

 protected:
  ~PartitionStateStore() = default;
};

struct FetchServices {
  runtime::Environment& env;
  replication::PartitionManager& partitions;
  storage::LogManager& logs;
  const metadata::StaticConfig& config;
  codec::Codecs& codecs;
  SourceFactory& sources;
  BrokerId self;
  PartitionStateStore& store;
};

struct LeaderStatus {
  Uuid topic_id;
  LeaderEpoch leader_epoch;
  // In kMirroring, is_ready means that the log is a prefix of the source's, is committed, and has no open transaction.
  admin::MirrorPartitionStatus status;
};

class FetchManager {
 public:
  explicit FetchManager(FetchServices services);
  ~FetchManager();

  // Call with every image, after the PartitionManager has received it.
  void on_metadata(const metadata::ImageRef& image);
  Task<void> stop();

  std::vector<LeaderStatus> status() const;
  void add_metrics(std::string& text) const { add_metrics(fetchers_, text); }
  // For a node without mirrors: the metric families, without samples.
  static void add_empty_metrics(std::string& text) { add_metrics({}, text); }

 private:
  using Fetchers = std::map<Uuid, std::shared_ptr<MirrorFetcher>>;  // by mirror ID
  static void add_metrics(const Fetchers& fetchers, std::string& text);

  FetchServices services_;
  Fetchers fetchers_;
  bool is_stopped_ = false;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::mirror
