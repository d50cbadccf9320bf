#include "weir/metadata/controller/update_features.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/metadata/controller/broker_partitions.h"
#include "weir/metadata/controller/config_checks.h"
#include "weir/metadata/controller/features.h"
#include "weir/metadata/metadata_version.h"

namespace weir::metadata {
namespace {

using Update = protocol::UpdateFeaturesRequest::FeatureUpdateKey;

enum class Direction : int8_t { kUpgrade = 1, kSafeDowngrade = 2, kUnsafeDowngrade = 3 };

// The levels of metadata.version that added records or fields. A downgrade below one of them would lose metadata.
constexpr int16_t kLevelsWithNewRecords[] = {7, 8, 11, 13, 14, 15, 17, 23, 30, 32, 33};

std::unexpected<Error> bad_update(const Update& update, std::string_view why) {
  return fail(ErrorCode::kInvalidUpdateVersion,
              fmt::format("cannot set {} to {}: {}", update.feature, update.max_version_level, why));
}

template <typename Member>
Result<void> check_member(const Member& member, std::string_view kind, const Update& update) {
  const FeatureRange* found = member.features.find(update.feature);
  const FeatureRange range = found == nullptr ? FeatureRange() : *found;
  if (update.max_version_level >= range.min && update.max_version_level <= range.max) return {};
  return bad_update(update, fmt::format("{} {} supports {} to {}", kind, member.id, range.min, range.max));
}

Result<void> check_support(const ControllerContext& context, const QuorumFacts& quorum, const Update& update) {
  const auto ours = supported_features();
  const auto known = std::ranges::find(ours, update.feature, &SupportedFeature::name);
  if (known == ours.end()) return bad_update(update, "this controller does not support the feature");
  if (update.max_version_level < known->min || update.max_version_level > known->max) {
    return bad_update(update, fmt::format("this controller supports {} to {}", known->min, known->max));
  }
  for (const auto& [id, broker] : context.image.brokers) WEIR_CHECK(check_member(*broker, "broker", update));
  if (context.image.feature_level("metadata.version") < kLevelControllers) return {};
  // Only voters count. A removed controller cannot be unregistered before metadata.version 33, so it must not prevent that
  // upgrade.
  for (const BrokerId id : quorum.voters) {
    if (id == context.node) continue;
    const auto* const controller = context.image.controllers.find(id);
    if (controller == nullptr) return bad_update(update, fmt::format("controller {} has not registered", id));
    WEIR_CHECK(check_member(**controller, "controller", update));
  }
  return {};
}

// Request version 0 has only the allow_downgrade flag.
Direction direction_of(const Update& update) {
  return update.allow_downgrade ? Direction::kSafeDowngrade : static_cast<Direction>(update.upgrade_type);
}

Result<void> check_direction(int16_t now, const Update& update) {
  const Direction direction = direction_of(update);
  if (direction < Direction::kUpgrade || direction > Direction::kUnsafeDowngrade) {
    return bad_update(update, "invalid upgrade type");
  }
  if (update.max_version_level < now && direction == Direction::kUpgrade) {
    return bad_update(update, fmt::format("the current level is {}, and the request does not allow a downgrade", now));
  }
  if (update.max_version_level > now && direction != Direction::kUpgrade) {
    return bad_update(update, fmt::format("the current level is {}, so this is not a downgrade", now));
  }
  if (update.feature != "metadata.version" || update.max_version_level >= now) return {};
  const bool loses =
      std::ranges::any_of(kLevelsWithNewRecords, [&](int16_t level) { return level > update.max_version_level && level <= now; });
  return loses ? bad_update(update, "the downgrade might lose metadata") : Result<void>();
}

Result<void> update_one(const ControllerContext& before, const QuorumFacts& quorum, Draft& draft, const Update& update) {
  if (update.feature == "kraft.version") {
    if (update.max_version_level == quorum.kraft_version) return {};  // kafka-features.sh --release-version sends every feature
    return bad_update(
        update, "it is upgraded automatically when a controller is added; for the other features, run weir cluster upgrade");
  }
  WEIR_CHECK(check_support(before, quorum, update));
  const int16_t now = draft.image().feature_level(update.feature);
  WEIR_CHECK(check_direction(now, update));
  if (update.max_version_level == now) return {};
  if (update.feature != kElrFeature) {
    draft.add(protocol::FeatureLevelRecord{update.feature, update.max_version_level});
    return {};
  }
  if (update.max_version_level == 0) {
    draft.add(protocol::FeatureLevelRecord{update.feature, 0});
    recompute_elr(draft);
    return {};
  }
  if (draft.image().feature_level("metadata.version") < kLevelElr) {
    return bad_update(update, fmt::format("it requires metadata.version {} or later", kLevelElr));
  }
  enable_elr(draft, effective_broker_number(draft.context().configs(), "min.insync.replicas"));
  return {};
}

}  // namespace

Result<Decision<protocol::UpdateFeaturesResponse>> update_features(const ControllerContext& context,
                                                                   const protocol::UpdateFeaturesRequest& request,
                                                                   const QuorumFacts& quorum) {
  Decision<protocol::UpdateFeaturesResponse> decision;
  protocol::UpdateFeaturesResponse& response = decision.response;
  response.error_message.reset();
  Draft draft(context);
  for (const bool is_needed_by_others : {true, false}) {
    for (const Update& update : request.feature_updates) {
      if ((update.feature == "metadata.version") != is_needed_by_others) continue;
      const Result<void> updated = update_one(context, quorum, draft, update);
      if (updated) continue;
      set_error(response, updated.error());
      return decision;
    }
  }
  for (const Update& update : request.feature_updates) {
    auto& result = response.results.emplace_back();
    result.feature = update.feature;
    result.error_message.reset();
  }
  if (!request.validate_only) decision.records = std::move(draft).take();
  return decision;
}

}  // namespace weir::metadata
