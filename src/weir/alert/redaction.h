// What a user who may read an alert, but not its text, gets of a firing. Pure.
//
// The URL, the headers and the body of a webhook may hold a key, and its receiver may repeat any of them in its response.
#pragma once

#include <string>
#include <string_view>

#include "weir/alert/firing.h"

namespace weir::alert {

inline constexpr std::string_view kHidden = "(hidden)";

void hide_keys(Firing& firing);
// A reason why a webhook failed, without the text of the receiver's response: for the log.
std::string without_response(std::string_view reason);

}  // namespace weir::alert
