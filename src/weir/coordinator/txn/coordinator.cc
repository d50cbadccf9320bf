#include "weir/coordinator/txn/coordinator.h"

#include <fmt/format.h>

#include "weir/base/internal_topics.h"
#include "weir/metadata/controller/features.h"
#include "weir/metadata/recovery.h"

namespace weir::coordinator::txn {
namespace {

constexpr Duration kProducerIdTimeout = 10s;
constexpr size_t kExpireBatchSize = 500;  // IDs expired between two yields

InternalTopicSpec topic_of(const Options& options) {
  return {.name = std::string(kTransactionsTopic),
          .partitions = options.topic_partitions,
          .replicas = options.topic_replicas,
          .configs = {{"cleanup.policy", "compact"},
                      {"compression.type", "uncompressed"},
                      {"min.insync.replicas", fmt::format("{}", options.topic_min_isr)},
                      {"segment.bytes", fmt::format("{}", options.topic_segment_bytes)},
                      {"unclean.leader.election.enable", "false"}},
          .load_bytes = static_cast<size_t>(options.load_bytes)};
}

}  // namespace

Coordinator::Coordinator(RuntimeServices services, Peers& peers, ProducerIds& producer_ids, Options options)
    : services_(services),
      producer_ids_(producer_ids),
      options_(options),
      tasks_(services.environment.executor),
      markers_(services.environment, peers, options.planted.marker_delay_max_ms * 1ms),
      runtime_(services, topic_of(options), [this](WriterPlace where) {
        const TxnPartitionServices partition_services{.metadata = services_.metadata,
                                                      .codecs = services_.codecs,
                                                      .markers = markers_,
                                                      .planted_marker_before_prepare = options_.planted.marker_before_prepare};
        return std::make_shared<TxnPartition>(std::move(where), partition_services);
      }) {
  runtime_.delegate_topic_creation(peers);
}

void Coordinator::start() {
  tasks_.spawn(&Coordinator::check_timeouts_periodically, this);
  tasks_.spawn(&Coordinator::expire_ids_periodically, this);
}

void Coordinator::resign() {
  stop_.request_stop();
  runtime_.resign();
}

Task<void> Coordinator::stop() {
  (void)co_await tasks_.join();
  co_await markers_.stop();
  co_await runtime_.stop();
}

Task<void> Coordinator::on_metadata(const metadata::MetadataDelta& delta, metadata::ImageRef image) {
  image_ = std::move(image);
  runtime_.on_metadata(*image_);
  co_return;
}

TxnVersion Coordinator::finalized_version() const {
  const int16_t level = services_.metadata.image()->feature_level(metadata::kTransactionFeature);
  return level >= static_cast<int16_t>(TxnVersion::kVersion2) ? TxnVersion::kVersion2 : TxnVersion::kVersion1;
}

Result<std::shared_ptr<TxnPartition>> Coordinator::partition_for(std::string_view id) const {
  WEIR_TRY(std::shared_ptr<CoordinatorPartition> txn_partition, runtime_.partition_for(id));
  return std::static_pointer_cast<TxnPartition>(std::move(txn_partition));
}

template <typename Decide>
Task<Result<Producer>> Coordinator::execute(std::string id, Decide decide) {
  Now now;
  for (;;) {
    WEIR_CO_TRY(const std::shared_ptr<TxnPartition> txn_partition, partition_for(id));
    now.time = services_.environment.clock.wall_ms();
    now.first_trusted_id = metadata::first_producer_id_since_recovery(*services_.metadata.image());
    Decision decision = decide(txn_partition->find(id), now);
    if (decision.needs_producer_id) {
      WEIR_ASSERT(now.new_producer_id == kNoProducerId, id);
      const Deadline deadline = Deadline::at(services_.environment.executor.now() + kProducerIdTimeout);
      const Result<ProducerId> fresh = co_await producer_ids_.next({deadline, stop_.token()});
      if (!fresh) co_return fail(ErrorCode::kCoordinatorNotAvailable);
      now.new_producer_id = *fresh;
      continue;
    }
    // The client retries on this error, so there is no need to wait for a commit.
    if (decision.error == ErrorCode::kConcurrentTransactions && !decision.next) co_return fail(decision.error);
    WEIR_CO_TRY(const Offset last, txn_partition->write(id, std::move(decision.next)));
    WEIR_CO_CHECK(co_await txn_partition->wait_committed(last));
    if (decision.error != ErrorCode::kNone) co_return fail(decision.error);
    co_return decision.producer;
  }
}

Task<Result<Producer>> Coordinator::init(std::string id, Init request) {
  if (request.timeout_ms <= 0 || request.timeout_ms > options_.timeout_max_ms) {
    co_return fail(ErrorCode::kInvalidTransactionTimeout);
  }
  request.fencing_version = finalized_version();
  const bool keeps_epoch = options_.planted.zombie_epoch;
  co_return co_await execute(std::move(id), [request, keeps_epoch](const TxnState* state, const Now& now) {
    Decision decision = txn::init(state, request, now);
    if (keeps_epoch && state != nullptr && decision.next) decision.next->producer = decision.producer = state->producer;
    return decision;
  });
}

Task<Result<void>> Coordinator::add(std::string id, Add request) {
  const Result<Producer> added = co_await execute(
      std::move(id),
      [request = std::move(request)](const TxnState* state, const Now& now) { return txn::add(state, request, now); });
  if (!added) co_return fail(added.error());
  co_return Result<void>();
}

Task<Result<Producer>> Coordinator::end(std::string id, End request) {
  const bool takes_any = options_.planted.late_end_hits_next;
  co_return co_await execute(std::move(id), [request, takes_any](const TxnState* state, const Now& now) {
    End effective = request;
    if (takes_any && state != nullptr) effective.producer = state->producer;
    return txn::end(state, effective, now);
  });
}

Task<Result<std::vector<ErrorCode>>> Coordinator::verify(std::string id, Producer producer,
                                                         std::vector<TopicPartition> partitions) {
  WEIR_CO_TRY(const std::shared_ptr<TxnPartition> txn_partition, partition_for(id));
  std::vector<ErrorCode> codes;
  for (const TopicPartition& one : partitions) codes.push_back(txn::verify(txn_partition->find(id), producer, one));
  WEIR_CO_TRY(const Offset last, txn_partition->write(id, std::nullopt));
  WEIR_CO_CHECK(co_await txn_partition->wait_committed(last));
  co_return codes;
}

Result<const TxnState*> Coordinator::find(std::string_view id) const {
  WEIR_TRY(const std::shared_ptr<TxnPartition> txn_partition, partition_for(id));
  return txn_partition->find(id);
}

// Aborts a timed-out transaction and fences its producer, so that late writes are rejected.
Task<void> Coordinator::abort_timed_out(Coordinator* self, std::string id, Producer producer) {
  const TxnVersion txn_version = self->finalized_version();
  const Result<Producer> ended = co_await self->execute(id, [txn_version, producer](const TxnState* state, const Now& now) {
    const bool is_still_open = state != nullptr && has_timeout(*state) && state->producer == producer;
    return is_still_open ? fence(*state, txn_version, now) : Decision();
  });
  const Logger& log = self->services_.environment.log;
  if (ended) {
    log.info("aborted the transaction of transactional ID {}: it exceeded its timeout", id);
  } else {
    log.warning("could not abort the timed-out transaction of transactional ID {}: {}", id, ended.error().describe());
  }
}

Task<void> Coordinator::check_timeouts_periodically(Coordinator* self) {
  runtime::Executor& executor = self->services_.environment.executor;
  const Duration pause = std::chrono::milliseconds(self->options_.timeout_check_ms);
  while (co_await runtime::sleep_until(executor, executor.now() + pause, self->stop_.token())) {
    // Reload partitions that were unloaded after a failure. They may have transactions to complete, and no client may ask for
    // them.
    self->runtime_.on_metadata(*self->image_);
    const TimestampMs time = self->services_.environment.clock.wall_ms();
    self->timeouts_.begin_scan();
    self->for_each([&](const std::string& id, const TxnState& state) {
      if (!self->timeouts_.is_timed_out(id, state, time, executor.now())) return;
      self->tasks_.spawn(&Coordinator::abort_timed_out, self, id, state.producer);
    });
  }
}

Task<void> Coordinator::expire_ids_periodically(Coordinator* self) {
  runtime::Executor& executor = self->services_.environment.executor;
  const Duration pause = std::chrono::milliseconds(self->options_.retention_check_ms);
  while (co_await runtime::sleep_until(executor, executor.now() + pause, self->stop_.token())) {
    std::vector<std::shared_ptr<TxnPartition>> open;
    self->runtime_.for_each([&](PartitionIndex, CoordinatorPartition& txn_partition) {
      open.push_back(static_cast<TxnPartition&>(txn_partition).shared_from_this());
    });
    for (const std::shared_ptr<TxnPartition>& txn_partition : open) {
      while (txn_partition->expire_ids(self->options_.retention_ms, kExpireBatchSize) == kExpireBatchSize) {
        if (!co_await runtime::sleep_until(executor, executor.now() + 1ms, self->stop_.token())) co_return;
      }
    }
  }
}

}  // namespace weir::coordinator::txn
