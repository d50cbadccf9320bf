// Limits the array elements of one request. A request is not interrupted, so its size determines how long other users wait.
#pragma once

#include "weir/protocol/wire.h"
#include "weir/server/request.h"

namespace weir::server {

class HandlerContext;

// The lowest value of weir.request.max.elements. Any shard may decode a request of this size from any user.
inline constexpr size_t kElementsAlwaysAllowed = 10'000;

// For a request without records, of a user with a limit. Errors: kInvalidRequest if it is larger than its elements can justify.
Result<void> check_request_bytes(const HandlerContext& context, const Request& request);

// Decodes the body of `request` into `instance`, on the control shard.
// Errors: those of protocol::decode_into(); kInvalidRequest if it has more elements than its user may send.
Result<void> decode_request(HandlerContext& context, const Request& request, const protocol::Message& type, void* instance);

}  // namespace weir::server
