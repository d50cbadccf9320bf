#include "weir/engine/failover/alert_warnings.h"

#include <fmt/core.h>

#include "weir/alert/transfer.h"
#include "weir/base/loopback.h"
#include "weir/base/text.h"
#include "weir/sql/prepare.h"

namespace weir::engine {

std::string loopback_webhook_warning(const sql::Prepared& prepared) {
  const auto* const create = std::get_if<sql::CreateAlert>(&prepared.what);
  if (create == nullptr) return "";
  for (const sql::CreateAlert::Notification& notification : create->notifications) {
    for (const auto& [name, value] : notification.arguments) {
      if (name != "url") continue;
      // A placeholder in the port or the path need not be valid in a URL.
      const std::string host = ascii_lower(alert::parts_of(value.substr(0, value.find("{{"))).host);
      if (!is_loopback_address(host) && host != "[::1]" && !host.ends_with(".localhost")) continue;
      return fmt::format(
          "alert \"{}\" has a webhook to the loopback address {}, but it may run on any node: use an address that every node can "
          "reach, or run the receiver on each",
          create->object->name, host);
    }
  }
  return "";
}

}  // namespace weir::engine
