// The background task that sends the commits of a ConnectorSink to its target. It follows streams/sink/delivery_rule.h, and ends
// only at an error that needs a decision. The sink then keeps its rows until it is resumed.
//
// Owner: the object that owns the job.
//
// Shard: runs on the job's shard.
//
// Invariants:
// - A row becomes a dead letter only in a retry that blames it. It is in the topic before that commit is in the target. If the
//   commit is repeated, so is the letter.
// - The state is kRunning only while no rejected row is pending.
// - A writer whose job was taken over ends without an error. Until it notices, it can only repeat a commit that its successor
//   has too, and the target accepts that commit once.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "weir/connect/retry.h"
#include "weir/connect/sink/connector_sink.h"
#include "weir/connect/sink/rejection_pacing.h"
#include "weir/connect/status.h"
#include "weir/streams/sink/sink_writer.h"

namespace weir::client {
class Cluster;
}
namespace weir::streams {
class Job;
}

namespace weir::connect {

class ConnectorSinkWriter final : public streams::SinkWriter, private PartialCommits {
 public:
  // All arguments outlive the writer.
  ConnectorSinkWriter(Context& context, client::Cluster& cluster, ConnectorSink& sink, streams::Job& job);

  runtime::Task<void> run(runtime::StopToken stop) override;
  // Also the permanent error.
  std::optional<Error> transient_error() const override { return error_; }
  const ConnectorSink& sink() const { return sink_; }
  Status status() const;
  // Commits the waiting rows now. CommitOutbox::is_flushed() becomes true when the target has them.
  void request_flush();
  // See CommitOutbox::request_resend().
  void request_resend(int64_t at_us);

 private:
  enum class Pass : uint8_t { kWrite, kFindSkipped };

  PartialCommit& partial() override { return partial_; }
  runtime::Task<Result<void>> reject(const columnar::Batch* rows, std::vector<RejectedRow> rejected,
                                     runtime::StopToken stop) override;
  void doubt() override;
  runtime::Task<Result<void>> store_partial(runtime::StopToken stop) override;
  // Returns only with an error.
  runtime::Task<Result<void>> write_all(runtime::StopToken stop);
  // Applies recover_target().
  runtime::Task<Result<void>> follow_recoveries(SinkTarget* target, runtime::StopToken stop);
  runtime::Task<void> store_effects(runtime::StopToken stop);
  runtime::Task<Result<void>> write_commit(SinkConnector* connector, SinkCommit commit, runtime::StopToken stop);
  runtime::Task<Result<void>> maintain(SinkConnector* connector, runtime::StopToken stop);
  // Requests a retry of the pending rows when it is due.
  runtime::Task<Result<void>> wait_for_commit(SinkConnector* connector, runtime::StopToken stop);
  void begin_attempt(const SinkCommit& commit);
  // Reads the batches of the ready commit.
  runtime::Task<Result<void>> run_pass(SinkConnector* connector, Pass pass, runtime::StopToken stop);
  // Whether a commit succeeds without its rejected rows. Otherwise it is repeated as a whole.
  bool keeps_rejected_rows() const;
  std::string rejection_text() const;
  void report_pending_rows();

  Context& context_;
  client::Cluster& cluster_;
  ConnectorSink& sink_;
  streams::Job& job_;
  const uint64_t earlier_dead_letters_;  // before this writer started
  const std::string inherited_id_;       // of the commit that an earlier writer may have begun to send
  Status status_;
  std::string connector_warning_;
  TextMap unstored_effects_;
  PartialCommit partial_;
  // Of the current attempt.
  bool writes_dead_letters_ = false;
  uint64_t commit_copies_ = 0;
  std::string last_rejection_;
  Retry retry_;
  RejectionPacing pacing_;
  std::optional<Error> error_;
  std::optional<MonoTime> batch_started_at_;  // while a commit is being written
};

}  // namespace weir::connect
