// The Kafka releases whose feature levels a cluster can be formatted with or upgraded to.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "weir/base/error.h"
#include "weir/metadata/static_config.h"

namespace weir::metadata {

inline constexpr std::string_view kDefaultRelease = "4.3";
inline constexpr std::string_view kLatestRelease = "4.4";
inline constexpr std::string_view kInitialReleaseOption = "weir.initial.release.version";

struct FeatureLevel {
  std::string_view name;
  int16_t level = 0;
};

// metadata.version comes first. The controller enables kraft.version and eligible.leader.replicas.version when nodes join.
using ReleaseFeatures = std::array<FeatureLevel, 5>;

// Errors: kInvalidArgument if the release is unknown.
Result<ReleaseFeatures> features_of_release(std::string_view release);

// The release of a cluster that a node with this configuration forms.
std::string_view initial_release(const StaticConfig& config);

}  // namespace weir::metadata
