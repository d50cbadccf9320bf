#include "weir/metadata/controller/features.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/metadata/metadata_version.h"
#include "weir/metadata/mirrors.h"
#include "weir/metadata/recoveries.h"
#include "weir/raft/quorum.h"

namespace weir::metadata {
namespace {

constexpr SupportedFeature kSupported[] = {
    {kElrFeature, 0, 1},
    {"group.version", 0, 1},
    {"kraft.version", 0, raft::kKraftVersionMax},
    {"metadata.version", kMetadataVersionMin, kMetadataVersionMax},
    {"share.version", 0, 2},
    {"streams.version", 0, 1},
    {kTransactionFeature, 0, kTransactionVersion},
};

constexpr SupportedFeature kRegistered[] = {
    {kElrFeature, 0, 1},
    {"group.version", 0, 1},
    {"kraft.version", 0, raft::kKraftVersionMax},
    {"metadata.version", kMetadataVersionMin, kMetadataVersionMax},
    {"share.version", 0, 2},
    {"streams.version", 0, 1},
    {kTransactionFeature, 0, 2},
    {kQuickSessions, 0, 1},
    {kMirrorFeature, 0, kRecoveryLevel},
    {kRetentionHoldsFeature, 0, 1},
    {kRolesFeature, 0, 1},
    {kSqlPlannerFeature, 0, kSqlPlannerLevel},
    {kSharedSqlFeature, 0, 1},
};

}  // namespace

std::span<const SupportedFeature> supported_features() { return kSupported; }
std::span<const SupportedFeature> registered_features() { return kRegistered; }

std::optional<bool> is_led_by_weir(const MetadataImage& image) {
  const auto* controller = image.controllers.find(image.controller_id);
  if (controller == nullptr) return std::nullopt;
  return (*controller)->features.contains(std::string(kQuickSessions));
}

bool do_others_support_roles(const MetadataImage& image, const std::vector<BrokerId>& voters, BrokerId self) {
  for (const auto& [id, broker] : image.brokers) {
    if (id != self && !broker->features.contains(kRolesFeature)) return false;
  }
  // The registration of a removed controller remains, so only the voters count.
  return std::ranges::all_of(voters, [&](BrokerId id) {
    const auto* const controller = image.controllers.find(id);
    return id == self || controller == nullptr || (*controller)->features.contains(kRolesFeature);
  });
}

Result<void> check_metadata_version(int16_t level) {
  if (level <= kMetadataVersionMax) return {};
  return fail(ErrorCode::kUnsupportedFeature,
              fmt::format("this cluster has metadata.version {}, but this version of Weir supports {} to {}\n"
                          "use a newer version of Weir, or mirror the cluster into a new one: "
                          "weir mirror create NAME --from HOST:PORT",
                          level, kMetadataVersionMin, kMetadataVersionMax));
}

Result<void> require_metadata_version(const MetadataImage& image, int16_t level, std::string_view subject) {
  const int16_t current = image.feature_level("metadata.version");
  if (current >= level) return {};
  return fail(ErrorCode::kUnsupportedVersion,
              fmt::format("{} requires metadata.version {}, but the cluster has {}; run {}", subject, level, current, kUpgradeCommand));
}

Result<void> check_features(const MetadataImage& image) {
  WEIR_CHECK(check_metadata_version(image.feature_level("metadata.version")));
  std::string unknown;
  std::string downgrades;
  for (const auto& [name, level] : image.features) {
    const auto* known = std::ranges::find(kSupported, std::string_view(name), &SupportedFeature::name);
    if (known == std::end(kSupported)) {
      unknown += fmt::format("{}{} {}", unknown.empty() ? "" : ", ", name, level);
      downgrades += fmt::format(" --feature {}=0", name);
      continue;
    }
    if (level < known->min || level > known->max) {
      return fail(
          ErrorCode::kUnsupportedFeature,
          fmt::format("this cluster has {} {}, but this version of Weir supports {} to {}\n{}", name, level, known->min, known->max,
                      level > known->max ? "use a newer version of Weir, or the server that created the cluster"
                                         : "upgrade the feature first, on the server that created the cluster (kafka-features.sh upgrade)"));
    }
  }
  if (unknown.empty()) return {};
  return fail(ErrorCode::kUnsupportedFeature,
              fmt::format("this cluster has finalized features that this version of Weir does not support: {}\n"
                          "downgrade them to level 0 on the server that created the cluster, or keep using that server:\n"
                          "kafka-features.sh --bootstrap-server HOST:PORT downgrade{}",
                          unknown, downgrades));
}

}  // namespace weir::metadata
