// The results that are being streamed. Callers with equal arguments share one feed, which computes its result again whenever the
// engine reports that it may have changed.
//
// Owner: Handler. Call request_stop(), and close() after all streams have ended.
//
// Shard: runs on the listener's shard.
//
// Invariants:
// - A feed is watched before its first result is computed, so it misses no change.
// - The endpoint and its owner's permissions are checked before each result.
// - A feed keeps only its latest result, and never waits for a stream.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "weir/endpoints/runner.h"
#include "weir/http/event_stream.h"
#include "weir/runtime/fair_semaphore.h"
#include "weir/runtime/task_group.h"

namespace weir::endpoints {

// Results up to this size are not charged to the memory for results.
inline constexpr size_t kUnchargedResultBytesMax = 4 << 10;
// Errors: kUnavailable.
Result<void> reserve_result(FairMemory::Reservation& memory, size_t bytes);

class Feeds {
 public:
  struct Subscriber {
    std::string caller;
    std::optional<TimestampMs> expires_at;
    std::optional<auth::Caller> user = {};  // of a copy; their permission is checked before each event
  };

  // The arguments outlive this object.
  Feeds(runtime::Environment& environment, Runner& runner, FairMemory& memory)
      : environment_(environment), runner_(runner), memory_(memory) {}

  // Waits for the first result. Errors: those of Runner.
  Task<Result<std::unique_ptr<http::EventFeed>>> subscribe(ServedEndpointPtr endpoint, std::vector<columnar::Value> values,
                                                           Subscriber subscriber);
  // The number of streams, by endpoint.
  std::map<std::string, size_t> stream_counts() const;
  void request_stop() { stop_.request_stop(); }
  Task<void> close();

 private:
  static constexpr int64_t kRefreshesMax = 8;  // that wait for the engine at once

  struct Feed;
  class Stream;
  using FeedPtr = std::shared_ptr<Feed>;
  // The feeds of one name.
  struct Group {
    ServedEndpointPtr endpoint;            // as last seen; null if its feeds may have seen other states
    std::map<std::string, FeedPtr> feeds;  // by arguments
  };

  FeedPtr feed_for(const ServedEndpointPtr& endpoint, std::vector<columnar::Value> values, const std::string& caller);
  void remove(const Feed& feed);
  // Returns whether the result is current. Errors end the feed.
  Task<Result<bool>> refresh(Feed* feed);
  static Task<void> maintain(Feeds* self, FeedPtr feed);
  static Task<void> follow_changes(Feeds* self);
  Task<void> check_endpoints();

  runtime::Environment& environment_;
  Runner& runner_;
  FairMemory& memory_;
  std::map<std::string, Group> groups_;
  std::map<uint64_t, FeedPtr> by_id_;
  uint64_t last_id_ = 0;
  bool is_following_ = false;
  runtime::FairSemaphore refreshes_{kRefreshesMax, kRefreshesMax / 2};  // shared by endpoint
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_{environment_.executor};
};

}  // namespace weir::endpoints
