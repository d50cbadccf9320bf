// Registering nodes and striking them, fencing and unfencing brokers, and handing out producer ids.
#pragma once

#include "weir/metadata/controller/decision.h"
#include "weir/protocol/allocate_producer_ids.h"
#include "weir/protocol/broker_registration.h"
#include "weir/protocol/controller_registration.h"
#include "weir/protocol/unregister_broker.h"
#include "weir/protocol/unregister_controller.h"

namespace weir::metadata {

// The epoch of a new incarnation is the offset of its registration record; it starts fenced, in no in-sync set. It restarts
// cleanly if it names the epoch that it had before. The same incarnation, registering again, keeps epoch and state. Whether the
// one before still lives is not asked here (BrokerSessions::register_broker does). Errors: kInconsistentClusterId,
// kInvalidRegistration (no directories, one twice, or one of another broker; no metadata.version), kUnsupportedVersion (a
// feature's level outside what the broker supports), kDuplicateBrokerRegistration (the id of another machine),
// kBrokerIdNotRegistered (a broker of ZooKeeper's).
Result<Decision<BrokerEpoch>> register_broker(const ControllerContext& context,
                                              const protocol::BrokerRegistrationRequest& request);

// All that is left to do, nothing when nothing is: a caller that could apply a part only asks again. An unfenced broker gets the
// partitions without a leader that it may lead; a fenced one leaves the in-sync sets and leads nothing (partition_change.h).
// Errors: kBrokerIdNotRegistered, kStaleBrokerEpoch.
Result<std::vector<MetadataRecord>> set_broker_fenced(const ControllerContext& context, BrokerId broker, BrokerEpoch epoch,
                                                      bool fenced);

// Who asks as this broker. Errors: kStaleBrokerEpoch, also when it is not registered.
Result<const Broker*> registered_broker(const MetadataImage& image, BrokerId id, BrokerEpoch epoch);

// The next kProducerIdsAtOnce. Errors: kStaleBrokerEpoch, kUnknownServerError (none left).
Result<Decision<protocol::AllocateProducerIdsResponse>> allocate_producer_ids(
    const ControllerContext& context, const protocol::AllocateProducerIdsRequest& request);

// Strikes a broker, alive or not: it leads nothing any more, and its replicas stay assigned until they are moved.
// Errors: kBrokerIdNotRegistered.
Result<Decision<protocol::UnregisterBrokerResponse>> unregister_broker(const ControllerContext& context,
                                                                       const protocol::UnregisterBrokerRequest& request);

// Where a controller is reached and what it supports. Errors: kUnsupportedVersion (metadata.version below 15).
Result<Decision<protocol::ControllerRegistrationResponse>> register_controller(
    const ControllerContext& context, const protocol::ControllerRegistrationRequest& request);

// A voter that still runs registers again. Errors: kInvalidRequest (the active controller), kUnsupportedVersion,
// kControllerIdNotRegistered.
Result<Decision<protocol::UnregisterControllerResponse>> unregister_controller(
    const ControllerContext& context, const protocol::UnregisterControllerRequest& request);

}  // namespace weir::metadata
