// The addresses that a mirror has learned from its source. They are stored, so that it does not depend on those of --from. Pure.
#pragma once

#include "weir/client/cluster.h"
#include "weir/metadata/image.h"
#include "weir/protocol/weir/mirror_state.h"

namespace weir::mirror {

inline constexpr std::string_view kSourceBrokersPart = "brokers";  // of the stored findings

// Empty after the definition has got other addresses.
std::vector<runtime::Endpoint> stored_source_brokers(const metadata::MetadataImage& image, const MirrorDefinition& mirror);
// The text to store. A source does not list a broker that is down, so its address is kept while it has replicas of `topics`.
std::string updated_source_brokers(const metadata::MetadataImage& image, const MirrorDefinition& mirror,
                                   const std::vector<client::Broker>& listed, const std::vector<client::TopicPtr>& topics);

}  // namespace weir::mirror
