// Verifies the HMAC signatures of webhooks. Pure.
#pragma once

#include <string_view>

#include "weir/base/time.h"
#include "weir/http/message.h"
#include "weir/sql/endpoint.h"

namespace weir::endpoints {

// A request may have several signatures, while its sender rotates the secret. Errors: kSaslAuthenticationFailed, with a message
// for the caller; kInvalidConfig if the secret is empty or does not have the scheme's format.
Result<void> verify_signature(const sql::WebhookSignature& rules, std::string_view secret, const http::Request& request,
                              TimestampMs now);

}  // namespace weir::endpoints
