// Explains an authorization error: the missing permission, and the command that grants it. Performs no I/O.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "weir/base/error.h"

namespace weir::command {

// Quotes `text` for a shell if necessary.
std::string shell_quoted(std::string_view text);

// `command` is the command name without options, such as "topic describe". `user` is the authenticated user, or empty if unknown.
// The result replaces the first line of the error's message and keeps the other lines. Returns nullopt if `error` is not an
// authorization error.
std::optional<std::string> explain_missing_permission(std::string_view command, std::string_view user, const Error& error);

}  // namespace weir::command
