#include "weir/registry/failover.h"

#include <algorithm>

namespace weir::registry {
namespace {

constexpr int64_t kReservedIdsPerPromotion = 100'000;
constexpr int64_t kLastReservedIdMin = 1'000'000;      // the copy may be empty, and some registries begin at 100,001
constexpr int64_t kLastReservedIdMax = 2'100'000'000;  // leaves room for new schemas

}  // namespace

// What the original has reserved itself may not have been copied yet, so each earlier promotion counts.
int32_t last_reserved_id(const Subjects& copy, int64_t promotions) {
  int64_t last = kLastReservedIdMin;
  for (const SubjectVersion* version : copy.all()) last = std::max(last, version->id + kReservedIdsPerPromotion);
  last += std::clamp<int64_t>(promotions, 0, INT32_MAX) * kReservedIdsPerPromotion;
  last = std::max(last, copy.highest_id() + kReservedIdsPerPromotion);
  return static_cast<int32_t>(std::min(last, kLastReservedIdMax));
}

SchemasRecord reserved_ids_record(int32_t last) {
  return {R"({"keytype":"NOOP","subject":"__weir_reserved_ids","magic":0})", highest_id_record(last).value};
}

std::vector<SchemasRecord> move_diverged_versions(const Subjects& source, const Subjects& target) {
  std::map<std::string, VersionList> diverged;
  for (const SubjectVersion* version : target.all()) {
    const SubjectVersion* const other = source.find(version->subject, version->number);
    if (other != nullptr ? other->id != version->id : diverged.contains(version->subject))
      diverged[version->subject].push_back(version);
  }
  const auto is_local = [&](const SubjectVersion* version) { return source.with_id(version->id).empty(); };
  std::vector<SchemasRecord> records;
  for (auto& [subject, versions] : diverged) {
    const std::string new_subject = subject + std::string(kDivergedSuffix);
    const auto must_stay = [&](const SubjectVersion* version) {
      const SubjectVersion* const taken = target.find(new_subject, version->id);
      return (taken != nullptr && taken->id != version->id) || std::ranges::any_of(target.referring_to(*version), is_local);
    };
    if (std::ranges::any_of(versions, must_stay)) continue;
    // The conflict is removed last, and the ID is the new version number, so an interrupted move can be repeated.
    std::ranges::reverse(versions);
    for (const SubjectVersion* version : versions) {
      records.push_back(version_record({new_subject, version->id, version->id, version->source, version->is_deleted}));
      target.add_tombstones(version_key(subject, version->number), records);
    }
  }
  return records;
}

}  // namespace weir::registry
