#include "weir/admin/checks.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>

#include <fmt/format.h>

#include "weir/base/amounts.h"
#include "weir/base/retention_readers.h"
#include "weir/base/sink_id.h"

namespace weir::admin {
namespace {

void check_broker(const Node& node, size_t brokers, Findings& findings) {
  const std::string about = fmt::format("broker {}", node.id);
  if (node.state == NodeState::kDown) {
    findings.push_back(fenced_broker(node.id, node.address.empty() ? "unknown" : node.address));
    return;
  }
  if (node.contact_error) {
    findings.push_back(unreachable_broker(node.id, node.address, *node.contact_error));
    return;
  }
  if (node.configs)
    check_options(about, options_to_check(*node.configs), brokers, findings);
  else
    findings.push_back(not_checked(about, "cannot read its configuration: " + reason_of(node.configs.error())));
  if (!node.disks || node.disks->empty()) {
    findings.push_back(
        not_checked(about, "cannot check its disks: " + (node.disks ? "none is reported" : reason_of(node.disks.error()))));
    return;
  }
  const Options options = node.configs ? options_of(*node.configs) : Options();
  for (const client::LogDir& dir : *node.disks) check_disk(about, dir, options, findings);
}

// Returns why the lag in time of a group is unknown or partial; empty if it is neither.
std::string_view unknown_lag_cause(const Group& group) {
  if (!group.has_offsets) return "this needs the group's coordinator, and the Describe permission on the group";
  for (const auto& [key, partition] : group.partitions) {
    if (!partition.end) return "this needs a leader for each partition";
    if (partition.committed && !partition.lag_ms)
      return "the timestamp of the first unread record is missing or in the future, or the record could not be read, which needs "
             "the Read permission on its topic and, for a tiered record, the object store";
  }
  if (count_uncommitted(group) == 0) return {};
  return "assigned partitions have records but no committed offset; check that the consumers commit their offsets";
}

}  // namespace

void check_cluster(const ClusterSnapshot& snapshot, Findings& findings) {
  std::set<BrokerId> reachable;
  for (const Node& node : snapshot.nodes) {
    if (node.is_broker && node.state == NodeState::kUp) reachable.insert(node.id);
  }
  if (snapshot.has_lost_quorum()) report_lost_quorum(snapshot.topics, reachable, findings);
  for (const Node& node : snapshot.nodes) {
    if (node.is_broker) check_broker(node, reachable.size(), findings);
  }
  if (snapshot.has_lost_quorum()) return;
  if (!snapshot.quorum) {
    findings.push_back(not_checked("cluster", "cannot check the controller quorum: " + reason_of(snapshot.quorum.error()),
                                   "this needs the Describe permission on the cluster"));
  } else if (!snapshot.quorum->voters.empty()) {
    check_quorum(*snapshot.quorum, reachable.size(), findings);
  }
  check_partitions(snapshot.topics, findings);
  check_single_replicas(snapshot.topics, static_cast<size_t>(std::ranges::count_if(snapshot.nodes, &Node::is_broker)), findings);
}

void check_groups(const Result<GroupsSnapshot>& snapshot, Findings& findings) {
  if (!snapshot) {
    findings.push_back(not_checked("cluster", "cannot check the groups: " + reason_of(snapshot.error())));
    return;
  }
  const size_t before = findings.size();
  for (const std::string& warning : snapshot->warnings) findings.push_back(not_checked("cluster", warning));
  std::map<std::string_view, std::vector<std::string>> unknown;  // by cause
  for (const Group& group : snapshot->groups) {
    if (is_sink_id(group.name)) continue;           // it consumes nothing
    if (is_sql_reader_group(group.name)) continue;  // its object is checked
    int64_t age_ms = 0;
    int64_t lag = 0;
    for (const auto& [key, partition] : group.partitions) {
      age_ms = std::max(age_ms, partition.lag_ms.value_or(0));
      if (!partition.has_nothing_to_read) lag += partition.lag.value_or(0);
    }
    const bool is_empty = group.has_members && group.members.empty();
    if (age_ms < (is_empty ? kEmptyGroupStalledMs : kActiveGroupStalledMs)) {
      if (const std::string_view cause = unknown_lag_cause(group); !cause.empty()) unknown[cause].push_back(group.name);
      continue;
    }
    findings.push_back(
        {Severity::kWarning, "group " + group.name,
         fmt::format("is {}: it has {}, the oldest from {} ago", is_empty ? "stalled without members" : "stalled or slow",
                     counted(static_cast<uint64_t>(lag), "unread record"), duration_text(std::chrono::milliseconds(age_ms))),
         is_empty ? "start its consumers, or delete the group if it is unused"
                  : "check its consumers for errors, or add consumers",
         "stalled_group"});
  }
  for (const auto& [cause, names] : unknown) {
    const std::string what =
        fmt::format("cannot determine the lag in time of {}: {}", counted(names.size(), "group"), some_names(names));
    findings.push_back(not_checked("cluster", what, std::string(cause)));
    findings.back().check = "group_lag";
  }
  if (findings.size() == before) findings.push_back({Severity::kOk, "cluster", "no group is stalled"});
}

}  // namespace weir::admin
