// Writes the batches of a BatchOutbox to the sink's topic exactly once, across crashes.
//
// After a restart, the batches that were in flight are handled first, under their original producer ID. The writer reads the
// topic to determine which batches were already written, and resends the others. It then continues with a new producer ID.
// A previous owner of the job that is still running can only send the same batches, which the brokers deduplicate.
//
// Owner: the object that owns the job.
//
// Shard: runs on the job's shard.
//
// Errors: all are reported by transient_error(), and stall only this sink.
// - Retriable errors (no broker, no leader) are retried with backoff.
// - A batch that a broker rejects is retried every kRejectedRetryDelay.
// - If the topic has lost acknowledged records, nothing more is sent to it until the sink is resumed (output_monitor.h).
#pragma once

#include <optional>
#include <set>
#include <string>

#include "weir/client/replay_producer.h"
#include "weir/streams/sink/output_monitor.h"
#include "weir/streams/sink/sink_writer.h"
#include "weir/streams/sink/topic_sink.h"

namespace weir::streams {

class Job;

class IdempotentSinkWriter final : public SinkWriter {
 public:
  static constexpr Duration kRejectedRetryDelay = 60s;

  // The arguments outlive this object. `planted_blind` is a deliberate bug for tests: in-flight batches are resent without
  // reading the topic.
  IdempotentSinkWriter(runtime::Environment& env, client::Cluster& cluster, TopicSink& sink, Job& job,
                       bool planted_blind = false);

  runtime::Task<void> run(runtime::StopToken stop) override;
  std::optional<Error> transient_error() const override { return transient_error_; }
  int64_t failing_since_ms() const override { return transient_error_ ? failing_since_ms_ : 0; }

 private:
  using PendingBatches = std::vector<BatchOutbox::PendingBatch>;
  runtime::Task<Result<void>> send_all(runtime::StopToken stop);
  // Acknowledges the batches that the topic already contains.
  runtime::Task<Result<void>> acknowledge_stored(client::Patience patience);
  runtime::Task<Result<void>> open(client::Patience patience);
  Result<void> handle_results(const PendingBatches& pending_batches,
                              const std::vector<client::ReplayProducer::BatchResult>& results);
  void report_error(const Error& error);

  runtime::Environment& env_;
  client::Cluster& cluster_;
  TopicSink& sink_;
  BatchOutbox& outbox_;
  Job& job_;
  OutputMonitor monitor_;
  const bool planted_blind_;
  client::ReplayProducer producer_;
  // The partitions that reject the current producer, and the last batch that may have been sent before the rejection. Once the
  // other partitions have acknowledged all batches up to that one, a new producer sends the remaining batches.
  std::set<PartitionIndex> rejected_partitions_;
  uint64_t last_uncertain_batch_ = 0;
  int failures_ = 0;
  std::optional<Error> transient_error_;
  int64_t failing_since_ms_ = 0;
};

}  // namespace weir::streams
