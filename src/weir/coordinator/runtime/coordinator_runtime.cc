#include "weir/coordinator/runtime/coordinator_runtime.h"

#include <algorithm>

#include "weir/base/internal_topics.h"
#include "weir/coordinator/partition_of.h"
#include "weir/coordinator/peers.h"
#include "weir/coordinator/replay.h"
#include "weir/metadata/controller/placement.h"
#include "weir/protocol/create_topics.h"
#include "weir/protocol/find_coordinator.h"
#include "weir/protocol/incremental_alter_configs.h"

namespace weir::coordinator {
namespace {

constexpr Duration kRetryPause = 10s;
constexpr Duration kAbsentRetryPause = 100ms;  // where the log has only to be made or recovered
constexpr Duration kControllerPatience = 30s;
constexpr std::string_view kAnyKey = "weir:AAAAAAAAAAAAAAAAAAAAAQ:0";  // good for each kind of coordinator

int8_t key_type_of(std::string_view topic) { return topic == kOffsetsTopic ? 0 : topic == kTransactionsTopic ? 1 : 2; }

}  // namespace

class Keeper::Loader final : public ReplayListener {
 public:
  explicit Loader(const Kept& kept) : kept_(kept) {}
  bool is_over() const override { return kept_.is_closed; }
  void on_record(const record::BatchView& batch, const record::Record& one) override { kept_.book->on_record(batch, one); }

