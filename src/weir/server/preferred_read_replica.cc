#include "weir/server/preferred_read_replica.h"

#include <algorithm>

namespace weir::server {

BrokerId preferred_read_replica(const metadata::MetadataImage& image, const metadata::Partition& partition, std::string_view rack,
                                std::string_view listener) {
  const auto is_near = [&](BrokerId id) {
    const metadata::Broker* const broker = image.broker(id);
    return broker != nullptr && !broker->fenced && broker->rack == rack && broker->endpoint(listener) != nullptr;
  };
  if (rack.empty() || is_near(partition.leader)) return kNoBroker;
  const auto found = std::ranges::find_if(partition.isr, is_near);
  return found == partition.isr.end() ? kNoBroker : *found;
}

}  // namespace weir::server
