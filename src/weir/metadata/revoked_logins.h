// Where the metadata log keeps logins over HTTP that were ended by hand: as options of all brokers whose names no broker knows,
// one for each login. Apache Kafka's nodes take and keep them without a meaning. docs/formats/metadata-log.md.
#pragma once

#include <string_view>

namespace weir::metadata {

// Then the login's name; the value is when it would have ended by itself, in ms.
inline constexpr std::string_view kRevokedLoginPrefix = "weir.ended.login.";

}  // namespace weir::metadata
