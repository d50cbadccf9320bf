#include "weir/balance/throttle.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/base/split.h"
#include "weir/protocol/weir/balance_state.h"

namespace weir::balance {

using client::ConfigChange;
using client::ConfigEntry;
using client::ConfigSource;

namespace {

constexpr std::string_view kNoPreviousRate = "unset";

using ReassignedPartition = std::pair<std::string_view, PartitionIndex>;

// Returns the value of an option if it is set for the resource itself.
std::optional<std::string> own_value(const std::vector<ConfigEntry>& config, std::string_view name, ConfigSource source) {
  const auto found = std::ranges::find(config, name, &ConfigEntry::name);
  return found != config.end() && found->source == source ? found->value : std::nullopt;
}

void add_rate_changes(const std::vector<ConfigEntry>& config, std::string_view option, uint64_t rate,
                      std::vector<ConfigChange>& changes) {
  const std::string prefix = fmt::format("{}{}.", kSavedValuePrefix, option);
  const std::optional<std::string> current = own_value(config, option, ConfigSource::kBroker);
  std::optional<std::string> previous = current;
  std::vector<std::string> saved;
  for (const ConfigEntry& entry : config) {
    if (!entry.name.starts_with(prefix)) continue;
    saved.push_back(entry.name);
    const std::string_view rates = std::string_view(entry.name).substr(prefix.size());
    const size_t dot = rates.find('.');
    if (dot == std::string_view::npos || current != rates.substr(0, dot)) continue;  // the operator has changed the rate
    previous = rates.substr(dot + 1);
    if (previous == kNoPreviousRate) previous.reset();
  }
  const std::optional<std::string> wanted = rate > 0 ? fmt::to_string(rate) : previous;
  if (wanted != current) changes.push_back({std::string(option), wanted});
  if (rate > 0) {
    std::string name = fmt::format("{}{}.{}", prefix, rate, previous.value_or(std::string(kNoPreviousRate)));
    if (std::erase(saved, name) == 0) changes.push_back({std::move(name), "true"});
  }
  for (std::string& name : saved) changes.push_back({std::move(name), std::nullopt});
}

void add_replica_list_changes(const std::vector<ConfigEntry>& config, std::string_view option,
                              const std::vector<std::string>& replicas, ThrottleOwner owner, std::vector<ConfigChange>& changes) {
  const std::string_view begin_mark = owner == ThrottleOwner::kCommand ? "2147483647:0" : kRoundThrottleMark;
  const std::string_view end_mark = owner == ThrottleOwner::kCommand ? "2147483647:1" : "2147483647:3";
  const std::string text = own_value(config, option, ConfigSource::kTopic).value_or("");
  const std::vector<std::string_view> current = nonempty_parts(text, ", ");
  if (current.size() == 1 && current.front() == "*") return;
  std::vector<std::string_view> wanted;
  bool is_added = false;
  for (const std::string_view entry : current) {
    if (entry == begin_mark || entry == end_mark)
      is_added = entry == begin_mark;
    else if (!is_added)
      wanted.push_back(entry);
  }
  // Entries after the other owner's mark may be removed at any time.
  const auto is_mark = [](std::string_view entry) { return entry.starts_with("2147483647:"); };
  const std::set<std::string_view> of_operator(wanted.begin(), std::ranges::find_if(wanted, is_mark));
  if (!replicas.empty()) {
    wanted.push_back(begin_mark);
    for (const std::string& replica : replicas) {
      if (!of_operator.contains(replica)) wanted.emplace_back(replica);
    }
    wanted.push_back(end_mark);
  }
  if (wanted == current) return;
  changes.push_back({std::string(option), std::nullopt});
  if (!wanted.empty()) changes.back().value = fmt::to_string(fmt::join(wanted, ","));
}

}  // namespace

std::vector<client::Placement> target_placements(std::vector<client::Placement> current,
                                                 const std::vector<client::Reassignment>& running) {
  std::map<ReassignedPartition, const client::Placement*> targets;
  for (const client::Reassignment& one : running) targets[{one.target.topic, one.target.partition}] = &one.target;
  for (client::Placement& one : current) {
    const auto target = targets.find({one.topic, one.partition});
    if (target != targets.end()) one.replicas = target->second->replicas;
  }
  return current;
}

ThrottleScope throttle_scope(const std::vector<client::Placement>& current, const std::vector<client::Reassignment>& running,
                             const std::vector<client::Placement>& planned) {
  std::map<ReassignedPartition, client::Reassignment> moves;
  for (const client::Reassignment& one : running) moves[{one.target.topic, one.target.partition}] = one;
  for (const client::Placement& one : planned) moves[{one.topic, one.partition}].target = one;
  ThrottleScope scope;
  for (const client::Placement& one : current) {
    const auto move = moves.find({one.topic, one.partition});
    if (move == moves.end()) continue;
    std::vector<BrokerId> sources = one.replicas;
    for (const BrokerId broker : move->second.adding) std::erase(sources, broker);
    std::vector<BrokerId> destinations = move->second.target.replicas;
    for (const BrokerId broker : sources) std::erase(destinations, broker);
    if (destinations.empty()) continue;
    ThrottledReplicas& topic = scope.topics[one.topic];
    for (const BrokerId broker : sources) topic.leaders.push_back(fmt::format("{}:{}", one.partition, broker));
    for (const BrokerId broker : destinations) topic.followers.push_back(fmt::format("{}:{}", one.partition, broker));
    scope.brokers.insert(sources.begin(), sources.end());
    scope.brokers.insert(destinations.begin(), destinations.end());
  }
  return scope;
}

bool has_saved_rate(const std::vector<ConfigEntry>& config) { return !broker_throttle_changes(config, 0).empty(); }

std::vector<ConfigChange> broker_throttle_changes(const std::vector<ConfigEntry>& config, uint64_t rate) {
  std::vector<ConfigChange> changes;
  for (const std::string_view option : kRateOptions) add_rate_changes(config, option, rate, changes);
  return changes;
}

std::vector<ConfigChange> topic_throttle_changes(const std::vector<ConfigEntry>& config, const ThrottledReplicas& replicas,
                                                 ThrottleOwner owner) {
  std::vector<ConfigChange> changes;
  add_replica_list_changes(config, "leader.replication.throttled.replicas", replicas.leaders, owner, changes);
  add_replica_list_changes(config, "follower.replication.throttled.replicas", replicas.followers, owner, changes);
  return changes;
}

}  // namespace weir::balance
