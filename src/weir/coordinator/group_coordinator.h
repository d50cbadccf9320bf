// Coordinates the consumer groups whose partition of __consumer_offsets this broker leads.
//
// A request finds its group, steps the group's machine, and is answered at once or when the machine says so. What changes is
// appended to the partition as a record, and nothing that depends on it is answered before it is committed. After a restart
// the partition is replayed; COORDINATOR_LOAD_IN_PROGRESS meanwhile.
//
// Owner    node; subscribes to the metadata service after the PartitionManager.
// Shard    the broker shard.
// Format   docs/formats/consumer-offsets.md
// Errors   of all requests: kNotCoordinator (another broker leads, or this one is stopping), kCoordinatorLoadInProgress,
//          kCoordinatorNotAvailable (not committed in offsets.commit.timeout.ms).
#pragma once

#include <unordered_map>

#include "weir/base/internal_topics.h"
#include "weir/codec/compression.h"
#include "weir/coordinator/group/consumer/classic.h"
#include "weir/coordinator/group/consumer/consumer_group.h"
#include "weir/coordinator/group/streams/streams_group.h"
#include "weir/coordinator/group_partition.h"
#include "weir/coordinator/runtime/coordinator_runtime.h"
#include "weir/coordinator/metrics.h"
#include "weir/coordinator/offsets_log.h"
#include "weir/coordinator/options.h"
#include "weir/coordinator/share/share_group.h"
#include "weir/metadata/service.h"
#include "weir/replication/partition_manager.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/task_group.h"

namespace weir::coordinator {

using runtime::Task;

namespace share {
class Persister;
}

// What an offset commit says about itself.
struct Commit {
  std::string group;
  group::Identity who;
  int32_t generation = -1;  // or member epoch
  std::vector<OffsetChange> changes;
  std::optional<InTransaction> transaction;  // they count when it is committed
  bool has_member_epoch = false;  // OffsetCommit 9+
  // Where the group refuses single positions and takes the others; null: one refusal refuses all.
  std::map<OffsetPlace, ErrorCode>* rejected = nullptr;
};

class GroupCoordinator final : public metadata::MetadataSubscriber {
 public:
  GroupCoordinator(runtime::Environment& environment, metadata::MetadataService& metadata, replication::PartitionManager& partitions,
                   codec::Codecs& codecs, MetricRegistry& metrics, BrokerId self, Options options);
  ~GroupCoordinator() override;

  // Begins to forget what has expired, every now and then.
  void start();
  // Every parked request ends with NOT_COORDINATOR, and nothing more is taken.
  void resign();
  // Resolves when no task of ours is left; after resign().
  Task<void> stop();

  Task<void> on_metadata(const metadata::MetadataDelta& delta, metadata::ImageRef image) override;

  // Makes __consumer_offsets when it is missing; nobody else may, since an ordinary topic loses records to retention.
  Task<void> ensure_topic() { return runtime_.ensure_topic(); }
  void create_topic_through(Peers& peers) { runtime_.create_topic_through(peers); }
  // The broker that coordinates `group`; makes the topic when it is missing. Errors: kCoordinatorNotAvailable.
  Task<Result<BrokerId>> coordinator_of(std::string group) { return runtime_.coordinator_of(std::move(group)); }

  Task<group::JoinReply> join(std::string group, group::Join event, runtime::StopToken stop);
  Task<group::SyncReply> sync(std::string group, group::Sync event, runtime::StopToken stop);
  ErrorCode heartbeat(std::string_view group, const group::Identity& who, int32_t generation);
  // One code for each; an error when the group cannot be asked.
  Result<std::vector<ErrorCode>> leave(std::string_view group, const std::vector<group::Identity>& members);
  Task<Result<void>> commit(Commit commit);
  // Writes the marker of a transaction that has positions in a partition of __consumer_offsets. When visible() has returned, readers
  // find what it decided. Errors: also those of producers (storage::Log::append).
  Result<std::shared_ptr<WriteOutcome>> end_transaction(PartitionIndex partition, const record::MarkerBatch& marker, int8_t transaction_version);
  Task<Result<void>> visible(std::shared_ptr<WriteOutcome> outcome) { return await(std::move(outcome)); }
  // Errors: kGroupIdNotFound, kNonEmptyGroup.
  Task<Result<void>> delete_group(std::string group);
  // One code for each place. Errors: kGroupIdNotFound, kNonEmptyGroup.
  Task<Result<std::vector<ErrorCode>>> delete_offsets(std::string group, std::vector<OffsetPlace> places);

  // Members of the new consumer protocol (KIP-848). Errors, in the answer: those of consumer::heartbeat(), kGroupIdNotFound.
  Task<consumer::HeartbeatResponse> consumer_heartbeat(std::string group, consumer::Heartbeat event);
  const consumer::GroupContext& group_context() const { return group_context_; }
  std::string new_member_id() const { return environment_.random.uuid().text(); }
  // Errors: kGroupIdNotFound. Not to be kept across an await.
  Result<const consumer::ConsumerGroup*> find_consumer_group(const std::string& group) const;
  // Members of streams groups (KIP-1071). `event` refers to the request, which outlives the call.
  Task<streams::Decision> streams_heartbeat(streams::Heartbeat event);
  // Errors: kGroupIdNotFound. Not to be kept across an await.
  Result<const streams::StreamsGroup*> find_streams_group(const std::string& group) const;
  // Whether a member may ask for the positions of `group` (null: there is none). Who names none may.
  static ErrorCode check_fetch(const GroupEntry* group, const std::optional<std::string>& member_id, int32_t member_epoch);
  // Share groups (KIP-932; share_groups.cc), after use(): `persister` outlives this. Errors, in the answer: those of
  // share::heartbeat(), kGroupIdNotFound.
  void use(share::Persister& persister) { persister_ = &persister; }
  Task<share::HeartbeatResponse> share_heartbeat(std::string group, share::Heartbeat event);
  // Errors: kGroupIdNotFound. Not to be kept across an await.
  Result<const share::ShareGroup*> find_share_group(const std::string& group) const;
  // These partitions have a state that members can read from, and the topics in `gone` have none any more.
  Task<Result<void>> share_initialized(std::string group, modern::Partitions partitions, std::vector<Uuid> gone);
  // Removes what is kept of the group's records in `topic`, or in all, when the group has no members; no share group: nothing to do.
  // Errors: kNonEmptyGroup (somebody is joining), those of Persister.
  Task<Result<void>> forget_share_states(std::string group, std::optional<Uuid> topic);
  // Resolves when what the group of the new protocols is now is committed.
  Task<Result<void>> settled(std::string group);

