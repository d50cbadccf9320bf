// weir group reset: where a group goes on. Shows the plan; does it with --execute.
#include <algorithm>
#include <cstdio>

#include <fmt/format.h>

#include "weir/admin/group_changes.h"
#include "weir/admin/group_requests.h"
#include "weir/cli/cluster_command.h"
#include "weir/command/group_command.h"
#include "weir/command/json_text.h"
#include "weir/command/units.h"

namespace weir::cli {

using client::CommittedOffsets;
using client::PartitionKey;
using client::PartitionSet;
using command::find_group;
using command::find_partitions;
using command::in_use_error;
using command::offsets_at;
using command::parse_timespan;
using command::parse_when;
using command::time_hint;

namespace {

constexpr std::string_view kGroupResetPage = R"(weir group reset: reset the committed offsets of a group

usage: weir group reset NAME TARGET [--topic TOPIC[:LIST]]... [--execute]

TARGET is one of
  --to-earliest               the log start offset
  --to-latest                 the log end offset
  --to-offset N               offset N
  --shift-by N                the committed offset plus N; N can be negative
  --to-datetime TIME          the first record at or after TIME: 2026-11-28T03:00:00 (UTC),
                              2026-11-28T04:00:00+01:00 or @MILLISECONDS
  --by-duration TIME          the first record in the last TIME: 90m, 2h, 1d or PT1H30M

  --topic TOPIC[:LIST]        reset only this topic, or the listed partitions (0,2-5); repeatable
                              (default: all partitions with a committed offset)
  --execute                   apply the change; by default, or with --dry-run, only print the plan
  {connection options}
  --json                      print one JSON object per partition

New offsets are limited to the range of the log. The group must have no active members, because they would continue
from their current positions and overwrite the new offsets. For a share group, the command sets the start offsets.

examples
  weir group reset billing --to-earliest
  weir group reset billing --by-duration 2h --topic orders:0,3 --execute
)";

struct GroupResetArgs {
  ClusterArgs cluster;
  std::string name;
  std::vector<std::string> topics;  // "topic" or "topic:0,3"
  bool to_earliest = false;
  bool to_latest = false;
  std::optional<int64_t> to_offset;
  std::optional<int64_t> shift_by;
  std::optional<std::string> to_datetime;
  std::optional<std::string> by_duration;
  bool execute = false;
};

struct Move {
  std::optional<Offset> from;
  Offset to;
};
using Moves = std::map<PartitionKey, Move>;

Result<void> check_target(const GroupResetArgs& args) {
  const int given = (args.to_earliest ? 1 : 0) + (args.to_latest ? 1 : 0) + (args.to_offset ? 1 : 0) + (args.shift_by ? 1 : 0) +
                    (args.to_datetime ? 1 : 0) + (args.by_duration ? 1 : 0);
  if (given == 1) return {};
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("specify {} of --to-earliest, --to-latest, --to-offset, --shift-by, --to-datetime and --by-duration\nsee weir group reset --help",
                          given == 0 ? "one" : "only one"));
}

// Milliseconds since 1970, when the target is a time.
Result<std::optional<int64_t>> target_time(const GroupResetArgs& args, int64_t now_ms) {
  if (args.to_datetime) {
    const auto when = parse_when("--to-datetime", *args.to_datetime, now_ms);
    if (when && when->kind == When::Kind::kTime) return std::optional(when->value);
    return fail(ErrorCode::kInvalidArgument, fmt::format("invalid value \"{}\" for --to-datetime\n"
                                                         "expected a time like 2026-11-28T03:00:00 (UTC), 2026-11-28T04:00:00+01:00 or @1795834800000",
                                                         *args.to_datetime));
  }
  if (!args.by_duration) return std::optional<int64_t>();
  WEIR_TRY(const int64_t ago_ms, parse_timespan(*args.by_duration));
  return std::optional(std::max<int64_t>(0, now_ms - ago_ms));
}

Task<Result<Moves>> plan(ClientContext& context, GroupResetArgs args, PartitionSet partitions, CommittedOffsets committed) {
  WEIR_CO_TRY(const std::optional<int64_t> time_ms, target_time(args, context.env.clock.wall_ms()));
  const auto starts = co_await offsets_at(context, partitions, client::kEarliest);
  const auto ends = co_await offsets_at(context, partitions, client::kLatest);
  std::map<PartitionKey, Offset> found;
  if (time_ms) found = co_await offsets_at(context, partitions, *time_ms);
  using Kind = admin::ResetTarget::Kind;
  admin::ResetTarget target{args.to_earliest ? Kind::kEarliest : Kind::kLatest};
  if (time_ms) target = {Kind::kTime, *time_ms};
  if (args.to_offset) target = {Kind::kOffset, *args.to_offset};
  if (args.shift_by) target = {Kind::kShift, *args.shift_by};
  Moves moves;
  for (const PartitionKey& key : partitions) {
    const auto start = starts.find(key);
    const auto end = ends.find(key);
    if (start == starts.end() || end == ends.end()) {
      co_return fail(ErrorCode::kUnknownTopicOrPartition,
                     fmt::format("{}-{} does not exist or has no leader; nothing was changed\nuse --topic to select the partitions to reset", key.topic, key.index));
    }
    Move& move = moves[key];
    const auto position = committed.find(key);
    if (position != committed.end()) move.from = position->second.offset;
    // A time without its @ would skip everything.
    if (const std::string hint = args.to_offset && *args.to_offset > end->second.value() ? time_hint(*args.to_offset, context.env.clock.wall_ms()) : ""; !hint.empty()) {
      co_return fail(ErrorCode::kInvalidArgument, fmt::format("--to-offset {}: {}-{} ends at {}{}\nnothing was changed; use --to-datetime to reset to a time", *args.to_offset,
                                                              key.topic, key.index, end->second, hint));
    }
    const admin::GroupPartition partition{move.from, start->second, end->second, {}, {}, {}};
    WEIR_CO_TRY(move.to, admin::reset_offset(target, key, partition, found.contains(key) ? found.at(key) : kNoOffset));
  }
  co_return moves;
}

