// Summarizes the notifications of an alert from its SQL statement.
#pragma once

#include <string>
#include <string_view>

namespace weir::console {

// "email to shopper-{{user_id}}@shop.example, webhook to hooks.example". Only the host of a URL is shown, because the rest may
// contain a secret. Empty if the alert has no notifications.
std::string notification_summary(std::string_view statement);

}  // namespace weir::console
