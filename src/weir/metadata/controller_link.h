// The active controller, wherever it is: in this process, or on another node, Weir's or Apache Kafka's.
//
// Owner    MetadataService is one.
// Shard    the metadata shard.
#pragma once

#include "weir/rpc/connection.h"

namespace weir::metadata {

// A request that may have to be put more than once.
struct RetriableCall {
  rpc::Call call;
  void (*clear)(void* response);  // makes it a default instance again
};

class ControllerLink {
 public:
  virtual ~ControllerLink() = default;

  // Puts `request` to the controller that leads, again when it moves. The answer's own errors are the caller's, except that
  // NOT_CONTROLLER is never among them. Errors: kNotController (nobody leads, until the deadline), kDeadlineExceeded, kCancelled,
  // kUnsupportedVersion, kUnavailable (this node is stopping), kThrottlingQuotaExceeded.
  template <protocol::WireMessage Request>
  runtime::Task<Result<typename Request::Response>> send(Request request, rpc::Patience patience = {}) {
    using Response = Request::Response;
    Result<Response> response;
    const RetriableCall retriable{rpc::Call(request, *response),
                                  [](void* instance) { *static_cast<Response*>(instance) = Response(); }};
    if (Result<void> done = co_await dispatch(retriable, patience); !done) response = fail(std::move(done).error());
    co_return response;
  }

 protected:
  virtual runtime::Task<Result<void>> dispatch(RetriableCall retriable, rpc::Patience patience) = 0;
};

// Whether some error in the answer, its own or an item's, is `code`.
bool has_error(const protocol::Struct& type, const void* response, ErrorCode code);

}  // namespace weir::metadata
