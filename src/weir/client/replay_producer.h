// Sends batches that were built, given sequence numbers and persisted before their first send. After a crash, the caller reads
// the partitions to learn which batches they contain, and sends only the rest.
//
// Owner: the caller. Borrows the cluster, which outlives it.
//
// Shard: confined to a single shard.
//
// Invariants:
// - A batch keeps its producer ID, epoch and base sequence while it may be in a log, so a broker that already stored it returns
//   kDuplicateSequenceNumber. A broker retains the sequences of only a few batches after a restart, and treats any batch with a
//   known sequence as a duplicate even if its contents differ, so the caller must read the log before sending.
// - At most one batch per partition is in flight, so ordering never depends on which request is faster.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "weir/client/produce.h"

namespace weir::client {

// The last sequence of each producer in the part of a partition that was read.
class LogTail {
 public:
  void add(ProducerId id, ProducerEpoch epoch, int32_t last_sequence, Offset next);
  // If the log contains `batch` or a later batch of its producer, returns the offset after the producer's last batch. `batch`
  // must pass BatchView::parse.
  std::optional<Offset> offset_after(ByteView batch) const;

 private:
  struct LastBatch {
    int32_t sequence;
    Offset next;
  };
  std::map<std::pair<ProducerId, ProducerEpoch>, LastBatch> last_;
};

class ReplayProducer {
 public:
  ReplayProducer(Cluster& cluster, std::string topic) : cluster_(cluster), topic_(std::move(topic)) {}

  // Reads each partition from the given offset, or from its log start if that is later, to its current end. Errors: non-retriable
  // broker errors; kDeadlineExceeded; kCancelled.
  Task<Result<std::map<PartitionIndex, LogTail>>> read_tails(std::map<PartitionIndex, Offset> from, Patience patience);

  struct BatchResult {
    ErrorCode code = ErrorCode::kNone;
    std::string message = {};
    Offset next = kNoOffset;  // offset after the batch; kNoOffset if the broker does not report it
    // Returns whether the same batch can be sent again without being duplicated.
    bool is_retriable() const { return reaction_to(code) != Reaction::kFail; }
  };
  // Awaited between connecting to a leader and sending to it. An error becomes the result of that leader's batches.
  class Precondition {
   public:
    virtual ~Precondition() = default;
    virtual Task<Result<void>> check(runtime::StopToken stop) = 0;
  };
  // Sends at most one batch per partition. Returns the results in the same order.
  Task<std::vector<BatchResult>> send(std::vector<ReadyBatch> batches, Patience patience, Precondition* precondition = nullptr);

 private:
  struct SendState;
  static Task<void> send_to(ReplayProducer* self, SendState* state, BrokerId leader, std::vector<size_t> indexes);

  Cluster& cluster_;
  std::string topic_;
};

}  // namespace weir::client
