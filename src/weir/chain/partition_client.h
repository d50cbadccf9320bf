// Sends the requests of one log to the leader of its partition, and follows a change of leader.
//
// After an error, and while a response is overdue, it looks up the leader every 50 ms. A request to a former leader is abandoned
// as soon as the next one is known.
//
// Errors: kDeadlineExceeded with the last transient error as its message; kCancelled; those of Route::check_exists(); errors of
// the broker that a retry cannot fix.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "weir/chain/shared_client.h"

namespace weir::chain {

// The only partition of a response, or the error of the request or of that partition.
template <typename Topic, typename Partition>
Result<Partition> first_partition(const Result<void>& outcome, const std::vector<Topic>& topics,
                                  std::vector<Partition> Topic::* rows) {
  if (!outcome) return fail(outcome.error());
  if (topics.empty() || (topics.front().*rows).empty()) return fail(ErrorCode::kUnknownTopicOrPartition);
  const Partition& row = (topics.front().*rows).front();
  if (row.error_code != ErrorCode::kNone) return fail(row.error_code);
  return row;
}

class PartitionClient {
 public:
  PartitionClient(SharedClient& shared, const LogTopic& topic);

  // Waits until the route has a leader.
  Task<Result<void>> find_leader(client::Patience patience);
  // Waits until some broker has reported on the topic, which need not exist.
  Task<Result<void>> find_broker(client::Patience patience);
  // Addresses `pending` to `to`, and returns the broker's endpoint.
  const runtime::Endpoint& address(PendingRequest& pending, const Leader& to, Duration expected_wait = 0ms);
  // Sends `call`, which points into `pending`, to the leader. Returns the lane, which keeps later requests in order.
  size_t send(std::shared_ptr<PendingRequest> pending, rpc::Call call, Purpose purpose, int16_t version_max = INT16_MAX,
              std::optional<size_t> lane = {});
  // Waits until `pending` has an outcome, which is kNotLeaderOrFollower if the leader changes first.
  Task<Result<void>> wait(PendingRequest* pending, client::Patience patience);
  // Waits before a request to `tried` that failed with `error` is repeated. Returns `error` if it is permanent.
  Task<Result<void>> back_off(Leader tried, Error error, client::Patience patience);
  // Notes a successful response.
  void recovered();
  // Looks up the leader now and then, because a deposed leader that is cut off from the cluster still responds to fetches.
  void refresh_periodically();

  // The high watermark, from a broker that another one confirms as the leader.
  Task<Result<Offset>> end_offset(client::Patience patience);
  Task<Result<Offset>> start_offset(client::Patience patience);

  const Route& route() const { return subscriber_->route; }
  SharedClient& shared() const { return shared_; }
  runtime::Executor& executor() const { return shared_.connections.executor(); }
  bool is_retrying() const { return retrying_since_.has_value(); }
  std::optional<Error> transient_error() const;
  // `error` with the name of the topic.
  Error named(const Error& error) const;
  // The error for a missed deadline.
  Error timed_out() const;

 private:
  Task<Result<Offset>> list_offset(int64_t timestamp, client::Patience patience);
  // Waits for one notification or lookup interval.
  Task<Result<void>> wait_for_change(MonoTime overdue_at, client::Patience patience);
  Duration lookup_interval() const;

  SharedClient& shared_;
  std::shared_ptr<Subscriber> subscriber_;
  std::optional<MonoTime> retrying_since_;
  std::optional<Error> last_error_;
  MonoTime next_lookup_{INT64_MIN};
  MonoTime next_refresh_{INT64_MIN};
};

}  // namespace weir::chain
