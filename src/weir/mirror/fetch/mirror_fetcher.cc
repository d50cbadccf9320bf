#include "weir/mirror/fetch/mirror_fetcher.h"

#include <fmt/core.h>

#include "weir/admin/partitions.h"
#include "weir/metadata/mirrors.h"
#include "weir/mirror/source_brokers.h"

namespace weir::mirror {
namespace {

constexpr Duration kFetcherTick = 200ms;
constexpr Duration kSourceLeadersAgeMax = 10s;
constexpr Duration kSourceLeadersTimeout = 15s;
constexpr Duration kPartitionSaveTimeout = 10s;
constexpr Duration kSourceEndsInterval = 5s;  // so that the partitions share a metadata batch
constexpr size_t kPartitionsPerSaveMax = 500;

Result<const client::Partition*> find_source_partition(const std::vector<client::TopicPtr>& topics, const PartitionCopy& copy) {
  const client::Topic* const topic = admin::find_topic(topics, copy.key().topic);
  if (topic == nullptr)
    return fail(ErrorCode::kTopicAuthorizationFailed, "the source does not list the topic; its user needs the Read permission");
  if (const Uuid id = copy.topic().source_id; !id.is_zero() && topic->id != id) {
    return fail(ErrorCode::kInconsistentTopicId,
                fmt::format("the source has created the topic again: its topic ID is {} instead of {}", topic->id, id));
  }
  const client::Partition* const partition = topic->partition(copy.key().index);
  if (partition == nullptr) return fail(ErrorCode::kUnknownTopicOrPartition, "the source does not have this partition");
  if (partition->leader == kNoBroker) return fail(ErrorCode::kLeaderNotAvailable, "the source partition has no leader");
  return partition;
}

}  // namespace

void MirrorFetcher::update(const metadata::ImageRef& image, MirrorDefinition definition) {
  const metadata::ImageRef before = std::exchange(context_.image, image);
  const auto is_unchanged = [&](const metadata::TopicRef& topic) { return image->topic(topic->id) == topic.get(); };
  if (before != nullptr && !metadata::may_differ_in_mirrors(*before, *image) && std::ranges::all_of(topics_, is_unchanged))
    return;
  if (definition.bootstrap != context_.definition.bootstrap || definition.source_config != context_.definition.source_config)
    source_stop_.request_stop();
  context_.throttle.set_rate(definition.throttle_bytes);
  context_.definition = std::move(definition);

  Copies previous = std::exchange(copies_, {});
  topics_.clear();
  for (const auto& [topic_id, mirrored] : metadata::topics_of_mirror(*image, context_.definition.id)) {
    const metadata::Topic* const topic = image->topic(topic_id);
    if (topic == nullptr || !mirrored.is_read_only()) continue;
    topics_.push_back(*image->topics_by_name.find(topic->name));
    for (const auto& [index, state] : topic->partitions) {
      if (state->leader != context_.services.self) continue;
      const replication::PartitionId id{topic_id, index};
      std::shared_ptr<PartitionCopy> copy = previous[{topic->name, index}];
      const bool is_known = copy != nullptr && copy->id() == id;
      if (is_known && copy->epoch() == state->leader_epoch && copy->topic() == mirrored) {
        copy->reload();
      } else {
        if (is_known) copy->set_source_leader(kNoBroker, kNoLeaderEpoch);
        copy = std::make_shared<PartitionCopy>(context_, mirrored, id, state->leader_epoch, is_known ? copy.get() : nullptr);
      }
      copies_[copy->key()] = copy;
    }
  }
}

void MirrorFetcher::request_stop() {
  stop_.request_stop();
  source_stop_.request_stop();
}

SourceSession::Copies MirrorFetcher::active_copies() const {
  SourceSession::Copies active;
  for (const auto& [key, copy] : copies_) {
    if (copy->need() != PartitionCopy::Need::kNothing) active.push_back(copy);
  }
  return active;
}

bool MirrorFetcher::needs_leaders() const {
  return std::ranges::any_of(copies_, [](const auto& entry) {
    return entry.second->source_leader() == kNoBroker && entry.second->need() == PartitionCopy::Need::kLeader;
  });
}

Task<void> MirrorFetcher::follow_source(std::shared_ptr<MirrorFetcher> self) {
  runtime::Executor& executor = self->context_.services.env.executor;
  while (!self->stop_.stop_requested()) {
    if (self->needs_leaders()) {
      self->source_stop_ = {};
      const Result<void> done = co_await self->use_source();
      for (const auto& copy : self->active_copies()) {
        copy->set_source_leader(kNoBroker, kNoLeaderEpoch);
        if (!done && done.error().code() != ErrorCode::kCancelled) copy->on_error(done.error());
      }
    }
    (void)co_await runtime::sleep_until(executor, executor.now() + kFetcherTick, self->stop_.token());
  }
}

// Returns when the source fails, has changed, or is no longer needed.
Task<Result<void>> MirrorFetcher::use_source() {
  runtime::Executor& executor = context_.services.env.executor;
  WEIR_CO_TRY(
      const std::unique_ptr<Source> source,
      co_await context_.services.sources.open(context_.definition, stored_source_brokers(*context_.image, context_.definition)));
  const runtime::StopToken stop = source_stop_.token();
  std::map<BrokerId, SourceSession> sessions;
  runtime::TaskGroup tasks(executor);
  Result<void> done;
  for (MonoTime refresh_at = executor.now(); !stop.stop_requested();) {
    if (executor.now() >= refresh_at || needs_leaders()) {
      if (active_copies().empty()) break;
      done = co_await find_leaders(*source);
      if (!done) break;
      refresh_at = executor.now() + kSourceLeadersAgeMax;
      std::map<BrokerId, SourceSession::Copies> by_leader;
      for (const auto& copy : active_copies()) {
        const BrokerId leader = copy->source_leader();
        if (leader == kNoBroker) continue;
        by_leader[leader].push_back(copy);
        const auto [session, is_new] = sessions.try_emplace(leader, context_, source->cluster(), leader, stop);
        if (is_new) tasks.spawn(&SourceSession::run, &session->second);
      }
      for (auto& [leader, session] : sessions) session.assign(std::move(by_leader[leader]));
    }
    (void)co_await runtime::sleep_until(executor, executor.now() + kFetcherTick, stop);
  }
  source_stop_.request_stop();
  (void)co_await tasks.join();
  co_await source->cluster().shut_down();
  co_return done;
}

Task<Result<void>> MirrorFetcher::find_leaders(Source& source) {
  SourceSession::Copies copies = active_copies();
  std::vector<std::string> names;
  for (const auto& copy : copies) {
    if (names.empty() || names.back() != copy->key().topic) names.push_back(copy->key().topic);
  }
  const rpc::Patience patience{Deadline::at(context_.now() + kSourceLeadersTimeout), source_stop_.token()};
  // Unlike refresh(), this reports a source that is down at once.
  const Result<rpc::ConnectionPtr> reached = co_await source.cluster().any_broker(patience);
  if (!reached) co_return fail(reached.error().code(), "cannot reach the source: " + admin::reason_of(reached.error()));
  WEIR_CO_TRY(const std::vector<client::TopicPtr> topics, co_await source.cluster().refresh(names, patience));
  WEIR_CO_CHECK(source.check_cluster_id());
  std::erase_if(names, [&](const std::string& name) { return admin::find_topic(topics, name) != nullptr; });
  WEIR_CO_TRY(const std::set<std::string> absent, co_await source.find_absent_topics(std::move(names), patience));
  for (const auto& copy : copies) {
    const Result<const client::Partition*> partition = find_source_partition(topics, *copy);
    if (partition)
      copy->set_source_leader((*partition)->leader, (*partition)->leader_epoch);
    else if (absent.contains(copy->key().topic))
      copy->on_source_absent();
    else
      copy->on_error(partition.error());
  }
  co_return Result<void>();
}

Task<void> MirrorFetcher::maintain(std::shared_ptr<MirrorFetcher> self) {
  FetchServices& services = self->context_.services;
  for (MonoTime ends_due_at{}; !self->stop_.stop_requested();) {
    const bool are_ends_due = self->context_.now() >= ends_due_at;
    if (are_ends_due) ends_due_at = self->context_.now() + kSourceEndsInterval;
    SourceSession::Copies copies;
    for (const auto& [key, copy] : self->copies_) copies.push_back(copy);
    bool has_new_start = false;
    for (const auto& copy : copies) {
      const bool has_moved = co_await copy->maintain();
      copy->save_source_end(are_ends_due);
      has_new_start = has_new_start || has_moved;
    }
    if (has_new_start) (void)co_await services.logs.save_start_offsets();  // the periodic checkpoint retries
    co_await self->save(std::move(copies));
    (void)co_await runtime::sleep_until(services.env.executor, self->context_.now() + kFetcherTick, self->stop_.token());
  }
}

Task<void> MirrorFetcher::save(SourceSession::Copies copies) {
  std::erase_if(copies, [](const auto& copy) { return !copy->unsaved(); });
  if (copies.empty()) co_return;
  copies.resize(std::min(copies.size(), kPartitionsPerSaveMax));
  std::vector<metadata::MirrorPartitionUpdate> updates;
  for (const auto& copy : copies) updates.push_back(*copy->unsaved());
  const rpc::Patience patience{Deadline::at(context_.now() + kPartitionSaveTimeout), stop_.token()};
  const Result<void> saved = co_await context_.services.store.save(std::move(updates), patience);
  if (saved || stop_.stop_requested()) co_return;
  const Error error(saved.error().code(), "cannot store the state of the partition: " + saved.error().describe());
  for (const auto& copy : copies) {
    if (copy->unsaved() && copy->need() != PartitionCopy::Need::kFetch) copy->on_error(error);
  }
}

}  // namespace weir::mirror
