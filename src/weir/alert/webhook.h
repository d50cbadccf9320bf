// An alert's webhook: the request, and what the answer means. Pure.
#pragma once

#include "weir/alert/firing.h"
#include "weir/alert/sender.h"
#include "weir/alert/transfer.h"

namespace weir::alert {

inline constexpr int kRedirectsMax = 3;

// Errors: kInvalidArgument for what is wrong with the message. They quote no part of it that may hold a key.
Result<TransferRequest> webhook_request(const Message& message, const SenderOptions& options);
bool is_redirect(const TransferResult& result);
// The request that follows the redirect `result` of `sent`, a request for `message`. Headers and credentials stay with the origin
// of the message's URL; http to https on the same host is no change of origin.
// Errors: kInvalidArgument for a redirect from https to http, and for one that would take the alert's own body to another origin.
Result<TransferRequest> redirected(const Message& message, const TransferRequest& sent, const TransferResult& result);
// 2xx is sent. 408, 429, 5xx and a conversation that failed are tried again. Everything else is refused.
SendOutcome webhook_outcome(const TransferResult& result);

}  // namespace weir::alert
