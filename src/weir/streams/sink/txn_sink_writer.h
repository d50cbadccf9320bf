// Writes the transactions of a TxnOutbox to the sink's topic exactly once, across crashes.
//
// The number of each transaction is committed with its records, as the metadata of an offset commit. The group is named after the
// transactional ID (weir-SINK-RANDOM). The committed offset is the end of partition 0, so that the group does not appear to lag.
// After a restart, this number shows whether the transaction in flight was committed.
//
// Two limits apply. The offsets of idle groups expire (offsets.retention.minutes), so a sink that crashes between a commit and
// storing its acknowledgement, and restarts only after the expiry, sends that transaction twice. A transaction that takes longer
// than kTimeout never commits.
//
// Owner: the object that owns the job.
//
// Shard: runs on the job's shard.
//
// Errors: all are reported by transient_error(), and stall only this sink.
// - Retriable errors are retried with backoff.
// - A writer that was fenced initializes its ID again, but only after the job has stored another epoch, which proves ownership.
// - A transaction that a broker rejects is retried every kRejectedRetryDelay.
// - If the topic has lost acknowledged records, nothing more is sent to it until the sink is resumed (output_monitor.h).
#pragma once

#include "weir/client/transaction.h"
#include "weir/streams/sink/output_monitor.h"
#include "weir/streams/sink/sink_writer.h"
#include "weir/streams/sink/topic_sink.h"

namespace weir::streams {

class Job;

class TxnSinkWriter final : public SinkWriter {
 public:
  static constexpr Duration kRejectedRetryDelay = 60s;
  static constexpr Duration kTimeout = 15min;  // the transaction timeout; the default of transaction.max.timeout.ms

  // The arguments outlive this object.
  TxnSinkWriter(runtime::Environment& env, client::Cluster& cluster, TopicSink& sink, Job& job);

  runtime::Task<void> run(runtime::StopToken stop) override;
  std::optional<Error> transient_error() const override { return transient_error_; }
  int64_t failing_since_ms() const override { return transient_error_ ? failing_since_ms_ : 0; }

 private:
  runtime::Task<Result<void>> open(runtime::StopToken stop);
  runtime::Task<Result<void>> write_all(client::Transaction* transaction, runtime::StopToken stop);
  runtime::Task<Result<void>> acknowledge(TxnOutbox::Ends ends, runtime::StopToken stop);
  runtime::Task<Result<TxnOutbox::Ends>> partition_ends(client::Patience patience);
  runtime::Task<Result<TxnOutbox::Ends>> write_transaction(client::Transaction* transaction, uint64_t number,
                                                           client::Patience patience);
  runtime::Task<Result<bool>> is_committed(std::string id, uint64_t number, client::Patience patience);

  runtime::Environment& env_;
  client::Cluster& cluster_;
  TopicSink& sink_;
  TxnOutbox& outbox_;
  Job& job_;
  OutputMonitor monitor_;
  int failures_ = 0;
  std::optional<Error> transient_error_;
  int64_t failing_since_ms_ = 0;
};

}  // namespace weir::streams
