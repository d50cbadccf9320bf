// The brokers of the cluster, this one among them, as coordinators and partition leaders put questions to each other: whether a
// partition is in a transaction (AddPartitionsToTxn), to write its marker (WriteTxnMarkers), the state of a share partition.
//
// Owner    node. Shard    the broker shard.
// Holds    a question to this broker is a call of its handler; to others it goes over the network, on connections of its API, so
//          that one that waits holds up no other API
#pragma once

#include "weir/rpc/connection.h"

namespace weir::coordinator {

class Peers {
 public:
  virtual ~Peers() = default;

  // Once; the caller decides whether to ask again, and whom. Errors: those of rpc::Connection::call, kUnavailable (the broker is
  // not known or cannot be reached).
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
