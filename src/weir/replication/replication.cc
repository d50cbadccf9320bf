#include "weir/replication/replication.h"

#include "weir/replication/broker_endpoint.h"
#include "weir/replication/partition_manager.h"

namespace weir::replication {

Replication::Replication(runtime::Environment& environment, PartitionManager& partitions, storage::LogManager& logs,
                         const metadata::StaticConfig& config, BrokerId self, std::shared_ptr<const auth::Identity> identity)
    : environment_(environment),
      partitions_(partitions),
      config_(config),
      self_{.id = self},
      isr_changes_(environment, partitions, self),
      assignments_(environment, partitions, logs, self),
      start_offsets_(environment, partitions, logs),
      identity_(std::move(identity)),
      tasks_(environment.executor) {}

Replication::~Replication() = default;

void Replication::start(metadata::ControllerLink& controller, BrokerEpoch epoch) {
  WEIR_ASSERT(controller_ == nullptr || controller_ == &controller);
  controller_ = &controller;
  self_.epoch = epoch;
  isr_changes_.set_epoch(epoch);
  assignments_.set_epoch(epoch);
  start_needed_tasks();
}

void Replication::start_needed_tasks() {
  if (controller_ == nullptr || stop_.stop_requested()) return;
  for (auto& [id, peer] : peers_) {
    if (!std::exchange(peer.is_running, true)) tasks_.spawn(&run_fetcher, peer.fetcher.get(), stop_.token());
  }
  if (!peers_.empty() && !std::exchange(start_offsets_running_, true)) tasks_.spawn(&run_start_offsets, this, stop_.token());
  if (was_leader_with_followers_ && !std::exchange(leader_tasks_running_, true)) {
    tasks_.spawn(&run_isr_changes, this, stop_.token());
    tasks_.spawn(&check_follower_lag, this, stop_.token());
  }
  if (!assignments_.empty() && !std::exchange(assignments_running_, true)) tasks_.spawn(&run_assignments, this, stop_.token());
}

Task<void> Replication::stop() {
  stop_.request_stop();
  (void)co_await tasks_.join();
  if (pool_ != nullptr) co_await pool_->shut_down();
  controller_ = nullptr;
}

Task<void> Replication::run_fetcher(Fetcher* fetcher, runtime::StopToken stop) { co_await fetcher->run(stop); }
Task<void> Replication::run_isr_changes(Replication* self, runtime::StopToken stop) {
  co_await self->isr_changes_.run(*self->controller_, stop);
}
Task<void> Replication::run_assignments(Replication* self, runtime::StopToken stop) {
  co_await self->assignments_.run(*self->controller_, stop);
}
Task<void> Replication::run_start_offsets(Replication* self, runtime::StopToken stop) { co_await self->start_offsets_.run(stop); }

Task<void> Replication::check_follower_lag(Replication* self, runtime::StopToken stop) {
  runtime::Executor& executor = self->environment_.executor;
  while (co_await runtime::sleep_until(executor, executor.now() + kLagCheckInterval, stop)) {
    self->partitions_.for_each([self](const Partition& partition) {
      if (partition.has_followers()) self->isr_changes_.schedule_proposal(partition.id());
    });
  }
}

Fetcher& Replication::fetcher_of(BrokerId leader, const metadata::MetadataImage& image) {
  if (pool_ == nullptr) {
    pool_ = std::make_unique<rpc::Pool>(environment_,
                                        rpc::PoolOptions{.connection = {.client_id = "weir-replica", .identity = identity_}});
  }
  Peer& peer = peers_[leader];
  if (peer.fetcher == nullptr) {
    peer.fetcher = std::make_unique<Fetcher>(environment_, partitions_, *pool_, start_offsets_, self_, leader);
    peer.fetcher->set_endpoint(broker_endpoint(config_, image, leader));
  }
  return *peer.fetcher;
}

void Replication::follow(Partition& partition, const metadata::Partition& state, const metadata::MetadataImage& image) {
  const PartitionId id = partition.id();
  const BrokerId leader = state.leader == self_.id ? kNoBroker : state.leader;
  const auto before = leaders_.find(id);
  if (before != leaders_.end() && before->second != leader) {
    peers_.at(before->second).fetcher->remove_partition(id);
    leaders_.erase(before);
  }
  if (leader != kNoBroker) {
    fetcher_of(leader, image).follow(id);
    leaders_[id] = leader;
  }
  if (partition.has_followers()) {
    was_leader_with_followers_ = true;
    partition.set_eligible({image, state.replicas});
  }
  assignments_.check_assignment(partition, state);
  start_needed_tasks();
}

void Replication::on_log_dir_changed(const PartitionId& partition) {
  assignments_.on_log_dir_changed(partition);
  start_needed_tasks();
}

void Replication::remove_partition(const PartitionId& partition) {
  assignments_.remove_partition(partition);
  const auto found = leaders_.find(partition);
  if (found == leaders_.end()) return;
  peers_.at(found->second).fetcher->remove_partition(partition);
  leaders_.erase(found);
}

void Replication::update_brokers(const metadata::MetadataImage& image) {
  for (auto& [id, peer] : peers_) peer.fetcher->set_endpoint(broker_endpoint(config_, image, id));
  if (!was_leader_with_followers_) return;
  partitions_.for_each([&](Partition& partition) {
    if (!partition.has_followers()) return;
    const metadata::Partition* state = image.partition(partition.topic_id(), partition.name().partition);
    if (state != nullptr) partition.set_eligible({image, state->replicas});
  });
}

}  // namespace weir::replication
