#include "weir/http/limits.h"

#include <algorithm>

namespace weir::http {
namespace {

constexpr int64_t kDescriptorsPerClient = 2;  // one waits for changes, and one reads
constexpr int64_t kClientDescriptorsDivisor = 16;

}  // namespace

int64_t Limits::share_of(int64_t pool) const { return std::max<int64_t>(1, pool * user_percent / 100); }

int64_t Limits::descriptors() const {
  return connections + kSpareConnections + std::min(requests + uploads, connections) + kDescriptorsPerClient * clients;
}

void Limits::fit_descriptors(int64_t available) {
  if (descriptors() <= available) return;
  clients = std::min(clients, std::max(kBaseConnections, available / kClientDescriptorsDivisor / kDescriptorsPerClient));
  const int64_t others = descriptors() - connections;
  const int64_t possible = std::max(kBaseConnections, available - others);
  lacks_descriptors = possible < connections;
  connections = std::min(connections, possible);
}

}  // namespace weir::http
