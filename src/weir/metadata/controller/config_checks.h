// The checks of options that depend on each other. Each has one source file.
#pragma once

#include <vector>

#include "weir/base/error.h"
#include "weir/metadata/controller/draft.h"
#include "weir/metadata/topic_config.h"
#include "weir/protocol/broker_registration.h"

namespace weir::metadata {

// --- hold_configs.cc ---
// Validates the options of retention holds (docs/retention.md), and weir.sql.hold. Pure.

// `values` are to replace the overrides of `resource`, which may be a new topic. Errors: kInvalidConfig.
Result<void> check_hold_configs(const ConfigContext& context, const ConfigResource& resource, const ConfigMap& values);

// --- min_insync.cc ---
// min.insync.replicas and the eligible leader replicas (ELR, KIP-966) that depend on it. A replica that leaves the ISR is
// eligible for leadership only if the remaining ISR is smaller than this setting, because no further record can be committed
// then.

// Finalizes the ELR feature. From then on min.insync.replicas is set only for the cluster or per topic: `cluster_default` becomes
// the cluster-wide value unless one exists, and per-broker values are deleted.
void enable_elr(Draft& draft, int64_t cluster_default);

// If `joining` will be the cluster's third broker, raises min.insync.replicas to 2 and enables ELR where supported. Topics with
// two replicas get an override of 1, so that they stay writable with one replica down. An explicit setting is kept, and the value
// is never lowered automatically. Does nothing for any other registration.
void prepare_for_third_broker(Draft& draft, const protocol::BrokerRegistrationRequest& joining);

// Returns the partition changes that must precede the configuration records `changes`. They remove the ELR members that would be
// unsafe with the new value.
std::vector<MetadataRecord> elr_changes_for(const ControllerContext& context, const std::vector<MetadataRecord>& changes);

// Validates a change of min.insync.replicas. Errors: kInvalidConfig if ELR is enabled and `change` sets a per-broker value or
// deletes the cluster-wide one.
Result<void> check_min_insync(const MetadataImage& image, const protocol::ConfigRecord& change);

// --- tier_configs.cc ---
// Validates the options of tiered topics (KIP-405, KIP-950). Pure.

// `values` are to replace the overrides of `resource`, which may be a new topic. Errors: kInvalidConfig.
Result<void> check_tier_configs(const ConfigContext& context, const ConfigResource& resource, const ConfigMap& values);

}  // namespace weir::metadata