void print_plan(const Moves& moves, const GroupResetArgs& args) {
  Table table({"TOPIC", ">PARTITION", ">COMMITTED", ">NEW", ">CHANGE"});
  for (const auto& [key, move] : moves) {
    const std::string from = move.from ? fmt::to_string(*move.from) : "-";
    if (args.cluster.json) {
      fmt::print("{{\"group\":{},\"topic\":{},\"partition\":{},\"committed\":{},\"new\":{},\"executed\":{}}}\n", json_string(args.name),
                 json_string(key.topic), key.index, move.from ? from : "null", move.to, args.execute);
      continue;
    }
    table.add({printable(key.topic), fmt::to_string(key.index), from, fmt::to_string(move.to), move.from ? fmt::format("{:+}", move.to - *move.from) : "-"});
  }
  if (!args.cluster.json) table.print();
}

Task<Result<void>> reset_group(ClientContext& context, GroupResetArgs args) {
  WEIR_CO_CHECK(check_target(args));
  const std::string name = args.name;
  WEIR_CO_TRY(PartitionSet partitions, co_await find_partitions(context, args.topics));
  // With topics named, a group that does not exist yet may be given positions.
  std::optional<client::GroupDescription> group;
  auto described = co_await admin::describe_group(&context.cluster, name, context.patience());
  if (described) group = std::move(*described);
  else if (described.error().code() != ErrorCode::kGroupIdNotFound) co_return fail(described.error());
  if (!group && args.topics.empty()) {
    WEIR_CO_TRY(group, co_await find_group(context, name));
  }
  const bool is_share = group && group->type == "share";
  if (group && group->is_in_use() && args.execute) co_return fail(in_use_error(*group, "its offsets were not changed"));
  WEIR_CO_TRY(const admin::GroupOffsets offsets, co_await admin::read_group_offsets(&context.cluster, name, is_share, context.patience()));
  const CommittedOffsets& committed = offsets.committed;
  if (args.topics.empty()) {
    for (const auto& [key, position] : committed) partitions.insert(key);
  }
  if (partitions.empty()) {
    co_return fail(ErrorCode::kNotFound, fmt::format("group \"{}\" has no committed offsets; specify topics with --topic", name));
  }
  WEIR_CO_TRY(const Moves moves, co_await plan(context, args, partitions, committed));
  if (args.execute) {
    CommittedOffsets wanted;
    for (const auto& [key, move] : moves) wanted[key].offset = move.to;
    const Result<void> stored = co_await admin::write_group_offsets(&context.cluster, name, is_share, std::move(wanted), context.patience());
    if (!stored && stored.error().code() == ErrorCode::kNonEmptyGroup && group) {  // somebody joined meanwhile
      co_return fail(in_use_error(*group, "its offsets were not changed"));
    }
    WEIR_CO_CHECK(Result<void>(stored));
  }
  print_plan(moves, args);
  if (args.cluster.json) co_return Result<void>();
  if (args.execute) fmt::print("reset {} offset{} of group {}\n", moves.size(), moves.size() == 1 ? "" : "s", printable(name));
  else if (group && group->is_in_use()) fmt::print("dry run: the group is in use; stop its members, then add --execute\n");
  else fmt::print("dry run: add --execute to apply the change\n");
  co_return Result<void>();
}

void declare_group_reset(OptionList& options, GroupResetArgs& args) {
  options.cluster(args.cluster);
  options.single_argument("name", args.name);
  options.texts("--topic", args.topics);
  options.flag("--to-earliest", args.to_earliest);
  options.flag("--to-latest", args.to_latest);
  options.number("--to-offset", args.to_offset, 0, INT64_MAX);
  options.number("--shift-by", args.shift_by);
  options.text("--to-datetime", args.to_datetime);
  options.text("--by-duration", args.by_duration);
  options.flag("--execute", args.execute);
  options.flag("!--dry-run", args.execute);
}

}  // namespace

extern constinit const Command kGroupResetCommand{"group reset", kGroupResetPage,
                                                  &with_cluster<declare_group_reset, reset_group>};

}  // namespace weir::cli
