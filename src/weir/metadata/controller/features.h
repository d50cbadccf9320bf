// The finalized features this program fully serves, those that a broker registers with, and the sentence for a cluster that has
// others.
#pragma once

#include <optional>
#include <span>
#include <string_view>

#include "weir/base/error.h"
#include "weir/metadata/image.h"

namespace weir::metadata {

inline constexpr std::string_view kElrFeature = "eligible.leader.replicas.version";
inline constexpr std::string_view kTransactionFeature = "transaction.version";
// The highest level of it, which new clusters get: 2 makes clients use KIP-890 (Produce 12, TxnOffsetCommit 5, EndTxn 5), and needs
// all of that served.
inline constexpr int16_t kTransactionVersion = 2;
// Says that a broker is Weir's: that it sends a heartbeat every 500 ms and connects again at once when a connection ends.
// Nobody finalizes it; Apache Kafka's controllers keep it without asking what it means.
inline constexpr std::string_view kQuickSessions = "weir.quick.sessions";
// Announces that a broker can keep its SQL objects in the shared catalog. Like kQuickSessions, it is never finalized.
inline constexpr std::string_view kSharedSqlFeature = "weir.sql.shared";
// Its highest level is the latest SQL planner version that a broker supports. It is never finalized either.
inline constexpr std::string_view kSqlPlannerFeature = "weir.sql.planner";
inline constexpr int16_t kSqlPlannerLevel = 8;
// Announces that a broker or controller applies the ACLs of roles (auth/roles.h). It is never finalized.
inline constexpr std::string_view kRolesFeature = "weir.roles";
// Announces that a broker applies weir.retention.readers. It is never finalized.
inline constexpr std::string_view kRetentionHoldsFeature = "weir.retention.holds";

struct SupportedFeature {
  std::string_view name;
  int16_t min = 0;
  int16_t max = 0;
};

// What ApiVersions offers and a cluster of ours may finalize: only what is fully served.
std::span<const SupportedFeature> supported_features();

// What a broker registers with. A cluster takes only brokers that know each feature that it has finalized, so these are all of
// Apache Kafka 4.4. The broker is cordoned there: it has the partitions that it is given by name.
std::span<const SupportedFeature> registered_features();

// Whether all registered brokers and `voters` announce kRolesFeature. The registration of `self` is ignored, because it may
// still be that of the release that it ran before.
bool do_others_support_roles(const MetadataImage& image, const std::vector<BrokerId>& voters, BrokerId self);

// Errors: kUnsupportedFeature with a sentence that names the feature, its level and the way out.
Result<void> check_features(const MetadataImage& image);
// Errors: kUnsupportedFeature if `level` is newer than kMetadataVersionMax.
Result<void> check_metadata_version(int16_t level);
// Errors: kUnsupportedVersion, with the upgrade command, if the cluster is below the `level` that `subject` needs.
Result<void> require_metadata_version(const MetadataImage& image, int16_t level, std::string_view subject);

// Whose controller leads: Weir's, or Apache Kafka's. None while the leader is unknown or has not registered.
std::optional<bool> is_led_by_weir(const MetadataImage& image);

}  // namespace weir::metadata
