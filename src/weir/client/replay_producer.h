// Sends batches that were finished, stamped and stored before they first went, so that a program which crashed can go on where it
// was: the logs say which of them they hold, and only the others go.
//
// Owner    the program; borrows the cluster, which outlives it. Shard    one.
// Rules    - a batch has a producer id, an epoch and its first sequence, and keeps them while it may be in a log: a broker that
// has it
//            says so (kDuplicateSequenceNumber). But a broker remembers little after a restart, and takes other bytes under a
//            sequence that it remembers for stored ones: look first, then send
//          - one batch of a partition is under way at a time, so that order never depends on which request is faster
#pragma once

#include <map>
#include <string>
#include <vector>

#include "weir/client/produce.h"

namespace weir::client {

// What a partition holds of producers, from the place on where it was read.
class LogTail {
 public:
  void add(ProducerId id, ProducerEpoch epoch, int32_t last_sequence, Offset next);
  // Where the log goes on behind the batch, when it or a later one of its producer is there. `batch` passes BatchView::parse.
  std::optional<Offset> offset_after(ByteView batch) const;

 private:
  struct Last {
    int32_t sequence;
    Offset next;
  };
  std::map<std::pair<ProducerId, ProducerEpoch>, Last> last_;
};

class ReplayProducer {
 public:
  ReplayProducer(Cluster& cluster, std::string topic) : cluster_(cluster), topic_(std::move(topic)) {}

  // Reads partitions from the given offsets, or from where they begin when that is later, to their present ends.
  // Errors: what a broker refuses for good; kDeadlineExceeded, kCancelled.
  Task<Result<std::map<PartitionIndex, LogTail>>> read_tails(std::map<PartitionIndex, Offset> from, Patience patience);

  struct BatchResult {
    ErrorCode code = ErrorCode::kNone;
    std::string message = {};
    Offset next = kNoOffset;  // behind the batch; none when the broker does not say
    // Whether the same batch may go again, and will be stored once.
    bool is_retriable() const { return reaction_to(code) != Reaction::kFail; }
  };
  // One batch to each of some partitions, each named once. Returns an answer for each, in their order.
  Task<std::vector<BatchResult>> send(std::vector<ReadyBatch> batches, Patience patience);

 private:
  struct Round;
  static Task<void> send_to(ReplayProducer* self, Round* round, BrokerId leader, std::vector<size_t> which);

  Cluster& cluster_;
  std::string topic_;
};

}  // namespace weir::client
