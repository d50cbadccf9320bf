#include "weir/metadata/controller/brokers.h"

#include <fmt/format.h>

#include "weir/metadata/controller/broker_partitions.h"
#include "weir/metadata/controller/features.h"
#include "weir/metadata/metadata_version.h"

namespace weir::metadata {
namespace {

Result<const Broker*> find_registered(const MetadataImage& image, BrokerId id, BrokerEpoch epoch) {
  const Broker* broker = image.broker(id);
  if (broker == nullptr) return fail(ErrorCode::kBrokerIdNotRegistered, fmt::format("broker {} is not registered", id));
  if (broker->epoch != epoch) {
    return fail(ErrorCode::kStaleBrokerEpoch, fmt::format("broker {} has epoch {}, not {}", id, broker->epoch, epoch));
  }
  return broker;
}

}  // namespace

Result<std::vector<MetadataRecord>> set_broker_fenced(const ControllerContext& context, BrokerId broker, BrokerEpoch epoch,
                                                      bool fenced) {
  WEIR_TRY(const Broker* registered, find_registered(context.image, broker, epoch));
  Draft draft(context);
  if (fenced) {
    fence(draft, *registered);
  } else {
    unfence(draft, *registered);
  }
  return std::move(draft).take();
}

Result<const Broker*> registered_broker(const MetadataImage& image, BrokerId id, BrokerEpoch epoch) {
  const Broker* broker = image.broker(id);
  if (broker != nullptr && broker->epoch == epoch) return broker;
  return fail(ErrorCode::kStaleBrokerEpoch, fmt::format("broker {} with epoch {} was replaced or unregistered", id, epoch));
}

Result<Decision<protocol::AllocateProducerIdsResponse>> allocate_producer_ids(
    const ControllerContext& context, const protocol::AllocateProducerIdsRequest& request) {
  WEIR_CHECK(registered_broker(context.image, request.broker_id, request.broker_epoch));
  const int64_t first = context.image.next_producer_id.value();
  if (first > INT64_MAX - kProducerIdsAtOnce) return fail(ErrorCode::kUnknownServerError, "all producer IDs have been allocated");
  Decision<protocol::AllocateProducerIdsResponse> decision;
  decision.response.producer_id_start = ProducerId(first);
  decision.response.producer_id_len = kProducerIdsAtOnce;
  decision.records.emplace_back(
      protocol::ProducerIdsRecord{request.broker_id, request.broker_epoch, ProducerId(first + kProducerIdsAtOnce)});
  return decision;
}

Result<Decision<protocol::UnregisterBrokerResponse>> unregister_broker(const ControllerContext& context,
                                                                       const protocol::UnregisterBrokerRequest& request) {
  const Broker* broker = context.image.broker(request.broker_id);
  if (broker == nullptr) {
    return fail(ErrorCode::kBrokerIdNotRegistered, fmt::format("broker {} is not registered", request.broker_id));
  }
  Draft draft(context);
  remove_from_partitions(draft, request.broker_id, RemovalReason::kFenced);
  draft.add(protocol::UnregisterBrokerRecord{request.broker_id, broker->epoch});
  Decision<protocol::UnregisterBrokerResponse> decision;
  decision.records = std::move(draft).take();
  decision.atomic = false;
  decision.response.error_message.reset();
  return decision;
}

Result<Decision<protocol::ControllerRegistrationResponse>> register_controller(
    const ControllerContext& context, const protocol::ControllerRegistrationRequest& request) {
  if (context.image.feature_level("metadata.version") < kLevelControllers) {
    return fail(ErrorCode::kUnsupportedVersion, "the cluster's metadata.version does not support controller registration");
  }
  protocol::RegisterControllerRecord record;
  record.controller_id = request.controller_id;
  record.incarnation_id = request.incarnation_id;
  for (const auto& listener : request.listeners) {
    record.end_points.push_back({listener.name, listener.host, listener.port, listener.security_protocol});
  }
  for (const auto& feature : request.features) {
    record.features.push_back({feature.name, feature.min_supported_version, feature.max_supported_version});
  }
  Decision<protocol::ControllerRegistrationResponse> decision;
  decision.response.error_message.reset();
  decision.records.emplace_back(std::move(record));
  return decision;
}

Result<Decision<protocol::UnregisterControllerResponse>> unregister_controller(
    const ControllerContext& context, const protocol::UnregisterControllerRequest& request) {
  const BrokerId id = request.controller_id;
  if (id == context.node) {
    return fail(ErrorCode::kInvalidRequest, fmt::format("controller {} is active; remove it from the quorum first", id));
  }
  WEIR_CHECK(require_metadata_version(context.image, kLevelUnregisterController, "unregistering a controller"));
  if (!context.image.controllers.contains(id)) {
    return fail(ErrorCode::kControllerIdNotRegistered, fmt::format("controller {} is not registered", id));
  }
  Decision<protocol::UnregisterControllerResponse> decision;
  decision.records.emplace_back(protocol::UnregisterControllerRecord{id});
  return decision;
}

}  // namespace weir::metadata
