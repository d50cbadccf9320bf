// Decides whether a request to a process without users needs its access token, and has it.
#pragma once

#include <optional>

#include "weir/auth/access_token.h"
#include "weir/http/message.h"

namespace weir::console {

// The response with status 401 if the request may not pass. The token is a Bearer token, the password of any Basic user, or the
// header Weir-Login of the console. `token` is null if the process requires none.
std::optional<http::Response> reject_without_token(const auth::AccessToken* token, const http::Request& request);

}  // namespace weir::console
