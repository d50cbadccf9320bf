// Appends the records of a CoordinatorPartition. A record affects later decisions as soon as it is queued; a response that
// depends on it waits until it is committed.
//
// Owner: a CoordinatorPartition.
//
// Shard: runs on the broker shard.
//
// Invariants:
// - A write() that fails has appended nothing.
// - Nothing is rolled back: after a loss of leadership the whole partition is loaded again.
#pragma once

#include "weir/coordinator/partition_writer.h"

namespace weir::coordinator {

// The per-write state for PartitionWriter. It is empty, because a write is identified by its offset.
struct RecordWrite {};

class RecordWriter final : public PartitionWriter<RecordWrite>::Listener {
 public:
  explicit RecordWriter(WriterPlace place);
  ~RecordWriter();
  RecordWriter(const RecordWriter&) = delete;
  RecordWriter& operator=(const RecordWriter&) = delete;

  // Queues one batch and returns the offset of its last record. The caller must apply the batch before it suspends. Propagates
  // errors from PartitionWriter::append().
  Result<Offset> write(SharedBytes batch);
  // Waits until the record at `offset` is committed. A response waits for the last write of its key even if the request wrote
  // nothing. Errors: kCoordinatorNotAvailable (timed out; the record may still be committed), kNotCoordinator (closed or
  // stopped).
  Task<Result<void>> wait_committed(Offset offset, runtime::StopToken stop = {});
  bool is_committed(Offset offset) const { return offset <= state_->committed; }

  // Fails all waiters with kNotCoordinator.
  void close();

 private:
  // Shared with the waiters, which can outlive the writer.
  struct State {
    Offset committed = kNoOffset;
    bool is_closed = false;
    runtime::WaitQueue waiters;
  };
  void on_committed(RecordWrite& entry, Offset last) override;
  void on_given_up(RecordWrite& entry) override {}  // each waiter has its own deadline
  void on_lost() override { unload_(); }

  runtime::Executor& executor_;
  Duration commit_timeout_;
  Callback<> unload_;
  std::shared_ptr<State> state_;
  std::shared_ptr<PartitionWriter<RecordWrite>> writer_;
};

}  // namespace weir::coordinator
