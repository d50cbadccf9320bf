#include "late_writer.h"

#include "weir/base/prng.h"
#include "weir/protocol/add_partitions_to_txn.h"
#include "weir/protocol/end_txn.h"
#include "weir/protocol/init_producer_id.h"
#include "weir/protocol/produce.h"
#include "weir/record/builder.h"
#include "weir/runtime/sim/core.h"
#include "weir/runtime/task_group.h"
#include "workload_inner.h"

namespace weir::sim {

using protocol::ApiKey;
using runtime::Environment;
using runtime::Task;

namespace {

constexpr int16_t kProduceOneMax = 11;
constexpr int16_t kEndOneMax = 4;
constexpr int16_t kAddPartitionsMax = 3;
constexpr int16_t kProduceById = 13;
constexpr int32_t kTimeoutMs = 10'000;  // of its transactions
constexpr Duration kLateMax = 300ms;
constexpr Duration kRaceMax = 20ms;
constexpr Duration kTransactionPause = 60ms;
constexpr unsigned kCommitPercent = 60;
constexpr unsigned kLateProducePercent = 30;
constexpr unsigned kLateEndPercent = 30;
constexpr unsigned kGiveUpPercent = 50;

// Sends `request` on its own connection, after a delay.
template <typename Request>
Task<void> send_late(Environment env, Topic* topic, Request request, Duration late, int16_t version_max) {
  Uuid topic_id;
  const auto client = co_await connect_to_topic(env, topic, "late", &topic_id);
  if (client == nullptr) co_return;
  client->raise(Request::kApiKey, version_max);
  client->cap(Request::kApiKey, version_max);
  (void)co_await sleep_until(env.executor, env.executor.now() + late);
  (void)co_await client->call(std::move(request));  // the response is ignored
}

class Writing {
 public:
  Writing(Environment env, Topic* topic, LateWriter* writer)
      : env_(env), topic_(*topic), writer_(*writer), draw_(env.random.word()), late_(env.executor) {}

  Task<void> run() {
    while (!writer_.stop) {
      const bool is_done = co_await step();
      if (!is_done) {
        client_.reset();
        is_known_ = false;
        co_await pause_before_retry(env_);
      }
    }
    client_.reset();
    (void)co_await late_.join();
    writer_.stopped = true;
  }

 private:
  std::string transactional_id() const { return fmt::format("late-{}", writer_.id); }

  Task<bool> connect() {
    if (client_ != nullptr) co_return true;
    client_ = co_await connect_to_topic(env_, &topic_, transactional_id(), &topic_id_);
    if (client_ == nullptr) co_return false;
    client_->cap(ApiKey::kAddPartitionsToTxn, kAddPartitionsMax);
    if (writer_.is_version_2) {
      client_->raise(ApiKey::kProduce, kProduceOneMax + 1);
      client_->raise(ApiKey::kEndTxn, kEndOneMax + 1);
    } else {
      client_->cap(ApiKey::kProduce, kProduceOneMax);
      client_->cap(ApiKey::kEndTxn, kEndOneMax);
    }
    co_return true;
  }

  // A new epoch aborts any open transaction.
  Task<bool> take_id() {
    if (is_known_) co_return true;
    protocol::InitProducerIdRequest request;
    request.transactional_id = transactional_id();
    request.transaction_timeout_ms = kTimeoutMs;
    const auto answer = co_await client_->call(std::move(request));
    if (!answer || answer->error_code != ErrorCode::kNone) co_return false;
    id_ = answer->producer_id;
    epoch_ = answer->producer_epoch;
    sequences_.assign(topic_.partitions.size(), 0);
    is_known_ = true;
    co_return true;
  }

  // Returns false if the connection or the producer state must be recreated.
  Task<bool> step() {
    // Leave time for a delayed request to arrive before the next epoch begins.
    const Duration delay = runtime::sample_delay(draw_, 0ns, kTransactionPause);
    const Duration pause = delay + (std::exchange(waits_for_late_, false) ? some_time() : 0ns);
    (void)co_await sleep_until(env_.executor, env_.executor.now() + pause);
    if (!co_await connect() || !co_await take_id()) co_return false;
    LateWriter::Written& written = writer_.transactions.emplace_back();
    const size_t index = writer_.transactions.size() - 1;
    written.fate = Fate::kAborted;  // until a commit is requested
    if (!writer_.is_version_2 && !co_await enrol()) co_return false;
    const bool commits = draw_.chance(kCommitPercent);
    const bool has_late_part = !commits && draw_.chance(kLateProducePercent);
    for (size_t partition = 0; partition < topic_.partitions.size(); ++partition) {
      protocol::ProduceRequest request = records_for(partition, writer_.transactions[index]);
      if (has_late_part && partition + 1 == topic_.partitions.size()) {
        writer_.reached("chains: a record came after the end of its transaction");
        waits_for_late_ = true;
        const int16_t version = client_->version_of(ApiKey::kProduce);
        const Duration late = draw_.chance(50) ? 0ns : some_time();
        late_.spawn(&send_late<protocol::ProduceRequest>, env_, &topic_, std::move(request), late, version);
        break;
      }
      const auto answer = co_await client_->call(std::move(request));
      if (!answer || answer->responses.size() != 1 ||
          answer->responses[0].partition_responses[0].error_code != ErrorCode::kNone) {
        co_return false;
      }
    }
    // Lets the delayed request also arrive while the transaction is ending.
    if (has_late_part)
      (void)co_await sleep_until(env_.executor, env_.executor.now() + Duration(draw_.between(0, kRaceMax.count())));
    co_return co_await end(index, commits);
  }

