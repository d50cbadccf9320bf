#include "weir/server/txn_verifier.h"

#include <algorithm>

#include "weir/base/internal_topics.h"
#include "weir/coordinator/partition_of.h"
#include "weir/protocol/add_partitions_to_txn.h"

namespace weir::server {
namespace {

using protocol::AddPartitionsToTxnRequest;
using protocol::AddPartitionsToTxnResponse;
using storage::TopicPartition;

// The first retry delay. Polling is needed because another broker may write the last marker.
constexpr Duration kFirstPause = std::chrono::milliseconds(1);

AddPartitionsToTxnRequest make_request(const TransactionClient& client, const std::vector<VerifiedPartition*>& partitions) {
  AddPartitionsToTxnRequest request;
  auto& transaction = request.transactions.emplace_back();
  transaction.transactional_id = client.transactional_id;
  transaction.producer_id = client.producer_id;
  transaction.producer_epoch = client.producer_epoch;
  transaction.verify_only = !client.adds_partitions;
  for (const VerifiedPartition* pending : partitions) {
    const TopicPartition& partition = pending->partition->name();
    const auto named =
        std::ranges::find(transaction.topics, partition.topic, &AddPartitionsToTxnRequest::AddPartitionsToTxnTopic::name);
    auto& topic = named == transaction.topics.end() ? transaction.topics.emplace_back() : *named;
    topic.name = partition.topic;
    topic.partitions.push_back(partition.partition);
  }
  return request;
}

ErrorCode to_client_error(const TransactionClient& client, ErrorCode code) {
  switch (code) {
    case ErrorCode::kProducerFenced: return ErrorCode::kInvalidProducerEpoch;
    case ErrorCode::kClusterAuthorizationFailed: return ErrorCode::kInvalidTxnState;  // this broker was denied, not the client
    case ErrorCode::kTransactionAbortable: return client.supports_abortable ? code : ErrorCode::kInvalidTxnState;
    default: return code;
  }
}

void apply_errors(const AddPartitionsToTxnResponse& response, const TransactionClient& client,
                  const std::vector<VerifiedPartition*>& partitions) {
  std::map<TopicPartition, ErrorCode> errors;
  for (const auto& transaction : response.results_by_transaction) {
    for (const auto& topic : transaction.topic_results) {
      for (const auto& partition : topic.results_by_partition) {
        errors.emplace(TopicPartition{topic.name, partition.partition_index}, partition.partition_error_code);
      }
    }
  }
  for (VerifiedPartition* pending : partitions) {
    const auto found = errors.find(pending->partition->name());
    pending->error = found == errors.end() ? ErrorCode::kNetworkException : to_client_error(client, found->second);
  }
}

// Nullopt if the transaction is already open in the partition.
std::optional<storage::TransactionGuard> current_guard(const TransactionClient& client, const VerifiedPartition& one,
                                                       TimestampMs now) {
  const storage::TransactionOpening opening{.producer_id = client.producer_id,
                                            .producer_epoch = client.producer_epoch,
                                            .base_sequence = one.base_sequence,
                                            .begins_at_zero = client.adds_partitions};
  return one.partition->log().guard_transaction(opening, now);
}

// A client that adds partitions implicitly does not wait for the markers of its previous transaction. One of them can arrive
// after the guard was taken, and before the coordinator decides.
bool is_overtaken_by_marker(const TransactionClient& client, const VerifiedPartition& one, TimestampMs now) {
  return client.adds_partitions && one.error == ErrorCode::kNone &&
         current_guard(client, one, now).value_or(one.guard) != one.guard;
}

bool awaits_markers(const std::vector<VerifiedPartition*>& partitions) {
  return std::ranges::find(partitions, ErrorCode::kConcurrentTransactions, &VerifiedPartition::error) != partitions.end();
}

}  // namespace

Result<BrokerId> TxnVerifier::coordinator_of(const std::string& transactional_id) const {
  const metadata::MetadataImage& image = *metadata_.image();
  const metadata::Topic* topic = image.topic(kTransactionsTopic);
  if (topic == nullptr || topic->partition_count() == 0) return fail(ErrorCode::kCoordinatorNotAvailable);
  const metadata::Partition* partition = topic->partition(coordinator::partition_of(transactional_id, topic->partition_count()));
  if (partition == nullptr || !image.is_alive(partition->leader)) return fail(ErrorCode::kCoordinatorNotAvailable);
  return partition->leader;
}

// Returns the partitions that need verification.
std::vector<VerifiedPartition*> TxnVerifier::acquire_guards(const TransactionClient& client,
                                                            std::vector<VerifiedPartition>& partitions) const {
  std::vector<VerifiedPartition*> pending;
  for (VerifiedPartition& one : partitions) {
    const auto guard = current_guard(client, one, environment_.clock.wall_ms());
    one.guard = guard.value_or(storage::TransactionGuard::kNone);
    one.error = ErrorCode::kNone;
    if (guard) pending.push_back(&one);
  }
  return pending;
}

Task<Result<void>> TxnVerifier::send_request(const TransactionClient& client, const std::vector<VerifiedPartition*>& partitions,
                                             const rpc::Patience& patience) {
  if (peers_ == nullptr) co_return fail(ErrorCode::kInvalidTxnState);
  WEIR_CO_TRY(const BrokerId broker, coordinator_of(client.transactional_id));
  const auto response = co_await peers_->send_request(broker, make_request(client, partitions), patience);
  if (!response) co_return fail(ErrorCode::kNetworkException, response.error().describe());
  if (response->error_code != ErrorCode::kNone) co_return fail(to_client_error(client, response->error_code));
  apply_errors(*response, client, partitions);
  co_return Result<void>();
}

Task<void> TxnVerifier::verify(TransactionClient client, std::vector<VerifiedPartition>* partitions, rpc::Patience patience) {
  runtime::Executor& executor = environment_.executor;
  const MonoTime latest = executor.now() + kMarkersWaitMax;
  Duration pause = kFirstPause;
  for (;;) {
    // Take new guards on every attempt: a marker written in the meantime invalidates the old ones.
    const std::vector<VerifiedPartition*> pending = acquire_guards(client, *partitions);
    if (pending.empty()) co_return;
    const Result<void> sent = co_await send_request(client, pending, patience);
    for (VerifiedPartition* one : pending) {
      if (!sent) one->error = sent.error().code();
      if (is_overtaken_by_marker(client, *one, environment_.clock.wall_ms())) one->error = ErrorCode::kConcurrentTransactions;
    }
    if (!awaits_markers(pending) || executor.now() >= latest || patience.stop.stop_requested()) co_return;
    const Deadline next = Deadline::at(std::min(latest, executor.now() + pause));
    const bool is_notified = co_await wait_for_markers(client.producer_id, next, patience.stop);
    // The coordinator learns of the markers at the same time and may lag slightly, so retry soon.
    pause = is_notified ? kFirstPause : pause * 2;
  }
}

Task<bool> TxnVerifier::wait_for_markers(ProducerId producer, Deadline deadline, runtime::StopToken stop) {
  const Result<void> notified = co_await marker_waiters_[producer].wait(environment_.executor, deadline, stop);
  const auto mine = marker_waiters_.find(producer);
  if (mine != marker_waiters_.end() && mine->second.empty()) marker_waiters_.erase(mine);
  co_return notified.has_value();
}

void TxnVerifier::on_markers_written(ProducerId producer) {
  const auto awaited = marker_waiters_.find(producer);
  if (awaited != marker_waiters_.end()) awaited->second.notify_all();
}

}  // namespace weir::server
