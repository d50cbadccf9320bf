// Summarizes the notifications of an alert from its SQL statement.
#pragma once

#include <string>
#include <string_view>

namespace weir::console {

// Returns a summary such as "email to shopper-{{user_id}}@shop.example, webhook to hooks.example", or an empty string if the
// alert has no notifications. Only the host of a URL is shown, because the rest may contain a secret.
std::string notification_summary(std::string_view statement);

}  // namespace weir::console
