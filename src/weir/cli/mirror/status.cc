// weir mirror status.
#include <fmt/format.h>

#include "weir/admin/checks.h"
#include "weir/base/amounts.h"
#include "weir/cli/mirror/mirror.h"
#include "weir/command/table.h"
#include "weir/command/text_width.h"
#include "weir/command/when.h"

namespace weir::cli {
namespace {

constexpr std::string_view kMirrorStatusPage =
    R"(weir mirror status: show the lag and the errors of mirrors, and what they do not copy

usage: weir mirror status [NAME] [options]

The lag counts offsets up to the last known end of the source.

  {connection options}
  --json                      print one JSON object per mirror, with each partition

exit codes: 0 the status was read (the mirror may have errors), 1 failure, 2 usage error

example
  weir mirror status old
)";

// Names by their message, so that a thousand partitions with one error take one line.
using NamesByMessage = std::map<std::string, std::vector<std::string>>;

void print_mirror_section(std::string_view title, const std::vector<std::string>& lines) {
  if (!lines.empty()) fmt::print("\n{}\n", title);
  for (const std::string& line : lines) fmt::print("  {}\n", command::printable(line));
}

std::vector<std::string> mirror_error_lines(const admin::MirrorStatus& mirror) {
  NamesByMessage errors;
  for (const admin::MirrorTopicStatus& topic : mirror.topics) {
    for (const admin::MirrorPartitionStatus& one : topic.partitions) {
      const std::string name = fmt::format("{}-{}", topic.name, one.partition.value());
      if (!one.error.empty()) errors[one.error].push_back(name);
      if (needs_truncation(topic, one))
        errors["to save and remove the records that the source lacks, repeat weir mirror create with --replace --truncate"]
            .push_back(name);
    }
  }
  std::vector<std::string> lines;
  if (!mirror.error.empty()) lines.push_back(mirror.error);
  for (const admin::MirrorSkip& skip : mirror.skipped) {
    if (skip.is_error && !mirror.definition.is_promoted) errors["not completely copied; see below"].push_back(skip.name);
  }
  for (const auto& [error, names] : errors) lines.push_back(admin::some_names(names) + ": " + error);
  return lines;
}

Task<Result<void>> show_mirrors(ClientContext& context, MirrorArgs args) {
  WEIR_CO_TRY(const auto mirrors, co_await admin::describe_mirrors(context.cluster, args.name, context.patience()));
  if (mirrors.empty() && !args.cluster.json) fmt::print("no mirrors; create one with weir mirror create NAME --from HOST:PORT\n");
  for (const admin::MirrorStatus& mirror : mirrors) {
    if (&mirror != &mirrors.front() && !args.cluster.json) fmt::print("\n");
    print_mirror(mirror, args.cluster.json);
  }
  co_return Result<void>();
}

void declare_mirror_status(command::OptionList& options, MirrorArgs& args) {
  options.cluster(args.cluster);
  options.text("mirror", args.name);
}

}  // namespace

void print_mirror(const admin::MirrorStatus& mirror, bool is_json) {
  if (is_json) return fmt::print("{}\n", admin::mirror_json(mirror, true));
  const MirrorDefinition& definition = mirror.definition;
  fmt::print("mirror {} from {}: {}{}\n", definition.name, definition.bootstrap, mirror.state(),
             definition.is_promoted ? "" : ", lag " + mirror_lag_text(mirror.lag()));
  if (mirror.synced_at != kNoTimestamp) {
    fmt::print("offsets of {}{}, synchronized at {}\n", counted(static_cast<uint64_t>(mirror.groups), "group"),
               definition.copies_acls ? " and " + counted(static_cast<uint64_t>(mirror.acls), "ACL") : "",
               command::iso_text(mirror.synced_at));
  }
  if (!definition.topics.empty()) fmt::print("topics matching {}\n", command::printable(definition.topics));
  if (!definition.groups.empty()) fmt::print("groups matching {}\n", command::printable(definition.groups));
  if (definition.throttle_bytes > 0)
    fmt::print("throttled to {}/s per broker\n", bytes_text(static_cast<double>(definition.throttle_bytes)));
  if (!definition.registry.empty()) fmt::print("schemas from {}\n", command::printable(definition.registry));
  if (definition.copies_sql) fmt::print("with SQL objects and their state\n");
  command::Table table({"TOPIC", "STATE", ">PARTITIONS", ">LAG"});
  for (const admin::MirrorTopicStatus& topic : mirror.topics) {
    const bool is_promoted = topic.phase == MirrorPhase::kPromoted;
    table.add({topic.name, std::string(admin::mirror_topic_state(mirror, topic)),
               is_promoted ? "-" : fmt::to_string(topic.partitions.size()), is_promoted ? "-" : mirror_lag_text(topic.lag())});
  }
  if (!mirror.topics.empty()) fmt::print("\n{}", table.text(command::terminal_width()));
  print_mirror_section("errors", mirror_error_lines(mirror));
  print_mirror_section("warnings", admin::mirror_warnings(mirror));
  std::vector<std::string> skipped;
  for (const admin::MirrorSkip& skip : mirror.skipped)
    skipped.push_back(fmt::format("{}{}: {}", skip.kind == "other" ? "" : skip.kind + " ", skip.name, skip.reason));
  print_mirror_section("not copied", skipped);
}

extern constinit const command::Command kMirrorStatusCommand{"mirror status", kMirrorStatusPage,
                                                             &command::with_cluster<declare_mirror_status, show_mirrors>};

}  // namespace weir::cli
