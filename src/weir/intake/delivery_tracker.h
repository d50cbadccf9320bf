// What became of the records of one request, and how that is told.
//
// Owner    one request. Numbers of records begin at 1.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "weir/client/producer.h"
#include "weir/http/message.h"

namespace weir::intake {

class DeliveryTracker {
 public:
  explicit DeliveryTracker(std::string topic) : topic_(std::move(topic)) {}

  void add_in_flight(client::Delivery delivery) { in_flight_.push_back(std::move(delivery)); }
  size_t in_flight_count() const { return in_flight_.size(); }
  // Waits for the oldest that is under way.
  runtime::Task<void> await_oldest(runtime::Executor& executor);
  // Nothing behind the records so far is taken: why, and the line where it stands when the body says so.
  void reject_next(Error why, std::optional<size_t> line = std::nullopt);
  bool has_failed() const { return failure_.has_value(); }
  ErrorCode failure() const { return failure_ ? failure_->code() : ErrorCode::kNone; }

  http::Response response() const;

 private:
  struct Span {
    Offset first;
    Offset last;
    uint64_t records = 0;
  };
  std::string error_message() const;

  std::string topic_;
  std::deque<client::Delivery> in_flight_;
  uint64_t completed_ = 0;
  uint64_t stored_ = 0;
  std::map<PartitionIndex, Span> spans_;
  std::vector<std::pair<uint64_t, uint64_t>> not_stored_;  // from, to; in order
  // The first record that is not stored, and why.
  std::optional<Error> failure_;
  uint64_t failed_ = 0;
  std::optional<size_t> failed_line_;
};

}  // namespace weir::intake
