// weir mirror pause, resume and delete.
#include <fmt/format.h>

#include "weir/cli/mirror/mirror.h"
#include "weir/codec/json_writer.h"

namespace weir::cli {
namespace {

constexpr std::string_view kMirrorPausePage = R"(weir mirror pause: suspend copying

usage: weir mirror pause NAME [options]

The topics stay read-only. Records that the source deletes during the pause are never copied.

  {connection options}
  --json                      print one JSON object

example
  weir mirror pause old
)";

constexpr std::string_view kMirrorResumePage = R"(weir mirror resume: continue copying

usage: weir mirror resume NAME [options]

  {connection options}
  --json                      print one JSON object

example
  weir mirror resume old
)";

constexpr std::string_view kMirrorDeletePage =
    R"(weir mirror delete: remove a promoted mirror, and keep its topics, offsets and ACLs

usage: weir mirror delete NAME [options]

  --force                     first promote the remaining topics as they are, without waiting for the source
  {connection options}
  --json                      print one JSON object

example
  weir mirror delete old
)";

struct MirrorDeleteArgs : MirrorArgs {
  bool is_forced = false;
};

void print_mirror_change(const MirrorArgs& args, std::string_view change) {
  if (!args.cluster.json) return fmt::print("{} mirror {}\n", change, args.name);
  fmt::print("{}", codec::JsonWriter().begin_object().field("name", args.name).field(change, true).end_object().take_line());
}

Task<Result<void>> run_mirror_pause(ClientContext& context, MirrorArgs args) {
  WEIR_CO_CHECK(co_await admin::pause_mirror(context.cluster, args.name, context.patience()));
  print_mirror_change(args, "paused");
  co_return Result<void>();
}

Task<Result<void>> run_mirror_resume(ClientContext& context, MirrorArgs args) {
  WEIR_CO_CHECK(co_await admin::resume_mirror(context.cluster, args.name, context.patience()));
  print_mirror_change(args, "resumed");
  co_return Result<void>();
}

Task<Result<void>> run_mirror_delete(ClientContext& context, MirrorDeleteArgs args) {
  Result<void> deleted = co_await admin::delete_mirror(context.cluster, args.name, context.patience());
  if (!deleted && deleted.error().code() == ErrorCode::kPolicyViolation && args.is_forced) {
    const admin::PromoteOptions options{.is_forced = true};
    WEIR_CO_TRY(const auto promoted, co_await admin::promote_mirror(context.cluster, args.name, options, context.patience()));
    warn_about_lag(promoted);
    warn_about_omissions(promoted);
    deleted = co_await admin::delete_mirror(context.cluster, args.name, context.patience());
  }
  if (deleted) print_mirror_change(args, "deleted");
  co_return deleted;
}

void declare_mirror_delete(command::OptionList& options, MirrorDeleteArgs& args) {
  declare_mirror(options, args);
  options.flag("--force", args.is_forced);
}

}  // namespace

extern constinit const command::Command kMirrorPauseCommand{"mirror pause", kMirrorPausePage,
                                                            &command::with_cluster<declare_mirror, run_mirror_pause>};
extern constinit const command::Command kMirrorResumeCommand{"mirror resume", kMirrorResumePage,
                                                             &command::with_cluster<declare_mirror, run_mirror_resume>};
extern constinit const command::Command kMirrorDeleteCommand{"mirror delete", kMirrorDeletePage,
                                                             &command::with_cluster<declare_mirror_delete, run_mirror_delete>};

}  // namespace weir::cli
