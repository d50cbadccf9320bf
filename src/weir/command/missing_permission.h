// What to tell a person whom the cluster refused: which right is missing, and the command that gives it. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "weir/base/error.h"

namespace weir::command {

// `command` as it is typed, without options: "topic describe". `user`: who we said that we are; empty: nobody whom we know of.
// The first line is for the person, hints follow, with what `error` said behind its own first line. Nothing for other errors.
std::optional<std::string> explain_missing_permission(std::string_view command, std::string_view user, const Error& error);

}  // namespace weir::command
