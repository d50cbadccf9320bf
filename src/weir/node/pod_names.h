// The other names by which the clients in a Kubernetes cluster reach a pod. Pure.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

namespace weir::node {

// Empty unless `host` has the form POD.SERVICE.NAMESPACE.svc, which a cluster domain may follow.
inline std::vector<std::string> pod_aliases(std::string_view host) {
  const size_t suffix = (std::string(host) + '.').find(".svc.");
  if (suffix == std::string_view::npos || std::ranges::count(host.substr(0, suffix), '.') != 2) return {};
  const std::string pod(host.substr(0, suffix));
  const std::string service = pod.substr(pod.find('.') + 1);
  const std::string domain(host.ends_with(".svc") ? ".svc.cluster.local" : host.substr(suffix));
  return {pod + ".svc", pod + domain, service + ".svc", service + domain};
}

}  // namespace weir::node
