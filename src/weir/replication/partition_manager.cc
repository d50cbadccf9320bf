#include "weir/replication/partition_manager.h"

#include <algorithm>

#include "weir/replication/mirror_truncation.h"
#include "weir/replication/retention_holds.h"

namespace weir::replication {
namespace {

constexpr size_t kRetentionPerTurn = 16;   // partitions looked at before others run: some microseconds each

}  // namespace

Task<void> apply_retention_to(runtime::Environment* environment, Partition* partition, storage::RetentionHold* hold) {
  const std::shared_ptr<RemoteLog> remote = partition->remote();
  Task<Result<int>> removal =
      remote != nullptr ? remote->apply_retention(hold)
                        : partition->log().apply_retention(partition->high_watermark(), environment->clock.wall_ms(), hold);
  const Result<int> removed = co_await std::move(removal);
  if (removed) co_return;   // the log has said what went, and why
  const storage::TopicPartition& name = partition->name();
  environment->log.warning("cannot apply retention to {}-{}: {}", name.topic, name.partition, removed.error().describe());
}

PartitionManager::PartitionManager(runtime::Environment& environment, storage::LogManager& logs, metadata::StaticConfig static_config,
                                   BrokerId self, std::shared_ptr<const auth::Identity> identity)
    : environment_(environment), logs_(logs), static_config_(std::move(static_config)), self_(self),
      replication_(environment, *this, logs, static_config_, self, std::move(identity)),
      moves_(environment, *this, logs, replication_),
      holds_(std::make_unique<RetentionHolds>(environment, *this)) {}

PartitionManager::~PartitionManager() = default;

PartitionRef PartitionManager::find(std::string_view topic, PartitionIndex index) const {
  const auto it = topics_.find(topic);
  if (it == topics_.end()) return {};
  const auto& partitions = it->second->partitions;
  const auto i = static_cast<size_t>(index.value());
  return i < partitions.size() ? PartitionRef(partitions[i].get()) : PartitionRef();
}

PartitionRef PartitionManager::find(Uuid topic_id, PartitionIndex index) const {
  const auto it = by_id_.find(topic_id);
  if (it == by_id_.end()) return {};
  const auto& partitions = it->second->partitions;
  const auto i = static_cast<size_t>(index.value());
  return i < partitions.size() ? PartitionRef(partitions[i].get()) : PartitionRef();
}

void PartitionManager::start_replication(metadata::ControllerLink& controller, BrokerEpoch epoch) {
  replication_.start(controller, epoch);
  moves_.resume_interrupted();
}

Task<void> PartitionManager::stop_replication() {
  co_await moves_.stop();
  co_await replication_.stop();
}

std::optional<int64_t> PartitionManager::number_set(std::string_view option) const {
  WEIR_ASSERT(image_ != nullptr);
  return metadata::broker_number_set({*image_, static_config_, self_}, option);
}

const metadata::Partition* PartitionManager::described(const PartitionId& id) const {
  return image_ == nullptr ? nullptr : image_->partition(id.topic_id, id.index);
}

std::pair<double, double> PartitionManager::throttled_bytes_per_second() const {
  const MonoTime now = environment_.executor.now();
  return {sent_.bytes_per_second(now), fetched_.bytes_per_second(now)};
}

void PartitionManager::update_quotas(const metadata::MetadataImage& image) {
  const metadata::ConfigContext context{image, static_config_, self_};
  ReplicationQuota::Rule rule;
  rule.samples = effective_broker_number(context, "replication.quota.window.num");
  rule.sample_length = std::chrono::seconds(effective_broker_number(context, "replication.quota.window.size.seconds"));
  rule.bytes_per_second_max = effective_broker_number(context, "leader.replication.throttled.rate");
  sent_.set_rule(rule);
  rule.bytes_per_second_max = effective_broker_number(context, "follower.replication.throttled.rate");
  fetched_.set_rule(rule);
}

size_t PartitionManager::size() const {
  size_t count = 0;
  for_each([&](const Partition&) { ++count; });
  return count;
}

size_t PartitionManager::leaders() const {
  size_t count = 0;
  for_each([&](const Partition& partition) { count += partition.is_leader() ? 1 : 0; });
  return count;
}

PartitionTraffic PartitionManager::traffic() const {
  PartitionTraffic sum = traffic_of_deleted_;
  for_each([&](const Partition& partition) { sum += partition.traffic(); });
  return sum;
}

ErrorCode PartitionManager::absence(std::string_view topic, PartitionIndex index) const {
  if (!topics_.contains(topic)) return ErrorCode::kUnknownTopicOrPartition;  // or on its way out, whatever files are left
  // Also in the moment between the end of its recovery and on_recovered(): the log is there, its partition not yet.
  if (logs_.is_recovering(topic, index) || logs_.find(topic, index) != nullptr) return ErrorCode::kNotLeaderOrFollower;
  return failed_.contains({std::string(topic), index}) ? ErrorCode::kKafkaStorageError : ErrorCode::kUnknownTopicOrPartition;
}

ErrorCode PartitionManager::absence(Uuid topic_id, PartitionIndex index) const {
  const auto it = by_id_.find(topic_id);
  return it == by_id_.end() ? ErrorCode::kUnknownTopicOrPartition : absence(std::string_view(it->second->name), index);
}

bool PartitionManager::is_assigned(const metadata::Partition* partition) const {
  return partition != nullptr && std::ranges::find(partition->replicas, self_) != partition->replicas.end();
}

PartitionConfig PartitionManager::config_of(const metadata::MetadataImage& image, const metadata::Topic& topic) const {
  return partition_config({image, static_config_, self_}, topic);
}

bool PartitionManager::may_lack_records(const metadata::MetadataImage& image) const {
  const auto is_doubtful = [](const storage::DirectoryInfo& directory) { return !directory.was_clean || directory.has_lost_records; };
  if (std::ranges::any_of(logs_.directories(), is_doubtful)) return true;
  for (const auto& [name, topic] : image.topics_by_name) {
    for (const auto& [index, partition] : topic->partitions) {
      if (is_assigned(partition.get()) && logs_.find(name, index) == nullptr) return true;
    }
  }
  return false;
}

Task<void> PartitionManager::on_recovered(storage::TopicPartition found) {
  const Result<void> alone = co_await changing_.acquire(environment_.executor);
  WEIR_ASSERT(alone.has_value());
  if (image_ != nullptr) co_await take_up_recovered(std::move(found));
  changing_.release();
  moves_.resume_interrupted();
}

Task<void> PartitionManager::take_up_recovered(storage::TopicPartition found) {
  const metadata::Topic* described = image_->topic(std::string_view(found.topic));
  const auto topic = topics_.find(found.topic);
  if (topic == topics_.end() || described == nullptr || !is_assigned(described->partition(found.partition))) {
    if (logs_.find(found.topic, found.partition) != nullptr) co_await set_aside(found);
    co_return;
  }
  Topic* const kept = topic->second.get();
  const auto i = static_cast<size_t>(found.partition.value());
  if (i >= kept->partitions.size() || kept->partitions[i] != nullptr) co_return;
  const Uuid id = logs_.topic_id(found.topic, found.partition);
  if (!id.is_zero() && id != described->id) co_await set_aside(found);
  std::vector<NewPartition> one;
  one.push_back({kept, found.partition, config_of(*image_, *described), storage::LogManager::Existence::kMayExist});
  co_await create_partitions(std::move(one), image_);
}

Task<void> PartitionManager::apply_retention(runtime::StopToken stop) {
  // By name: topics and partitions come and go meanwhile.
  size_t looked_at = 0;
  std::string topic;
  for (auto at = topics_.begin(); at != topics_.end(); at = topics_.upper_bound(topic)) {
    if (stop.stop_requested()) co_return;
    topic = at->first;
    const size_t count = at->second->partitions.size();
    for (size_t i = 0; i < count && !stop.stop_requested(); ++i) {
      if (++looked_at % kRetentionPerTurn == 0) co_await runtime::yield(environment_.executor);
      const PartitionRef partition = find(topic, PartitionIndex(static_cast<int32_t>(i)));
      if (partition && partition->hold_policy() == nullptr) co_await apply_retention_to(&environment_, &*partition, nullptr);
    }
  }
}

Task<void> PartitionManager::try_failed_again() {
  if (failed_.empty()) co_return;
  const Result<void> alone = co_await changing_.acquire(environment_.executor);
  WEIR_ASSERT(alone.has_value());
  std::vector<NewPartition> missing;
  for (const auto& [name, sentence] : failed_) {
    const auto topic = topics_.find(name.topic);
    WEIR_ASSERT(topic != topics_.end() && image_ != nullptr, name.topic);
    const metadata::Topic* described = image_->topic(std::string_view(name.topic));
    if (described == nullptr || retired_) continue;
    missing.push_back(
        {topic->second.get(), name.partition, config_of(*image_, *described), storage::LogManager::Existence::kMayExist});
  }
  co_await create_partitions(std::move(missing), image_);
  changing_.release();
}

Task<void> PartitionManager::on_metadata(const metadata::MetadataDelta& delta, metadata::ImageRef image) {
  const Result<void> alone = co_await changing_.acquire(environment_.executor);
  WEIR_ASSERT(alone.has_value());
  co_await follow(delta, image);
  image_ = image;
  changing_.release();
}

Task<void> PartitionManager::follow(const metadata::MetadataDelta& delta, metadata::ImageRef image) {
  for (const Uuid& id : delta.deleted_topics()) {
    const metadata::Topic* gone = delta.before().topic(id);
    WEIR_ASSERT(gone != nullptr);
    co_await remove_topic(gone->name, id);
  }
  const bool is_first_image = image_ == nullptr;
  if (is_first_image || !delta.changed_configs().empty()) update_quotas(*image);
  if (is_first_image) co_await set_aside_strays(image);
  std::vector<NewPartition> missing;
  for (const std::string& name : touched_topics(delta, *image)) {
    co_await update_topic(is_first_image ? nullptr : &delta, image, *image->topics_by_name.find(name), &missing);
  }
  co_await create_partitions(std::move(missing), image);
  if (!delta.changed_brokers().empty()) replication_.update_brokers(*image);
}

namespace {

// Options of brokers are defaults of topics; those that no broker knows are kept there for others.
bool changes_defaults(const metadata::MetadataDelta& delta, const metadata::MetadataImage& image,
                      const metadata::ConfigResource& resource) {
  const metadata::ConfigMap& before = delta.before().config(resource);
  const metadata::ConfigMap& after = image.config(resource);
  const auto has_more = [](const metadata::ConfigMap& one, const metadata::ConfigMap& other) {
    return std::ranges::any_of(one, [&](const auto& option) {
      const auto& [name, value] = option;
      if (name.ends_with(".replication.throttled.rate")) return false;
      const std::string* const same = other.find(name);
      return (same == nullptr || *same != value) && find_option(metadata::ConfigScope::kBroker, name) != nullptr;
    });
  };
  return has_more(before, after) || has_more(after, before);
}

// All partitions of the topic if its configuration on this broker may have changed, otherwise only the changed ones.
std::vector<PartitionIndex> partitions_to_update(const metadata::MetadataDelta* delta, const metadata::Topic& topic, BrokerId self) {
  using enum metadata::ConfigResourceType;
  const auto has_changed = [&](const metadata::ConfigResource& resource) { return delta->changed_configs().contains(resource); };
  std::vector<PartitionIndex> indexes;
  if (delta == nullptr || has_changed({kTopic, topic.name}) || has_changed({kBroker, ""}) ||
      has_changed({kBroker, std::to_string(self.value())})) {
    for (int32_t i = 0; i < topic.partition_count(); ++i) indexes.emplace_back(i);
    return indexes;
  }
  const auto& changed = delta->changed_partitions();
  const auto end = changed.lower_bound({topic.id, PartitionIndex(topic.partition_count())});
  for (auto at = changed.lower_bound({topic.id, PartitionIndex(0)}); at != end; ++at) indexes.push_back(at->second);
  return indexes;
}

}  // namespace

// Names of the topics of `image` that the delta bears on.
std::set<std::string> PartitionManager::touched_topics(const metadata::MetadataDelta& delta, const metadata::MetadataImage& image) {
  std::set<std::string> touched;
  for (const auto& [id, index] : delta.changed_partitions()) {
    if (const metadata::Topic* topic = image.topic(id)) touched.insert(topic->name);
  }
  for (const metadata::ConfigResource& resource : delta.changed_configs()) {
    if (resource.type == metadata::ConfigResourceType::kTopic && image.topic(resource.name) != nullptr) touched.insert(resource.name);
    if (resource.type != metadata::ConfigResourceType::kBroker || !changes_defaults(delta, image, resource)) continue;
    for (const auto& [name, topic] : image.topics_by_name) touched.insert(name);
  }
  return touched;
}

Task<void> PartitionManager::remove_topic(std::string name, Uuid id) {
  const auto it = topics_.find(name);
  if (it == topics_.end() || it->second->id != id) co_return;
  // Out of the tables first, so that no request finds a partition whose files are going away.
  const std::unique_ptr<Topic> topic = std::move(it->second);
  topics_.erase(it);
  std::erase_if(failed_, [&](const auto& row) { return row.first.topic == name; });
  by_id_.erase(id);
  sent_.remove_topic(id);
  fetched_.remove_topic(id);
  for (const auto& partition : topic->partitions) {
    if (partition != nullptr) traffic_of_deleted_ += partition->traffic();
  }
  for (size_t i = 0; i < topic->partitions.size(); ++i) {
    if (const auto& partition = topic->partitions[i]) {
      replication_.remove_partition(partition->id());
      partition->retire(ErrorCode::kUnknownTopicOrPartition);
      co_await partition->wait_unreferenced();
    }
    // Also where there is no Partition: its log may lie here and not be readable.
    const PartitionIndex index(static_cast<int32_t>(i));
    const Result<void> removed = co_await logs_.delete_log(name, index);
    if (!removed) environment_.log.error("cannot delete {}-{}: {}", name, index, removed.error().describe());
  }
}

Task<void> PartitionManager::set_aside_strays(metadata::ImageRef image) {
  for (const storage::FoundLog& found : logs_.logs()) {
    const metadata::Topic* topic = image->topic(found.partition.topic);
    const bool same_topic = topic != nullptr && (found.topic_id.is_zero() || found.topic_id == topic->id);
    if (same_topic && is_assigned(topic->partition(found.partition.partition))) continue;
    co_await set_aside(found.partition);
  }
}

Task<void> PartitionManager::set_aside(storage::TopicPartition found) {
  environment_.log.warning("{}-{} is not assigned to this broker; renaming its directory to -stray and keeping it", found.topic,
                           found.partition);
  const Result<void> moved = co_await logs_.set_aside_stray(found.topic, found.partition);
  if (!moved) environment_.log.error("cannot rename the stray log of {}-{}: {}", found.topic, found.partition, moved.error().describe());
}

// Brings a topic's partitions here up to date; those that need a log first go to `missing`. No delta: it is the first image.
Task<void> PartitionManager::update_topic(const metadata::MetadataDelta* delta, metadata::ImageRef image, metadata::TopicRef described,
                                          std::vector<NewPartition>* missing) {
  const std::vector<PartitionIndex> indexes = partitions_to_update(delta, *described, self_);
  if (indexes.empty()) co_return;
  const PartitionConfig config = config_of(*image, *described);
  if (config.hold != nullptr) holds_->activate();
  const metadata::ConfigMap& overrides = image->topic_config(described->name);
  const auto throttled = [&](std::string_view option) {
    const std::string* const replicas = overrides.find(std::string(option));
    return replicas == nullptr ? std::string_view() : std::string_view(*replicas);
  };
  sent_.set_throttled_replicas(described->id, throttled("leader.replication.throttled.replicas"), self_);
  fetched_.set_throttled_replicas(described->id, throttled("follower.replication.throttled.replicas"), self_);
  std::unique_ptr<Topic>& slot = topics_[described->name];
  if (slot == nullptr) {
    slot = std::make_unique<Topic>();
    slot->name = described->name;
    slot->id = described->id;
    by_id_[described->id] = slot.get();
  }
  Topic* const topic = slot.get();
  WEIR_ASSERT(topic->id == described->id, topic->id, described->id);
  topic->partitions.resize(std::max(topic->partitions.size(), static_cast<size_t>(described->partition_count())));
  for (const PartitionIndex index : indexes) {
    const int32_t i = index.value();
    const metadata::Partition* state = described->partition(index);
    WEIR_ASSERT(state != nullptr, i);
    std::unique_ptr<Partition>& held = topic->partitions[static_cast<size_t>(i)];
    if (!is_assigned(state)) {
      if (held != nullptr) co_await remove_partition(std::move(held));
      continue;
    }
    if (Partition* partition = held.get()) {
      if (partition->is_retired()) continue;  // the node stops
      if (partition->is_truncating()) co_await partition->wait_for_truncation();
      if (config.mirror != nullptr && !partition->is_retired()) {
        const auto truncation = mirror_truncation_of(*image, *config.mirror, partition->id());
        co_await apply_mirror_truncation(environment_, logs_, *partition, truncation);
      }
      if (partition->is_retired()) continue;
      partition->configure(config);
      partition->apply(*state, self_);
      if (remote_logs_ != nullptr) remote_logs_->update(*partition, *state, *image);
      replication_.follow(*partition, *state, *image);
      continue;
    }
    // What an earlier image knew, and the first one may, can have records here that were not found.
    using Existence = storage::LogManager::Existence;
    const metadata::Partition* before = delta == nullptr ? nullptr : delta->before().partition(described->id, index);
    const bool is_new = delta != nullptr && !is_assigned(before);
    missing->push_back({topic, index, config, is_new ? Existence::kNew : Existence::kMayExist});
  }
}

// Its replica is another broker's now.
Task<void> PartitionManager::remove_partition(std::unique_ptr<Partition> partition) {
  const storage::TopicPartition name = partition->name();
  replication_.remove_partition(partition->id());
  traffic_of_deleted_ += partition->traffic();
  partition->retire(ErrorCode::kNotLeaderOrFollower);
  co_await partition->wait_unreferenced();
  partition.reset();
  const Result<void> removed = co_await logs_.delete_log(name.topic, name.partition);
  if (!removed) environment_.log.error("cannot delete {}-{}: {}", name.topic, name.partition, removed.error().describe());
}

// Only this subscriber changes topics_, one call at a time: what `missing` points to stays.
Task<void> PartitionManager::create_partitions(std::vector<NewPartition> missing, metadata::ImageRef image) {
  if (missing.empty()) co_return;
  std::vector<storage::LogManager::NewLog> wanted;
  wanted.reserve(missing.size());
  for (const NewPartition& row : missing) wanted.push_back({row.topic->name, row.index, row.topic->id, row.config.log, row.existence});
  std::vector<Result<storage::Log*>> logs = co_await logs_.create_logs(std::move(wanted));
  WEIR_ASSERT(logs.size() == missing.size(), logs.size(), missing.size());
  for (size_t i = 0; i < missing.size(); ++i) {
    const NewPartition& row = missing[i];
    if (!logs[i]) {
      note_failed(row, logs[i].error());
      continue;
    }
    if (row.config.mirror != nullptr) {
      const auto truncation = mirror_truncation_of(*image, *row.config.mirror, {row.topic->id, row.index});
      co_await apply_mirror_truncation(environment_, logs_, **logs[i], truncation);
    }
    failed_.erase({row.topic->name, row.index});
    std::unique_ptr<Partition>& partition = row.topic->partitions[static_cast<size_t>(row.index.value())];
    WEIR_ASSERT(partition == nullptr, row.topic->name, row.index);
    partition = std::make_unique<Partition>(environment_, storage::TopicPartition{row.topic->name, row.index}, row.topic->id, **logs[i],
                                            &replication_.proposer());
    partition->configure(row.config);
    const metadata::Partition& state = *image->partition(row.topic->id, row.index);
    partition->apply(state, self_);
    if (retired_) {
      partition->retire(*retired_);
    } else {
      if (remote_logs_ != nullptr) remote_logs_->update(*partition, state, *image);
      replication_.follow(*partition, state, *image);
    }
  }
}

void PartitionManager::note_failed(const NewPartition& row, const Error& error) {
  if (error.code() == ErrorCode::kUnavailable) return;  // being recovered: on_recovered() comes
  std::string& logged = failed_[{row.topic->name, row.index}];
  std::string sentence = error.describe();
  if (logged == sentence) return;
  environment_.log.error("cannot create {}-{}: {}", row.topic->name, row.index, sentence);
  logged = std::move(sentence);
}

void PartitionManager::retire_all(ErrorCode reason) {
  retired_ = reason;
  for_each([reason](Partition& partition) { partition.retire(reason); });
}

}  // namespace weir::replication
