// The group coordinator: serves the groups whose partition of __consumer_offsets this broker leads.
//
// This class looks up groups, deletes them, and routes timers and classic protocol requests by group type. It delegates to:
// - GroupStore: the partitions, their groups and their writes
// - ClassicGroups, ConsumerGroups, ShareGroups, StreamsGroups: membership and assignment
// - OffsetManager: committed offsets
//
// Every change is appended to the group's partition, and a response that depends on a record waits until the record is committed.
// A new leader replays the partition and returns COORDINATOR_LOAD_IN_PROGRESS until it is loaded.
//
// Owner: the node. Subscribes to the metadata service after the PartitionManager.
//
// Shard: runs on the broker shard.
//
// Format: docs/formats/consumer-offsets.md
//
// Errors: any request to this class or its parts can fail with kNotCoordinator (another broker is the leader, or this one is
// stopping), kCoordinatorLoadInProgress or kCoordinatorNotAvailable (not committed within offsets.commit.timeout.ms).
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "weir/base/internal_topics.h"
#include "weir/coordinator/classic_groups.h"
#include "weir/coordinator/consumer_groups.h"
#include "weir/coordinator/group_store.h"
#include "weir/coordinator/offset_manager.h"
#include "weir/coordinator/share_groups.h"
#include "weir/coordinator/streams_groups.h"
#include "weir/metadata/service.h"
#include "weir/replication/partition_manager.h"

namespace weir::coordinator {

class GroupCoordinator final : public metadata::MetadataSubscriber, GroupListener {
 public:
  GroupCoordinator(runtime::Environment& environment, metadata::MetadataService& metadata,
                   replication::PartitionManager& partitions, codec::Codecs& codecs, MetricRegistry& metrics, BrokerId self,
                   Options options);
  ~GroupCoordinator() override;

  // Starts the periodic expiration of offsets and groups.
  void start() { offsets_.start(); }
  // Fails all parked and future requests with NOT_COORDINATOR.
  void resign();
  // Waits for all background tasks. Call resign() first.
  Task<void> stop();
  bool is_resigned() const { return resigned_; }

  Task<void> on_metadata(const metadata::MetadataDelta& delta, metadata::ImageRef image) override;

  // The next three functions forward to the CoordinatorRuntime of __consumer_offsets.
  Task<void> ensure_topic() { return store_.coordinator_runtime().ensure_topic(); }
  void delegate_topic_creation(Peers& peers) { store_.coordinator_runtime().delegate_topic_creation(peers); }
  Task<Result<BrokerId>> coordinator_of(std::string group) {
    return store_.coordinator_runtime().coordinator_of(std::move(group));
  }

  // Handlers for the classic protocol. They serve classic groups and classic members of consumer groups.
  Task<group::JoinReply> join(std::string group, group::Join event, runtime::StopToken stop);
  Task<group::SyncReply> sync(std::string group, group::Sync event, runtime::StopToken stop);
  ErrorCode heartbeat(std::string_view group, const group::Identity& identity, int32_t generation);
  // Returns one error code per member, or an error for the whole request.
  Result<std::vector<ErrorCode>> leave(std::string_view group, const std::vector<group::Identity>& members);

  // Looks up a group. Returns null if it does not exist or is being deleted. The result must not be kept across an await.
  Result<const GroupEntry*> find(std::string_view group) const;
  // Calls `visit(const GroupEntry&)` for each group. Returns false if some partitions are still loading.
  template <typename Visit>
  bool for_each(Visit visit) const {
    return store_.for_each_group(std::move(visit));
  }
  template <typename Visit>
  void for_each_loaded_partition(Visit visit) const {
    store_.for_each_loaded_partition(std::move(visit));
  }
  // Waits until the current state of a modern group is committed.
  Task<Result<void>> wait_committed(std::string group) const { return store_.wait_committed(std::move(group)); }
  // Deletes a group and its offsets. Errors: kGroupIdNotFound, kNonEmptyGroup.
  Task<Result<void>> delete_group(std::string group);

  ConsumerGroups& consumer_groups() { return consumer_; }
  ShareGroups& share_groups() { return share_; }
  const ShareGroups& share_groups() const { return share_; }
  StreamsGroups& streams_groups() { return streams_; }
  OffsetManager& offsets() { return offsets_; }
  const consumer::GroupContext& group_context() const { return context_; }
  const Options& options() const { return options_; }

 private:
  std::unique_ptr<modern::ModernGroup> create_group(modern::Kind kind, const std::string& group) override;
  void on_timer(GroupEntry& entry) override;
  void on_group_write(GroupEntry& entry, uint64_t id, ErrorCode error) override { classic_.on_group_write(entry, id, error); }
  void on_topic_deleted(GroupPartition& partition, const DeletedTopic& topic) override {
    offsets_.on_topic_deleted(partition, topic);
  }
  void on_unload(GroupEntry& entry) override { classic_.mark_dead(entry, ErrorCode::kNotCoordinator); }

  Result<GroupEntry*> find_or_create_for_join(const std::string& group, const group::Join& event);
  void add_gauges(MetricRegistry& registry);

  Metrics metrics_;
  Options options_;
  consumer::GroupContext context_;
  GroupServices services_;
  bool resigned_ = false;
  GroupStore store_;
  ClassicGroups classic_;
  ConsumerGroups consumer_;
  ShareGroups share_;
  StreamsGroups streams_;
  OffsetManager offsets_;
};

}  // namespace weir::coordinator
