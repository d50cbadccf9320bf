#include "weir/coordinator/share/share_partition_manager.h"

namespace weir::coordinator::share {
namespace {

// Changes that cannot be saved within this time are discarded; the last saved state applies.
constexpr Duration kEvictTimeout = 30s;
constexpr Duration kEvictPause = 100ms;

}  // namespace

void AckCounts::add(std::span<const Acknowledgement> batches) {
  const auto count = [&](int8_t ack_type, int64_t records) {
    if (ack_type == static_cast<int8_t>(AckType::kAccept)) accepted += records;
    if (ack_type == static_cast<int8_t>(AckType::kRelease)) released += records;
    if (ack_type == static_cast<int8_t>(AckType::kReject)) rejected += records;
  };
  for (const Acknowledgement& batch : batches) {
    if (batch.ack_types.size() == 1) {
      count(batch.ack_types[0], batch.last - batch.first + 1);
      continue;
    }
    for (const int8_t ack_type : batch.ack_types) count(ack_type, 1);
  }
}

SharePartitionManager::SharePartitionManager(ShareServices services, const Options& options)
    : services_(services),
      planted_(options.planted),
      sessions_(options.sessions_max, *this),
      tasks_(services.environment.executor) {}

template <typename Visit>
void SharePartitionManager::for_each_partition_of(std::string_view group, Visit visit) {
  auto it = partitions_.lower_bound({std::string(group), kZeroUuid, PartitionIndex(INT32_MIN)});
  while (it != partitions_.end() && it->first.group == group) visit(it++);
}

void SharePartitionManager::close(SessionRef session) {
  if (!sessions_.close(*session)) return;
  release_records(*session);
  if (!resigned_ && !sessions_.has_group(session->key.group))
    tasks_.spawn(&SharePartitionManager::evict_group, this, session->key.group);
}

void SharePartitionManager::release_records(const Session& session) {
  if (sessions_.has(session.key)) return;
  for_each_partition_of(session.key.group, [&](auto it) { it->second->release(session.holder); });
}

// Evicts the partitions of a group that has no sessions here, so that offsets set by an administrator take effect.
Task<void> SharePartitionManager::evict_group(SharePartitionManager* self, std::string group) {
  runtime::Executor& executor = self->services_.environment.executor;
  const MonoTime latest = executor.now() + kEvictTimeout;
  for (;;) {
    if (self->sessions_.has_group(group)) co_return;
    bool is_done = true;
    self->for_each_partition_of(group, [&](auto it) {
      if (!it->second->is_idle() && executor.now() < latest) {
        is_done = false;
        return;
      }
      it->second->close(ErrorCode::kNotLeaderOrFollower);
      self->partitions_.erase(it);
    });
    if (is_done) co_return;
    const Result<void> slept = co_await runtime::sleep_until(executor, executor.now() + kEvictPause, self->stop_.token());
    if (!slept) co_return;
  }
}

Result<SharePartitionManager::Ref> SharePartitionManager::find(const ShareKey& key) {
  if (resigned_) return fail(ErrorCode::kNotLeaderOrFollower);
  WEIR_TRY(const replication::PartitionRef partition, find_led_partition(services_, key));
  Ref& known = partitions_[key];
  if (known && !known->is_closed() && known->epoch() == partition->leader_epoch()) return known;
  if (known) known->close(ErrorCode::kNotLeaderOrFollower);
  known = std::make_shared<SharePartitionDriver>(services_, tasks_, key, partition->leader_epoch(), planted_);
  return known;
}

void SharePartitionManager::resign() {
  resigned_ = true;
  stop_.request_stop();
  for (const auto& [key, partition] : partitions_) partition->close(ErrorCode::kNotLeaderOrFollower);
}

Task<void> SharePartitionManager::stop() {
  (void)co_await tasks_.join();
  partitions_.clear();
}

}  // namespace weir::coordinator::share
