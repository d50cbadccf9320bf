// The client metrics options, sorted by name. Columns: name, type, default, check, how it may be changed; effect, what it is for.
#pragma once

#include "weir/metadata/config_rows.h"

namespace weir::metadata::config_rows {

// clang-format off
inline constexpr ConfigOption kClientMetricsRows[] = {
    {"interval.ms", kInt, "300000", any(), kClusterWide,
     kHonoured, "Interval between a client's metrics pushes, from 100 to 3600000."},
    {"match", kList, "", list_of("", true), kClusterWide,
     kHonoured, "Clients that the subscription applies to, as selector=regex."},
    {"metrics", kList, "", list_of("", true), kClusterWide,
     kHonoured, "Name prefixes of the subscribed metrics; * means all."},
};
// clang-format on

}  // namespace weir::metadata::config_rows
