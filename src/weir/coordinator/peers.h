// Sends requests between coordinators and partition leaders on any broker, including this one: AddPartitionsToTxn,
// WriteTxnMarkers and the share state APIs.
//
// Owner: the node.
//
// Shard: runs on the broker shard.
//
// Invariants: a request to this broker calls the handler directly. Requests to other brokers use separate connections per API, so
// that a slow request does not block other APIs.
#pragma once

#include "weir/rpc/connection.h"

namespace weir::coordinator {

class Peers {
 public:
  virtual ~Peers() = default;

  // Sends the request once; the caller is responsible for retries. Errors: kUnavailable (the broker is unknown or unreachable),
  // or any error from rpc::Connection::call().
  template <protocol::WireMessage Request>
  runtime::Task<Result<typename Request::Response>> send_request(BrokerId broker, Request request, rpc::Patience patience) {
    Result<typename Request::Response> response;
    const rpc::Call call(request, *response);
    if (Result<void> done = co_await send(broker, call, patience); !done) response = fail(std::move(done).error());
    co_return response;
  }

 protected:
  virtual runtime::Task<Result<void>> send(BrokerId broker, rpc::Call call, rpc::Patience patience) = 0;
};

}  // namespace weir::coordinator
