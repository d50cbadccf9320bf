#include "weir/chain/leader_finder.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

#include "weir/base/assert.h"

namespace weir::chain {

LeaderFinder::LeaderFinder(Connections& connections) : connections_(connections), brokers_(connections.cluster().brokers()) {}

const runtime::Endpoint& LeaderFinder::endpoint_of(BrokerId broker) const {
  const auto found = std::ranges::find(brokers_, broker, &client::Broker::id);
  WEIR_ASSERT(found != brokers_.end());
  return found->endpoint;
}

void LeaderFinder::look_up(const std::shared_ptr<Subscriber>& subscriber) {
  for (size_t index = 0; index < kProbes; ++index) {
    const unsigned bit = 1U << index;
    if ((subscriber->queued_probes & bit) != 0 || !target_of(index)) continue;
    subscriber->queued_probes |= bit;
    probes_[index].queue.push_back(subscriber);
    if (!std::exchange(probes_[index].is_running, true)) connections_.tasks().spawn(&run, this, index);
  }
}

// A probe uses every third broker, and then every third bootstrap address. It moves to the next one after a failure.
std::optional<client::Broker> LeaderFinder::target_of(size_t index) const {
  std::vector<client::Broker> targets;
  for (size_t i = index; i < brokers_.size(); i += kProbes) targets.push_back(brokers_[i]);
  if (targets.empty() && !brokers_.empty() && probes_[0].failures == 0) return std::nullopt;
  const std::vector<runtime::Endpoint>& bootstrap = connections_.cluster().options().bootstrap;
  for (size_t i = index; i < bootstrap.size(); i += kProbes) targets.push_back({kNoBroker, bootstrap[i], {}});
  if (targets.empty()) return std::nullopt;
  return targets[probes_[index].failures % targets.size()];
}

// Returns whether a broker is new.
bool LeaderFinder::learn_brokers(const protocol::MetadataResponse& response) {
  const size_t known = brokers_.size();
  for (const auto& broker : response.brokers) {
    auto found = std::ranges::find(brokers_, broker.node_id, &client::Broker::id);
    if (found == brokers_.end()) found = brokers_.insert(found, client::Broker{broker.node_id, {}, {}});
    found->endpoint = {broker.host, static_cast<uint16_t>(broker.port)};
  }
  return brokers_.size() > known;
}

void LeaderFinder::report(const protocol::MetadataResponse& response, const TopicReport& blank,
                          const Subscribers& subscribers) const {
  std::map<std::string_view, const protocol::MetadataResponse::MetadataResponseTopic*> topics;
  for (const auto& topic : response.topics) {
    if (topic.name) topics[*topic.name] = &topic;
  }
  for (const std::shared_ptr<Subscriber>& subscriber : subscribers) {
    const auto* const topic = topics[subscriber->route.name()];
    const ErrorCode code = topic == nullptr ? ErrorCode::kLeaderNotAvailable : topic->error_code;
    if (code != ErrorCode::kNone && code != ErrorCode::kUnknownTopicOrPartition) {
      subscriber->metadata_error = Error(code, std::string(name_of(code)));
      continue;
    }
    TopicReport one = blank;
    if (topic != nullptr && code == ErrorCode::kNone) {
      one.id = topic->topic_id;
      for (const auto& partition : topic->partitions) {
        if (partition.partition_index != PartitionIndex(0)) continue;
        const bool is_listed = std::ranges::find(brokers_, partition.leader_id, &client::Broker::id) != brokers_.end();
        one.leader = {is_listed ? partition.leader_id : kNoBroker, partition.leader_epoch};
      }
    }
    subscriber->metadata_error.reset();
    subscriber->route.add(one, connections_.executor().now());
  }
}

Task<void> LeaderFinder::run(LeaderFinder* self, size_t index) {
  Connections& connections = self->connections_;
  Probe& probe = self->probes_[index];
  while (!probe.queue.empty() && !connections.stop().stop_requested()) {
    co_await runtime::yield(connections.executor());  // collects the lookups of this turn
    const Subscribers subscribers = std::exchange(probe.queue, {});
    protocol::MetadataRequest request;
    request.allow_auto_topic_creation = false;
    for (const std::shared_ptr<Subscriber>& subscriber : subscribers) {
      subscriber->queued_probes &= ~(1U << index);
      request.topics->push_back({.name = subscriber->route.name()});
    }
    const std::optional<client::Broker> target = self->target_of(index);
    if (!target) continue;
    const MonoTime requested_at = connections.executor().now();
    protocol::MetadataResponse response;
    Result<void> done =
        co_await connections.call(connections.reserve(target->endpoint, Purpose::kMetadata), {request, response}, INT16_MAX);
    if (done && response.error_code != ErrorCode::kNone) done = fail(response.error_code);
    const bool has_new_broker = done && self->learn_brokers(response);
    if (done) {
      self->report(response, {.from = target->id, .requested_at = requested_at, .live_brokers = response.brokers.size()},
                   subscribers);
      if (target->id == kNoBroker) probe.failures = 0;
    } else {
      ++probe.failures;
    }
    for (const std::shared_ptr<Subscriber>& subscriber : subscribers) {
      if (!done) subscriber->metadata_error = done.error();
      if (has_new_broker) self->look_up(subscriber);
      subscriber->changed.notify_all();
    }
  }
  probe.is_running = false;
}

}  // namespace weir::chain
