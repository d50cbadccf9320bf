// weir group delete.
#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "weir/admin/group_requests.h"
#include "weir/cli/cluster_command.h"
#include "weir/cli/group/find.h"
#include "weir/codec/json_writer.h"
#include "weir/command/group_command.h"

namespace weir::cli {

using command::find_partitions;
using command::in_use_error;

namespace {

constexpr std::string_view kGroupDeletePage = R"(weir group delete: delete groups or their committed offsets

usage: weir group delete NAME... [options]

  --topic TOPIC[:LIST]        delete only the offsets for this topic, or for the listed partitions; repeatable
  {connection options}
  --json                      print one JSON object per group

The offsets of a share group can be deleted only for whole topics, and only while it has no members.

examples
  weir group delete billing
  weir group delete billing --topic old-orders
)";

struct GroupDeleteArgs {
  ClusterArgs cluster;
  std::vector<std::string> names;
  std::vector<std::string> topics;  // "topic" or "topic:0,3"
};

Task<Result<void>> delete_share_topics(ClientContext& context, std::string name, std::vector<std::string> topics) {
  const std::set<std::string> distinct(topics.begin(), topics.end());
  for (const std::string& topic : distinct) {
    const Result<void> deleted = co_await admin::delete_share_offsets(&context.cluster, name, topic, context.patience());
    // As for other groups, a topic without offsets is not an error.
    if (!deleted && deleted.error().code() != ErrorCode::kUnknownTopicOrPartition) co_return deleted;
  }
  co_return Result<void>();
}

Result<void> check_group_deletion(const client::GroupDescription& group, const std::vector<std::string>& topics) {
  if (topics.empty() && group.is_in_use()) return fail(in_use_error(group, "it was not deleted"));
  if (group.type != "share") return {};
  if (group.is_in_use()) return fail(in_use_error(group, "its offsets were not deleted"));
  if (std::ranges::none_of(topics, [](const std::string& topic) { return topic.contains(':'); })) return {};
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("the offsets of share group \"{}\" can be deleted only for whole topics", group.name));
}

// Deletes only the committed offsets selected by --topic.
Task<Result<void>> delete_group_offsets(ClientContext& context, std::string name, bool is_share, GroupDeleteArgs args) {
  client::GroupAdmin admin(context.cluster);
  WEIR_CO_TRY(const client::PartitionSet partitions, co_await find_partitions(context, args.topics));
  Result<void> deleted;
  if (is_share)
    deleted = co_await delete_share_topics(context, name, args.topics);
  else
    deleted = co_await admin.remove_offsets(name, partitions, context.patience());
  if (!deleted && deleted.error().code() == ErrorCode::kGroupSubscribedToTopic) {
    co_return fail(
        deleted.error().code(),
        fmt::format(
            "group \"{}\" is still subscribed to the topic: {}\nstop its members first; weir group describe {} lists them", name,
            deleted.error().message(), name));
  }
  WEIR_CO_CHECK(Result<void>(deleted));
  if (args.cluster.json)
    command::print_json_line(
        codec::JsonWriter().begin_object().field("group", name).field("positions_deleted", partitions.size()).end_object());
  else
    fmt::print("deleted {} offset{} of group {}\n", partitions.size(), partitions.size() == 1 ? "" : "s", printable(name));
  co_return Result<void>();
}

Task<Result<void>> delete_groups(ClientContext& context, GroupDeleteArgs args) {
  client::GroupAdmin admin(context.cluster);
  std::vector<client::GroupDescription> groups;
  // Validate all names first, so that a typo deletes nothing.
  for (const std::string& name : args.names) {
    WEIR_CO_TRY(client::GroupDescription group, co_await find_any_group(context, name));
    WEIR_CO_CHECK(check_group_deletion(group, args.topics));
    if (std::ranges::find(groups, name, &client::GroupDescription::name) == groups.end()) groups.push_back(std::move(group));
  }
  for (const client::GroupDescription& group : groups) {
    const std::string name = group.name;
    if (!args.topics.empty()) {
      WEIR_CO_CHECK(co_await delete_group_offsets(context, name, group.type == "share", args));
      continue;
    }
    const Result<void> deleted = co_await admin.remove(name, context.patience());
    if (!deleted && deleted.error().code() == ErrorCode::kNonEmptyGroup)
      co_return fail(in_use_error(group, "it was not deleted"));
    WEIR_CO_CHECK(Result<void>(deleted));
    if (args.cluster.json)
      command::print_json_line(codec::JsonWriter().begin_object().field("group", name).field("deleted", true).end_object());
    else
      fmt::print("deleted group {}\n", printable(name));
  }
  co_return Result<void>();
}

void declare_group_delete(OptionList& options, GroupDeleteArgs& args) {
  options.cluster(args.cluster);
  options.texts("names", args.names).required();
  options.texts("--topic", args.topics);
}

}  // namespace

extern constinit const Command kGroupDeleteCommand{"group delete", kGroupDeletePage,
                                                   &with_cluster<declare_group_delete, delete_groups>};

}  // namespace weir::cli
