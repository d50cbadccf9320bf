#include "weir/coordinator/group_coordinator.h"

#include "weir/base/assert.h"

namespace weir::coordinator {
namespace {

bool is_consumer_group(const GroupEntry* entry) { return group_as<consumer::ConsumerGroup>(entry) != nullptr; }

}  // namespace

GroupCoordinator::GroupCoordinator(runtime::Environment& environment, metadata::MetadataService& metadata,
                                   replication::PartitionManager& partitions, codec::Codecs& codecs, MetricRegistry& metrics,
                                   BrokerId self, Options options)
    : metrics_(metrics),
      options_(std::move(options)),
      context_(options_.fixed, self, {options_.planted.given_before_released, options_.planted.epoch_forgotten}),
      services_{environment, codecs, options_, metrics_, context_},
      store_({environment, metadata, partitions, codecs, self}, services_, *this),
      classic_(services_),
      consumer_(services_, store_, classic_),
      share_(services_, store_),
      streams_(services_, store_, classic_),
      offsets_(services_, store_) {
  add_gauges(metrics);
}

GroupCoordinator::~GroupCoordinator() = default;

void GroupCoordinator::add_gauges(MetricRegistry& registry) {
  using group::Phase;
  const auto gauge = [&](std::string_view name, std::string_view help, auto read) {
    registry.gauge(fmt::format("kafka_coordinator_group_groupmetadatamanager_{}", name), help, {}, [this, read] {
      double sum = 0;
      (void)for_each([&](const GroupEntry& entry) { sum += static_cast<double>(read(entry)); });
      return sum;
    });
  };
  const auto count_in = [](Phase phase) {
    return [phase](const GroupEntry& entry) { return entry.modern == nullptr && entry.state.phase == phase ? 1 : 0; };
  };
  gauge("numgroups", "Number of classic groups.", [](const GroupEntry& entry) { return entry.modern == nullptr ? 1 : 0; });
  gauge("numoffsets", "Number of committed offsets.", [](const GroupEntry& entry) { return entry.offsets.count(); });
  gauge("numgroupspreparingrebalance", "Number of classic groups in the PreparingRebalance state.",
        count_in(Phase::kPreparingRebalance));
  gauge("numgroupscompletingrebalance", "Number of classic groups in the CompletingRebalance state.",
        count_in(Phase::kCompletingRebalance));
  gauge("numgroupsstable", "Number of classic groups in the Stable state.", count_in(Phase::kStable));
  gauge("numgroupsempty", "Number of classic groups in the Empty state.", count_in(Phase::kEmpty));
  gauge("numgroupsdead", "Number of classic groups in the Dead state (being deleted).", count_in(Phase::kDead));
}

void GroupCoordinator::resign() {
  resigned_ = true;
  offsets_.resign();
  share_.resign();
  store_.coordinator_runtime().resign();
}

Task<void> GroupCoordinator::stop() {
  WEIR_ASSERT(resigned_);
  co_await offsets_.stop();
  co_await store_.coordinator_runtime().stop();
}

Task<void> GroupCoordinator::on_metadata(const metadata::MetadataDelta& delta, metadata::ImageRef image) {
  if (resigned_) co_return;
  context_.on_metadata(delta, image);
  store_.coordinator_runtime().on_metadata(*image);
  for (const Uuid& id : delta.deleted_topics()) {
    const metadata::Topic* const deleted = delta.before().topic(id);
    WEIR_ASSERT(deleted != nullptr);
    if (deleted->name == kOffsetsTopic) continue;
    const DeletedTopic topic{deleted->name, id};
    store_.for_each_partition([&](GroupPartition& partition) { offsets_.on_topic_deleted(partition, topic); });
  }
}

std::unique_ptr<modern::ModernGroup> GroupCoordinator::create_group(modern::Kind kind, const std::string& group) {
  if (kind == modern::Kind::kStreams) return std::make_unique<streams::StreamsGroup>(group, context_);
  if (kind == modern::Kind::kShare) return std::make_unique<share::ShareGroup>(group, context_, options_.fixed);
  WEIR_ASSERT(kind == modern::Kind::kConsumer);
  return std::make_unique<consumer::ConsumerGroup>(group, context_);
}

void GroupCoordinator::on_timer(GroupEntry& entry) {
  if (entry.modern != nullptr) {
    const Result<void> written = entry.partition.write(entry, entry.modern->tick(services_.now()));
    if (!written)
      services_.environment.log.warning("could not remove the expired members of group {}: {}", entry.state.id,
                                        written.error().describe());
    consumer_.maybe_downgrade(entry);
  }
  classic_.tick(entry);
}

Result<const GroupEntry*> GroupCoordinator::find(std::string_view group) const {
  WEIR_TRY(const GroupEntry* const found, store_.find(group));
  return found != nullptr && found->is_dead() ? nullptr : found;
}

// Validates a JoinGroup request and returns a classic or consumer group. An empty consumer or streams group becomes classic.
Result<GroupEntry*> GroupCoordinator::find_or_create_for_join(const std::string& group, const group::Join& event) {
  if (group.empty()) return fail(ErrorCode::kInvalidGroupId);
  WEIR_CHECK(check_group_not_reserved(group));
  if (event.session_timeout_ms < options_.session_min_ms || event.session_timeout_ms > options_.session_max_ms) {
    return fail(ErrorCode::kInvalidSessionTimeout);
  }
  WEIR_TRY(GroupPartition* const partition, store_.partition_for(group));
  GroupEntry* found = partition->find(group);
  if (found == nullptr && !event.member_id.empty()) return fail(ErrorCode::kUnknownMemberId);
  if (found == nullptr) found = &partition->find_or_create(group);
  if (found->modern == nullptr) return found;
  if (found->is_dead()) return fail(ErrorCode::kCoordinatorNotAvailable);
  if (found->modern->member_count() == 0 && found->modern->kind() != modern::Kind::kShare) {
    WEIR_CHECK(partition->append_tombstones(*found));
    found->modern.reset();
    return found;
  }
  if (!is_consumer_group(found)) return fail(ErrorCode::kInconsistentGroupProtocol);
  return found;
}

Task<group::JoinReply> GroupCoordinator::join(std::string group, group::Join event, runtime::StopToken stop) {
  const Result<GroupEntry*> entry = find_or_create_for_join(group, event);
  if (!entry) co_return group::JoinReply{.error = entry.error().code(), .member_id = event.member_id};
  event.fresh_id = classic_.new_member_id(event);
  if (is_consumer_group(*entry)) co_return co_await consumer_.classic_join(**entry, std::move(event));
  co_return co_await classic_.join(**entry, std::move(event), stop);
}

Task<group::SyncReply> GroupCoordinator::sync(std::string group, group::Sync event, runtime::StopToken stop) {
  if (group.empty()) co_return group::SyncReply{.error = ErrorCode::kInvalidGroupId};
  const Result<GroupEntry*> entry = store_.find(group);
  if (!entry) {
    // Some clients do not handle COORDINATOR_LOAD_IN_PROGRESS in SyncGroup, so make the member rejoin instead.
    const bool is_loading = entry.error().code() == ErrorCode::kCoordinatorLoadInProgress;
    co_return group::SyncReply{.error = is_loading ? ErrorCode::kRebalanceInProgress : entry.error().code()};
  }
  if (*entry == nullptr) co_return group::SyncReply{.error = ErrorCode::kUnknownMemberId};
  if (is_consumer_group(*entry)) co_return co_await consumer_.classic_sync(**entry, std::move(event));
  co_return co_await classic_.sync(**entry, std::move(event), stop);
}

ErrorCode GroupCoordinator::heartbeat(std::string_view group, const group::Identity& identity, int32_t generation) {
  if (group.empty()) return ErrorCode::kInvalidGroupId;
  const Result<GroupEntry*> entry = store_.find(group);
  if (!entry) {
    const ErrorCode code = entry.error().code();
    // An error would cause a needless rejoin: the member's session restarts when the group is loaded.
    return code == ErrorCode::kCoordinatorLoadInProgress ? ErrorCode::kNone : code;
  }
  if (*entry == nullptr) return ErrorCode::kUnknownMemberId;
  if (is_consumer_group(*entry)) return consumer_.classic_heartbeat(**entry, identity, generation);
  return classic_.heartbeat(**entry, identity, generation);
}

Result<std::vector<ErrorCode>> GroupCoordinator::leave(std::string_view group, const std::vector<group::Identity>& members) {
  if (group.empty()) return fail(ErrorCode::kInvalidGroupId);
  WEIR_TRY(GroupEntry* const found, store_.find(group));
  if (found == nullptr) return std::vector<ErrorCode>(members.size(), ErrorCode::kUnknownMemberId);
  if (found->is_dead()) return fail(ErrorCode::kCoordinatorNotAvailable);
  if (is_consumer_group(found)) return consumer_.classic_leave(*found, members);
  return classic_.leave(*found, members);
}

Task<Result<void>> GroupCoordinator::delete_group(std::string group) {
  WEIR_CO_TRY(GroupEntry* const found, store_.find(group));
  if (found == nullptr || found->is_dead()) co_return fail(ErrorCode::kGroupIdNotFound);
  if (found->has_members()) co_return fail(ErrorCode::kNonEmptyGroup);
  GroupPartition& partition = found->partition;
  GroupWrite write{.group = group, .deletes_group = true, .outcome = std::make_shared<WriteOutcome>()};
  OffsetsBatch batch = partition.new_batch();
  for (const OffsetPlace& place : partition.partitions_with_offsets(*found)) write.changes.push_back({place, std::nullopt});
  for (const OffsetChange& change : write.changes) WEIR_CO_CHECK(batch.add(group, change));
  WEIR_CO_CHECK(add_tombstones(*found, batch));
  const auto outcome = write.outcome;
  WEIR_CO_CHECK(partition.append(std::move(batch), std::move(write)));
  classic_.mark_dead(*found, ErrorCode::kCoordinatorNotAvailable);
  co_return co_await store_.wait(outcome);
}

}  // namespace weir::coordinator
