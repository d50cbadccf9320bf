#include "weir/coordinator/share_groups.h"

#include <algorithm>
#include <set>
#include <utility>

#include "weir/base/assert.h"
#include "weir/coordinator/share/persister.h"
#include "weir/runtime/task_group.h"

namespace weir::coordinator {
namespace {

// How long a heartbeat waits for share state to be initialized. The remaining partitions are assigned later.
constexpr Duration kInitializeTimeout = 3s;
constexpr size_t kInitializeBatchSize = 100;
constexpr Duration kDeleteStateTimeout = 10s;

struct Initialization {
  share::Persister& persister;
  std::string group;
  int32_t epoch;
  rpc::Patience patience;
  modern::Partitions done;
  std::set<Uuid> known_topics;  // their new partitions start at offset 0, whatever share.auto.offset.reset is
  std::set<Uuid> failed_topics;
};

// State left behind by an earlier group with the same ID is reset.
Task<void> initialize_one(std::shared_ptr<Initialization> all, modern::TopicPartition one) {
  const share::ShareKey key{all->group, one.topic, one.partition};
  const Offset start = all->known_topics.contains(one.topic) ? Offset(0) : kNoOffset;
  Result<void> done = co_await all->persister.initialize(key, all->epoch, start, all->patience);
  if (!done && done.error().code() == ErrorCode::kFencedStateEpoch) {
    const Result<share::SavedState> known = co_await all->persister.summary(key, all->patience);
    if (known) done = co_await all->persister.initialize(key, known->state_epoch + 1, start, all->patience);
  }
  if (done)
    all->done.push_back(one);
  else
    all->failed_topics.insert(one.topic);
}

share::ShareGroup& share_group_of(const GroupEntry* entry) {
  share::ShareGroup* const group = group_as<share::ShareGroup>(entry);
  WEIR_ASSERT(group != nullptr);
  return *group;
}

}  // namespace

Result<const share::ShareGroup*> ShareGroups::find(const std::string& group) const {
  WEIR_TRY(const GroupEntry* const found, store_.find(group));
  const share::ShareGroup* const current = group_as<share::ShareGroup>(found);
  if (current == nullptr) return fail(ErrorCode::kGroupIdNotFound, fmt::format("Group {} not found.", group));
  return current;
}

// On success the entry holds a share group.
Result<GroupEntry*> ShareGroups::entry_of(const std::string& group, bool may_create) {
  if (may_create) WEIR_CHECK(check_group_not_reserved(group));
  WEIR_TRY(GroupPartition* const partition, store_.partition_for(group));
  GroupEntry* const found = partition->find(group);
  if (found != nullptr && found->is_dead()) return fail(ErrorCode::kCoordinatorNotAvailable);
  if (group_as<share::ShareGroup>(found) != nullptr) return found;
  const bool is_other_type = found != nullptr && (found->has_members() || found->modern != nullptr || !found->offsets.empty());
  if (!may_create || is_other_type)
    return fail(ErrorCode::kGroupIdNotFound, fmt::format("Group {} is not a share group.", group));
  GroupEntry& entry = partition->find_or_create(group);
  if (entry.state.protocol_type) {  // replaces an empty classic group
    WEIR_CHECK(partition->append_tombstones(entry));
    entry.state = {.id = group, .phase_since_ms = services_.environment.clock.wall_ms()};
  }
  entry.modern = std::make_unique<share::ShareGroup>(group, services_.context, services_.options.fixed);
  return &entry;
}

// Wakes the heartbeats that wait for an initialization or deletion. The group may have been unloaded or replaced meanwhile.
void ShareGroups::end_state_change(const std::string& group, const std::shared_ptr<runtime::Event>& finished) {
  const Result<GroupEntry*> entry = entry_of(group, false);
  if (entry && share_group_of(*entry).initializing == finished) share_group_of(*entry).initializing.reset();
  finished->set();
}

// Waits for any running initialization or deletion first.
Task<void> ShareGroups::initialize_state(std::string group, std::vector<std::string> topics) {
  WEIR_ASSERT(persister_ != nullptr);
  runtime::Executor& executor = services_.environment.executor;
  const Deadline deadline = Deadline::at(executor.now() + kInitializeTimeout);
  for (;;) {
    const Result<GroupEntry*> entry = entry_of(group, true);
    if (!entry) co_return;
    share::ShareGroup& current = share_group_of(*entry);
    const std::shared_ptr<runtime::Event> running = current.initializing;
    if (running != nullptr) {
      const Result<void> ended = co_await running->wait(executor, deadline, stop_.token());
      if (!ended) co_return;
      continue;
    }
    modern::Partitions missing = share::uninitialized_partitions(current.group(), topics, services_.context.image());
    if (missing.empty()) co_return;
    const auto finished = std::make_shared<runtime::Event>();
    current.initializing = finished;
    const auto all =
        std::make_shared<Initialization>(*persister_, group, current.group().epoch, rpc::Patience{deadline, stop_.token()});
    const bool reads_new_partitions_whole = services_.context.image().feature_level("share.version") >= 2;
    if (reads_new_partitions_whole) {
      for (const auto& [id, topic] : current.group().initialized) all->known_topics.insert(id);
    }
    for (size_t from = 0; from < missing.size(); from += kInitializeBatchSize) {
      runtime::TaskGroup requests(executor);
      for (size_t i = from; i < std::min(missing.size(), from + kInitializeBatchSize); ++i)
        requests.spawn(&initialize_one, all, missing[i]);
      (void)co_await requests.join();
    }
    // Otherwise the next attempt would take the failed partitions for new ones.
    if (reads_new_partitions_whole)
      std::erase_if(all->done, [&](const modern::TopicPartition& one) { return all->failed_topics.contains(one.topic); });
    if (!all->done.empty()) (void)co_await record_initialized(group, all->done, {});
    end_state_change(group, finished);
    co_return;
  }
}

Task<Result<void>> ShareGroups::record_initialized(std::string group, modern::Partitions partitions, std::vector<Uuid> deleted) {
  WEIR_CO_TRY(GroupEntry* const entry, entry_of(group, true));
  const share::GroupRecords records =
      share::initialization_records(share_group_of(entry).group(), partitions, deleted, services_.context.image());
  WEIR_CO_TRY(const modern::Rows rows, modern::write(records));
  WEIR_CO_CHECK(entry->partition.write(*entry, rows));
  co_return co_await store_.wait_committed(std::move(group));
}

// The partitions are marked as uninitialized first, so that state which cannot be deleted now is reset by the next
// initialization. Members that join meanwhile wait.
Task<Result<void>> ShareGroups::delete_state(std::string group, std::optional<Uuid> topic) {
  const Result<GroupEntry*> entry = entry_of(group, false);
  if (!entry || share_group_of(*entry).member_count() > 0) co_return Result<void>();
  share::ShareGroup& current = share_group_of(*entry);
  if (current.initializing != nullptr) co_return fail(ErrorCode::kNonEmptyGroup);
  std::vector<share::ShareKey> keys;
  std::vector<Uuid> topics;
  for (const auto& [id, known] : current.group().initialized) {
    if (topic && *topic != id) continue;
    topics.push_back(id);
    for (const PartitionIndex partition : known.partitions) keys.push_back({group, id, partition});
  }
  if (topics.empty()) co_return Result<void>();
  WEIR_ASSERT(persister_ != nullptr);
  const auto finished = std::make_shared<runtime::Event>();
  current.initializing = finished;
  const rpc::Patience patience{Deadline::at(services_.environment.executor.now() + kDeleteStateTimeout), stop_.token()};
  Result<void> done = co_await record_initialized(group, {}, std::move(topics));
  for (size_t i = 0; done && i < keys.size(); ++i) done = co_await persister_->remove(keys[i], patience);
  end_state_change(group, finished);
  co_return done;
}

Task<share::HeartbeatResponse> ShareGroups::heartbeat(std::string group, share::Heartbeat event) {
  const auto rejected = [](const Error& error) {
    return share::HeartbeatResponse{.error = error.code(), .error_message = error.message()};
  };
  const bool joins = event.epoch == modern::kJoinEpoch;
  Result<GroupEntry*> entry = entry_of(group, joins);
  if (!entry) co_return rejected(entry.error());
  if (event.epoch >= modern::kJoinEpoch) {
    std::vector<std::string> topics = event.topics.value_or(std::vector<std::string>());
    if (!share::uninitialized_partitions(share_group_of(*entry).group(), topics, services_.context.image()).empty()) {
      co_await initialize_state(group, std::move(topics));
      entry = entry_of(group, joins);
      if (!entry) co_return rejected(entry.error());
    }
  }
  share::ShareGroup& current = share_group_of(*entry);
  share::HeartbeatDecision decision =
      share::heartbeat(current.group(), current.volatile_state(), current.heartbeat_context(services_.now()), event);
  if (decision.response.error != ErrorCode::kNone) co_return std::move(decision.response);
  GroupPartition& partition = (*entry)->partition;
  const Result<modern::Rows> rows = modern::write(decision.records);
  const Result<void> written = rows ? partition.write(**entry, *rows) : Result<void>(fail(rows.error()));
  if (!written) co_return rejected(written.error());
  partition.arm(**entry);
  const Result<void> done = co_await store_.wait_committed(std::move(group));
  if (!done) co_return rejected(done.error());
  co_return std::move(decision.response);
}

}  // namespace weir::coordinator
