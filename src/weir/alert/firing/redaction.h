// Redacts a firing for a user who may read the alert but not its definition. Performs no I/O.
//
// The URL, headers and body of a webhook may contain a secret, and the receiver may repeat any of them in its response.
#pragma once

#include <string>
#include <string_view>

#include "weir/alert/firing/firing.h"

namespace weir::alert {

inline constexpr std::string_view kHidden = "(hidden)";

void redact_secrets(Firing& firing);
// Reduces a webhook's error to its status code.
std::string redacted_error(std::string_view error);
// Removes the receiver's response text from a webhook's failure reason, for logging.
std::string without_response(std::string_view reason);

}  // namespace weir::alert
