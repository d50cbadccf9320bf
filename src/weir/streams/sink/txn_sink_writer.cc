#include "weir/streams/sink/txn_sink_writer.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/parse_prefix.h"
#include "weir/base/sink_id.h"
#include "weir/client/admin.h"
#include "weir/streams/job/durable_epoch.h"
#include "weir/streams/job/job.h"
#include "weir/streams/state/spill.h"

namespace weir::streams {

using client::Patience;
using client::TransactionState;

namespace {

constexpr Duration kTxnRequestTimeout = 60s;
constexpr Duration kLastAbortTimeMax = 2s;  // when the sink stops; otherwise the transaction times out
constexpr int kTxnFailuresBeforeReport = 3;

PartitionIndex first_partition() { return PartitionIndex(0); }

// Whether another producer may have initialized the transactional ID.
bool is_transaction_fenced(ErrorCode code) {
  return code == ErrorCode::kProducerFenced || code == ErrorCode::kInvalidProducerEpoch || code == ErrorCode::kInvalidTxnState ||
         code == ErrorCode::kInvalidProducerIdMapping || code == ErrorCode::kTransactionAbortable;
}

}  // namespace

TxnSinkWriter::TxnSinkWriter(runtime::Environment& env, client::Cluster& cluster, TopicSink& sink, Job& job)
    : env_(env), cluster_(cluster), sink_(sink), outbox_(*sink.txn_outbox()), job_(job), monitor_(cluster, sink) {}

Task<void> TxnSinkWriter::run(runtime::StopToken stop) {
  while (!stop.stop_requested()) {
    Result<void> ended = co_await open(stop);
    if (ended) {
      const std::string id = sink_id(sink_.name(), outbox_.writer()->id);
      client::Transaction transaction(cluster_, {.id = id, .timeout = kTimeout, .producer = {}});
      ended = co_await write_all(&transaction, stop);
      const Patience patience{Deadline::at(env_.executor.now() + kLastAbortTimeMax), {}};
      if (transaction.state() == TransactionState::kOpen || transaction.state() == TransactionState::kFailed)
        (void)co_await transaction.abort(patience);
      co_await transaction.close();
    }
    if (stop.stop_requested() || job_.replica_status().is_fenced) co_return;
    const bool is_fenced = is_transaction_fenced(ended.error().code());
    const bool is_loss = ended.error().code() == ErrorCode::kOffsetOutOfRange;
    const bool is_retriable = is_fenced || client::reaction_to(ended.error().code()) != client::Reaction::kFail;
    if (is_loss || !is_retriable || ++failures_ >= kTxnFailuresBeforeReport) {
      const bool is_known = transient_error_ && transient_error_->message() == ended.error().message();
      if (!transient_error_) failing_since_ms_ = env_.clock.wall_ms();
      transient_error_ = ended.error();
      if (!is_known) env_.log.warning("sink {} cannot write; retrying: {}", sink_.name(), ended.error().describe());
    }
    Duration pause = is_retriable ? cluster_.options().retry_backoff.after(std::max(1, failures_)) : kRejectedRetryDelay;
    if (is_loss) pause = OutputMonitor::kCheckInterval;
    (void)co_await sleep_until(env_.executor, env_.executor.now() + pause, stop);
    // Either this process or the one that fenced it no longer owns the job. Only the owner can store an epoch.
    if (is_fenced && !co_await make_epoch_durable(&env_.executor, &job_, next_epoch_of(job_), Deadline::never(), stop)) co_return;
  }
}

// Checks the topic, and stores the writer's identity on first use and for a new topic.
Task<Result<void>> TxnSinkWriter::open(runtime::StopToken stop) {
  const Patience patience{Deadline::at(env_.executor.now() + kTxnRequestTimeout), stop};
  const std::optional<TxnOutbox::Writer> writer = outbox_.writer();
  WEIR_CO_TRY(const client::TopicPtr topic,
              co_await monitor_.open(writer ? std::optional(writer->topic) : std::nullopt, patience));
  if (writer && writer->topic == topic->id) co_return Result<void>();
  outbox_.open({.id = writer ? writer->id : Uuid{env_.random.word(), env_.random.word()}, .topic = topic->id});
  job_.wake();
  while (!outbox_.writer() || outbox_.writer()->topic != topic->id)
    WEIR_CO_CHECK(co_await outbox_.wakeups().wait(env_.executor, Deadline::never(), stop));
  co_return Result<void>();
}

// Returns only with an error.
Task<Result<void>> TxnSinkWriter::write_all(client::Transaction* transaction, runtime::StopToken stop) {
  // Taking over the transactional ID first completes or aborts any transaction that a previous process left open.
  // The deadline keeps the client from retrying that long after the check. If a previous owner takes the ID anyway, it sees which
  // transactions are committed, and has no others than this writer.
  WEIR_CO_CHECK(co_await job_.confirm_ownership(stop));
  const Duration init_time = std::min<Duration>(kOwnershipLease * (1 + failures_), kTxnRequestTimeout);
  WEIR_CO_CHECK(co_await transaction->begin({Deadline::at(env_.executor.now() + init_time), stop}));
  if (const std::optional<uint64_t> number = outbox_.ready()) {
    WEIR_CO_TRY(const bool was_committed, co_await is_committed(transaction->id(), *number,
                                                                {Deadline::at(env_.executor.now() + kTxnRequestTimeout), stop}));
    if (was_committed) {
      WEIR_CO_TRY(TxnOutbox::Ends ends, co_await partition_ends({Deadline::at(env_.executor.now() + kTxnRequestTimeout), stop}));
      WEIR_CO_CHECK(co_await acknowledge(std::move(ends), stop));
    }
  }
  for (;;) {
    const std::optional<uint64_t> number = outbox_.ready();
    if (!number) {
      failures_ = 0;
      transient_error_.reset();
      WEIR_CO_CHECK(co_await monitor_.wait(&outbox_.wakeups(), stop));
      continue;
    }
    WEIR_CO_TRY(TxnOutbox::Ends ends,
                co_await write_transaction(transaction, *number, {Deadline::at(env_.executor.now() + kTimeout), stop}));
    WEIR_CO_CHECK(co_await acknowledge(std::move(ends), stop));
    WEIR_CO_CHECK(co_await transaction->begin({Deadline::at(env_.executor.now() + kTxnRequestTimeout), stop}));
  }
}

// The monitor comes first, so that one epoch stores its positions and the acknowledgement.
Task<Result<void>> TxnSinkWriter::acknowledge(TxnOutbox::Ends ends, runtime::StopToken stop) {
  const Result<void> checked = co_await monitor_.on_acknowledged(ends, stop);
  outbox_.acknowledge(std::move(ends));
  job_.wake();
  co_return checked;
}

Task<Result<TxnOutbox::Ends>> TxnSinkWriter::partition_ends(Patience patience) {
  client::Admin admin(cluster_);
  WEIR_CO_TRY(const auto found, co_await admin.list_offsets(sink_.definition().topic, {}, client::kLatest, patience));
  TxnOutbox::Ends ends;
  for (const client::PartitionOffset& end : found) ends.emplace(end.partition, end.offset);
  co_return ends;
}

Task<Result<TxnOutbox::Ends>> TxnSinkWriter::write_transaction(client::Transaction* transaction, uint64_t number,
                                                               Patience patience) {
  const std::string& topic = sink_.definition().topic;
  const bool has_keys = sink_.definition().record_key().has_value();
  WEIR_CO_CHECK(co_await job_.confirm_ownership(patience.stop));
  for (uint64_t sent = 0;;) {
    std::vector<TxnOutbox::Record> records;
    WEIR_CO_CHECK(catch_spill_failure([&] { records = outbox_.records(sent); }));
    if (records.empty()) break;
    for (const TxnOutbox::Record& record : records) {
      client::OutRecord out{.topic = topic, .timestamp = record.time};
      if (has_keys) out.key = as_bytes(record.key);
      if (record.value) out.value = as_bytes(*record.value);
      WEIR_CO_CHECK(co_await transaction->send(out, patience));
    }
    sent += records.size();
  }
  WEIR_CO_CHECK(co_await transaction->flush(patience));
  WEIR_CO_TRY(TxnOutbox::Ends ends, co_await partition_ends(patience));
  client::CommittedOffsets progress;
  progress[{topic, first_partition()}] = {.offset = ends[first_partition()], .metadata = fmt::format("{}", number)};
  WEIR_CO_CHECK(co_await transaction->send_offsets({.group = transaction->id()}, std::move(progress), patience));
  // The successor of a dropped sink has another transactional ID, so the producer epoch alone does not prevent this commit.
  WEIR_CO_CHECK(co_await job_.confirm_ownership(patience.stop));
  WEIR_CO_CHECK(co_await transaction->commit(patience));
  co_return ends;
}

Task<Result<bool>> TxnSinkWriter::is_committed(std::string id, uint64_t number, Patience patience) {
  const client::PartitionKey key{sink_.definition().topic, first_partition()};
  const auto fetch = [&](client::ConnectionPtr coordinator, Patience once) {
    return client::fetch_offsets(std::move(coordinator), id, client::PartitionSet{key}, true, once);
  };
  for (int attempt = 0;; ++attempt) {
    const auto found = co_await client::ask_coordinator<client::CommittedOffsets>(cluster_, id, patience, fetch);
    if (found) {
      const auto position = found->find(key);
      co_return position != found->end() && parse_prefix<uint64_t>(position->second.metadata) >= number;
    }
    if (found.error().code() != ErrorCode::kUnstableOffsetCommit) co_return fail(found.error());
    WEIR_CO_CHECK(co_await cluster_.back_off(attempt, found.error(), patience));
  }
}

}  // namespace weir::streams
