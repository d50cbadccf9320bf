// Produces a scenario's events to a topic, in order per shopper, and tracks the expected results.
//
// Owner: the command.
//
// Shard: confined to a single shard.
//
// Invariants: after flush() succeeds, the expected results cover exactly the stored records.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "weir/client/producer.h"
#include "weir/demo/expected_results.h"

namespace weir::demo {

class EventProducer {
 public:
  EventProducer(client::Cluster& cluster, std::string topic, Scenario scenario);

  // Sends the next `count` events at full speed. Propagates errors from Producer::send().
  Task<Result<void>> send(uint64_t count, client::Patience patience);
  // Sends one event to each partition, `later_us` after the last event, to advance the watermark to that time.
  Task<Result<void>> advance_time(int32_t partitions, int64_t later_us, client::Patience patience);
  // Waits until every sent event is stored. Fails with kUnavailable if an event was not stored.
  Task<Result<void>> flush(client::Patience patience);
  Task<void> close();

  // From now on, keeps each sent purchase until take_purchases() returns it.
  void collect_purchases() { collects_purchases_ = true; }
  std::vector<ScenarioEvent> take_purchases() { return std::exchange(purchases_, {}); }

  const ExpectedResults& expected() const { return expected_; }
  uint64_t sent() const { return sent_; }
  int64_t time_us() const { return time_us_; }  // timestamp of the last event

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
  std::vector<ScenarioEvent> purchases_;
  bool collects_purchases_ = false;
};

}  // namespace weir::demo
