// Where a sink keeps the records that it owes to its topic until a broker has them, as the job sees it.
//
// Owner    TopicSink. Shard    the job's. A sender carries the records, and what it says counts with the next epoch.
// Kinds    SinkOutbox: each record as soon as it may go; SinkLoads: all that epochs changed in one transaction
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "weir/base/time.h"
#include "weir/streams/state/table.h"

namespace weir::streams {

class Outbox {
 public:
  virtual ~Outbox() = default;

  // Within an epoch: takes what the sender has said, then the records that the epoch owes.
  virtual void begin(uint64_t epoch) = 0;
  virtual void add(std::string key, std::optional<std::string> value) = 0;
  // Some of the way to what can be sent. True: there is more to do before the epoch may end. `now`: of the records.
  virtual bool work(TimestampMs now) = 0;

  virtual std::vector<Table*> tables() = 0;
  virtual void restored() = 0;
  virtual bool waits_for_sync() const = 0;
  virtual void durable(uint64_t epoch) = 0;
  // The sender has said something, or there is room for what waits.
  virtual bool wants_epoch() const = 0;
  // Records that no broker has yet, as far as is known.
  virtual size_t unsent() const = 0;
  // The keys of those records, possibly more than once. Between two epochs, and only where records have keys.
  virtual void each_unsent_key(FunctionRef<void(std::string_view key)> visit) const = 0;

  // Memory outside its tables.
  virtual size_t pending_bytes() const = 0;
  // The most that it should hold of records that are being sent.
  virtual void limit_in_flight(size_t bytes) {}
  // Memory of the records that wait for earlier ones to be sent.
  virtual size_t backlog_bytes() const = 0;
  // Grows with each acknowledgement from a broker.
  virtual uint64_t acknowledgements() const = 0;
};

}  // namespace weir::streams
