// The interface through which a sink stores its records until a broker acknowledges them. BatchOutbox releases each record as
// soon as possible; TxnOutbox groups whole epochs into one transaction.
//
// Owner: TopicSink. A SinkWriter sends the records, and its results take effect in the next epoch.
//
// Shard: runs on the job's shard, except for add(), which touches nothing that the writer or the status reads.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "weir/base/time.h"
#include "weir/streams/encode/schema_ids.h"
#include "weir/streams/sink/outbox_rows.h"
#include "weir/streams/state/table.h"

namespace weir::streams {

enum class OutboxRecords : uint8_t {
  kUnkeyed,
  kNewestOfKey,  // a record replaces a waiting record with the same key
  kAllOfKey,     // records have keys, and all are sent
  kDeadLetters,  // each value is a whole record in the form of pack_dead_letter(); only for a BatchOutbox
};

class Outbox {
 public:
  explicit Outbox(OutboxRecords records) : records_(records) {}
  virtual ~Outbox() = default;

  // Sets the IDs that are written into the records when they leave the outbox. Call it before the writer starts.
  void set_schema_ids(SchemaIds ids) { schema_ids_ = ids; }

  // begin() applies the writer's results at the start of an epoch; add() then appends the records of that epoch, with `now` as
  // their timestamp.
  virtual void begin(uint64_t epoch, TimestampMs now) = 0;
  virtual void add(std::string_view key, std::optional<std::string_view> value) = 0;
  // Performs one step of preparing the records for sending. Returns true if more steps are needed before the epoch may end.
  virtual bool prepare_step() = 0;

  virtual std::vector<Table*> tables() = 0;
  virtual std::vector<Table*> spillable_tables() = 0;
  // The table `notes`, which is one of tables().
  virtual Table& notes() = 0;
  virtual void on_restored() = 0;
  virtual bool needs_sync() const = 0;
  virtual void on_durable(uint64_t epoch) = 0;
  // Whether the writer has reported a result, or there is room for waiting records.
  virtual bool needs_epoch() const = 0;
  // The number of records of finished epochs whose acknowledgement has not been applied yet.
  virtual size_t unsent() const = 0;
  // Visits the keys of those records, possibly more than once. Only for keyed records, and only between two epochs.
  virtual void for_each_unsent_key(FunctionRef<void(std::string_view key)> visit) const = 0;

  // The memory used outside the tables.
  virtual size_t pending_bytes() const { return 0; }
  // Limits the size of the records in flight.
  virtual void limit_in_flight(size_t bytes) {}
  // The size of the records that are queued behind those in flight.
  virtual size_t backlog_bytes() const = 0;
  // A counter that increases with each acknowledgement from a broker.
  virtual uint64_t acknowledgements() const = 0;

 protected:
  bool has_keys() const { return records_ == OutboxRecords::kNewestOfKey || records_ == OutboxRecords::kAllOfKey; }
  // The key of a record in the table of waiting records: `key`, or a sequence number followed by `key`. And the reverse.
  std::string waiting_key(std::string_view key) {
    return (records_ == OutboxRecords::kNewestOfKey ? std::string() : big_endian(next_record_++)).append(key);
  }
  std::string_view record_key_of(std::string_view waiting_key) const {
    return records_ == OutboxRecords::kNewestOfKey ? waiting_key : waiting_key.substr(sizeof next_record_);
  }
  void restore_waiting(const Table& waiting) {
    waiting_records_ = waiting.size();
    if (records_ == OutboxRecords::kNewestOfKey) return;
    waiting.scan_back(big_endian(UINT64_MAX), [&](std::string_view key, std::string_view) {
      next_record_ = from_big_endian<uint64_t>(key) + 1;
      return false;
    });
  }

  const OutboxRecords records_;
  SchemaIds schema_ids_;
  uint64_t epoch_ = 0;
  TimestampMs now_ = 0;
  size_t waiting_records_ = 0;  // at the end of the last epoch

 private:
  uint64_t next_record_ = 0;
};

}  // namespace weir::streams
