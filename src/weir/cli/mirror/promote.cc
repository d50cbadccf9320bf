// weir mirror promote.
#include <fmt/format.h>

#include "weir/admin/checks.h"
#include "weir/base/amounts.h"
#include "weir/cli/mirror/mirror.h"
#include "weir/cli/mirror/sql_objects.h"
#include "weir/codec/json_writer.h"

namespace weir::cli {
namespace {

constexpr std::string_view kMirrorPromotePage = R"(weir mirror promote: stop copying, and make the topics writable

usage: weir mirror promote NAME [options]

Stop the source's producers and consumers first. The command waits until the source has had no new record for 5 seconds,
everything is copied, and no transaction is open. If it is interrupted, run it again. For a mirror with --sql, also set
weir.sql.hold=true on the source.

  --topics REGEX              promote only these topics; the others are still copied
  --force                     do not wait for the source: give up the lag, and abort open transactions
  --timeout DURATION          fail after this time, without changing a topic (default 60s)
  {connection options}
  --json                      print one JSON object

examples
  weir mirror promote old
  weir mirror promote primary --force
)";

struct MirrorPromoteArgs : MirrorArgs {
  std::optional<std::string> topics;
  bool is_forced = false;
  int64_t timeout_ms = 60'000;
};

void print_promotion(const MirrorPromoteArgs& args, const admin::MirrorStatus& promoted) {
  std::vector<std::string> names;
  for (const admin::MirrorTopicStatus& topic : promoted.topics) names.push_back(topic.name);
  if (args.is_forced) warn_about_lag(promoted);
  if (args.cluster.json) {
    codec::JsonWriter json;
    json.begin_object().field("name", args.name).key("topics").array(names).field("lag", promoted.lag());
    fmt::print("{}", json.end_object().take_line());
  } else if (names.empty()) {
    fmt::print("mirror {}: no topics were left to promote\n", args.name);
  } else {
    fmt::print("mirror {}: promoted {}, now writable: {}\n", args.name, counted(names.size(), "topic"), admin::some_names(names));
  }
}

Task<Result<void>> promote_mirror_topics(ClientContext& context, MirrorPromoteArgs args) {
  if (args.topics == "") co_return fail(ErrorCode::kInvalidArgument, "--topics is empty; omit it to promote all topics");
  const admin::PromoteOptions options{.topics = args.topics.value_or(""),
                                      .is_forced = args.is_forced,
                                      .timeout = std::chrono::milliseconds(args.timeout_ms),
                                      .on_wait = [](const std::string& reason) { command::report_hint(reason); }};
  const client::Patience patience{Deadline::at(context.patience().deadline.when + options.timeout), context.stop};
  WEIR_CO_TRY(const admin::MirrorStatus promoted, co_await admin::promote_mirror(context.cluster, args.name, options, patience));
  print_promotion(args, promoted);
  warn_about_omissions(promoted);
  if (!promoted.definition.copies_sql) co_await warn_about_moved_tables(context, &promoted);
  if (args.cluster.json) co_return Result<void>();
  fmt::print(
      "{}weir recovery status lists what may be lost or repeated\n",
      promoted.definition.copies_sql ? "" : "SQL objects and their state were not copied, because the mirror has no --sql\n");
  co_return Result<void>();
}

void declare_mirror_promote(command::OptionList& options, MirrorPromoteArgs& args) {
  declare_mirror(options, args);
  options.text("--topics", args.topics);
  options.flag("--force", args.is_forced);
  options.duration("--timeout", args.timeout_ms, INT32_MAX);
}

}  // namespace

extern constinit const command::Command kMirrorPromoteCommand{
    "mirror promote", kMirrorPromotePage, &command::with_cluster<declare_mirror_promote, promote_mirror_topics>};

}  // namespace weir::cli
