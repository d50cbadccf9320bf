// The batches of idempotent producers that were rejected with a retriable error on one connection.
//
// A producer has several batches in flight. If a partition becomes writable between two of them, the second must not reach the
// log:
// - A log that knows the producer reports a sequence error. librdkafka then bumps its epoch and renumbers the unacknowledged
//   batches of all partitions, which duplicates those that an earlier attempt has stored.
// - Any other log accepts the batch. librdkafka concludes that the first batch was stored too, which loses it.
// The second batch therefore gets the error of the first. No batch follows itself, so a retry of the oldest one reaches the log.
//
// Transactional batches are ignored: a sequence error aborts their transaction. Pure: no I/O.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>
#include <tuple>

#include "weir/base/bytes.h"
#include "weir/base/error.h"
#include "weir/base/ids.h"
#include "weir/base/uuid.h"

namespace weir::server {

class RejectedBatches {
 public:
  // A partition as the request names it. It need not exist.
  struct Target {
    std::string_view topic;
    Uuid topic_id;
    PartitionIndex index;
  };

  // Fails if the batch directly follows a rejected one. In both functions, `records` need not be valid.
  Result<void> check(const Target& target, ByteView records) const;
  // Records the outcome of every attempt to append, including a failed check().
  void note(const Target& target, ByteView records, ErrorCode outcome);

 private:
  using Key = std::tuple<ProducerId, PartitionIndex, Uuid, size_t>;  // ends with the hash of the topic name
  struct Rejection {
    ProducerEpoch epoch;
    int32_t next_sequence;
    ErrorCode error;
  };

  static Key key_of(const Target& target, ProducerId producer);

  std::map<Key, Rejection> latest_;
};

}  // namespace weir::server
