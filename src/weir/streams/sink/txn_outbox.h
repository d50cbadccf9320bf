// The outbox of a transactional sink. Each transaction holds all changes since the previous one and ends at an epoch boundary, so
// a read_committed consumer always sees the topic as of the end of some epoch.
//
// Owner: TopicSink. A TxnSinkWriter sends the transactions.
//
// Shard: runs on the job's shard.
//
// Invariants:
// - A transaction is released only when the epoch that created it is durable, and never changes.
// - One transaction is in flight at a time. Of the records that arrive meanwhile, only the newest of each key is kept.
//
// Format: three tables.
// - waiting: the record's key, or a sequence number if records have no key -> timestamp, '+' or '-', value.
// - load (the current transaction): the record's index -> key size (4 bytes), key, and the row from `waiting`.
// - notes (metadata): "load" -> the number of the last transaction; "writer" -> Writer; 'p' and the partition -> an offset above
//   the records of all acknowledged transactions, up to which a backup copies the partition. OutputNotes adds further rows.
#pragma once

#include <map>

#include "weir/base/ids.h"
#include "weir/base/uuid.h"
#include "weir/runtime/wait_queue.h"
#include "weir/streams/sink/outbox.h"

namespace weir::streams {

class TxnOutbox final : public Outbox {
 public:
  explicit TxnOutbox(OutboxRecords records) : Outbox(records) {}

  void begin(uint64_t epoch, TimestampMs now) override;
  void add(std::string_view key, std::optional<std::string_view> value) override;
  bool prepare_step() override;
  std::vector<Table*> tables() override { return {&waiting_, &transaction_, &metadata_}; }
  std::vector<Table*> spillable_tables() override { return {&waiting_, &transaction_}; }
  Table& notes() override { return metadata_; }
  void on_restored() override;
  bool needs_sync() const override { return unsynced_epoch_.has_value(); }
  void on_durable(uint64_t epoch) override;
  bool needs_epoch() const override {
    return has_writer_update_ || (writer() && transaction_.size() == 0 && waiting_.size() > 0);
  }
  size_t unsent() const override { return waiting_records_ + (is_committed_ || is_erasing_ ? 0 : transaction_.size()); }
  void for_each_unsent_key(FunctionRef<void(std::string_view key)> visit) const override;
  size_t backlog_bytes() const override { return waiting_.size() == 0 ? 0 : waiting_.bytes() + waiting_.spilled_bytes(); }
  uint64_t acknowledgements() const override { return acknowledgements_; }

  // The rest of the public interface is for the sink writer.
  //
  // The identity of the sink's writer: a permanent unique ID, and the ID of the topic.
  struct Writer {
    Uuid id;
    Uuid topic;
  };
  std::optional<Writer> writer() const;
  void open(Writer writer);

  // The number of the transaction that is ready to be sent. Numbers start at 1.
  std::optional<uint64_t> ready() const { return is_ready_ ? std::optional(number_) : std::nullopt; }
  struct Record {
    std::string key;
    std::optional<std::string> value;
    TimestampMs time;
  };
  // Returns the next records of that transaction, starting at index `from`. Empty after the last record. It may read
  // spilled rows.
  std::vector<Record> records(uint64_t from) const;
  // Records that the transaction is committed. `ends` are those of the partitions after its records were written.
  using Ends = std::map<PartitionIndex, Offset>;
  void acknowledge(Ends ends = {});
  // Notified when a transaction is ready, and when open() has taken effect.
  runtime::WaitQueue& wakeups() { return wakeups_; }

 private:
  void drain_waiting();

  Table waiting_{"waiting", Table::Order::kSorted};
  Table transaction_{"load", Table::Order::kSorted};
  Table metadata_{"notes", Table::Order::kHashed};

  uint64_t acknowledgements_ = 0;
  uint64_t number_ = 0;                     // the number of the last transaction
  bool is_building_transaction_ = false;    // this epoch creates a transaction
  std::optional<uint64_t> unsynced_epoch_;  // the epoch that created the transaction, until it is durable
  bool is_ready_ = false;
  bool is_committed_ = false;  // the next epoch removes the committed transaction
  bool is_erasing_ = false;    // this epoch does so
  Ends committed_ends_;
  std::optional<Writer> next_writer_;
  bool has_writer_update_ = false;
  runtime::WaitQueue wakeups_;
};

}  // namespace weir::streams