 private:
  const Kept& kept_;
};

Keeper::Keeper(KeeperPlace place, KeptTopic topic, std::unique_ptr<Maker> maker)
    : place_(place), topic_(std::move(topic)), maker_(std::move(maker)), tasks_(place.environment.executor) {}

Keeper::~Keeper() = default;

rpc::Patience Keeper::for_controller() {
  return {Deadline::at(place_.environment.executor.now() + kControllerPatience), stop_.token()};
}

Task<Result<BrokerId>> Keeper::coordinator_of(std::string key) {
  co_await make_topic();
  const metadata::MetadataImage& image = *place_.metadata.image();
  const metadata::Topic* const topic = image.topic(topic_.name);
  if (topic == nullptr || topic->partition_count() == 0) co_return fail(ErrorCode::kCoordinatorNotAvailable);
  const PartitionIndex index = partition_of(key, topic->partition_count());
  const metadata::Partition* const partition = topic->partition(index);
  if (partition == nullptr || !image.is_alive(partition->leader)) co_return fail(ErrorCode::kCoordinatorNotAvailable);
  if (partition->leader == place_.self) take_up(index, partition->leader_epoch);
  co_return partition->leader;
}

Task<void> Keeper::make_topic() {
  if (place_.metadata.image()->topic(topic_.name) != nullptr) co_return;
  const Result<void> mine = co_await making_topic_.acquire(place_.environment.executor, 1, Deadline::never(), stop_.token());
  if (!mine) co_return;
  if (place_.metadata.image()->topic(topic_.name) == nullptr) co_await create_topic();
  making_topic_.release();
}

// Who makes the topic for this broker; kNoBroker: it does so itself.
BrokerId Keeper::host() const {
  if (peers_ == nullptr) return kNoBroker;
  BrokerId other = kNoBroker;
  for (const metadata::PlacementBroker& broker : metadata::placement_brokers(*place_.metadata.image())) {
    if (broker.id == place_.self) return kNoBroker;
    if (!broker.fenced) other = broker.id;
  }
  return other;
}

// It is there a moment after the answer, which says that there is no coordinator yet.
Task<void> Keeper::let_host_create(BrokerId host) {
  protocol::FindCoordinatorRequest request;
  request.key_type = key_type_of(topic_.name);
  request.coordinator_keys.emplace_back(kAnyKey);
  const auto answer = co_await peers_->ask(host, std::move(request), for_controller());
  if (answer) co_return;
  place_.environment.log.warning("broker {} could not be asked to make {}: {}", host, topic_.name, answer.error().describe());
}

Task<void> Keeper::create_topic() {
  if (const BrokerId other = host(); other != kNoBroker) co_return co_await let_host_create(other);
  const std::vector<metadata::PlacementBroker> brokers = metadata::placement_brokers(*place_.metadata.image());
  const auto alive = static_cast<int16_t>(std::ranges::count(brokers, false, &metadata::PlacementBroker::fenced));
  protocol::CreateTopicsRequest request;
  auto& topic = request.topics.emplace_back();
  topic.name = topic_.name;
  topic.num_partitions = topic_.partitions;
  topic.replication_factor = std::min(topic_.replicas, alive);
  for (const auto& [name, value] : topic_.configs) topic.configs.push_back({.name = name, .value = value});
  const auto created = co_await place_.metadata.send(std::move(request), for_controller());
  Error error(ErrorCode::kNone);
  if (!created)
    error = created.error();
  else if (!created->topics.empty())
    error = Error(created->topics[0].error_code, created->topics[0].error_message.value_or(""));
  if (error.code() == ErrorCode::kNone || error.code() == ErrorCode::kTopicAlreadyExists) co_return;
  place_.environment.log.warning("{} could not be created: {}", topic_.name, error.describe());
}

// A topic that somebody made as an ordinary one would lose records to retention. Its partitions stay as many as they are: keys
// are found by their number.
Task<void> Keeper::mend_topic(Keeper* self) {
  const std::string& name = self->topic_.name;
  protocol::IncrementalAlterConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = static_cast<int8_t>(metadata::ConfigResourceType::kTopic);
  resource.resource_name = name;
  for (const auto& [option, value] : self->topic_.configs) resource.configs.push_back({.name = option, .value = value});
  const auto altered = co_await self->place_.metadata.send(std::move(request), self->for_controller());
  const Error error = altered ? Error(altered->responses.at(0).error_code) : altered.error();
  const Logger& log = self->place_.environment.log;
  if (error.code() == ErrorCode::kNone) {
    log.warning("{} was an ordinary topic, of which retention removes records: it is compacted now", name);
  } else {
    log.error("{} is an ordinary topic, of which retention removes records: {}", name, error.describe());
  }
}

void Keeper::on_metadata(const metadata::MetadataImage& image) {
  if (resigned_) return;
  const metadata::Topic* const topic = image.topic(topic_.name);
  const auto led = [&](PartitionIndex index) -> const metadata::Partition* {
    const metadata::Partition* const partition = topic == nullptr ? nullptr : topic->partition(index);
    return partition != nullptr && partition->leader == place_.self ? partition : nullptr;
  };
  for (auto it = kept_.begin(); it != kept_.end();) {
    const metadata::Partition* const partition = led(it->first);
    const bool stays = partition != nullptr && partition->leader_epoch == it->second->epoch;
    if (!stays) close(*it->second);
    it = stays ? std::next(it) : kept_.erase(it);
  }
  if (topic == nullptr) return;
  for (int32_t i = 0; i < topic->partition_count(); ++i) {
    if (const metadata::Partition* const partition = led(PartitionIndex(i))) take_up(PartitionIndex(i), partition->leader_epoch);
  }
  // Who set a policy meant it.
  if (has_mended_topic_ || image.topic_config(topic_.name).contains("cleanup.policy")) return;
  has_mended_topic_ = true;
  tasks_.spawn(&Keeper::mend_topic, this);
}

// Where that is not so already and has not failed just now.
void Keeper::take_up(PartitionIndex index, LeaderEpoch epoch) {
  if (resigned_ || kept_.contains(index)) return;
  const auto failed = failures_.find(index);
  if (failed != failures_.end() && failed->second.epoch == epoch && failed->second.retry_at > place_.environment.executor.now())
    return;
  const auto kept = std::make_shared<Kept>();
  kept->epoch = epoch;
  kept->book = maker_->make({.environment = place_.environment,
                             .partitions = place_.partitions,
                             .tasks = tasks_,
                             .partition = {topic_.name, index},
                             .epoch = epoch,
                             .commit_timeout = topic_.commit_timeout,
                             .planted_commit_at_once = topic_.planted_commit_at_once});
  kept_.emplace(index, kept);
  tasks_.spawn(&Keeper::load, this, index, kept);
}

Task<void> Keeper::load(Keeper* self, PartitionIndex index, std::shared_ptr<Kept> kept) {
  Loader loader(*kept);
  const Result<void> replayed = co_await replay({.environment = self->place_.environment,
                                                 .partitions = self->place_.partitions,
                                                 .codecs = self->place_.codecs,
                                                 .partition = {self->topic_.name, index},
                                                 .epoch = kept->epoch,
                                                 .read_bytes = self->topic_.load_bytes},
                                                loader);
  if (kept->is_closed) co_return;
  if (replayed) {
    self->failures_.erase(index);
    kept->is_open = true;
    kept->book->opened();
    co_return;
  }
  const auto known = self->failures_.find(index);
  if (known == self->failures_.end() || known->second.epoch != kept->epoch) {
    const std::string why = replayed.error().describe();
    self->place_.environment.log.error("{}-{} could not be loaded: {}", self->topic_.name, index, why);
  }
  self->give_up(index);
}

Result<std::shared_ptr<Book>> Keeper::book_of(std::string_view key) const {
  const metadata::Topic* const topic = place_.metadata.image()->topic(topic_.name);
  if (resigned_ || topic == nullptr || topic->partition_count() == 0) return fail(ErrorCode::kNotCoordinator);
  const auto found = kept_.find(partition_of(key, topic->partition_count()));
  if (found == kept_.end()) return fail(ErrorCode::kNotCoordinator);
  if (!found->second->is_open) return fail(ErrorCode::kCoordinatorLoadInProgress);
  return found->second->book;
}

std::vector<std::shared_ptr<Book>> Keeper::all() const {
  std::vector<std::shared_ptr<Book>> books;
  for (const auto& [index, kept] : kept_) books.push_back(kept->book);
  return books;
}

void Keeper::give_up(PartitionIndex index) {
  const auto found = kept_.find(index);
  if (found == kept_.end()) return;
  const std::shared_ptr<Kept> kept = found->second;
  kept_.erase(found);
  const Duration pause = place_.partitions.find(topic_.name, index) ? kRetryPause : kAbsentRetryPause;
  failures_.insert_or_assign(index, Failure{kept->epoch, place_.environment.executor.now() + pause});
  close(*kept);
}

void Keeper::close(Kept& kept) {
  if (std::exchange(kept.is_closed, true)) return;
  kept.is_open = false;
  kept.book->closed();
}

void Keeper::resign() {
  resigned_ = true;
  stop_.request_stop();
  for (const auto& [index, kept] : kept_) close(*kept);
}

Task<void> Keeper::stop() {
  WEIR_ASSERT(resigned_);
  (void)co_await tasks_.join();
  kept_.clear();
}

}  // namespace weir::coordinator
