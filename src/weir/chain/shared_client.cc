#include "weir/chain/shared_client.h"

#include <vector>

#include "weir/base/assert.h"

namespace weir::chain {

std::shared_ptr<SharedClient> SharedClient::acquire(client::Cluster& cluster) {
  // A shard has few clusters. In a simulation, those of all nodes are on one thread.
  thread_local std::vector<std::weak_ptr<SharedClient>> instances;
  std::erase_if(instances, [](const std::weak_ptr<SharedClient>& one) { return one.expired() || one.lock()->users_ == 0; });
  std::shared_ptr<SharedClient> shared;
  for (const std::weak_ptr<SharedClient>& one : instances) {
    if (&one.lock()->connections.cluster() == &cluster) shared = one.lock();
  }
  if (shared == nullptr) {
    shared = std::make_shared<SharedClient>(cluster);
    instances.emplace_back(shared);
  }
  ++shared->users_;
  return shared;
}

Task<void> SharedClient::release() {
  WEIR_ASSERT(users_ > 0);
  if (--users_ == 0) co_await connections.close();
}

}  // namespace weir::chain
