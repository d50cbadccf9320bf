// What /metrics says of the cluster, as its controller sees it.
#pragma once

#include <string>

#include "weir/metadata/image.h"

namespace weir::metadata {

// Appends the rows of `image`, on node `self`. `controller` is the active controller, or kNoBroker if this node has no contact with
// one. The image is then stale, and the gauges that would claim that brokers and partitions are available are left out.
void add_metrics(std::string& text, const MetadataImage& image, BrokerId self, BrokerId controller);

}  // namespace weir::metadata
