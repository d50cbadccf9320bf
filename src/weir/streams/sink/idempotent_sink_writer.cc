#include "weir/streams/sink/idempotent_sink_writer.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/client/admin.h"
#include "weir/streams/job/job.h"

namespace weir::streams {

using client::Patience;

namespace {

constexpr size_t kSinkBatchBytesMax = 512 << 10;
constexpr Duration kSinkRequestTimeout = 60s;
constexpr int kFailuresBeforeReport = 3;

// Whether the broker lacks the batch and will never accept it from this producer, because it has no matching producer state.
bool is_producer_state_lost(ErrorCode code) {
  return code == ErrorCode::kOutOfOrderSequenceNumber || code == ErrorCode::kUnknownProducerId ||
         code == ErrorCode::kInvalidProducerEpoch || code == ErrorCode::kInvalidProducerIdMapping;
}

class SinkOwnershipCheck final : public client::ReplayProducer::Precondition {
 public:
  explicit SinkOwnershipCheck(Job& job) : job_(job) {}
  Task<Result<void>> check(runtime::StopToken stop) override { return job_.confirm_ownership(std::move(stop)); }

 private:
  Job& job_;
};

}  // namespace

IdempotentSinkWriter::IdempotentSinkWriter(runtime::Environment& env, client::Cluster& cluster, TopicSink& sink, Job& job,
                                           bool planted_blind)
    : env_(env),
      cluster_(cluster),
      sink_(sink),
      outbox_(*sink.batch_outbox()),
      job_(job),
      monitor_(cluster, sink),
      planted_blind_(planted_blind),
      producer_(cluster, sink.definition().topic) {}

void IdempotentSinkWriter::report_error(const Error& error) {
  const bool is_known = transient_error_ && transient_error_->message() == error.message();
  if (!transient_error_) failing_since_ms_ = env_.clock.wall_ms();
  transient_error_ = error;
  if (!is_known) env_.log.warning("sink {} cannot write; retrying: {}", sink_.name(), error.describe());
}

Task<void> IdempotentSinkWriter::run(runtime::StopToken stop) {
  while (!stop.stop_requested()) {
    const Result<void> ended = co_await send_all(stop);
    if (stop.stop_requested() || job_.replica_status().is_fenced) co_return;
    const bool is_loss = ended.error().code() == ErrorCode::kOffsetOutOfRange;
    const bool is_retriable = client::reaction_to(ended.error().code()) != client::Reaction::kFail;
    if (is_loss || !is_retriable || ++failures_ >= kFailuresBeforeReport) report_error(ended.error());
    Duration pause = is_retriable ? cluster_.options().retry_backoff.after(std::max(1, failures_)) : kRejectedRetryDelay;
    if (is_loss) pause = OutputMonitor::kCheckInterval;
    (void)co_await sleep_until(env_.executor, env_.executor.now() + pause, stop);
  }
}

Task<Result<void>> IdempotentSinkWriter::acknowledge_stored(Patience patience) {
  std::map<PartitionIndex, Offset> from;
  for (const BatchOutbox::PendingBatch& pending : outbox_.next())
    from[pending.partition] = outbox_.safe_offset(pending.partition);
  if (from.empty()) co_return Result<void>();
  WEIR_CO_TRY(const auto tails, co_await producer_.read_tails(std::move(from), patience));
  std::map<PartitionIndex, Offset> ends;
  for (bool any = true; any;) {
    any = false;
    for (const BatchOutbox::PendingBatch& pending : outbox_.next()) {
      const auto tail = tails.find(pending.partition);
      const std::optional<Offset> next_offset = tail == tails.end() ? std::nullopt : tail->second.offset_after(pending.bytes);
      if (!next_offset) continue;
      // Earlier batches of the producer may have been acknowledged with the same offset. The offset never decreases.
      outbox_.acknowledge(pending, *next_offset);
      ends[pending.partition] = *next_offset;
      // A broker also rejects a batch that a previous owner of the job has sent, followed by several others. That owner may
      // still send the remaining batches, so they must keep their producer ID and sequences.
      rejected_partitions_.erase(pending.partition);
      any = true;
    }
  }
  job_.wake();
  co_return co_await monitor_.on_acknowledged(std::move(ends), patience.stop);
}

Task<Result<void>> IdempotentSinkWriter::open(Patience patience) {
  const std::string& name = sink_.definition().topic;
  WEIR_CO_TRY(const client::TopicPtr topic, co_await monitor_.open(outbox_.topic(), patience));
  WEIR_CO_TRY(const client::ProducerIdentity identity, co_await client::new_producer_identity(cluster_, patience));
  client::Admin admin(cluster_);
  WEIR_CO_TRY(const std::vector<client::PartitionOffset> ends, co_await admin.list_offsets(name, {}, client::kLatest, patience));
  BatchOutbox::Writer writer{.identity = identity, .topic = topic->id, .ends = {}, .batch_bytes = kSinkBatchBytesMax};
  writer.ends.resize(topic->partitions.size(), Offset(0));
  for (const client::PartitionOffset& end : ends) {
    const auto at = static_cast<size_t>(end.partition.value());
    if (at < writer.ends.size()) writer.ends[at] = end.offset;
  }
  // If the limit cannot be read, assume the broker's default, which is above ours.
  const std::optional<size_t> limit = co_await client::batch_bytes_max(cluster_, name, patience);
  if (limit && *limit > 0) writer.batch_bytes = std::min(writer.batch_bytes, *limit);
  outbox_.open(std::move(writer));
  job_.wake();
  co_return Result<void>();
}

Result<void> IdempotentSinkWriter::handle_results(const PendingBatches& pending_batches,
                                                  const std::vector<client::ReplayProducer::BatchResult>& results) {
  std::optional<Error> worst;
  for (size_t i = 0; i < pending_batches.size(); ++i) {
    const client::ReplayProducer::BatchResult& batch_result = results[i];
    if (batch_result.code == ErrorCode::kNone || batch_result.code == ErrorCode::kDuplicateSequenceNumber) {
      outbox_.acknowledge(pending_batches[i], batch_result.next);
    } else if (is_producer_state_lost(batch_result.code)) {
      if (rejected_partitions_.empty()) last_uncertain_batch_ = outbox_.last_number();
      rejected_partitions_.insert(pending_batches[i].partition);
    } else if (!worst || !batch_result.is_retriable()) {
      const std::string what = batch_result.message.empty() ? std::string(name_of(batch_result.code)) : batch_result.message;
      worst = Error(batch_result.code,
                    fmt::format("{}-{} rejected a batch: {}", sink_.definition().topic, pending_batches[i].partition, what));
    }
  }
  job_.wake();
  if (worst) return fail(*worst);
  return {};
}

// Returns only with an error.
Task<Result<void>> IdempotentSinkWriter::send_all(runtime::StopToken stop) {
  const auto patience = [&] { return Patience{Deadline::at(env_.executor.now() + kSinkRequestTimeout), stop}; };
  SinkOwnershipCheck ownership(job_);
  WEIR_CO_TRY(const client::TopicPtr topic, co_await monitor_.open(outbox_.topic(), patience()));
  // The batches in flight may be for a topic, or a partition, whose loss the user has accepted.
  const auto lacks_partition = [&](const BatchOutbox::PendingBatch& one) { return topic->partition(one.partition) == nullptr; };
  const bool is_replaced = sink_.output_notes().is_accepted_topic(topic->id) &&
                           (outbox_.topic() != topic->id || std::ranges::any_of(outbox_.next(), lacks_partition));
  if (is_replaced) WEIR_CO_CHECK(co_await open(patience()));
  if (!planted_blind_) WEIR_CO_CHECK(co_await acknowledge_stored(patience()));
  if (sink_.output_notes().has_foreign_producer()) {
    WEIR_CO_CHECK(co_await open(patience()));
    while (sink_.output_notes().has_foreign_producer()) WEIR_CO_CHECK(co_await monitor_.wait(&outbox_.wakeups(), stop));
  }
  if (planted_blind_ && !outbox_.is_open()) WEIR_CO_CHECK(co_await open(patience()));
  for (;;) {
    PendingBatches pending_batches = outbox_.next();
    if (!rejected_partitions_.empty()) {
      std::erase_if(pending_batches, [&](const BatchOutbox::PendingBatch& one) {
        return one.number > last_uncertain_batch_ || rejected_partitions_.contains(one.partition);
      });
    }
    if (pending_batches.empty()) {
      // Batches that the topic lacks need a new producer: no broker accepts their old sequence numbers any more.
      if (const size_t rejected = rejected_partitions_.size(); rejected > 0) {
        WEIR_CO_CHECK(co_await acknowledge_stored(patience()));
        if (rejected_partitions_.size() < rejected) continue;
      }
      if (!rejected_partitions_.empty() || !outbox_.is_open()) WEIR_CO_CHECK(co_await open(patience()));
      rejected_partitions_.clear();
      failures_ = 0;
      transient_error_.reset();
      WEIR_CO_CHECK(co_await monitor_.wait(&outbox_.wakeups(), stop));
      continue;
    }
    std::vector<client::ReadyBatch> batches;
    for (const BatchOutbox::PendingBatch& pending : pending_batches) batches.push_back({pending.partition, pending.bytes});
    const auto results = co_await producer_.send(std::move(batches), patience(), &ownership);
    std::map<PartitionIndex, Offset> ends;
    for (size_t i = 0; i < results.size(); ++i) {
      if (results[i].code == ErrorCode::kNone) ends[pending_batches[i].partition] = results[i].next;
    }
    // This precedes the acknowledgements, so that one epoch stores both.
    const Result<void> checked = co_await monitor_.on_acknowledged(std::move(ends), stop);
    const Result<void> handled = handle_results(pending_batches, results);
    WEIR_CO_CHECK(checked);
    WEIR_CO_CHECK(handled);
  }
}

}  // namespace weir::streams
