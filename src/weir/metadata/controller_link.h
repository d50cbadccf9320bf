// Sends requests to the active controller, which may be in this process or on another Weir or Apache Kafka node. MetadataService
// implements this interface.
//
// Shard: the metadata shard.
#pragma once

#include "weir/rpc/connection.h"

namespace weir::metadata {

// A call that may be sent more than once.
struct RetriableCall {
  rpc::Call call;
  void (*clear)(void* response);  // resets the response before a retry
};

class ControllerLink {
 public:
  virtual ~ControllerLink() = default;

  // Sends `request` to the active controller, retrying when the controller changes. The caller handles the errors in the
  // response, which never include NOT_CONTROLLER. Errors: kNotController (no active controller before the deadline),
  // kDeadlineExceeded, kCancelled, kUnsupportedVersion, kUnavailable (this node is shutting down), kThrottlingQuotaExceeded.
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

// Whether any error code in the response, at any depth, equals `code`.
bool has_error(const protocol::Struct& type, const void* response, ErrorCode code);

}  // namespace weir::metadata
