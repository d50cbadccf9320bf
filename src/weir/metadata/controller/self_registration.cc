#include "weir/metadata/controller/self_registration.h"

#include <string>
#include <string_view>
#include <utility>

#include "weir/metadata/controller/features.h"
#include "weir/metadata/metadata_version.h"
#include "weir/metadata/mirrors.h"
#include "weir/metadata/recoveries.h"

namespace weir::metadata {

SelfRegistration::SelfRegistration(BrokerId node, Uuid incarnation, std::vector<raft::ListenerAddress> listeners)
    : node_(node), incarnation_(incarnation), listeners_(std::move(listeners)) {}

protocol::ControllerRegistrationRequest SelfRegistration::request() const {
  protocol::ControllerRegistrationRequest request;
  request.controller_id = node_;
  request.incarnation_id = incarnation_;
  for (const auto& listener : listeners_) request.listeners.push_back({listener.name, listener.host, listener.port, 0});
  const auto add = [&](std::string_view name, int16_t min, int16_t max) {
    request.features.push_back({std::string(name), min, max});
  };
  for (const SupportedFeature& feature : supported_features()) add(feature.name, feature.min, feature.max);
  add(kQuickSessions, 0, 1);  // identifies this controller to other nodes as a Weir controller
  add(kMirrorFeature, 0, kRecoveryLevel);
  add(kRolesFeature, 0, 1);
  return request;
}

bool SelfRegistration::is_current(const MetadataImage& image) const {
  if (image.feature_level("metadata.version") < kLevelControllers) return true;
  const auto* known = image.controllers.find(node_);
  if (known == nullptr) return false;
  const protocol::ControllerRegistrationRequest wanted = request();
  std::vector<Endpoint> endpoints;
  endpoints.reserve(wanted.listeners.size());
  for (const auto& listener : wanted.listeners) endpoints.push_back({listener.name, listener.host, listener.port, 0});
  PersistentMap<std::string, FeatureRange> features;
  for (const auto& feature : wanted.features) {
    features.set(feature.name, {feature.min_supported_version, feature.max_supported_version});
  }
  return (*known)->endpoints == endpoints && (*known)->features == features;
}

}  // namespace weir::metadata
