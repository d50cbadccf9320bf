// The outbox of a non-transactional sink. Unsent records are kept in tables until a broker acknowledges them, and are encoded as
// final record batches as soon as they may be sent.
//
// Owner: TopicSink. An IdempotentSinkWriter sends the batches and reports the results, which take effect in the next epoch.
//
// Shard: see outbox.h.
//
// Invariants:
// - A batch is released only when the epoch that created it is durable, and never changes while the topic may contain it.
// - Records of one key are sent in epoch order. OutboxRecords says whether a waiting record can be replaced.
// - At most about kInFlightBytesMax bytes are in batches. The remaining records stay in the `waiting` table.
//
// Format: three tables.
// - waiting: Outbox::waiting_key() -> timestamp, '+' or '-', value.
// - batches: batch number -> partition, batch.
// - notes (metadata): "topic" -> the topic ID; 'p' and the partition -> the offset from which recovery searches the partition for
//   unacknowledged batches. OutputNotes adds further rows.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <span>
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
  static constexpr size_t kInFlightBytesMax = 32 << 20;
  // Batches beyond this size count as backlog, so that the job pauses before its records take the detour through `waiting`.
  static constexpr size_t kBacklogBytes = 8 << 20;
  // The writer sends one batch of a partition per round trip, which can take longer than an epoch. While a partition has this
  // many small ones to send, new records wait, and later form larger batches.
  static constexpr size_t kReadyBatchesMax = 16;

  explicit BatchOutbox(OutboxRecords records, const std::string& table_prefix = {});

  void begin(uint64_t epoch, TimestampMs now) override;
  void add(std::string_view key, std::optional<std::string_view> value) override;
  bool prepare_step() override;
  // Moves some waiting records into batches, and returns false if none can be moved. A worker may call it, like add().
  bool drain_step();
  std::vector<Table*> tables() override { return {&waiting_, &batches_, &metadata_}; }
  std::vector<Table*> spillable_tables() override { return {&waiting_}; }
  Table& notes() override { return metadata_; }
  void on_restored() override;
  bool needs_sync() const override { return !unsynced_.empty(); }
  void on_durable(uint64_t epoch) override;
  bool needs_epoch() const override { return has_writer_update_ || (writer_ && waiting_.size() > 0 && has_room()); }
  size_t unsent() const override { return waiting_records_ + records_in_flight_; }
  void for_each_unsent_key(FunctionRef<void(std::string_view key)> visit) const override;
  size_t pending_bytes() const override { return new_batch_bytes_; }
  void limit_in_flight(size_t bytes) override;
  size_t backlog_bytes() const override;
  uint64_t acknowledgements() const override { return acknowledgements_; }
  // Makes the unsent records go to whichever topic the writer opens. Call it after on_restored(), before the writer starts.
  void forget_topic();

  // The rest of the public interface is for the sink writer.
  //
  // The producer for new batches. Batches in flight are reassigned to this producer, so the topic must not contain any of them.
  struct Writer {
    client::ProducerIdentity identity;
    Uuid topic;
    std::vector<Offset> ends;  // by partition; this producer has written nothing before these offsets
    size_t batch_bytes = 0;
  };
  void open(Writer writer);
  bool is_open() const { return writer_.has_value() || next_writer_.has_value(); }

  struct PendingBatch {
    uint64_t number;
    PartitionIndex partition;
    SharedBytes bytes;
  };
  // The oldest durable, unacknowledged batch of each partition.
  std::vector<PendingBatch> next() const;
  // Records that the topic contains a batch that next() returned. `next_offset` is the offset after the batch, if known.
  void acknowledge(const PendingBatch& pending, Offset next_offset);
  // The ID of the topic; nullopt if no writer has ever opened the outbox.
  std::optional<Uuid> topic() const;
  Offset safe_offset(PartitionIndex partition) const;
  // The number of the newest batch.
  uint64_t last_number() const { return next_number_ - 1; }
  // Notified when the result of next() may have changed.
  runtime::WaitQueue& wakeups() { return wakeups_; }

 private:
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
  bool has_room() const { return !is_writer_behind_ && bytes_in_flight_ + new_batch_bytes_ < in_flight_bytes_max_; }
  void append_record(std::string_view key, std::optional<std::string_view> value, TimestampMs when);
  void append_to_batch(std::optional<ByteView> key, std::optional<ByteView> value, std::span<const record::Header> headers,
                       TimestampMs when);
  void finish(PartitionIndex partition);
  // Gives the batch its producer and its sequence numbers.
  void add_new_batch(PartitionIndex partition, Bytes batch);
  void store_new_batches();
  void erase_batch(uint64_t number);
  void reassign_sequences(bool repartitions);
  void append_records_of(ByteView batch);

  Table waiting_;
  Table batches_;
  Table metadata_;

  std::string cursor_;  // the next key to take from `waiting`, so that no key starves
  uint64_t next_number_ = 1;

  std::optional<Writer> writer_;
  std::vector<int32_t> sequences_;  // the next sequence number of each partition
  size_t round_robin_ = 0;          // the partition for records without a key
  std::map<PartitionIndex, record::BatchBuilder> builders_;
  std::vector<std::pair<PartitionIndex, Bytes>> new_batches_;  // of this epoch
  size_t new_batch_bytes_ = 0;                                 // of those and of the builders
  size_t bytes_in_flight_ = 0;
  size_t in_flight_bytes_max_ = kInFlightBytesMax;
  bool is_writer_behind_ = false;  // by kReadyBatchesMax, at the start of the epoch
  uint64_t acknowledgements_ = 0;
  size_t records_in_flight_ = 0;
  codec::Codecs codecs_;

  std::deque<UnsyncedBatch> unsynced_;                    // batches of epochs that are not durable yet
  std::map<PartitionIndex, std::deque<uint64_t>> ready_;  // durable batches, oldest first
  std::vector<Acknowledgement> acknowledged_;             // acknowledgements received since the last epoch
  std::optional<Writer> next_writer_;
  bool has_writer_update_ = false;
  runtime::WaitQueue wakeups_;
};

}  // namespace weir::streams
