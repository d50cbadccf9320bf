// weir mirror promote.
#include <set>

#include <fmt/format.h>

#include "weir/admin/mirror_health.h"
#include "weir/base/amounts.h"
#include "weir/cli/mirror/mirror.h"
#include "weir/cli/mirror/schemas.h"
#include "weir/codec/json_writer.h"

namespace weir::cli {
namespace {

constexpr std::string_view kMirrorPromotePage = R"(weir mirror promote: stop copying, and make the topics writable

usage: weir mirror promote NAME [options]

Stop the source's producers and consumers first. The command waits until the source has had no new record for 5 seconds,
everything is copied, and no transaction is open. If it is interrupted, run it again.

  --topics REGEX              promote only these topics; the others are still copied
  --force                     do not wait for the source: give up the lag, and abort open transactions
  --timeout DURATION          fail after this time, without changing a topic (default 60s)
  --registry-config FILE      properties file for the source's registry: basic.auth.user.info, ssl.*
  -b, --bootstrap-server LIST host:port[,host:port...] (default localhost:9092)
  --command-config FILE       client.properties file with credentials and TLS settings
  --data-dir DIR              connect as the owner of the local node that uses this data directory
  --json                      print one JSON object

examples
  weir mirror promote old
  weir mirror promote primary --force
)";

struct MirrorPromoteArgs : MirrorArgs {
  std::optional<std::string> topics;
  bool is_forced = false;
  int64_t timeout_ms = 60'000;
  std::string registry_config;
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

void warn_about_omissions(const admin::MirrorStatus& before, const admin::MirrorStatus& after) {
  std::set<std::string> warnings;
  for (const admin::MirrorStatus* status : {&before, &after}) {
    for (std::string& warning : admin::mirror_warnings(*status)) warnings.insert(std::move(warning));
    for (const admin::MirrorSkip& skip : status->skipped) {
      if (skip.needs_attention) warnings.insert(fmt::format("{} {} was not copied: {}", skip.kind, skip.name, skip.reason));
    }
  }
  for (const std::string& warning : warnings) command::report_warning(warning);
}

Task<Result<void>> promote_mirror_topics(ClientContext& context, MirrorPromoteArgs args) {
  if (args.topics == "") co_return fail(ErrorCode::kInvalidArgument, "--topics is empty; omit it to promote all topics");
  WEIR_CO_TRY(const admin::MirrorStatus before, co_await find_mirror(context, args.name));
  const SchemaImport schemas{.url = before.definition.registry, .config = args.registry_config};
  if (!args.is_forced) WEIR_CO_CHECK(co_await import_schemas(context, schemas));
  const admin::PromoteOptions options{.topics = args.topics.value_or(""),
                                      .is_forced = args.is_forced,
                                      .timeout = std::chrono::milliseconds(args.timeout_ms),
                                      .on_wait = [](const std::string& reason) { command::report_hint(reason); }};
  const client::Patience patience{Deadline::at(context.patience().deadline.when + options.timeout), context.stop};
  WEIR_CO_TRY(const admin::MirrorStatus promoted, co_await admin::promote_mirror(context.cluster, args.name, options, patience));
  print_promotion(args, promoted);
  warn_about_omissions(before, promoted);
  // A producer may have registered a schema during the wait.
  const Result<void> imported = co_await import_schemas(context, schemas);
  if (imported) co_return imported;
  const Error error =
      imported.error().within("the topics are promoted, but recent schemas may be missing until this command is repeated");
  if (!args.is_forced) co_return fail(error);
  command::report_warning(error.message());
  co_return Result<void>();
}

std::function<int()> declare_mirror_promote(command::OptionList& options) {
  const auto args = std::make_shared<MirrorPromoteArgs>();
  declare_mirror(options, *args);
  options.text("--topics", args->topics);
  options.flag("--force", args->is_forced);
  options.duration("--timeout", args->timeout_ms, INT32_MAX);
  options.text("--registry-config", args->registry_config);
  return [args] { return command::run_client(*args, args->cluster, &promote_mirror_topics); };
}

}  // namespace

extern constinit const command::Command kMirrorPromoteCommand{"mirror promote", kMirrorPromotePage, &declare_mirror_promote};

}  // namespace weir::cli
