#include "weir/metadata/releases.h"

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/metadata/controller/features.h"
#include "weir/metadata/metadata_version.h"

namespace weir::metadata {

Result<ReleaseFeatures> features_of_release(std::string_view release) {
  const auto levels = [](int16_t metadata, int16_t share) {
    return ReleaseFeatures{{{"metadata.version", metadata},
                            {"group.version", 1},
                            {"share.version", share},
                            {"streams.version", 1},
                            {kTransactionFeature, kTransactionVersion}}};
  };
  if (release == kDefaultRelease) return levels(kMetadataVersion, 1);
  if (release == kLatestRelease) return levels(kMetadataVersionMax, 2);
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("invalid release version \"{}\": expected {} or {}", release, kDefaultRelease, kLatestRelease));
}

std::string_view initial_release(const StaticConfig& config) {
  const auto found = config.find(kInitialReleaseOption);
  return found == config.end() ? kDefaultRelease : trim(found->second);
}

}  // namespace weir::metadata
