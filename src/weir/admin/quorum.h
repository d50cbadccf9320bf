// The `weir doctor` checks of the controller quorum and of broker registrations. Performs no I/O.
#pragma once

#include <set>
#include <string_view>
#include <vector>

#include "weir/admin/findings.h"
#include "weir/client/admin_cluster.h"

namespace weir::admin {

// Reports voters that are down or lagging, and a quorum that is smaller than the number of `brokers` allows.
void check_quorum(const client::QuorumState& quorum, size_t brokers, Findings& findings);

// Reports the lost quorum. No leader can be elected then, so `topics` is stale and a leader counts only if it is `reachable`.
void report_lost_quorum(const std::vector<client::TopicPtr>& topics, const std::set<BrokerId>& reachable, Findings& findings);

Finding fenced_broker(BrokerId id, std::string_view address);
Finding unreachable_broker(BrokerId id, std::string_view address, const Error& error);

void check_fenced_brokers(const std::vector<client::RegisteredBroker>& brokers, Findings& findings);

}  // namespace weir::admin
