#include "weir/streams/source/topic_readers.h"

#include <algorithm>
#include <utility>

#include "weir/base/assert.h"
#include "weir/streams/source/cut_reader.h"
#include "weir/streams/source/topic_reader.h"

namespace weir::streams {

namespace {

// Compares the positions of two readers, summed over the partitions.
struct ReaderDistance {
  int64_t first_ahead = 0;
  int64_t second_ahead = 0;
  int64_t lag = 0;       // of the positions in front
  bool is_equal = true;  // also in their leader epochs
};

// Returns nullopt if the readers know different partitions, or if a position is not known.
std::optional<ReaderDistance> reader_distance(const TopicProgress& first, const TopicProgress& second) {
  if (first.id != second.id || first.partitions.size() != second.partitions.size()) return std::nullopt;
  ReaderDistance distance;
  auto other = second.partitions.begin();
  for (const auto& [partition, a] : first.partitions) {
    const auto& [other_partition, b] = *other++;
    if (partition != other_partition || a.position.next == kNoOffset || b.position.next == kNoOffset) return std::nullopt;
    distance.first_ahead += std::max<int64_t>(a.position.next - b.position.next, 0);
    distance.second_ahead += std::max<int64_t>(b.position.next - a.position.next, 0);
    distance.lag += std::max<int64_t>(std::max(a.end, b.end) - std::max(a.position.next, b.position.next), 0);
    distance.is_equal = distance.is_equal && a.position == b.position;
  }
  return distance;
}

bool is_shareable_scan(const TopicScan& scan) { return scan.waits_if_missing && scan.reads_all_records(); }

void move_subscriptions(TopicReader& from, TopicReader& to) {
  while (!from.subscriptions().empty()) {
    TopicSubscription& subscription = *from.subscriptions().back();
    from.remove(subscription);
    to.add(subscription);
  }
  from.wake();
  to.wake();
}

}  // namespace

TopicReaders::TopicReaders(runtime::Environment& env, client::Cluster& cluster, runtime::WorkerPool* workers, MemoryLimits limits,
                           SchemaRegistries* schemas)
    : env_(env), cluster_(cluster), workers_(workers), limits_(limits), schemas_(schemas), tasks_(env.executor) {}

TopicReaders::~TopicReaders() = default;

void TopicReaders::subscribe(TopicSubscription& subscription, const TopicScan& scan) {
  TopicProgress progress;
  progress.id = scan.id;
  for (const auto& [partition, position] : subscription.delivered) progress.partitions[partition].position = position;
  auto reader = std::make_unique<TopicReader>(*this, scan, std::move(progress));
  reader->add(subscription);
  start(std::move(reader));
}

void TopicReaders::move_to_new_reader(const std::vector<TopicSubscription*>& subscriptions) {
  WEIR_ASSERT(!subscriptions.empty());
  TopicProgress progress = subscriptions.front()->reader->progress();
  const TopicScan scan = subscriptions.front()->reader->scan();
  for (TopicSubscription* const subscription : subscriptions) {
    TopicReader& from = *subscription->reader;
    from.remove(*subscription);
    from.wake();
  }
  for (auto& [partition, start] : progress.partitions) {
    start.position = subscriptions.front()->delivered[partition];
    for (TopicSubscription* const subscription : subscriptions) {
      const LogPosition& own = subscription->delivered[partition];
      if (own.next < start.position.next) start.position = own;
    }
  }
  auto reader = std::make_unique<TopicReader>(*this, scan, std::move(progress));
  for (TopicSubscription* const subscription : subscriptions) reader->add(*subscription);
  start(std::move(reader));
}

void TopicReaders::start(std::unique_ptr<TopicReader> reader) {
  std::string topic = reader->scan().topic;
  tasks_.spawn(&TopicReaders::run, this, readers_.emplace(std::move(topic), std::move(reader)));
}

Task<void> TopicReaders::run(TopicReaders* self, Readers::iterator reader) {
  co_await reader->second->run();
  self->readers_.erase(reader);
}

std::shared_ptr<CutReader> TopicReaders::cut_reader(const std::string& topic) {
  std::erase_if(cut_readers_, [](const auto& one) { return one.second.expired(); });
  std::shared_ptr<CutReader> reader = cut_readers_[topic].lock();
  if (reader != nullptr && !reader->has_ended()) return reader;
  cut_readers_[topic] = reader = make_cut_reader(cluster_, topic, schemas_);
  tasks_.spawn([](std::shared_ptr<CutReader> own) -> Task<void> { co_await own->run(); }, reader);
  return reader;
}

std::optional<MonoTime> TopicReaders::silent_until(const std::string& topic, PartitionIndex partition, Offset next,
                                                   std::optional<MonoTime> local) const {
  const auto ends = source_ends_.find(topic);
  if (!local || ends == source_ends_.end()) return local;
  const auto end = ends->second.find(partition);
  if (end == ends->second.end() || end->second.offset != next) return std::nullopt;
  return std::min(*local, end->second.at);
}

Task<void> TopicReaders::close() { (void)co_await tasks_.join(); }

void TopicReaders::merge(TopicReader& reader) {
  const auto [begin, end] = readers_.equal_range(reader.scan().topic);
  if (std::next(begin) == end || !is_shareable_scan(reader.scan()) || !reader.can_merge()) return;
  for (auto entry = begin; entry != end; ++entry) {
    TopicReader& other = *entry->second;
    if (&other != &reader && is_shareable_scan(other.scan()) && other.can_merge() && merge(reader, other)) return;
  }
}

bool TopicReaders::merge(TopicReader& reader, TopicReader& other) {
  const std::optional<ReaderDistance> distance = reader_distance(reader.progress(), other.progress());
  if (!distance) return false;
  // Only a fetch from a position detects that the log was truncated before it.
  if (!distance->is_equal && !(reader.is_validated() && other.is_validated())) return false;
  if (distance->first_ahead + distance->second_ahead > std::max(kMergeRecordsMax, distance->lag / 2)) return false;
  const bool other_can_continue = distance->second_ahead == 0 && !other.is_decoding();
  if (other_can_continue) {
    move_subscriptions(reader, other);
  } else if (distance->first_ahead == 0) {
    move_subscriptions(other, reader);
  } else {
    std::vector<TopicSubscription*> all = reader.subscriptions();
    all.insert(all.end(), other.subscriptions().begin(), other.subscriptions().end());
    move_to_new_reader(all);
  }
  return true;
}

}  // namespace weir::streams
