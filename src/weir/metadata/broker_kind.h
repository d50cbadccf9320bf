// Distinguishes Weir brokers from Apache Kafka brokers by the features that they register.
#pragma once

#include "weir/metadata/controller/features.h"
#include "weir/metadata/image.h"

namespace weir::metadata {

inline bool is_weir_broker(const Broker& broker) {
  return broker.features.contains(kQuickSessions) || broker.features.contains(kSharedSqlFeature);
}

}  // namespace weir::metadata
