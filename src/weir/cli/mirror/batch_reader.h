// Reads the batches of one partition as they are stored, including transaction markers and aborted records.
//
// Owner: one task. Borrows the cluster.
#pragma once

#include "weir/client/cluster.h"
#include "weir/client/partition_key.h"
#include "weir/record/batches.h"

namespace weir::cli {

class BatchReader {
 public:
  BatchReader(client::Cluster& cluster, client::PartitionKey key, Offset from)
      : cluster_(cluster), key_(std::move(key)), next_(from) {}

  // The next batch that has records, or null if it does not begin below `end`. It is valid until pop().
  // Errors: kOffsetOutOfRange, kCorruptMessage, kUnsupportedForMessageFormat, and those of the cluster.
  runtime::Task<Result<const record::BatchView*>> peek(Offset end);
  void pop() { current_.reset(); }

 private:
  runtime::Task<Result<void>> fetch();
  runtime::Task<Result<void>> fetch_once(client::Patience patience);

  client::Cluster& cluster_;
  client::PartitionKey key_;
  Offset next_;
  SharedBytes bytes_;
  record::Batches batches_{ByteView()};
  std::optional<record::BatchView> current_;
};

}  // namespace weir::cli
