#include "weir/admin/checks.h"

#include <string>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/admin/nodes.h"
#include "weir/base/amounts.h"

namespace weir::admin {
namespace {

constexpr size_t kVotersToTolerateFailure = 3;

}  // namespace

void check_quorum(const client::QuorumState& quorum, size_t brokers, Findings& findings) {
  const size_t voters = quorum.voters.size();
  std::vector<BrokerId> behind;
  for (const client::QuorumReplica& voter : quorum.voters) {
    if (!quorum.is_caught_up(voter)) behind.push_back(voter.id);
  }
  if (!behind.empty()) {
    const bool has_margin = voters - behind.size() > voters / 2 + 1;
    findings.push_back({Severity::kWarning, "cluster",
                        fmt::format("{} of {} voters of the controller quorum {} down or lagging (node {}){}", behind.size(),
                                    voters, behind.size() == 1 ? "is" : "are", fmt::join(behind, ", node "),
                                    has_margin ? "" : ": the quorum cannot survive another failure"),
                        "start or replace the node before you stop any other; weir cluster shows the lag of each voter"});
  } else if (voters < kVotersToTolerateFailure && brokers >= kVotersToTolerateFailure) {
    findings.push_back({Severity::kWarning, "cluster",
                        fmt::format("the controller quorum has only {} for {} brokers: it cannot survive the failure of a voter",
                                    counted(voters, "voter"), brokers),
                        "run three controllers; weir cluster shows the role of each node"});
  } else {
    findings.push_back({Severity::kOk, "cluster",
                        fmt::format("node {} is the active controller, and the quorum of {} is caught up", quorum.leader,
                                    counted(voters, "voter")),
                        ""});
  }
}

void report_lost_quorum(const std::vector<client::TopicPtr>& topics, const std::set<BrokerId>& reachable, Findings& findings) {
  findings.push_back({Severity::kError, "cluster", std::string(kNoQuorumProblem), std::string(kNoQuorumAdvice)});
  size_t count = 0;
  size_t unavailable = 0;
  for (const client::TopicPtr& topic : topics) {
    count += topic->partitions.size();
    for (const client::Partition& partition : topic->partitions) unavailable += reachable.contains(partition.leader) ? 0 : 1;
  }
  if (unavailable > 0) {
    findings.push_back({Severity::kError, "cluster",
                        fmt::format("{} of {} partitions have no reachable leader, and none can be elected", unavailable, count),
                        "restore the controller quorum"});
  }
  findings.push_back(
      not_checked("cluster", "replication, topics and consumers were not checked because the metadata may be stale"));
}

Finding fenced_broker(BrokerId id, std::string_view address) {
  return {Severity::kWarning, fmt::format("broker {}", id), fmt::format("is down or still starting (last address {})", address),
          fmt::format("start it, or decommission it with weir cluster remove {}", id)};
}

Finding unreachable_broker(BrokerId id, std::string_view address, const Error& error) {
  return {Severity::kError, fmt::format("broker {}", id),
          fmt::format("unreachable at its advertised address {}: {}", address, error.message()),
          "check that the broker is running and that clients can reach its advertised.listeners"};
}

void check_fenced_brokers(const std::vector<client::RegisteredBroker>& brokers, Findings& findings) {
  for (const client::RegisteredBroker& broker : brokers) {
    if (broker.is_fenced) findings.push_back(fenced_broker(broker.id, broker.endpoint.text()));
  }
}

}  // namespace weir::admin
