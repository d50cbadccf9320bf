#include "weir/client/replay_producer.h"

#include <algorithm>

#include "weir/client/consumer.h"
#include "weir/record/sequence.h"
#include "weir/runtime/task_group.h"

namespace weir::client {
namespace {

constexpr Duration kTailPollTimeout = 200ms;  // then check for the end: trailing batches may be empty

// Returns whether `a` precedes `b`, allowing for wraparound.
bool is_sequence_before(int32_t a, int32_t b) {
  const int64_t ahead = (int64_t{b} - a + record::kSequenceCount) % record::kSequenceCount;
  return ahead > 0 && ahead < record::kSequenceCount / 2;
}

}  // namespace

void LogTail::add(ProducerId id, ProducerEpoch epoch, int32_t last_sequence, Offset next) {
  const auto [known, is_new] = last_.try_emplace({id, epoch}, LastBatch{last_sequence, next});
  if (!is_new && is_sequence_before(known->second.sequence, last_sequence)) known->second = {last_sequence, next};
}

std::optional<Offset> LogTail::offset_after(ByteView batch) const {
  const record::BatchHeader header = record::BatchHeader::unchecked(batch);
  const auto known = last_.find({header.producer_id(), header.producer_epoch()});
  if (known == last_.end() || is_sequence_before(known->second.sequence, header.last_sequence())) return std::nullopt;
  return known->second.next;
}

Task<Result<std::map<PartitionIndex, LogTail>>> ReplayProducer::read_tails(std::map<PartitionIndex, Offset> from,
                                                                           Patience patience) {
  std::map<PartitionIndex, LogTail> tails;
  std::vector<PartitionIndex> partitions;
  for (const auto& [partition, offset] : from) partitions.push_back(partition);
  if (partitions.empty()) co_return tails;
  WEIR_CO_TRY(const std::vector<PartitionOffset> ends,
              co_await Admin(cluster_).list_offsets(topic_, partitions, kLatest, patience));
  Consumer consumer(cluster_, {.reset = Start::Kind::kBeginning});
  for (const auto& [partition, offset] : from)
    consumer.assign(topic_, partition, {.kind = Start::Kind::kOffset, .value = std::max<int64_t>(0, offset.value())});
  const auto is_read = [&](const PartitionOffset& end) {
    const std::optional<Offset> position = consumer.position(topic_, end.partition);
    return position && (*position >= end.offset || consumer.end_heard(topic_, end.partition));
  };
  Result<void> outcome;
  while (!std::ranges::all_of(ends, is_read)) {
    const Deadline quiet =
        Deadline::at(std::min(patience.deadline.when, cluster_.environment().executor.now() + kTailPollTimeout));
    const Result<std::optional<ConsumedBatch>> batch = co_await consumer.poll({quiet, patience.stop});
    if (!batch) {
      outcome = fail(batch.error());
      break;
    }
    if (!*batch) {
      if (cluster_.environment().executor.now() < patience.deadline.when) continue;
      outcome = fail(ErrorCode::kDeadlineExceeded, "timed out reading to the end of the topic");
      break;
    }
    const record::BatchHeader header = record::BatchHeader::unchecked((*batch)->bytes);
    if (header.has_producer_id())
      tails[(*batch)->partition].add(header.producer_id(), header.producer_epoch(), header.last_sequence(), header.next_offset());
  }
  co_await consumer.close();
  if (!outcome) co_return fail(outcome.error());
  co_return tails;
}

struct ReplayProducer::SendState {
  TopicPtr topic;
  std::vector<ReadyBatch> batches;
  std::vector<BatchResult> results;
  Patience patience;
  Precondition* precondition;
};

Task<void> ReplayProducer::send_to(ReplayProducer* self, SendState* state, BrokerId leader, std::vector<size_t> indexes) {
  const auto fail_all = [&](const Error& error) {
    for (const size_t i : indexes) state->results[i] = {error.code(), error.message()};
  };
  const Patience once = self->cluster_.one_attempt(state->patience);
  const Result<ConnectionPtr> connection = co_await self->cluster_.broker(leader, rpc::Lane::kQuick, once);
  if (!connection) co_return fail_all(connection.error());
  if (state->precondition != nullptr) {
    const Result<void> checked = co_await state->precondition->check(once.stop);
    if (!checked) co_return fail_all(checked.error());
  }
  std::vector<ReadyBatch> batches;
  for (const size_t i : indexes) batches.push_back(state->batches[i]);
  const Result<std::vector<ProducedPartition>> produced =
      co_await produce(*connection, state->topic, std::move(batches), -1, once, /*must_flush=*/true);
  if (!produced) co_return fail_all(produced.error());
  for (size_t i = 0; i < indexes.size(); ++i) {
    const ProducedPartition& result = (*produced)[i];
    BatchResult& into = state->results[indexes[i]];
    into = {result.error_code, result.error_message.value_or("")};
    const record::BatchHeader header = record::BatchHeader::unchecked(state->batches[indexes[i]].bytes);
    if (result.base_offset >= Offset(0)) into.next = result.base_offset + header.last_offset_delta() + 1;
  }
}

Task<std::vector<ReplayProducer::BatchResult>> ReplayProducer::send(std::vector<ReadyBatch> batches, Patience patience,
                                                                    Precondition* precondition) {
  SendState state{
      .topic = nullptr, .batches = std::move(batches), .results = {}, .patience = patience, .precondition = precondition};
  state.results.resize(state.batches.size(), {ErrorCode::kLeaderNotAvailable});
  const Result<TopicPtr> topic = co_await cluster_.topic(topic_, cluster_.one_attempt(patience));
  if (!topic) {
    std::ranges::fill(state.results, BatchResult{topic.error().code(), topic.error().message()});
    co_return std::move(state.results);
  }
  state.topic = *topic;
  std::map<BrokerId, std::vector<size_t>> by_leader;
  for (size_t i = 0; i < state.batches.size(); ++i) {
    const Partition* const partition = state.topic->partition(state.batches[i].partition);
    if (partition != nullptr && partition->leader != kNoBroker) by_leader[partition->leader].push_back(i);
  }
  runtime::TaskGroup sending(cluster_.environment().executor);
  for (auto& [leader, indexes] : by_leader) sending.spawn(&ReplayProducer::send_to, this, &state, leader, std::move(indexes));
  (void)co_await sending.join();
  // Stale metadata may be the cause.
  const auto is_stale = [](const BatchResult& result) {
    return result.code != ErrorCode::kNone && reaction_to(result.code) == Reaction::kRefresh;
  };
  if (std::ranges::any_of(state.results, is_stale)) cluster_.forget(topic_);
  co_return std::move(state.results);
}

}  // namespace weir::client
