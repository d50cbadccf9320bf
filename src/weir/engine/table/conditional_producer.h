// Appends records, each only if its key has no record that the statement has not read. The leader of the partition decides that
// (server/recent_keys.h). Apache Kafka appends them regardless.
//
// Concurrent calls share batches, and the batches for one leader share a request, so that they need one flush.
//
// Owner: TableWriter, for one topic. It must have no call in progress when it is destroyed.
//
// Invariants:
// - A record that is stored is never sent again.
// - A partition has one batch in progress, because a rejected batch does not use up its sequence numbers.
// - No batch has one key in two calls. The leader would accept both.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "weir/client/produce.h"
#include "weir/engine/table/table_records.h"
#include "weir/runtime/task_group.h"
#include "weir/streams/source/topic_progress.h"

namespace weir::engine {

class ConditionalProducer {
 public:
  enum class Mode : uint8_t {
    kLockedTable,  // only the conflicting records are omitted. Any broker will do
    kOneRow,       // 0A000 unless the leader checks keys
    kInsert,       // the same, and a conflict omits all records of the partition that are not stored yet
  };

  ConditionalProducer(client::Cluster& cluster, rpc::Lane lane, client::TopicPtr topic, runtime::StopToken stop)
      : cluster_(cluster), lane_(lane), topic_(std::move(topic)), stop_(std::move(stop)) {}

  Uuid topic_id() const { return topic_->id; }
  // Whether write() stores all of these records or none, unless the topic's limit is lower than a batch.
  static bool is_one_batch(std::span<const RowRecord> records, size_t partitions);
  // Sets RowRecord::stored of the records that it appends, also after an error. Returns false if a broker that checks nothing has
  // put one after a record that was not read. Errors: kDeadlineExceeded if further records may be stored.
  Task<Result<bool>> write(std::span<RowRecord> records, const streams::EndOffsets* read_ends, Mode mode);
  // Writes nothing. Errors: 0A000 if the leader of one of the partitions does not check keys.
  Task<Result<void>> require_key_checks(std::vector<PartitionIndex> partitions);

 private:
  using Response = Result<client::ProducedPartition>;
  struct Call;
  struct Submission;
  struct Batch;
  struct Partition {
    std::deque<Submission*> waiting;
    bool is_busy = false;  // it is in `ready_`, or has a batch
    client::ProducerIdentity identity;
    int32_t sequence = 0;
  };
  struct KeyCheck {
    std::weak_ptr<rpc::Connection> connection;
    bool is_supported = false;
  };

  Task<Result<void>> refresh_topic(client::Patience patience);
  BrokerId leader_of(PartitionIndex index) const;
  Task<Result<client::ConnectionPtr>> connect(BrokerId leader, client::Patience patience);
  Task<Result<void>> require_key_check(BrokerId leader, PartitionIndex index, client::Patience patience);
  void schedule(PartitionIndex index);
  Batch take_batch(PartitionIndex index);
  static Task<void> send_ready(ConditionalProducer* self, BrokerId leader);
  Task<void> wait_for_next_calls(const std::deque<PartitionIndex>* ready, size_t finished, Duration time_max);
  static Task<void> resend(ConditionalProducer* self, Batch batch, Response response);
  Task<Result<std::vector<client::ProducedPartition>>> send(BrokerId leader, std::span<Batch> batches);
  Result<Bytes> encode(const Batch& batch);
  void forget_identity(Partition& partition);
  void settle(Batch& batch, const Response& response);

  client::Cluster& cluster_;
  const rpc::Lane lane_;
  client::TopicPtr topic_;  // its ID never changes
  const runtime::StopToken stop_;
  client::ProducerIdentity identity_;  // for the partitions that have none
  std::map<PartitionIndex, Partition> partitions_;
  std::map<BrokerId, std::deque<PartitionIndex>> ready_;  // each entry has a task
  std::map<BrokerId, KeyCheck> key_checks_;
  runtime::WaitQueue arrivals_;
  size_t finished_calls_ = 0;
  codec::Codecs codecs_;
  runtime::TaskGroup tasks_{cluster_.environment().executor};
};

}  // namespace weir::engine
