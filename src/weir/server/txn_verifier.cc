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

// The last marker may be written by another broker, of which nobody tells us.
constexpr Duration kFirstPause = std::chrono::milliseconds(1);

AddPartitionsToTxnRequest question_of(const TransactionClient& client, const std::vector<Admitted*>& partitions) {
  AddPartitionsToTxnRequest request;
  auto& transaction = request.transactions.emplace_back();
  transaction.transactional_id = client.transactional_id;
  transaction.producer_id = client.producer_id;
  transaction.producer_epoch = client.producer_epoch;
  transaction.verify_only = !client.adds_partitions;
  for (const Admitted* asked : partitions) {
    const TopicPartition& partition = asked->partition->name();
    const auto named =
        std::ranges::find(transaction.topics, partition.topic, &AddPartitionsToTxnRequest::AddPartitionsToTxnTopic::name);
    auto& topic = named == transaction.topics.end() ? transaction.topics.emplace_back() : *named;
    topic.name = partition.topic;
    topic.partitions.push_back(partition.partition);
  }
  return request;
}

ErrorCode as_told(const TransactionClient& client, ErrorCode code) {
  switch (code) {
    case ErrorCode::kProducerFenced: return ErrorCode::kInvalidProducerEpoch;
    case ErrorCode::kClusterAuthorizationFailed: return ErrorCode::kInvalidTxnState;  // ours, not the client's
    case ErrorCode::kTransactionAbortable: return client.knows_abortable ? code : ErrorCode::kInvalidTxnState;
    default: return code;
  }
}

void take_codes(const AddPartitionsToTxnResponse& answer, const TransactionClient& client,
                const std::vector<Admitted*>& partitions) {
  std::map<TopicPartition, ErrorCode> said;
  for (const auto& transaction : answer.results_by_transaction) {
    for (const auto& topic : transaction.topic_results) {
      for (const auto& partition : topic.results_by_partition) {
        said.emplace(TopicPartition{topic.name, partition.partition_index}, partition.partition_error_code);
      }
    }
  }
  for (Admitted* asked : partitions) {
    const auto found = said.find(asked->partition->name());
    asked->error = found == said.end() ? ErrorCode::kNetworkException : as_told(client, found->second);
  }
}

bool awaits_markers(const std::vector<Admitted*>& partitions) {
  return std::ranges::find(partitions, ErrorCode::kConcurrentTransactions, &Admitted::error) != partitions.end();
}

}  // namespace

Result<BrokerId> Admission::coordinator_of(const std::string& transactional_id) const {
  const metadata::MetadataImage& image = *metadata_.image();
  const metadata::Topic* topic = image.topic(kTransactionsTopic);
  if (topic == nullptr || topic->partition_count() == 0) return fail(ErrorCode::kCoordinatorNotAvailable);
  const metadata::Partition* partition = topic->partition(coordinator::partition_of(transactional_id, topic->partition_count()));
  if (partition == nullptr || !image.is_alive(partition->leader)) return fail(ErrorCode::kCoordinatorNotAvailable);
  return partition->leader;
}

// Those that the coordinator must know of.
std::vector<Admitted*> Admission::take_guards(const TransactionClient& client, std::vector<Admitted>& partitions) const {
  std::vector<Admitted*> asked;
  for (Admitted& one : partitions) {
    const storage::TransactionOpening opening{.producer_id = client.producer_id,
                                              .producer_epoch = client.producer_epoch,
                                              .base_sequence = one.base_sequence,
                                              .begins_at_zero = client.adds_partitions};
    const auto guard = one.partition->log().guard_transaction(opening, environment_.clock.wall_ms());
    one.guard = guard.value_or(storage::TransactionGuard::kNone);
    one.error = ErrorCode::kNone;
    if (guard) asked.push_back(&one);
  }
  return asked;
}

Task<Result<void>> Admission::ask(const TransactionClient& client, const std::vector<Admitted*>& partitions,
                                  const rpc::Patience& patience) {
  if (peers_ == nullptr) co_return fail(ErrorCode::kInvalidTxnState);
  WEIR_CO_TRY(const BrokerId broker, coordinator_of(client.transactional_id));
  const auto answer = co_await peers_->ask(broker, question_of(client, partitions), patience);
  if (!answer) co_return fail(ErrorCode::kNetworkException, answer.error().describe());
  if (answer->error_code != ErrorCode::kNone) co_return fail(as_told(client, answer->error_code));
  take_codes(*answer, client, partitions);
  co_return Result<void>();
}

Task<void> Admission::admit(TransactionClient client, std::vector<Admitted>* partitions, rpc::Patience patience) {
  runtime::Executor& executor = environment_.executor;
  const MonoTime latest = executor.now() + kMarkersWaitMax;
  Duration pause = kFirstPause;
  for (;;) {
    // Each time anew: a marker that came meanwhile has spent the guards.
    const std::vector<Admitted*> asked = take_guards(client, *partitions);
    if (asked.empty()) co_return;
    const Result<void> answered = co_await ask(client, asked, patience);
    for (Admitted* one : asked) {
      if (!answered) one->error = answered.error().code();
    }
    if (!awaits_markers(asked) || executor.now() >= latest || patience.stop.stop_requested()) co_return;
    const Deadline next = Deadline::at(std::min(latest, executor.now() + pause));
    const bool is_told = co_await await_markers(client.producer_id, next, patience.stop);
    // The coordinator is told at the same time: it may be an instant behind.
    pause = is_told ? kFirstPause : pause * 2;
  }
}

Task<bool> Admission::await_markers(ProducerId producer, Deadline deadline, runtime::StopToken stop) {
  const Result<void> told = co_await awaited_[producer].wait(environment_.executor, deadline, stop);
  const auto mine = awaited_.find(producer);
  if (mine != awaited_.end() && mine->second.empty()) awaited_.erase(mine);
  co_return told.has_value();
}

void Admission::markers_written(ProducerId producer) {
  const auto awaited = awaited_.find(producer);
  if (awaited != awaited_.end()) awaited->second.notify_all();
}

}  // namespace weir::server
