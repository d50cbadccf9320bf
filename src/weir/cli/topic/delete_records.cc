// weir topic delete-records: what lies before an offset or a time goes.
#include <algorithm>

#include <fmt/format.h>

#include "weir/cli/cluster_command.h"
#include "weir/command/json_text.h"
#include "weir/command/partition_list.h"

namespace weir::cli {

using command::parse_partitions;
using command::parse_when;
using command::time_hint;

namespace {

constexpr std::string_view kDeleteRecordsPage = R"(weir topic delete-records: delete the records before an offset or time

usage: weir topic delete-records NAME --before WHERE [options]

  --before WHERE              in each partition, delete the records before: an offset, end (all records),
                              -N (all but the last N), or a time (2026-11-28T10:00, -1h, @MILLISECONDS since 1970)
  --partition LIST, -p LIST   only these partitions, such as 3 or 0,2-5
  --dry-run                   show what would be deleted
  {connection options}
  --json                      print one JSON object per partition

examples
  weir topic delete-records clicks --before -7d
  weir topic delete-records clicks --before 120000 --partition 3 --dry-run

An offset past the end of the log or a time in the future is rejected. To delete all records, use --before end.
)";

struct DeleteRecordsArgs {
  ClusterArgs cluster;
  std::string name;
  std::string before;
  std::vector<std::string> partitions;  // "3", "0,2-5"
  bool dry_run = false;
};

// Everything that a partition has would go, though a place in it was named: somebody mistook an offset or a time.
Result<void> check_place(const DeleteRecordsArgs& args, const When& before, TimestampMs now, const client::PartitionOffset& end) {
  const bool is_behind = before.kind == When::Kind::kOffset && Offset(before.value) > end.offset;
  const bool is_to_come = before.kind == When::Kind::kTime && before.value > now;
  if (!is_behind && !is_to_come) return {};
  const std::string why = is_to_come ? fmt::format("{} is in the future", iso_text(before.value))
                                     : fmt::format("{}-{} ends at {}{}", args.name, end.partition, end.offset, time_hint(before.value, now));
  return fail(ErrorCode::kInvalidArgument, fmt::format("--before {}: {}\n"
                                                       "nothing was deleted; use --before end to delete all records, or --partition to select partitions", args.before, why));
}

Task<Result<void>> delete_records(ClientContext& context, DeleteRecordsArgs args) {
  const std::string& name = args.name;
  const TimestampMs wall_ms = context.env.clock.wall_ms();
  WEIR_CO_TRY(const When before, parse_when("--before", args.before, wall_ms));
  WEIR_CO_TRY(const client::TopicPtr topic, co_await find_topic(context, name));
  WEIR_CO_TRY(const std::vector<PartitionIndex> partitions, parse_partitions(args.partitions, *topic));
  WEIR_CO_TRY(const auto starts, co_await context.admin.list_offsets(name, partitions, client::kEarliest, context.patience()));
  WEIR_CO_TRY(const auto ends, co_await context.admin.list_offsets(name, partitions, client::kLatest, context.patience()));
  std::vector<client::PartitionOffset> at_time = ends;
  if (before.kind == When::Kind::kTime) {
    WEIR_CO_TRY(at_time, co_await context.admin.list_offsets(name, partitions, before.value, context.patience()));
  }
  if (starts.size() != ends.size() || at_time.size() != ends.size()) co_return fail(ErrorCode::kLeaderNotAvailable, fmt::format("topic \"{}\": cannot fetch the offsets of all partitions", name));
  std::map<PartitionIndex, Offset> targets;
  for (size_t i = 0; i < ends.size(); ++i) {
    Offset target = ends[i].offset;
    switch (before.kind) {
      case When::Kind::kBeginning: target = starts[i].offset; break;
      case When::Kind::kEnd: break;
      case When::Kind::kOffset: target = Offset(before.value); break;
      case When::Kind::kLast: target = Offset(std::max<int64_t>(0, target.value() - std::min(target.value(), before.value))); break;
      case When::Kind::kTime: target = at_time[i].offset < Offset(0) ? target : at_time[i].offset; break;
    }
    // With a younger record a time to come is a place like others.
    const bool goes_whole = target >= ends[i].offset && starts[i].offset < ends[i].offset;
    if (goes_whole) WEIR_CO_CHECK(check_place(args, before, wall_ms, ends[i]));
    target = std::clamp(target, starts[i].offset, ends[i].offset);  // what is gone already is no error
    if (target > starts[i].offset) targets[ends[i].partition] = target;
  }
  std::vector<client::PartitionOffset> now;
  if (args.dry_run) {
    for (const auto& [partition, target] : targets) now.push_back({.partition = partition, .offset = target});
  } else if (!targets.empty()) {
    auto moved = co_await context.admin.delete_records(name, targets, context.patience());
    if (!moved && moved.error().code() == ErrorCode::kPolicyViolation)
      co_return fail(ErrorCode::kPolicyViolation, fmt::format("cannot delete records of topic \"{}\": its cleanup.policy does not include delete", name));
    if (!moved) {
      Error explained = co_await explain_topic_error(context, name, moved.error());
      co_return fail(std::move(explained));
    }
    now = std::move(*moved);
  }
  Table table({">PARTITION", ">START", ">END", ">DELETED"});
  int64_t deleted = 0;
  for (size_t i = 0; i < ends.size(); ++i) {
    const auto found = std::ranges::find(now, ends[i].partition, &client::PartitionOffset::partition);
    const Offset start = found == now.end() ? starts[i].offset : found->offset;
    deleted += start - starts[i].offset;
    if (args.cluster.json) {
      fmt::print("{{\"topic\":{},\"partition\":{},\"start\":{},\"end\":{},\"deleted\":{}{}}}\n", json_string(name), ends[i].partition, start,
                 ends[i].offset, start - starts[i].offset, args.dry_run ? ",\"dry_run\":true" : "");
    } else {
      table.add({fmt::to_string(ends[i].partition), fmt::to_string(start), fmt::to_string(ends[i].offset), fmt::to_string(start - starts[i].offset)});
    }
  }
  if (args.cluster.json) co_return Result<void>();
  table.print();
  fmt::print("{} {} record{} of topic {}\n", args.dry_run ? "would delete" : "deleted", deleted, deleted == 1 ? "" : "s", name);
  co_return Result<void>();
}

void declare_delete_records(OptionList& options, DeleteRecordsArgs& args) {
  options.cluster(args.cluster);
  options.single_argument("name", args.name);
  options.text("--before", args.before).required();
  options.texts("--partition,-p", args.partitions);
  options.flag("--dry-run", args.dry_run);
}

}  // namespace

extern constinit const Command kTopicDeleteRecordsCommand{"topic delete-records", kDeleteRecordsPage,
                                                          &with_cluster<declare_delete_records, delete_records>};

}  // namespace weir::cli
