// Builds an alert's webhook request and classifies the response. Performs no I/O.
#pragma once

#include "weir/alert/delivery/sender.h"
#include "weir/alert/delivery/transfer.h"
#include "weir/alert/firing/firing.h"

namespace weir::alert {

inline constexpr int kRedirectsMax = 3;

// Errors: kInvalidArgument for an invalid message. The error quotes no part of it that may contain a secret.
Result<TransferRequest> webhook_request(const Message& message, const SenderOptions& options);
bool is_redirect(const TransferResult& result);
// Builds the request that follows a redirect. `sent` is the previous request for `message`, and `result` is its response. Headers
// and credentials are sent only to the origin of the message's URL; http to https on the same host counts as the same origin.
// Errors: kInvalidArgument for a redirect from https to http, and for one that would send a custom body to another origin.
Result<TransferRequest> make_redirect_request(const Message& message, const TransferRequest& sent, const TransferResult& result);
// 2xx is success, and 410 is a permanent rejection. Everything else is retried.
SendOutcome webhook_outcome(const TransferResult& result);

}  // namespace weir::alert
