// Carries the loads of a transactional sink to its topic, one transaction each, and each once, whatever crashes on the way.
//
// Owner    who owns the job. Shard    the job's.
// Progress the number of the load is committed with its records, as the metadata of a position of a group that has the name of
// the
//          transactional id (weir-SINK-RANDOM), in partition 0 of the topic: its end, so that nobody sees a group that lags.
//          After a start it says whether the load that was under way arrived
// Rules    - what can pass is waited out; a load that a broker refuses holds its sink up, not the job, and is tried again every
//            kRefusedPause. trouble() says what is wrong
//          - a topic that was made anew lacks what was sent before: nothing more is sent to it
// Limits   positions of idle groups expire (offsets.retention.minutes): a sink that crashed between a commit and its own note of
//          it, and is started again only after that, sends this load twice. A load that takes longer than kTimeout never arrives
#pragma once

#include "weir/client/transaction.h"
#include "weir/streams/sink/sink_writer.h"
#include "weir/streams/sink/topic_sink.h"

namespace weir::streams {

class Job;

class TxnSinkWriter final : public SinkWriter {
 public:
  static constexpr Duration kRejectedRetryDelay = 60s;
  static constexpr Duration kTimeout = 15min;  // of a load: what brokers allow where nobody has set transaction.max.timeout.ms

  // All outlive it.
  TxnSinkWriter(runtime::Environment& env, client::Cluster& cluster, TopicSink& sink, Job& job);

  runtime::Task<void> run(runtime::StopToken stop) override;
  std::optional<Error> transient_error() const override { return transient_error_; }

 private:
  runtime::Task<Result<void>> open(runtime::StopToken stop);
  runtime::Task<Result<void>> write_all(client::Transaction* transaction, runtime::StopToken stop);
  runtime::Task<Result<void>> write_transaction(client::Transaction* transaction, uint64_t number, client::Patience patience);
  runtime::Task<Result<bool>> is_committed(std::string id, uint64_t number, client::Patience patience);

  runtime::Environment& env_;
  client::Cluster& cluster_;
  TopicSink& sink_;
  TxnOutbox& outbox_;
  Job& job_;
  int failures_ = 0;
  std::optional<Error> transient_error_;
};

}  // namespace weir::streams
