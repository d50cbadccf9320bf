#include "weir/coordinator/share/share_partition_manager.h"

#include "weir/metadata/dead_letter_config.h"

namespace weir::coordinator::share {
namespace {

// Changes that cannot be saved within this time are discarded; the last saved state applies.
constexpr Duration kEvictTimeout = 30s;
constexpr Duration kEvictPause = 100ms;

// A new partition has no share state, so it does not count.
bool gains_leadership(const metadata::MetadataDelta& delta, BrokerId self) {
  return std::ranges::any_of(delta.changed_partitions(), [&](const auto& id) {
    const metadata::Partition* const before = delta.before().partition(id.first, id.second);
    const metadata::Partition* const after = delta.after().partition(id.first, id.second);
    if (after == nullptr || after->leader != self) return false;
    return after->leader_epoch != (before == nullptr ? LeaderEpoch(0) : before->leader_epoch);
  });
}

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
      dead_letters_(services),
      recovery_(services, *this, tasks_, stop_.token()),
      tasks_(services.environment.executor) {}

template <typename Visit>
void SharePartitionManager::for_each_partition_of(std::string_view group, Visit visit) {
  auto it = partitions_.lower_bound({std::string(group), kZeroUuid, PartitionIndex(INT32_MIN)});
  while (it != partitions_.end() && it->first.group == group) visit(it++);
}

void SharePartitionManager::close(SessionRef session) {
  if (!sessions_.close(*session)) return;
  release_records(*session);
  evict_if_unused(session->key.group);
}

void SharePartitionManager::evict_if_unused(const std::string& group) {
  if (!resigned_ && !sessions_.has_group(group)) tasks_.spawn(&SharePartitionManager::evict_group, this, group);
}

void SharePartitionManager::release_records(const Session& session) {
  if (sessions_.has(session.key)) return;
  for_each_partition_of(session.key.group, [&](auto it) { it->second->release(session.holder); });
}

// Evicts the partitions of a group that has no sessions here, so that offsets set by an administrator take effect.
Task<void> SharePartitionManager::evict_group(SharePartitionManager* self, std::string group) {
  runtime::Executor& executor = self->services_.environment.executor;
  const MonoTime latest = executor.now() + kEvictTimeout;
  const uint64_t number = self->next_eviction_++;
  self->evictions_[group] = number;
  while (!self->sessions_.has_group(group) && !self->evict_partitions(group, executor.now() >= latest)) {
    const Result<void> slept = co_await runtime::sleep_until(executor, executor.now() + kEvictPause, self->stop_.token());
    const auto current = self->evictions_.find(group);
    if (!slept || current == self->evictions_.end() || current->second != number) co_return;
  }
  self->evictions_.erase(group);
}

// Returns whether no partition of the group remains.
bool SharePartitionManager::evict_partitions(const std::string& group, bool is_overdue) {
  bool is_done = true;
  for_each_partition_of(group, [&](auto it) {
    SharePartitionDriver& driver = *it->second;
    if (driver.pending_dead_letters() > 0 || (!driver.is_idle() && !is_overdue)) {
      driver.set_unused(true);
      is_done = false;
      return;
    }
    // After a failure, the saved state may have archiving records that the driver does not know.
    if ((driver.is_closed() || !driver.is_idle()) && dead_letters_.groups().contains(group)) recovery_.schedule(group, kNoOffset);
    driver.close(ErrorCode::kNotLeaderOrFollower);
    partitions_.erase(it);
  });
  return is_done;
}

Result<SharePartitionManager::Ref> SharePartitionManager::find(const ShareKey& key) {
  if (resigned_) return fail(ErrorCode::kNotLeaderOrFollower);
  WEIR_TRY(const replication::PartitionRef partition, find_led_partition(services_, key));
  Ref& known = partitions_[key];
  if (known && !known->is_closed() && known->epoch() == partition->leader_epoch() && !known->may_be_stale()) {
    known->set_unused(false);
    return known;
  }
  if (known) known->close(ErrorCode::kNotLeaderOrFollower);
  known = std::make_shared<SharePartitionDriver>(services_, tasks_, dead_letters_, key, partition->leader_epoch(), planted_);
  return known;
}

Task<Result<void>> SharePartitionManager::load(ShareKey key, rpc::Patience patience) {
  // A driver that is writing must not be replaced, because its records would be written twice.
  if (const auto known = partitions_.find(key); known != partitions_.end() && known->second->pending_dead_letters() > 0) {
    WEIR_CO_TRY(const replication::PartitionRef partition, find_led_partition(services_, key));
    if (partition->leader_epoch() == known->second->epoch()) co_return Result<void>();
  }
  WEIR_CO_TRY(const Ref driver, find(key));
  const Result<void> loaded = co_await driver->wait_loaded(patience);
  evict_if_unused(key.group);
  co_return loaded;
}

Task<void> SharePartitionManager::on_metadata(const metadata::MetadataDelta& delta, metadata::ImageRef image) {
  for (const metadata::ConfigResource& resource : delta.changed_configs()) {
    if (resource.type != metadata::ConfigResourceType::kGroup) continue;
    dead_letters_.update_group(*image, resource.name);
    if (dead_letters_.groups().contains(resource.name)) recovery_.schedule(resource.name, image->offset);
  }
  if (dead_letters_.groups().empty() || !(delta.features_changed() || gains_leadership(delta, services_.self))) co_return;
  const Result<void> supported = metadata::check_dead_letter_feature(*image);
  for (const auto& [group, counts] : dead_letters_.groups()) {
    recovery_.schedule(group, image->offset);
    if (!supported && delta.features_changed())
      services_.environment.log.warning("share group {} writes no dead letters: {}", group, supported.error().message());
  }
}

std::map<std::string, DeadLetterStatus> SharePartitionManager::dead_letter_status() const {
  const metadata::ConfigContext context{*services_.metadata.image(), services_.static_config, services_.self};
  std::map<std::string, DeadLetterStatus> all;
  for (const auto& [group, counts] : dead_letters_.groups()) {
    const std::string name = metadata::dead_letter_config(context.image, group).topic;
    if (name.empty()) continue;  // the image with the option is not published yet
    DeadLetterStatus& status = all[group];
    status.counts = counts;
    if (const auto topic = metadata::find_dead_letter_topic(context, name); !topic) status.error = topic.error().code();
    if (const auto feature = metadata::check_dead_letter_feature(context.image); !feature) status.error = feature.error().code();
  }
  for (const auto& [key, driver] : partitions_) {
    const auto found = all.find(key.group);
    if (found == all.end()) continue;
    found->second.pending += driver->pending_dead_letters();
    if (found->second.error == ErrorCode::kNone) found->second.error = driver->dead_letter_error();
  }
  return all;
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
