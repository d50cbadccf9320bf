// Reads the records of recoveries (protocol/weir/recovery_state.h) from an image.
#pragma once

#include <string>
#include <vector>

#include "weir/base/error.h"
#include "weir/metadata/image.h"
#include "weir/protocol/weir/recovery_state.h"

namespace weir::metadata {

// The level of kMirrorFeature from which a node knows recoveries, weir.sql.hold and mirrors that copy SQL.
inline constexpr int16_t kRecoveryLevel = 2;

// For parse_recoveries().
TextMap find_recovery_entries(const MetadataImage& image);
inline Recoveries all_recoveries(const MetadataImage& image) { return parse_recoveries(find_recovery_entries(image)); }

// The name of the mirror that makes this cluster a standby with SQL, until its last topic is writable; otherwise empty.
std::string find_sql_mirror(const MetadataImage& image);

// Errors: kUnsupportedFeature, naming a node that is below kRecoveryLevel.
Result<void> check_recovery_support(const MetadataImage& image, const std::vector<BrokerId>& voters);

}  // namespace weir::metadata