  Duration some_time() { return Duration(draw_.between(0, kLateMax.count())); }

  Task<bool> enrol() {
    protocol::AddPartitionsToTxnRequest request;
    request.v3_and_below_transactional_id = transactional_id();
    request.v3_and_below_producer_id = id_;
    request.v3_and_below_producer_epoch = epoch_.value();
    auto& topic = request.v3_and_below_topics.emplace_back();
    topic.name = topic_.name;
    for (size_t i = 0; i < topic_.partitions.size(); ++i) topic.partitions.push_back(PartitionIndex(static_cast<int32_t>(i)));
    for (;;) {
      const auto answer = co_await client_->call(request);
      if (!answer) co_return false;
      const ErrorCode code = answer->results_by_topic_v3_and_below.at(0).results_by_partition.at(0).partition_error_code;
      if (code == ErrorCode::kNone) co_return true;
      if (code != ErrorCode::kConcurrentTransactions) co_return false;
      co_await pause_before_retry(env_);
    }
  }

  protocol::ProduceRequest records_for(size_t partition, LateWriter::Written& written) {
    record::BatchOptions options;
    options.producer_id = id_;
    options.producer_epoch = epoch_;
    options.base_sequence = sequences_[partition];
    options.is_transactional = true;
    record::BatchBuilder builder(options);
    const int64_t count = draw_.between(1, 3);
    for (int64_t i = 0; i < count; ++i) {
      const ValueId value{writer_.id, ++last_number_};
      written.values.push_back(value);
      builder.add(env_.clock.wall_ms(), std::nullopt, value_of(value, false, 0));
    }
    sequences_[partition] += static_cast<int32_t>(count);
    const Result<Bytes> built = std::move(builder).build(codecs_);
    WEIR_ASSERT(built.has_value());
    protocol::ProduceRequest request;
    request.transactional_id = transactional_id();
    request.acks = -1;
    request.timeout_ms = 5000;
    auto& topic = request.topic_data.emplace_back();
    if (client_->version_of(ApiKey::kProduce) >= kProduceById)
      topic.topic_id = topic_id_;
    else
      topic.name = topic_.name;
    auto& place = topic.partition_data.emplace_back();
    place.index = PartitionIndex(static_cast<int32_t>(partition));
    place.records = protocol::Records(SharedBytes::copy_of(*built));
    return request;
  }

  // Retries until it gets a response, reconnecting as needed.
  Task<bool> end(size_t index, bool commits) {
    LateWriter::Written& written = writer_.transactions[index];
    if (commits) written.fate = Fate::kUnknown;
    const protocol::EndTxnRequest request{
        .transactional_id = transactional_id(), .producer_id = id_, .producer_epoch = epoch_, .committed = commits};
    for (;;) {
      if (!co_await connect()) {
        co_await pause_before_retry(env_);
        continue;
      }
      const int16_t version = client_->version_of(ApiKey::kEndTxn);
      const auto answer = co_await client_->call(request);
      if (!answer) {
        client_.reset();
        // Like a program that crashed here: its successor does not know the intended outcome.
        if (draw_.chance(kGiveUpPercent)) co_return false;
        continue;
      }
      env_.log.debug("{}: {} of {}: {}", transactional_id(), commits ? "commit" : "abort", epoch_, name_of(answer->error_code));
      if (answer->error_code == ErrorCode::kConcurrentTransactions || answer->error_code == ErrorCode::kNotCoordinator ||
          answer->error_code == ErrorCode::kCoordinatorLoadInProgress ||
          answer->error_code == ErrorCode::kCoordinatorNotAvailable) {
        co_await pause_before_retry(env_);
        continue;
      }
      if (answer->error_code != ErrorCode::kNone) co_return false;
      if (commits) written.fate = Fate::kCommitted;
      writer_.committed += commits ? 1 : 0;
      if (!writer_.is_version_2) {
        is_known_ = commits;  // as clients do: requests delayed past an abort then have a stale epoch
        co_return true;
      }
      id_ = answer->producer_id;
      epoch_ = answer->producer_epoch;
      sequences_.assign(topic_.partitions.size(), 0);
      if (draw_.chance(kLateEndPercent)) {
        writer_.reached("chains: the end of a transaction was asked for again during the next");
        late_.spawn(&send_late<protocol::EndTxnRequest>, env_, &topic_, request, some_time(), version);
      }
      co_return true;
    }
  }

  Environment env_;
  Topic& topic_;
  LateWriter& writer_;
  Prng draw_;
  codec::Codecs codecs_;
  Uuid topic_id_;
  std::unique_ptr<WireClient> client_;
  ProducerId id_ = kNoProducerId;
  ProducerEpoch epoch_ = kNoProducerEpoch;
  bool is_known_ = false;
  bool waits_for_late_ = false;
  std::vector<int32_t> sequences_;  // by partition
  uint32_t last_number_ = 0;
  runtime::TaskGroup late_;
};

}  // namespace

Task<void> write_transactions(Environment env, Topic* topic, LateWriter* writer) {
  Writing writing(env, topic, writer);
  co_await writing.run();
}

}  // namespace weir::sim
