#include "weir/coordinator/runtime/coordinator_runtime.h"

#include <algorithm>

#include "weir/base/internal_topics.h"
#include "weir/coordinator/partition_of.h"
#include "weir/coordinator/peers.h"
#include "weir/coordinator/replay.h"
#include "weir/metadata/broker_kind.h"
#include "weir/metadata/controller/placement.h"
#include "weir/protocol/create_topics.h"
#include "weir/protocol/find_coordinator.h"
#include "weir/protocol/incremental_alter_configs.h"

namespace weir::coordinator {
namespace {

constexpr Duration kRetryPause = 10s;
constexpr Duration kReloadDelayMin = 1s;
constexpr Duration kAbsentRetryPause = 100ms;  // while the log is being created or recovered
constexpr Duration kControllerTimeout = 30s;
constexpr std::string_view kAnyKey = "weir:AAAAAAAAAAAAAAAAAAAAAQ:0";  // a valid key for every coordinator type

int8_t key_type_of(std::string_view topic) { return topic == kOffsetsTopic ? 0 : topic == kTransactionsTopic ? 1 : 2; }

std::string_view replication_option_of(std::string_view topic) {
  if (topic == kOffsetsTopic) return "offsets.topic.replication.factor";
  return topic == kTransactionsTopic ? "transaction.state.log.replication.factor"
                                     : "share.coordinator.state.topic.replication.factor";
}

bool hosts_replicas(const metadata::MetadataImage& image, BrokerId broker) {
  for (const auto& [name, topic] : image.topics_by_name) {
    for (const auto& [index, partition] : topic->partitions) {
      if (std::ranges::count(partition->replicas, broker) > 0) return true;
    }
  }
  return false;
}

// Prefers a running broker. A stopped one is expected to return unless it has no replicas, as after a migration.
BrokerId find_kafka_broker(const metadata::MetadataImage& image, BrokerId self) {
  BrokerId stopped = kNoBroker;
  for (const auto& [id, broker] : image.brokers) {
    if (id == self || metadata::is_weir_broker(*broker)) continue;
    if (image.is_alive(id)) return id;
    if (stopped == kNoBroker && hosts_replicas(image, id)) stopped = id;
  }
  return stopped;
}

}  // namespace

class CoordinatorRuntime::Loader final : public ReplayListener {
 public:
  explicit Loader(const Entry& entry) : entries_(entry) {}
  bool is_over() const override { return entries_.is_closed; }
  void on_record(const record::BatchView& batch, const record::Record& one) override {
    entries_.partition->on_record(batch, one);
  }

