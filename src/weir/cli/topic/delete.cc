// weir topic delete.
#include <algorithm>

#include <fmt/format.h>

#include "weir/cli/cluster_command.h"
#include "weir/codec/json_writer.h"

namespace weir::cli {
namespace {

constexpr std::string_view kTopicDeletePage = R"(weir topic delete: delete topics and all their records

usage: weir topic delete NAME... [options]

Names are matched literally; patterns are not supported. If any of the topics does not exist, nothing is deleted.

  {connection options}
  --json                      print one JSON object per topic

example
  weir topic delete clicks
)";

Task<Result<void>> delete_topics(ClientContext& context, NamesArgs args) {
  // Validate all names first, so that a typo deletes nothing.
  std::vector<std::string> names = args.names;
  std::ranges::sort(names);
  names.erase(std::ranges::unique(names).begin(), names.end());
  WEIR_CO_TRY(const auto known, co_await context.cluster.refresh(names, context.patience()));
  for (const std::string& name : names) {
    if (std::ranges::find(known, name, [](const client::TopicPtr& topic) { return topic->name; }) != known.end()) continue;
    Error explained = co_await explain_topic_error(context, name, Error(ErrorCode::kUnknownTopicOrPartition));
    co_return fail(explained.code(), explained.message() + "\nnothing was deleted");
  }
  for (const std::string& name : names) {
    WEIR_CO_CHECK(co_await with_topic_explained(context, name, context.admin.delete_topic(name, context.patience())));
    if (args.cluster.json)
      command::print_json_line(codec::JsonWriter().begin_object().field("deleted", name).end_object());
    else
      fmt::print("deleted topic {}\n", name);
  }
  co_return Result<void>();
}

}  // namespace

extern constinit const Command kTopicDeleteCommand{"topic delete", kTopicDeletePage, &with_cluster<declare_names, delete_topics>};

}  // namespace weir::cli
