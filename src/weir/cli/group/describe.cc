// weir group describe.
#include <algorithm>

#include <fmt/format.h>

#include "weir/admin/group_requests.h"
#include "weir/base/amounts.h"
#include "weir/cli/cluster_command.h"
#include "weir/cli/group/find.h"
#include "weir/command/group_command.h"
#include "weir/command/json_text.h"

namespace weir::cli {

using client::Committed;
using client::GroupDescription;
using client::PartitionKey;
using command::offsets_at;
using command::partitions_text;

namespace {

constexpr std::string_view kGroupDescribePage = R"(weir group describe: show the members, committed offsets and lag of groups

usage: weir group describe NAME... [options]

  {connection options}
  --json                      print one JSON object per group

COMMITTED is the offset at which the group resumes. LAG is the number of offsets between COMMITTED and END,
excluding those that have been deleted. Totals omit the partitions whose lag is unknown; the output counts them.
For a share group, COMMITTED is the start offset, LAG excludes acknowledged records, and members can share a partition.

example
  weir group describe billing
)";

constexpr size_t kMemberIdDigits = 8;  // of the random part, shown
constexpr std::string_view kNothing = "-";

// What a group has read of one partition.
struct Progressed {
  std::optional<Committed> committed;
  std::optional<Offset> start;
  std::optional<Offset> end;
  const client::GroupMember* member = nullptr;
  size_t member_count = 0;
  int64_t share_lag = INT64_MAX;  // as the coordinator of a share group reports it

