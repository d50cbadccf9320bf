// Decides which error code a client gets. The handler table applies it to every error field of every response, so a handler
// passes on whatever code its callee returned.
//
// Invariants:
// - An internal code for an interrupted operation (canceled, shutting down, timed out, connection lost) becomes the code on which
//   clients of that API retry. UNKNOWN_SERVER_ERROR, which no client retries, is left for defects.
// - Without a session, a coordinator returns no error that is fatal to a client: its state may be stale.
#pragma once

#include "weir/base/error.h"
#include "weir/protocol/api_keys.h"

namespace weir::server {

struct ErrorContext {
  protocol::ApiKey api;
  bool on_controller = false;    // the request came to a controller listener
  bool may_be_replaced = false;  // see stale_leader.h
};

ErrorCode error_for_client(const ErrorContext& context, ErrorCode code);

}  // namespace weir::server