 private:
  const Entry& entries_;
};

CoordinatorRuntime::CoordinatorRuntime(RuntimeServices services, InternalTopicSpec topic, std::unique_ptr<Factory> factory)
    : services_(services), topic_(std::move(topic)), factory_(std::move(factory)), tasks_(services.environment.executor) {}

CoordinatorRuntime::~CoordinatorRuntime() = default;

rpc::Patience CoordinatorRuntime::controller_deadline() {
  return {Deadline::at(services_.environment.executor.now() + kControllerTimeout), stop_.token()};
}

Task<Result<BrokerId>> CoordinatorRuntime::coordinator_of(std::string key) {
  co_await ensure_topic();
  const metadata::MetadataImage& image = *services_.metadata.image();
  const metadata::Topic* const topic = image.topic(topic_.name);
  if (topic == nullptr || topic->partition_count() == 0) co_return fail(ErrorCode::kCoordinatorNotAvailable);
  const PartitionIndex index = partition_of(key, topic->partition_count());
  const metadata::Partition* const partition = topic->partition(index);
  if (partition == nullptr || !image.is_alive(partition->leader)) co_return fail(ErrorCode::kCoordinatorNotAvailable);
  if (partition->leader == services_.self) begin_load(index, partition->leader_epoch);
  co_return partition->leader;
}

Task<void> CoordinatorRuntime::ensure_topic() {
  if (services_.metadata.image()->topic(topic_.name) != nullptr) co_return;
  const Result<void> acquired =
      co_await creating_topic_.acquire(services_.environment.executor, 1, Deadline::never(), stop_.token());
  if (!acquired) co_return;
  if (services_.metadata.image()->topic(topic_.name) == nullptr) co_await create_topic();
  creating_topic_.release();
}

// The broker that creates the topic on behalf of this one, or kNoBroker if this broker creates it itself.
BrokerId CoordinatorRuntime::choose_delegate() const {
  if (peers_ == nullptr) return kNoBroker;
  // A running Kafka broker maps keys by its configured partition count, even if the topic is then created with another.
  BrokerId other = find_kafka_broker(*services_.metadata.image(), services_.self);
  if (other != kNoBroker) return other;
  for (const metadata::PlacementBroker& broker : metadata::placement_brokers(*services_.metadata.image())) {
    if (broker.id == services_.self) return kNoBroker;
    if (!broker.fenced) other = broker.id;
  }
  return other;
}

// FindCoordinator triggers the creation. The topic may appear only after the response, which then reports no coordinator.
Task<void> CoordinatorRuntime::create_topic_via(BrokerId delegate) {
  protocol::FindCoordinatorRequest request;
  request.key_type = key_type_of(topic_.name);
  request.coordinator_keys.emplace_back(kAnyKey);
  const auto response = co_await peers_->send_request(delegate, std::move(request), controller_deadline());
  const MonoTime now = services_.environment.executor.now();
  if (now < next_creation_warning_) co_return;
  next_creation_warning_ = now + kRetryPause;
  if (response) {
    services_.environment.log.info("asked broker {} to create topic {}; if this repeats, see the log of that broker and its {}",
                                   delegate, topic_.name, replication_option_of(topic_.name));
    co_return;
  }
  services_.environment.log.warning("could not ask broker {} to create topic {}: {}; start that broker, or unregister it",
                                    delegate, topic_.name, response.error().describe());
}

Task<void> CoordinatorRuntime::create_topic() {
  if (const BrokerId other = choose_delegate(); other != kNoBroker) co_return co_await create_topic_via(other);
  protocol::CreateTopicsRequest request;
  auto& topic = request.topics.emplace_back();
  topic.name = topic_.name;
  topic.num_partitions = topic_.partitions;
  topic.replication_factor = topic_.replicas.value_or(metadata::automatic_replication_factor(*services_.metadata.image()));
  for (const auto& [name, value] : topic_.configs) topic.configs.push_back({.name = name, .value = value});
  const auto created = co_await services_.metadata.send(std::move(request), controller_deadline());
  Error error(ErrorCode::kNone);
  if (!created)
    error = created.error();
  else if (!created->topics.empty())
    error = Error(created->topics[0].error_code, created->topics[0].error_message.value_or(""));
  if (error.code() == ErrorCode::kNone || error.code() == ErrorCode::kTopicAlreadyExists) co_return;
  // Clients retry several times a second, and each retry is a new attempt.
  const MonoTime now = services_.environment.executor.now();
  if (now < next_creation_warning_) co_return;
  next_creation_warning_ = now + kRetryPause;
  const bool lacks_brokers = error.code() == ErrorCode::kInvalidReplicationFactor && topic_.replicas.has_value();
  services_.environment.log.warning("could not create topic {}: {}{}{}", topic_.name, error.describe(),
                                    lacks_brokers ? "; add brokers or lower " : "",
                                    lacks_brokers ? replication_option_of(topic_.name) : "");
}

// Applies the internal topic's configuration to a topic that a user created, whose records retention would delete. The partition
// count is not changed, because keys are mapped to partitions by it.
Task<void> CoordinatorRuntime::repair_topic_config(CoordinatorRuntime* self) {
  const std::string& name = self->topic_.name;
  protocol::IncrementalAlterConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = static_cast<int8_t>(metadata::ConfigResourceType::kTopic);
  resource.resource_name = name;
  for (const auto& [option, value] : self->topic_.configs) resource.configs.push_back({.name = option, .value = value});
  const auto altered = co_await self->services_.metadata.send(std::move(request), self->controller_deadline());
  const Error error = altered ? Error(altered->responses.at(0).error_code) : altered.error();
  const Logger& log = self->services_.environment.log;
  if (error.code() == ErrorCode::kNone) {
    log.warning(
        "internal topic {} had no cleanup.policy, so retention could delete its records; applied the internal topic "
        "configuration",
        name);
  } else {
    log.error("internal topic {} has no cleanup.policy, so retention can delete its records; could not set it: {}", name,
              error.describe());
  }
}

void CoordinatorRuntime::on_metadata(const metadata::MetadataImage& image) {
  if (resigned_) return;
  const metadata::Topic* const topic = image.topic(topic_.name);
  const auto led = [&](PartitionIndex index) -> const metadata::Partition* {
    const metadata::Partition* const partition = topic == nullptr ? nullptr : topic->partition(index);
    return partition != nullptr && partition->leader == services_.self ? partition : nullptr;
  };
  for (auto it = entries_.begin(); it != entries_.end();) {
    const metadata::Partition* const partition = led(it->first);
    const bool stays = partition != nullptr && partition->leader_epoch == it->second->epoch;
    if (!stays) close(*it->second);
    it = stays ? std::next(it) : entries_.erase(it);
  }
  if (topic == nullptr) return;
  for (int32_t i = 0; i < topic->partition_count(); ++i) {
    if (const metadata::Partition* const partition = led(PartitionIndex(i)))
      begin_load(PartitionIndex(i), partition->leader_epoch);
  }
  // An explicit cleanup policy is left as it is.
  if (has_repaired_topic_ || image.topic_config(topic_.name).contains("cleanup.policy")) return;
  has_repaired_topic_ = true;
  tasks_.spawn(&CoordinatorRuntime::repair_topic_config, this);
}

// Does nothing if the partition is already loaded or loading, or is in its backoff period.
void CoordinatorRuntime::begin_load(PartitionIndex index, LeaderEpoch epoch) {
  if (resigned_ || entries_.contains(index)) return;
  const auto failed = failures_.find(index);
  if (failed != failures_.end() && failed->second.epoch == epoch &&
      failed->second.retry_at > services_.environment.executor.now())
    return;
  const auto entry = std::make_shared<Entry>();
  entry->epoch = epoch;
  entry->partition = factory_->make({.environment = services_.environment,
                                     .partitions = services_.partitions,
                                     .tasks = tasks_,
                                     .partition = {topic_.name, index},
                                     .epoch = epoch,
                                     .commit_timeout = topic_.commit_timeout,
                                     .unload = [this, index] { unload(index); },
                                     .planted_commit_at_once = topic_.planted_commit_at_once});
  entries_.emplace(index, entry);
  tasks_.spawn(&CoordinatorRuntime::load, this, index, entry);
}

Task<void> CoordinatorRuntime::load(CoordinatorRuntime* self, PartitionIndex index, std::shared_ptr<Entry> entry) {
  Loader loader(*entry);
  const Result<void> replayed = co_await replay({.environment = self->services_.environment,
                                                 .partitions = self->services_.partitions,
                                                 .codecs = self->services_.codecs,
                                                 .partition = {self->topic_.name, index},
                                                 .epoch = entry->epoch,
                                                 .read_bytes = self->topic_.load_bytes},
                                                loader);
  if (entry->is_closed) co_return;
  if (replayed) {
    self->failures_.erase(index);
    entry->is_open = true;
    entry->partition->on_loaded();
    co_return;
  }
  const auto known = self->failures_.find(index);
  if (known == self->failures_.end() || known->second.epoch != entry->epoch) {
    const std::string reason = replayed.error().describe();
    self->services_.environment.log.error("could not load {}-{}: {}", self->topic_.name, index, reason);
  }
  self->unload(index);
}

Result<std::shared_ptr<CoordinatorPartition>> CoordinatorRuntime::partition_for(std::string_view key) const {
  const metadata::Topic* const topic = services_.metadata.image()->topic(topic_.name);
  if (resigned_ || topic == nullptr || topic->partition_count() == 0) return fail(ErrorCode::kNotCoordinator);
  const auto found = entries_.find(partition_of(key, topic->partition_count()));
  if (found == entries_.end()) return fail(ErrorCode::kNotCoordinator);
  if (!found->second->is_open) return fail(ErrorCode::kCoordinatorLoadInProgress);
  return found->second->partition;
}

std::vector<std::shared_ptr<CoordinatorPartition>> CoordinatorRuntime::all_partitions() const {
  std::vector<std::shared_ptr<CoordinatorPartition>> partitions;
  for (const auto& [index, entry] : entries_) partitions.push_back(entry->partition);
  return partitions;
}

void CoordinatorRuntime::unload(PartitionIndex index) {
  const auto found = entries_.find(index);
  if (found == entries_.end()) return;
  const std::shared_ptr<Entry> entry = found->second;
  entries_.erase(found);
  const Duration pause = services_.partitions.find(topic_.name, index) ? kRetryPause : kAbsentRetryPause;
  failures_.insert_or_assign(index, Failure{entry->epoch, services_.environment.executor.now() + pause});
  close(*entry);
  if (resigned_) return;
  // Clients may ask other brokers for the coordinator, so nothing else need trigger the next attempt.
  const auto reload = [](CoordinatorRuntime* self, Duration delay) -> Task<void> {
    runtime::Executor& executor = self->services_.environment.executor;
    if (co_await runtime::sleep_until(executor, executor.now() + delay, self->stop_.token()))
      self->on_metadata(*self->services_.metadata.image());
  };
  tasks_.spawn(reload, this, std::max(pause, kReloadDelayMin));
}

void CoordinatorRuntime::close(Entry& entry) {
  if (std::exchange(entry.is_closed, true)) return;
  entry.is_open = false;
  entry.partition->on_unloaded();
}

void CoordinatorRuntime::resign() {
  resigned_ = true;
  stop_.request_stop();
  for (const auto& [index, entry] : entries_) close(*entry);
}

Task<void> CoordinatorRuntime::stop() {
  WEIR_ASSERT(resigned_);
  (void)co_await tasks_.join();
  entries_.clear();
}

}  // namespace weir::coordinator
