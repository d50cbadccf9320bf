// Broker registration: validation, and the partition changes caused by a restart.
#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "weir/metadata/controller/broker_partitions.h"
#include "weir/metadata/controller/brokers.h"
#include "weir/metadata/controller/config_checks.h"
#include "weir/metadata/metadata_version.h"
#include "weir/metadata/mirrors.h"

namespace weir::metadata {
namespace {

using protocol::BrokerRegistrationRequest;

std::unexpected<Error> invalid_registration(std::string message) {
  return fail(ErrorCode::kInvalidRegistration, std::move(message));
}

Result<void> check_directories(const MetadataImage& image, const BrokerRegistrationRequest& request) {
  constexpr uint64_t kReservedIds = 100;
  if (request.log_dirs.empty()) {
    return invalid_registration(fmt::format("the registration of broker {} has no log directory", request.broker_id));
  }
  std::set<Uuid> seen;
  for (const Uuid& dir : request.log_dirs) {
    if (dir.high == 0 && dir.low < kReservedIds) return invalid_registration(fmt::format("directory ID {} is reserved", dir));
    if (!seen.insert(dir).second) return invalid_registration(fmt::format("directory ID {} is listed twice", dir));
  }
  for (const auto& [id, broker] : image.brokers) {
    if (id == request.broker_id) continue;
    for (const Uuid& dir : broker->log_dirs) {
      if (seen.contains(dir)) {
        return invalid_registration(fmt::format("directory ID {} already belongs to broker {}", dir, id));
      }
    }
  }
  return {};
}

Result<void> check_range(const BrokerRegistrationRequest& request, std::string_view name, int16_t level) {
  const auto found = std::ranges::find(request.features, name, &BrokerRegistrationRequest::Feature::name);
  const bool listed = found != request.features.end();
  if (listed && found->min_supported_version <= level && found->max_supported_version >= level) return {};
  return fail(ErrorCode::kUnsupportedVersion,
              listed
                  ? fmt::format("broker {} supports {} from {} to {}, but the cluster is at level {}", request.broker_id, name,
                                found->min_supported_version, found->max_supported_version, level)
                  : fmt::format("broker {} does not support {}, which is finalized at level {}", request.broker_id, name, level));
}

Result<void> check_broker_features(const MetadataImage& image, const BrokerRegistrationRequest& request) {
  if (std::ranges::find(request.features, "metadata.version", &BrokerRegistrationRequest::Feature::name) ==
      request.features.end()) {
    return invalid_registration(fmt::format("the registration of broker {} has no metadata.version range", request.broker_id));
  }
  if (has_mirrors(image) &&
      std::ranges::count(request.features, kMirrorFeature, &BrokerRegistrationRequest::Feature::name) == 0) {
    return fail(ErrorCode::kUnsupportedVersion,
                fmt::format("broker {} does not support mirrors; promote and delete them first", request.broker_id));
  }
  for (const auto& [name, level] : image.features) WEIR_CHECK(check_range(request, name, level));
  for (const auto& feature : request.features) {
    if (!image.features.contains(feature.name)) WEIR_CHECK(check_range(request, feature.name, 0));
  }
  return {};
}

bool has_only_new_directories(const Broker& known, const BrokerRegistrationRequest& request) {
  const auto is_known_dir = [&](const Uuid& dir) { return std::ranges::find(known.log_dirs, dir) != known.log_dirs.end(); };
  return !known.log_dirs.empty() && std::ranges::none_of(request.log_dirs, is_known_dir);
}

// The topics of which the broker has kept every record that its registered incarnation acknowledged. A report about another epoch
// comes from an old copy of the directories, or from before a run of a version that keeps no such record.
std::set<Uuid> intact_topics(const Broker* known, const BrokerRegistrationRequest& request) {
  if (known == nullptr || known->epoch != BrokerEpoch(request.weir_intact_epoch)) return {};
  const auto has_returned = [&](const Uuid& dir) { return std::ranges::find(request.log_dirs, dir) != request.log_dirs.end(); };
  if (!std::ranges::all_of(known->log_dirs, has_returned)) return {};
  return {request.weir_intact_topics.begin(), request.weir_intact_topics.end()};
}

// Rejects another machine that claims a registered ID: it shares neither a directory nor an address with the registered broker.
// The same machine keeps its address after a disk replacement, and its directories after an address change.
Result<void> check_same_machine(const Broker& known, const BrokerRegistrationRequest& request) {
  if (!has_only_new_directories(known, request)) return {};
  for (const auto& listener : request.listeners) {
    const auto same = [&](const Endpoint& endpoint) { return endpoint.host == listener.host && endpoint.port == listener.port; };
    if (std::ranges::any_of(known.endpoints, same)) return {};
  }
  return fail(
      ErrorCode::kDuplicateBrokerRegistration,
      fmt::format("ID {} is registered with different log directories and a different address; use another ID, or unregister "
                  "that broker first",
                  request.broker_id));
}

protocol::RegisterBrokerRecord record_of(const BrokerRegistrationRequest& request, int16_t metadata_version) {
  protocol::RegisterBrokerRecord record;
  record.broker_id = request.broker_id;
  record.incarnation_id = request.incarnation_id;
  for (const auto& listener : request.listeners) {
    record.end_points.push_back({listener.name, listener.host, listener.port, listener.security_protocol});
  }
  for (const auto& feature : request.features) {
    record.features.push_back({feature.name, feature.min_supported_version, feature.max_supported_version});
  }
  record.rack = request.rack;
  record.fenced = true;
  if (has_directories(metadata_version)) record.log_dirs = request.log_dirs;
  return record;
}

// An incarnation that registers again keeps its epoch and state.
void keep_state(const Broker& known, protocol::RegisterBrokerRecord& record) {
  record.broker_epoch = known.epoch;
  record.fenced = known.fenced;
  record.in_controlled_shutdown = known.in_controlled_shutdown;
  record.cordoned_log_dirs = known.cordoned_log_dirs;
}

}  // namespace

Result<Decision<BrokerEpoch>> register_broker(const ControllerContext& context, const BrokerRegistrationRequest& request) {
  const MetadataImage& image = context.image;
  if (request.cluster_id != image.cluster_id) {
    return fail(ErrorCode::kInconsistentClusterId, fmt::format("broker {} belongs to cluster {}, but this is cluster {}",
                                                               request.broker_id, request.cluster_id, image.cluster_id));
  }
  if (request.is_migrating_zk_broker) {
    return fail(ErrorCode::kBrokerIdNotRegistered, "brokers migrating from ZooKeeper are not supported");
  }
  const int16_t metadata_version = image.feature_level("metadata.version");
  if (has_directories(metadata_version)) WEIR_CHECK(check_directories(image, request));
  WEIR_CHECK(check_broker_features(image, request));
  const Broker* known = image.broker(request.broker_id);
  if (known != nullptr) WEIR_CHECK(check_same_machine(*known, request));

  Draft draft(context);
  protocol::RegisterBrokerRecord record = record_of(request, metadata_version);
  if (known != nullptr && known->incarnation_id == request.incarnation_id) {
    keep_state(*known, record);
  } else {
    const bool clean = known != nullptr && known->epoch == BrokerEpoch(request.previous_broker_epoch);
    prepare_for_third_broker(draft, request);
    remove_from_partitions(draft, request.broker_id, clean ? RemovalReason::kCleanRestart : RemovalReason::kUncleanRestart,
                           intact_topics(known, request));
    if (known != nullptr && has_only_new_directories(*known, request)) mark_unassigned_replicas_lost(draft, request.broker_id);
    record.broker_epoch = BrokerEpoch(draft.next_offset().value());
  }
  Decision<BrokerEpoch> decision;
  decision.response = record.broker_epoch;
  draft.add(std::move(record));
  decision.records = std::move(draft).take();
  decision.atomic = false;
  return decision;
}

}  // namespace weir::metadata
