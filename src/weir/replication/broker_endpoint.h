// Finds the inter-broker endpoint of a broker: the listener named by inter.broker.listener.name, or else its first listener that
// is not a controller listener.
#pragma once

#include <optional>

#include "weir/metadata/image.h"
#include "weir/metadata/static_config.h"
#include "weir/runtime/network.h"

namespace weir::replication {

// Returns nullopt if the broker is unknown or has no such listener.
std::optional<runtime::Endpoint> broker_endpoint(const metadata::StaticConfig& config, const metadata::MetadataImage& image,
                                                 BrokerId id);

}  // namespace weir::replication
