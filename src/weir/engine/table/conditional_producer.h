// Appends the records of UPDATE and DELETE, each only if its key has no record that the statement has not read. The leader of the
// partition decides that (server/recent_keys.h). Apache Kafka and version 0.3.0 append them regardless.
//
// Owner: TableWriter, for one topic. Calls must not overlap.
//
// Invariants: a record that is stored is never sent again.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "weir/client/produce.h"
#include "weir/engine/table/table_records.h"
#include "weir/streams/source/topic_progress.h"

namespace weir::engine {

class ConditionalProducer {
 public:
  ConditionalProducer(client::Cluster& cluster, rpc::Lane lane, std::string topic)
      : cluster_(cluster), lane_(lane), name_(std::move(topic)) {}

  // Sets RowRecord::stored of the records that it appends, also after an error. Returns false if a broker that checks nothing has
  // put one after a record that was not read.
  Task<Result<bool>> write(std::span<RowRecord> records, streams::EndOffsets read_ends, runtime::StopToken stop);

 private:
  struct Target {
    PartitionIndex partition;
    Offset read_end;
    runtime::StopToken stop;
  };
  // Each record of a batch is listed by its row, so a row with a tombstone appears twice.
  using Rows = std::vector<RowRecord*>;

  Task<Result<bool>> write_partition(Target target, Rows rows);
  // Returns the response if the batch is stored, or is certainly not.
  Task<Result<client::ProducedPartition>> send(Target target, const Rows* batch);
  Task<Result<client::ProducedPartition>> send_once(Target target, SharedBytes batch, client::Patience patience);
  Result<Bytes> encode(const Rows& batch, PartitionIndex partition);

  client::Cluster& cluster_;
  const rpc::Lane lane_;
  const std::string name_;
  Uuid topic_id_;
  client::ProducerIdentity identity_;
  std::map<PartitionIndex, int32_t> sequences_;
  codec::Codecs codecs_;
};

}  // namespace weir::engine
