// All partitions this broker holds, kept as the metadata image says: created, configured, led or followed, deleted.
//
// Owner    node. Subscribes to MetadataService after LogManager::load().
// Shard    the broker shard.
// Holds    - every partition of the image whose replicas include this broker has a Partition here; or its log could not be
//            made or read, which was logged: clients get KAFKA_STORAGE_ERROR, and try_failed_again() tries again
//          - find() by name and by topic id agree
//          - after retire_all() no partition leads any more, whatever images still come
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "weir/metadata/service.h"
#include "weir/replication/replication_quota.h"
#include "weir/replication/log_moves.h"
#include "weir/replication/partition.h"
#include "weir/replication/replication.h"
#include "weir/runtime/semaphore.h"
#include "weir/storage/log_manager.h"

namespace weir::replication {

class RetentionHolds;

// Applies retention to one partition, and logs a failure. `hold` may be null.
runtime::Task<void> apply_retention_to(runtime::Environment* environment, Partition* partition, storage::RetentionHold* hold);

class PartitionManager final : public metadata::MetadataSubscriber {
 public:
  // `identity` is for brokers that ask who comes.
  PartitionManager(runtime::Environment& environment, storage::LogManager& logs, metadata::StaticConfig static_config, BrokerId self,
                   std::shared_ptr<const auth::Identity> identity = nullptr);
  ~PartitionManager() override;

  // Empty when this broker does not hold it.
  PartitionRef find(std::string_view topic, PartitionIndex index) const;
  PartitionRef find(Uuid topic_id, PartitionIndex index) const;
  // Calls `visit(Partition&)` for each, by topic name and index.
  template <typename Visit>
  void for_each(Visit visit) const {
    for (const auto& [name, topic] : topics_) {
      for (const auto& partition : topic->partitions) {
        if (partition != nullptr) visit(*partition);
      }
    }
  }
  size_t size() const;
  size_t leaders() const;
  // Of all partitions since the broker started, those that were deleted included: it never goes down.
  PartitionTraffic traffic() const;
  const storage::LogManager& logs() const { return logs_; }

  // Why find() does not find it: kNotLeaderOrFollower while its log is being recovered, kKafkaStorageError where it could not
  // be made or read, both so that clients ask again; else kUnknownTopicOrPartition.
  ErrorCode absence(std::string_view topic, PartitionIndex index) const;
  ErrorCode absence(Uuid topic_id, PartitionIndex index) const;
  // Whether records that `image`'s partitions here had acknowledged may be gone: after an unclean stop, or where a log is missing
  // or ends too early. To be asked after LogManager::load().
  bool may_lack_records(const metadata::MetadataImage& image) const;

  // A log that LogManager::load() had left is there now: its partition is served, or set aside when it is not ours any more.
  runtime::Task<void> on_recovered(storage::TopicPartition partition);

  // What retention no longer protects goes, partition by partition, until `stop`. Partitions with a hold are left to holds().
  runtime::Task<void> apply_retention(runtime::StopToken stop);
  RetentionHolds& holds() const { return *holds_; }

  // Tries again to make the logs that could not be made: a disk that was full may have space now.
  runtime::Task<void> try_failed_again();

  runtime::Task<void> on_metadata(const metadata::MetadataDelta& delta, metadata::ImageRef image) override;

  // Partitions with several replicas are copied from and to other brokers from here on, and their in-sync sets changed through
  // `controller`, which outlives stop_replication(). `epoch` is that of this broker's registration: again with each new one.
  void start_replication(metadata::ControllerLink& controller, BrokerEpoch epoch);
  // Resolves when nothing of it is under way any more, nor a move between log directories. For good.
  runtime::Task<void> stop_replication();
  // Instead of it, when the controller goes without a stop: a crash in the simulator.
  void abandon_replication() { replication_.abandon(); }
  // Call before the first image, and with null before `remote_logs` is destroyed.
  void set_remote_logs(RemoteLogs* remote_logs) { remote_logs_ = remote_logs; }
  LogMoves& moves() { return moves_; }
  // What this broker sends to followers, and what it fetches of leaders, where an operator throttles it.
  ReplicationQuota& sent() { return sent_; }
  ReplicationQuota& fetched() { return fetched_; }
  std::pair<double, double> throttled_bytes_per_second() const;  // bytes: sent, fetched
  // As the last image has it; nullptr: it does not.
  const metadata::Partition* described(const PartitionId& id) const;
  // Of this broker as it is configured now; nullopt where nobody has set it.
  std::optional<int64_t> number_set(std::string_view option) const;

  // The node stops: ends every waiter, before the logs are closed. Topics that are deleted from here on still go from the disk.
  void retire_all(ErrorCode reason);

 private:
  struct Topic {
    std::string name;
    Uuid id;
    std::vector<std::unique_ptr<Partition>> partitions;  // by index; null: not here
  };

  runtime::Task<void> remove_topic(std::string name, Uuid id);
  runtime::Task<void> remove_partition(std::unique_ptr<Partition> partition);
  struct NewPartition {
    Topic* topic;
    PartitionIndex index;
    PartitionConfig config;
    storage::LogManager::Existence existence;
  };
  void update_quotas(const metadata::MetadataImage& image);
  static std::set<std::string> touched_topics(const metadata::MetadataDelta& delta, const metadata::MetadataImage& image);
  bool is_assigned(const metadata::Partition* partition) const;
  PartitionConfig config_of(const metadata::MetadataImage& image, const metadata::Topic& topic) const;
  runtime::Task<void> update_topic(const metadata::MetadataDelta* delta, metadata::ImageRef image, metadata::TopicRef described,
                                   std::vector<NewPartition>* missing);
  runtime::Task<void> create_partitions(std::vector<NewPartition> missing, metadata::ImageRef image);
  void note_failed(const NewPartition& row, const Error& error);
  runtime::Task<void> take_up_recovered(storage::TopicPartition found);
  runtime::Task<void> follow(const metadata::MetadataDelta& delta, metadata::ImageRef image);
  runtime::Task<void> set_aside(storage::TopicPartition found);
  runtime::Task<void> set_aside_strays(metadata::ImageRef image);

  runtime::Environment& environment_;
  storage::LogManager& logs_;
  metadata::StaticConfig static_config_;
  BrokerId self_;
  metadata::ImageRef image_;             // the last one followed; null before the first
  runtime::Semaphore changing_{1};       // what changes topics_, one at a time
  std::optional<ErrorCode> retired_;     // why, after retire_all()
  std::map<storage::TopicPartition, std::string> failed_;  // assigned to this broker and without a log: the sentence logged last
  std::map<std::string, std::unique_ptr<Topic>, std::less<>> topics_;
  std::unordered_map<Uuid, Topic*> by_id_;
  PartitionTraffic traffic_of_deleted_;
  ReplicationQuota sent_;
  ReplicationQuota fetched_;
  RemoteLogs* remote_logs_ = nullptr;
  Replication replication_;
  LogMoves moves_;
  std::unique_ptr<RetentionHolds> holds_;
};

}  // namespace weir::replication