  // The group, null when there is none; not to be kept across an await.
  Result<const GroupEntry*> find(std::string_view group) const;
  // Calls `visit(const GroupEntry&)` for each. False when some are not loaded yet.
  template <typename Visit>
  bool for_each(Visit visit) const {
    return runtime_.for_each([&](PartitionIndex, const CoordinatorPartition& book) {
      for (const auto& [id, entry] : static_cast<const GroupPartition&>(book).groups) visit(*entry);
    });
  }
  const Options& options() const { return options_; }
  bool is_resigned() const { return resigned_; }

 private:
  friend struct GroupEntry;
  friend struct GroupPartition;
  template <typename Answer>
  struct Waiting;
  struct Slot {
    runtime::Event ready;
    std::variant<group::JoinReply, group::SyncReply> answer;
  };

  group::Now now() const;
  OffsetsBatch new_batch() const { return OffsetsBatch(environment_.clock.wall_ms(), options_.compression); }
  void add_gauges(MetricRegistry& registry);
  Result<GroupPartition*> home_of(std::string_view group) const;
  GroupEntry* existing(GroupPartition& home, std::string_view group) const;
  GroupEntry& entry(GroupPartition& home, const std::string& group);
  void carry_out(GroupEntry& entry, group::Actions actions);
  void arm(GroupEntry& entry);
  void tick(GroupEntry& entry);
  Result<void> append(GroupPartition& home, OffsetsBatch batch, GroupWrite write, const storage::AppendInfo& info = {});
  void finish(GroupPartition& home, GroupWrite& write, ErrorCode error);
  void apply(GroupPartition& home, GroupWrite& write, Offset last);
  Task<Result<void>> await(std::shared_ptr<WriteOutcome> outcome);
  // Groups of the new protocols: queues `rows` as one batch, and they are true at once. `ends_classic`: the group was a classic one.
  Result<void> write(GroupEntry& entry, const modern::Rows& rows, bool ends_classic = false);
  std::unique_ptr<modern::ModernGroup> make_kept(modern::Kind kind, std::string group) const;
  // The tombstones of an empty group, whatever it is.
  static Result<void> end_group(const GroupEntry& entry, OffsetsBatch& batch);
  Task<Result<void>> settled(GroupEntry& entry);
  Result<std::unique_ptr<consumer::ConsumerGroup>> new_kept(GroupEntry* entry, const std::string& group, modern::Rows& rows);
  Result<consumer::HeartbeatResponse> decide(GroupPartition& home, const std::string& group, const consumer::Heartbeat& event);
  static consumer::ConsumerGroup* consumer_group(GroupEntry* entry);
  static streams::StreamsGroup* streams_group(GroupEntry* entry);
  Result<streams::Decision> decide(GroupPartition& home, const streams::Heartbeat& event);
  Task<group::JoinReply> classic_join(GroupEntry& entry, consumer::ConsumerGroup& kept, group::Join event);
  Task<group::SyncReply> classic_sync(GroupEntry& entry, consumer::ConsumerGroup& kept, group::Sync event);
  Result<std::vector<ErrorCode>> classic_leave(GroupEntry& entry, consumer::ConsumerGroup& kept, const std::vector<group::Identity>& members);
  // For `history`, after records were applied to a group that had the epoch `before`.
  void note_epoch(GroupEntry& entry, int32_t before);
  // When only members of the classic protocol are left.
  void maybe_downgrade(GroupEntry& entry);
  // A classic member finds an empty group of the new protocols.
  Result<void> make_classic(GroupEntry& entry);
  ErrorCode check_commit(GroupEntry& entry, Commit& commit) const;
  static share::ShareGroup* share_group(GroupEntry* entry);
  Result<GroupEntry*> share_entry(const std::string& group, bool may_make);
  Task<void> initialize_shares(std::string group, std::vector<std::string> topics);
  ErrorCode check_consumer_commit(const consumer::ConsumerGroup& kept, Commit& commit) const;
  static ErrorCode check_streams_commit(const streams::StreamsGroup& kept, Commit& commit);
  static InternalTopicSpec kept_topic(const Options& options);
  void forget_topic(GroupPartition& home, const DeletedTopic& topic);
  static Task<void> sweep(GroupCoordinator* self);
  void forget_expired(GroupPartition& home, GroupEntry& entry, std::vector<std::string>& bare);

  runtime::Environment& environment_;
  codec::Codecs& codecs_;
  Metrics metrics_;
  Options options_;
  bool resigned_ = false;
  group::Token last_token_ = group::kNoToken;
  consumer::GroupContext group_context_;
  share::Persister* persister_ = nullptr;
  std::unordered_map<group::Token, Slot*> waiting_;  // slots live in the frames of the requests
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
  CoordinatorRuntime runtime_;
};

}  // namespace weir::coordinator
