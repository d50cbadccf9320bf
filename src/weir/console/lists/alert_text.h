// What an alert sends, in a few words, from the text of its statement.
#pragma once

#include <string>
#include <string_view>

namespace weir::console {

// "email to shopper-{{user_id}}@shop.example, webhook to hooks.example": of a URL its host only, since the rest may be a
// password. Empty when the alert is only listed.
std::string notification_summary(std::string_view statement);

}  // namespace weir::console
