// Carries the records of a sink to its topic, each once, whatever crashes on the way.
//
// Owner    who owns the job. Shard    the job's.
// Order    After a start the batches that were under way come first, still as the producer's that made them: the topic tells
// which of
//          them it holds, the others go. Then a new producer begins.
// Rules    - what can pass (no broker, no leader, no permission yet) is waited out; a batch that a broker refuses holds its sink
// up,
//            not the job, and is tried again every kRefusedPause. trouble() says what is wrong
//          - a topic that was made anew lacks what was sent before: nothing more is sent to it
#pragma once

#include <optional>
#include <set>
#include <string>

#include "weir/client/replay_producer.h"
#include "weir/streams/sink/sink_writer.h"
#include "weir/streams/sink/topic_sink.h"

namespace weir::streams {

class Job;

class IdempotentSinkWriter final : public SinkWriter {
 public:
  static constexpr Duration kRejectedRetryDelay = 60s;

  // All outlive it. `planted_blind`, for tests: what was under way is sent again without a look into the topic.
  IdempotentSinkWriter(runtime::Environment& env, client::Cluster& cluster, TopicSink& sink, Job& job,
                       bool planted_blind = false);

  runtime::Task<void> run(runtime::StopToken stop) override;
  std::optional<Error> transient_error() const override { return transient_error_; }

 private:
  using PendingBatches = std::vector<BatchOutbox::PendingBatch>;
  runtime::Task<Result<void>> send_all(runtime::StopToken stop);
  // Settles what the topic holds already.
  runtime::Task<Result<void>> acknowledge_stored(client::Patience patience);
  runtime::Task<Result<void>> open(client::Patience patience);
  Result<void> take(const PendingBatches& pending_batches, const std::vector<client::ReplayProducer::BatchResult>& answers);
  void note(const Error& error);

  runtime::Environment& env_;
  client::Cluster& cluster_;
  TopicSink& sink_;
  BatchOutbox& outbox_;
  Job& job_;
  const bool planted_blind_;
  client::ReplayProducer producer_;
  // Partitions that do not take the present producer's batches any more, and the last batch that may have been sent before that
  // was known. When the others have all up to that one, a new producer takes over what is left.
  std::set<PartitionIndex> lost_;
  uint64_t lost_up_to_ = 0;
  int failures_ = 0;
  std::optional<Error> transient_error_;
};

}  // namespace weir::streams
