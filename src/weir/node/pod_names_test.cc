#include "weir/node/pod_names.h"

#include <gtest/gtest.h>

namespace weir::node {
namespace {

TEST(PodNames, include_the_service_and_the_cluster_domain) {
  using Aliases = std::vector<std::string>;
  EXPECT_EQ(pod_aliases("w-0.w.ns.svc"),
            (Aliases{"w-0.w.ns.svc", "w-0.w.ns.svc.cluster.local", "w.ns.svc", "w.ns.svc.cluster.local"}));
  EXPECT_EQ(pod_aliases("w-0.w.ns.svc.k8s"), (Aliases{"w-0.w.ns.svc", "w-0.w.ns.svc.k8s", "w.ns.svc", "w.ns.svc.k8s"}));
  for (const char* const other : {"", "w.ns.svc", "a.b.c.svcs", "kafka.svc.example.com"}) EXPECT_TRUE(pod_aliases(other).empty());
}

}  // namespace
}  // namespace weir::node
