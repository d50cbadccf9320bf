// Writes what a Book decides. A record counts for later decisions as soon as it is queued; whoever is to hear of it waits until
// it is committed.
//
// Owner    a Book. Shard    the broker shard.
// Holds    - what write() refused was not written, and nothing has changed
//          - when the leadership is lost the whole partition is loaded again: nothing has to be taken back
#pragma once

#include "weir/coordinator/partition_writer.h"

namespace weir::coordinator {

// What a ledger's writer remembers of a write: its offset says it all.
struct RecordWrite {};

class RecordWriter final : public PartitionWriter<RecordWrite>::Listener {
 public:
  // `on_lost()`: the partition is of no more use; must close the ledger (Keeper::give_up).
  template <typename Lost>
  RecordWriter(WriterPlace place, Lost on_lost)
      : RecordWriter(std::move(place), std::unique_ptr<LossHandler>(std::make_unique<LossHandlerOf<Lost>>(std::move(on_lost)))) {}
  ~RecordWriter();
  RecordWriter(const RecordWriter&) = delete;
  RecordWriter& operator=(const RecordWriter&) = delete;

  // Queues one batch and returns the offset of its last record. Apply what it says in this turn. Errors:
  // PartitionWriter::append().
  Result<Offset> write(SharedBytes batch);
  // Resolves when the record at `offset` is committed. An answer waits for the last write of its own group or id, also when it
  // wrote nothing. Errors: kCoordinatorNotAvailable (not in time; it may still be), kNotCoordinator, kCancelled.
  Task<Result<void>> committed(Offset offset, runtime::StopToken stop = {});
  bool is_committed(Offset offset) const { return offset <= state_->committed; }

  // Whoever waits hears kNotCoordinator.
  void close();

 private:
  struct LossHandler {
    virtual ~LossHandler() = default;
    virtual void notify() = 0;
  };
  template <typename Lost>
  struct LossHandlerOf final : LossHandler {
    explicit LossHandlerOf(Lost lost) : lost(std::move(lost)) {}
    void notify() override { lost(); }
    Lost lost;
  };
  RecordWriter(WriterPlace place, std::unique_ptr<LossHandler> on_lost);

  // Shared with those that wait: the ledger may go first.
  struct State {
    Offset committed = kNoOffset;
    bool is_closed = false;
    runtime::WaitQueue waiters;
  };
  void on_committed(RecordWrite& entry, Offset last) override;
  void on_given_up(RecordWrite& entry) override {}  // whoever waits has a deadline of its own
  void on_lost() override { on_lost_->notify(); }

  runtime::Executor& executor_;
  Duration commit_timeout_;
  std::unique_ptr<LossHandler> on_lost_;
  std::shared_ptr<State> state_;
  std::shared_ptr<PartitionWriter<RecordWrite>> writer_;
};

}  // namespace weir::coordinator
