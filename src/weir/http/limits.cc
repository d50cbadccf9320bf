#include "weir/http/limits.h"

#include <algorithm>

namespace weir::http {
namespace {

constexpr int64_t kDescriptorsPerRead = 2;  // the call, and its check of permissions

}  // namespace

int64_t Limits::share_of(int64_t pool) const { return std::max<int64_t>(1, pool * user_percent / 100); }

int64_t Limits::descriptors(int64_t open) const {
  return open + std::min(requests + uploads, open) + kDescriptorsPerRead * std::min(kEngineReads, open);
}

void Limits::fit_descriptors(int64_t available) {
  const int64_t others = descriptors(connections + kSpareConnections) - connections;
  const int64_t possible = std::max(kBaseConnections, available - others);
  lacks_descriptors = possible < connections;
  connections = std::min(connections, possible);
}

}  // namespace weir::http
