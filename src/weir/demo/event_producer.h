// Sends a story to a topic, each shopper's events in order, and keeps the ledger of what was sent.
//
// Owner    the command. Shard    one.
// Holds    the ledger has an event exactly when its record is stored once settle() has succeeded
#pragma once

#include <memory>
#include <string>

#include "weir/client/producer.h"
#include "weir/demo/expected_results.h"

namespace weir::demo {

using runtime::Task;

class EventProducer {
 public:
  EventProducer(client::Cluster& cluster, std::string topic, Scenario scenario);

  // The next `count` events, as fast as they are taken. Errors: those of Producer::send.
  Task<Result<void>> send(uint64_t count, client::Patience patience);
  // One more event in each partition, `later_us` after the last: event time passes everything that was due by then.
  Task<Result<void>> advance_time(int32_t partitions, int64_t later_us, client::Patience patience);
  // Resolves when all that was sent is stored. Errors: also that of a record that was not.
  Task<Result<void>> flush(client::Patience patience);
  Task<void> close();

  const ExpectedResults& expected() const { return expected_; }
  uint64_t sent() const { return sent_; }
  int64_t time_us() const { return time_us_; }  // of the last event

 private:
  Task<Result<void>> send_one(const ScenarioEvent& event, std::optional<PartitionIndex> partition, client::Patience patience);

  runtime::Environment& env_;
  client::Producer producer_;
  std::string topic_;
  Scenario scenario_;
  ExpectedResults expected_;
  uint64_t sent_ = 0;
  int64_t time_us_ = 0;
  std::string value_;
};

}  // namespace weir::demo
