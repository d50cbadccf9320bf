// Revoked HTTP logins are stored in the metadata log as cluster-wide broker configurations, one per login. These names are not
// defined broker options, and Apache Kafka nodes store them without interpreting them. See docs/formats/metadata-log.md.
#pragma once

#include <string_view>

namespace weir::metadata {

// The configuration name is this prefix followed by the login's name. The value is the time at which the login would have
// expired, in milliseconds.
inline constexpr std::string_view kRevokedLoginPrefix = "weir.ended.login.";

}  // namespace weir::metadata