  // What can still be read: records before the log's start are gone.
  std::optional<int64_t> lag() const {
    if (!committed || !end) return std::nullopt;
    return std::min(share_lag, admin::lag_between(committed->offset, start.value_or(Offset(0)), *end));
  }
};
using Progresses = std::map<PartitionKey, Progressed>;

// Long enough to tell members apart: an instance id, or the client id and the beginning of what is random.
std::string name_of_member(const client::GroupMember& member) {
  if (member.instance_id) return printable(*member.instance_id);
  const size_t client = member.id.starts_with(member.client_id + "-") ? member.client_id.size() + 1 : 0;
  return printable(client > 0 ? member.id.substr(0, client + kMemberIdDigits) : member.client_id.empty() ? member.id : member.client_id);
}

template <typename Value>
std::string or_nothing(const std::optional<Value>& value) {
  return value ? fmt::to_string(*value) : std::string(kNothing);
}
template <typename Value>
std::string or_null(const std::optional<Value>& value) {
  return value ? fmt::to_string(*value) : "null";
}

Task<Result<Progresses>> progress_of(ClientContext& context, const GroupDescription& group) {
  WEIR_CO_TRY(const admin::GroupOffsets offsets, co_await admin::read_group_offsets(&context.cluster, group.name, group.type == "share", context.patience()));
  Progresses progresses;
  for (const auto& [key, position] : offsets.committed) progresses[key].committed = position;
  for (const auto& [key, lag] : offsets.lags) progresses[key].share_lag = lag;
  for (const client::GroupMember& member : group.members) {
    for (const PartitionKey& key : member.assigned) {
      progresses[key].member = &member;
      ++progresses[key].member_count;
    }
  }
  client::PartitionSet partitions;
  for (const auto& [key, progress] : progresses) partitions.insert(key);
  const auto starts = co_await offsets_at(context, partitions, client::kEarliest);
  const auto ends = co_await offsets_at(context, std::move(partitions), client::kLatest);
  for (auto& [key, progress] : progresses) {
    if (const auto start = starts.find(key); start != starts.end()) progress.start = start->second;
    const auto end = ends.find(key);
    if (end != ends.end()) progress.end = end->second;
  }
  co_return progresses;
}

int64_t lag_of(const Progresses& progresses, const client::GroupMember* member) {
  int64_t lag = 0;
  for (const auto& [key, progress] : progresses) {
    if (member == nullptr || member->assigned.contains(key)) lag += progress.lag().value_or(0);
  }
  return lag;
}

// An empty partition has no lag, whether or not it has a committed offset.
int64_t count_unknown_lags(const Progresses& progresses) {
  return std::ranges::count_if(progresses, [](const auto& one) {
    const Progressed& progress = one.second;
    return !progress.lag() && (!progress.end || progress.start != progress.end);
  });
}

void print_group(const GroupDescription& group, const Progresses& progresses) {
  const size_t count = group.members.size();
  const std::string protocol = group.protocol.empty() ? "" : ", " + printable(group.protocol);
  fmt::print("group {}\nstate {}, {} member{}{}\ncoordinator {}\nlag {}\n", printable(group.name), group.state, count, count == 1 ? "" : "s", protocol,
             group.coordinator.text(), count_text(static_cast<uint64_t>(lag_of(progresses, nullptr))));
  if (const int64_t unknown = count_unknown_lags(progresses); unknown > 0)
    fmt::print("the lag omits {} partition{} without a committed offset or a known end offset\n", unknown, unknown == 1 ? "" : "s");
  if (group.type == "share" || group.type == "streams") fmt::print("type {}\n", group.type);
  if (group.epoch >= 0) fmt::print("epoch {}, assignment epoch {}\n", group.epoch, group.target_epoch);
  const bool moves = std::ranges::any_of(group.members, [](const client::GroupMember& one) { return one.target != one.assigned; });
  if (moves) {
    Table members({"MEMBER", "HOST", ">EPOCH", ">LAG", "ASSIGNED", "TARGET"});
    for (const client::GroupMember& member : group.members) {
      members.add({name_of_member(member), printable(member.host), fmt::to_string(member.epoch), fmt::to_string(lag_of(progresses, &member)),
                   printable(partitions_text(member.assigned)), printable(partitions_text(member.target))});
    }
    fmt::print("\n");
    members.print();
  } else if (!group.members.empty()) {
    Table members({"MEMBER", "HOST", ">PARTITIONS", ">LAG", "ASSIGNED"});
    for (const client::GroupMember& member : group.members) {
      members.add({name_of_member(member), printable(member.host), fmt::to_string(member.assigned.size()), fmt::to_string(lag_of(progresses, &member)),
                   printable(partitions_text(member.assigned))});
    }
    fmt::print("\n");
    members.print();
  }
  if (progresses.empty()) return;
  Table partitions({"TOPIC", ">PARTITION", ">COMMITTED", ">END", ">LAG", "MEMBER"});
  for (const auto& [key, progress] : progresses) {
    const std::optional<Offset> committed = progress.committed ? std::optional(progress.committed->offset) : std::nullopt;
    partitions.add({printable(key.topic), fmt::to_string(key.index), or_nothing(committed), or_nothing(progress.end), or_nothing(progress.lag()),
                    progress.member == nullptr ? std::string(kNothing) :
                    progress.member_count > 1 ? fmt::format("{} members", progress.member_count) : name_of_member(*progress.member)});
  }
  fmt::print("\n");
  partitions.print();
}

std::string json_of(const client::PartitionSet& partitions) {
  std::string text;
  for (const PartitionKey& key : partitions) {
    text += fmt::format("{}{{\"topic\":{},\"partition\":{}}}", text.empty() ? "" : ",", json_string(key.topic), key.index);
  }
  return text;
}

void print_group_json(const GroupDescription& group, const Progresses& progresses) {
  std::string members;
  for (const client::GroupMember& member : group.members) {
    const std::string epoch = group.epoch < 0 ? "" : fmt::format(",\"epoch\":{},\"target\":[{}]", member.epoch, json_of(member.target));
    members += fmt::format("{}{{\"member\":{},\"instance\":{},\"client\":{},\"host\":{},\"lag\":{},\"assigned\":[{}]{}}}", members.empty() ? "" : ",",
                           json_string(member.id), member.instance_id ? json_string(*member.instance_id) : "null", json_string(member.client_id),
                           json_string(member.host), lag_of(progresses, &member), json_of(member.assigned), epoch);
  }
  std::string partitions;
  for (const auto& [key, progress] : progresses) {
    const std::optional<Offset> committed = progress.committed ? std::optional(progress.committed->offset) : std::nullopt;
    partitions += fmt::format("{}{{\"topic\":{},\"partition\":{},\"committed\":{},\"metadata\":{},\"end\":{},\"lag\":{},\"member\":{}}}",
                              partitions.empty() ? "" : ",", json_string(key.topic), key.index, or_null(committed),
                              progress.committed ? json_string(progress.committed->metadata) : "null", or_null(progress.end), or_null(progress.lag()),
                              progress.member == nullptr ? "null" : json_string(progress.member->id));
  }
  const std::string epochs = group.epoch < 0 ? "" : fmt::format("\"epoch\":{},\"target_epoch\":{},", group.epoch, group.target_epoch);
  fmt::print("{{\"group\":{},\"state\":{},\"type\":{},\"protocol\":{},{}\"coordinator\":{},\"lag\":{},\"members\":[{}],\"partitions\":[{}],"
             "\"unknown_lag_partitions\":{}}}\n",
             json_string(group.name), json_string(group.state), json_string(group.type), json_string(group.protocol),
             epochs, json_string(group.coordinator.text()), lag_of(progresses, nullptr), members, partitions, count_unknown_lags(progresses));
}

Task<Result<void>> describe_groups(ClientContext& context, NamesArgs args) {
  bool first = true;
  for (const std::string& name : args.names) {
    WEIR_CO_TRY(const GroupDescription group, co_await find_any_group(context, name));
    WEIR_CO_TRY(const Progresses progresses, co_await progress_of(context, group));
    if (!first && !args.cluster.json) fmt::print("\n");
    first = false;
    if (args.cluster.json) print_group_json(group, progresses);
    else print_group(group, progresses);
  }
  co_return Result<void>();
}

}  // namespace

extern constinit const Command kGroupDescribeCommand{"group describe", kGroupDescribePage,
                                                     &with_cluster<declare_names, describe_groups>};

}  // namespace weir::cli
