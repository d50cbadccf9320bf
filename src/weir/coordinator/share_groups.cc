// Share groups (KIP-932) at the coordinator: what a member reads has a state before the member is given any of it.
#include "weir/coordinator/group_coordinator.h"
#include "weir/coordinator/share/persister.h"

namespace weir::coordinator {
namespace {

using share::ShareGroup;

// A member that joins waits so long for the states of what it reads; else it hears of them later.
constexpr Duration kInitializePatience = 3s;
constexpr size_t kInitializedAtOnce = 100;
constexpr Duration kForgetPatience = 10s;

struct Initializing {
  share::Persister& persister;
  std::string group;
  int32_t epoch;
  rpc::Patience patience;
  modern::Partitions done;
};

// A state of an earlier group of the name is begun anew.
Task<void> initialize_one(std::shared_ptr<Initializing> all, modern::TopicPartition one) {
  const share::ShareKey key{all->group, one.topic, one.partition};
  Result<void> done = co_await all->persister.initialize(key, all->epoch, kNoOffset, all->patience);
  if (!done && done.error().code() == ErrorCode::kFencedStateEpoch) {
    const Result<share::SavedState> known = co_await all->persister.summary(key, all->patience);
    if (known) done = co_await all->persister.initialize(key, known->state_epoch + 1, kNoOffset, all->patience);
  }
  if (done) all->done.push_back(one);
}

}  // namespace

ShareGroup* GroupCoordinator::share_group(GroupEntry* entry) {
  const bool is_one = entry != nullptr && entry->modern != nullptr && entry->modern->kind() == modern::Kind::kShare;
  return is_one ? static_cast<ShareGroup*>(entry->modern.get()) : nullptr;
}

Result<const ShareGroup*> GroupCoordinator::find_share_group(const std::string& group) const {
  WEIR_TRY(GroupPartition* const home, home_of(group));
  const ShareGroup* const kept = share_group(existing(*home, group));
  if (kept == nullptr) return fail(ErrorCode::kGroupIdNotFound, fmt::format("Group {} not found.", group));
  return kept;
}

Result<GroupEntry*> GroupCoordinator::share_entry(const std::string& group, bool may_make) {
  WEIR_TRY(GroupPartition* const home, home_of(group));
  GroupEntry* const found = existing(*home, group);
  if (found != nullptr && found->state.phase == group::Phase::kDead) return fail(ErrorCode::kCoordinatorNotAvailable);
  if (share_group(found) != nullptr) return found;
  const bool is_other = found != nullptr && (found->has_members() || found->modern != nullptr || !found->offsets.empty());
  if (!may_make || is_other) return fail(ErrorCode::kGroupIdNotFound, fmt::format("Group {} is not a share group.", group));
  GroupEntry& made = entry(*home, group);
  if (made.state.protocol_type) {  // an empty classic group ends
    OffsetsBatch batch = new_batch();
    WEIR_CHECK(end_group(made, batch));
    WEIR_CHECK(append(made.home, std::move(batch), {.group = group}));
    made.state = {.id = group, .phase_since_ms = environment_.clock.wall_ms()};
  }
  made.modern = make_kept(modern::Kind::kShare, group);
  return &made;
}

// One at a time for a group; who comes meanwhile waits for it.
Task<void> GroupCoordinator::initialize_shares(std::string group, std::vector<std::string> topics) {
  const Deadline deadline = Deadline::at(environment_.executor.now() + kInitializePatience);
  for (;;) {
    const Result<GroupEntry*> entry = share_entry(group, true);
    if (!entry) co_return;
    ShareGroup& kept = *share_group(*entry);
    const std::shared_ptr<runtime::Event> other = kept.initializing;
    if (other != nullptr) {
      const Result<void> over = co_await other->wait(environment_.executor, deadline, stop_.token());
      if (!over) co_return;
      continue;
    }
    modern::Partitions missing = share::uninitialized(kept.group(), topics, group_context_.image());
    if (missing.empty()) co_return;
    const auto mine = std::make_shared<runtime::Event>();
    kept.initializing = mine;
    const auto all =
        std::make_shared<Initializing>(*persister_, group, kept.group().epoch, rpc::Patience{deadline, stop_.token()});
    for (size_t from = 0; from < missing.size(); from += kInitializedAtOnce) {
      runtime::TaskGroup asking(environment_.executor);
      for (size_t i = from; i < std::min(missing.size(), from + kInitializedAtOnce); ++i)
        asking.spawn(&initialize_one, all, missing[i]);
      (void)co_await asking.join();
    }
    if (!all->done.empty()) (void)co_await share_initialized(group, all->done, {});
    const Result<GroupEntry*> now = share_entry(group, false);
    if (now && share_group(*now)->initializing == mine) share_group(*now)->initializing.reset();
    mine->set();
    co_return;
  }
}

Task<Result<void>> GroupCoordinator::share_initialized(std::string group, modern::Partitions partitions, std::vector<Uuid> gone) {
  WEIR_CO_TRY(GroupEntry* const entry, share_entry(group, true));
  const share::GroupRecords records = share::initialized(share_group(entry)->group(), partitions, gone, group_context_.image());
  WEIR_CO_TRY(const modern::Rows rows, modern::write(records));
  WEIR_CO_CHECK(write(*entry, rows));
  co_return co_await settled(std::move(group));
}

// The group forgets first that its partitions have a state: what cannot be removed now is begun anew by the next who reads it.
// Members that join meanwhile wait.
Task<Result<void>> GroupCoordinator::forget_share_states(std::string group, std::optional<Uuid> topic) {
  const Result<GroupEntry*> entry = share_entry(group, false);
  if (!entry || share_group(*entry)->member_count() > 0) co_return Result<void>();
  ShareGroup& kept = *share_group(*entry);
  if (kept.initializing != nullptr) co_return fail(ErrorCode::kNonEmptyGroup);
  std::vector<share::ShareKey> keys;
  std::vector<Uuid> topics;
  for (const auto& [id, known] : kept.group().initialized) {
    if (topic && *topic != id) continue;
    topics.push_back(id);
    for (const PartitionIndex partition : known.partitions) keys.push_back({group, id, partition});
  }
  if (topics.empty()) co_return Result<void>();
  const auto mine = std::make_shared<runtime::Event>();
  kept.initializing = mine;
  const rpc::Patience patience{Deadline::at(environment_.executor.now() + kForgetPatience), stop_.token()};
  Result<void> done = co_await share_initialized(group, {}, std::move(topics));
  for (size_t i = 0; done && i < keys.size(); ++i) done = co_await persister_->remove(keys[i], patience);
  const Result<GroupEntry*> now = share_entry(group, false);
  if (now && share_group(*now)->initializing == mine) share_group(*now)->initializing.reset();
  mine->set();
  co_return done;
}

Task<share::HeartbeatResponse> GroupCoordinator::share_heartbeat(std::string group, share::Heartbeat event) {
  const auto rejected = [](const Error& reason) {
    return share::HeartbeatResponse{.error = reason.code(), .error_message = reason.message()};
  };
  const bool joins = event.epoch == modern::kJoinEpoch;
  Result<GroupEntry*> entry = share_entry(group, joins);
  if (!entry) co_return rejected(entry.error());
  const bool must_initialize = event.epoch >= modern::kJoinEpoch &&
                               !share::uninitialized(share_group(*entry)->group(),
                                                     event.topics.value_or(std::vector<std::string>()), group_context_.image())
                                    .empty();
  if (must_initialize) {
    co_await initialize_shares(group, event.topics.value_or(std::vector<std::string>()));
    entry = share_entry(group, joins);
    if (!entry) co_return rejected(entry.error());
  }
  ShareGroup& kept = *share_group(*entry);
  share::HeartbeatDecision decision = share::heartbeat(kept.group(), kept.volatile_state(), kept.heartbeat_context(now()), event);
  if (decision.response.error != ErrorCode::kNone) co_return std::move(decision.response);
  const Result<modern::Rows> rows = modern::write(decision.records);
  const Result<void> written = rows ? write(**entry, *rows) : Result<void>(fail(rows.error()));
  if (!written) co_return rejected(written.error());
  arm(**entry);
  const Result<void> done = co_await settled(std::move(group));
  if (!done) co_return rejected(done.error());
  co_return std::move(decision.response);
}

}  // namespace weir::coordinator
