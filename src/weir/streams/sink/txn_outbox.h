// Records that a transactional sink owes to its topic. They go in loads: all that epochs have changed since the last one, so that
// a reader with read_committed finds the topic as it was at the end of some epoch, never in between.
//
// Owner    TopicSink. Shard    the job's. A SinkTransactions carries them.
// Holds    - a load is given out only when the epoch that made it is on disk, and never changes
//          - one load is under way at a time; of what comes meanwhile the newest record of a key is enough
// Tables   waiting: the record's key, or its number where records have none -> time, '+' or '-', value
//          load: the record's place in the load -> size of the key (4 bytes), key, and what `waiting` had
//          notes: "load" -> the number of the last one; "writer" -> Writer
#pragma once

#include <deque>

#include "weir/base/uuid.h"
#include "weir/runtime/wait_queue.h"
#include "weir/streams/sink/outbox.h"

namespace weir::streams {

class TxnOutbox final : public Outbox {
 public:
  // `has_keys`: a record has one, and replaces the one before it that has the same.
  explicit TxnOutbox(bool has_keys) : has_keys_(has_keys) {}

  void begin(uint64_t epoch) override;
  void add(std::string key, std::optional<std::string> value) override;
  bool work(TimestampMs now) override;
  std::vector<Table*> tables() override { return {&waiting_, &transaction_, &notes_}; }
  void restored() override;
  bool waits_for_sync() const override { return unsynced_epoch_.has_value(); }
  void durable(uint64_t epoch) override;
  bool wants_epoch() const override {
    return has_writer_update_ || (writer() && transaction_.size() == 0 && waiting_.size() > 0);
  }
  size_t unsent() const override { return fresh_.size() + waiting_.size() + (is_committed_ ? 0 : transaction_.size()); }
  void each_unsent_key(FunctionRef<void(std::string_view key)> visit) const override;
  size_t pending_bytes() const override { return fresh_bytes_; }
  size_t backlog_bytes() const override { return waiting_.size() == 0 ? 0 : waiting_.bytes(); }
  uint64_t acknowledgements() const override { return acknowledgements_; }

  // --- the sender's side ---
  // Who writes, from the first load to the last: a name that no other sink ever has, and the topic.
  struct Writer {
    Uuid id;
    Uuid topic;
  };
  std::optional<Writer> writer() const;
  void open(Writer writer);

  // The number of the load that may go, counted from 1.
  std::optional<uint64_t> ready() const { return is_ready_ ? std::optional(number_) : std::nullopt; }
  struct Record {
    std::string key;
    std::optional<std::string> value;
    TimestampMs time;
  };
  // Some records of the load, from place `from` on; none behind the last.
  std::vector<Record> records(uint64_t from) const;
  // The topic has the load.
  void acknowledge();
  // Resolves when there is a load, or writer() has become what open() was told.
  runtime::WaitQueue& wakeups() { return wakeups_; }

 private:
  void take_waiting();

  const bool has_keys_;
  Table waiting_{"waiting", Table::Order::kSorted};
  Table transaction_{"load", Table::Order::kSorted};
  Table notes_{"notes", Table::Order::kHashed};

  std::deque<std::pair<std::string, std::optional<std::string>>> fresh_;  // of this epoch
  size_t fresh_bytes_ = 0;
  uint64_t acknowledgements_ = 0;
  uint64_t next_record_ = 0;
  uint64_t number_ = 0;  // of the last load
  uint64_t epoch_ = 0;
  bool is_taking_ = false;                  // this epoch makes a load
  std::optional<uint64_t> unsynced_epoch_;  // which made a load that a crash may take back
  bool is_ready_ = false;
  bool is_committed_ = false;  // the load has gone, and the next epoch forgets it
  std::optional<Writer> next_writer_;
  bool has_writer_update_ = false;
  runtime::WaitQueue wakeups_;
};

}  // namespace weir::streams
