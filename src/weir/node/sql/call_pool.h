// Sends requests between the broker and the SQL process, in either direction. Each request in progress has its own stream, and
// idle streams are reused.
//
// Shard: runs on the link's shard.
//
// Errors: kUnavailable with SQLSTATE 57P02 if the other process exited; kDeadlineExceeded; kCancelled; and the errors in
// responses.
#pragma once

#include <memory>
#include <vector>

#include "weir/node/sql/frames.h"

namespace weir::node {

// Returns the error for a request that the SQL process did not complete.
Error sql_process_lost();

class CallPool {
 public:
  static constexpr size_t kIdleStreamsMax = 8;

  // Both arguments must outlive the pool.
  CallPool(runtime::Executor& executor, runtime::ProcessLink& link) : executor_(executor), link_(link) {}

  // `Request` is the variant that the other process reads, and `Call` one of its alternatives.
  // `stop` closes the stream, which cancels the call.
  template <typename Request, typename Call>
  Task<Result<typename Call::Response>> call(Call call, Deadline deadline = Deadline::never(), runtime::StopToken stop = {}) {
    WEIR_CO_TRY(const std::string frame, co_await exchange(encode_message(Request(std::move(call))), deadline, stop));
    WEIR_CO_TRY(auto response, decode_message<Result<typename Call::Response>>(as_bytes(frame)));
    co_return response;
  }

  // Returns an idle stream, or opens a new one.
  Task<Result<std::unique_ptr<runtime::Stream>>> acquire();
  // Returns a stream to the pool after its response has been read completely.
  void release(std::unique_ptr<runtime::Stream> stream);
  void close_idle() { idle_.clear(); }

 private:
  Task<Result<std::string>> exchange(Bytes request, Deadline deadline, runtime::StopToken stop);

  runtime::Executor& executor_;
  runtime::ProcessLink& link_;
  std::vector<std::unique_ptr<runtime::Stream>> idle_;
};

}  // namespace weir::node
