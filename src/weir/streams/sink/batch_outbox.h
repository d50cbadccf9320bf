// Records that a sink owes to its topic: kept in tables until a broker has them, in finished batches from the moment they may go.
//
// Owner    TopicSink. Shard    the job's. A SinkSender carries the batches and says what became of them; what it says counts with
// the
//          next epoch.
// Holds    - a batch is given out only when the epoch that made it is on disk, and never changes while a log may hold it
//          - records of one key go in the order of their epochs; of those that wait, the newest of a key is enough
//          - at most kUnderWayMax bytes lie in batches: what cannot go yet waits as records
// Tables   waiting: the record's key, or its number where records have none -> time, '+' or '-', value
//          batches: number -> partition, batch
//          notes: "topic" -> its id; 'p' and the partition -> the offset before which nothing of ours is in doubt
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "weir/client/produce.h"
#include "weir/codec/compression.h"
#include "weir/record/builder.h"
#include "weir/runtime/wait_queue.h"
#include "weir/streams/sink/outbox.h"

namespace weir::streams {

class BatchOutbox final : public Outbox {
 public:
  static constexpr size_t kInFlightBytesMax = 8 << 20;

  // `has_keys`: a record has one, and replaces the one before it that has the same.
  explicit BatchOutbox(bool has_keys);

  void begin(uint64_t epoch) override;
  void add(std::string key, std::optional<std::string> value) override;
  bool work(TimestampMs now) override;
  std::vector<Table*> tables() override { return {&waiting_, &batches_, &notes_}; }
  void restored() override;
  bool waits_for_sync() const override { return !unsynced_.empty(); }
  void durable(uint64_t epoch) override;
  bool wants_epoch() const override { return has_writer_update_ || (writer_ && waiting_.size() > 0 && has_room()); }
  size_t unsent() const override;
  void each_unsent_key(FunctionRef<void(std::string_view key)> visit) const override;
  size_t pending_bytes() const override { return fresh_bytes_ + bytes_in_builders_; }
  void limit_in_flight(size_t bytes) override;
  size_t backlog_bytes() const override { return waiting_.size() == 0 ? 0 : waiting_.bytes(); }
  uint64_t acknowledgements() const override { return acknowledgements_; }

  // --- the sender's side ---
  // Whose batches those are that are made from now on. Any that are under way become its, too: no log holds them.
  struct Writer {
    client::ProducerIdentity identity;
    Uuid topic;
    std::vector<Offset> ends;  // by partition: nothing of this producer lies before them
    size_t batch_bytes = 0;
  };
  void open(Writer writer);
  bool is_open() const { return writer_.has_value() || next_writer_.has_value(); }

  struct PendingBatch {
    uint64_t number;
    PartitionIndex partition;
    SharedBytes bytes;
  };
  // The oldest of each partition that may go, but for those that were settled.
  std::vector<PendingBatch> next() const;
  // A log holds the batch, which next() gave; `behind` it if that is known.
  void acknowledge(const PendingBatch& pending, Offset next_offset);
  // None: nothing was ever sent.
  std::optional<Uuid> topic() const;
  Offset safe_offset(PartitionIndex partition) const;
  // Of the batch that was made last.
  uint64_t last_number() const { return next_number_ - 1; }
  // Resolves when next() may give something else.
  runtime::WaitQueue& wakeups() { return wakeups_; }

 private:
  struct PendingRecord {
    std::string key;
    std::optional<std::string> value;  // none: the row of this key is gone
  };
  struct UnsyncedBatch {
    uint64_t epoch;
    uint64_t number;
    PartitionIndex partition;
  };
  struct Acknowledgement {
    uint64_t number;
    PartitionIndex partition;
    Offset next_offset;
  };
  bool has_room() const { return bytes_in_flight_ + bytes_in_builders_ < in_flight_bytes_max_; }
  void keep_waiting(const PendingRecord& record, TimestampMs now);
  void put_into_batch(const PendingRecord& record, TimestampMs when);
  void take_waiting();
  void finish(PartitionIndex partition);
  void store(PartitionIndex partition, Bytes batch);
  void forget(uint64_t number);
  void reassign_sequences();
  void note_offset(PartitionIndex partition, Offset offset);

  const bool has_keys_;
  Table waiting_{"waiting", Table::Order::kSorted};
  Table batches_{"batches", Table::Order::kSorted};
  Table notes_{"notes", Table::Order::kHashed};

  std::deque<PendingRecord> fresh_;  // of this epoch
  size_t fresh_bytes_ = 0;
  std::string cursor_;  // in `waiting`: who waits longest goes first
  uint64_t next_record_ = 0;
  uint64_t next_number_ = 1;
  uint64_t epoch_ = 0;

  std::optional<Writer> writer_;
  std::vector<int32_t> sequences_;  // the next one, by partition
  size_t round_robin_ = 0;          // the partition for records without a key
  std::map<PartitionIndex, record::BatchBuilder> builders_;
  size_t bytes_in_builders_ = 0;
  size_t bytes_in_flight_ = 0;
  size_t in_flight_bytes_max_ = kInFlightBytesMax;
  uint64_t acknowledgements_ = 0;
  size_t records_in_flight_ = 0;
  codec::Codecs codecs_;

  std::deque<UnsyncedBatch> unsynced_;                    // batches of epochs that a crash may take back
  std::map<PartitionIndex, std::deque<uint64_t>> ready_;  // the others, oldest first
  std::vector<Acknowledgement> acknowledged_;             // since the last epoch
  std::optional<Writer> next_writer_;
  bool has_writer_update_ = false;
  runtime::WaitQueue wakeups_;
};

}  // namespace weir::streams
