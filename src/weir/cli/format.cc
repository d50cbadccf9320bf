// weir format: prepares log directories for their first start. `weir serve` does it too on an empty directory; this is for
// those who want to choose the cluster id.
#include <unistd.h>

#include <fmt/format.h>

#include "weir/cli/any_command.h"
#include "weir/cli/load_config.h"
#include "weir/metadata/format.h"
#include "weir/runtime/real/process.h"

namespace weir::cli {
namespace {

constexpr std::string_view kFormatPage = R"(weir format: format a data directory before its first use

usage: weir format [server.properties] [options]

weir serve formats an empty directory automatically; use this command to choose the cluster ID. A directory that is
already formatted is left unchanged.

  --cluster-id ID           cluster ID (default: generate one)
  --release-version VERSION use the feature versions of Kafka 4.3 (default) or 4.4
  --data-dir DIR            data directory; logs are stored in DIR/log
  --override KEY=VALUE      set one property; repeatable
)";

struct FormatArgs {
  ConfigArgs config;
  std::string cluster_id;
  std::optional<std::string> release;
};

struct Formatting {
  std::vector<std::string> dirs;
  metadata::FormatOptions options;
  bool has_release = false;
};

runtime::Task<int> run_format(runtime::Environment& environment, Formatting wanted) {
  size_t already = 0;
  for (const std::string& dir : wanted.dirs) {
    const auto found = co_await storage::read_meta_properties(environment.disk, dir);
    if (found && *found) ++already;
  }
  const auto formatted = co_await metadata::format(environment, wanted.dirs, wanted.options);
  if (!formatted) {
    report(formatted.error());
    co_return kFailed;
  }
  if (already > 0 && wanted.has_release)
    report_warning("--release-version has no effect on a formatted node; start it and run weir cluster upgrade");
  const bool nothing_new = already == wanted.dirs.size();
  fmt::print("{} cluster {}, node {}\n", nothing_new ? "already formatted:" : "formatted:", formatted->front().cluster_id,
             formatted->front().node_id);
  for (size_t i = 0; i < formatted->size(); ++i)
    fmt::print("  {}  directory id {}\n", wanted.dirs[i], (*formatted)[i].directory_id);
  co_return kDone;
}

int format(const FormatArgs& args) {
  const std::optional<node::Configuration> configuration = load_config(args.config);
  if (!configuration) return kUsage;
  for (const std::string& warning : configuration->warnings) report_warning(warning);
  Formatting wanted{configuration->options.logs.dirs,
                    {.cluster_id = args.cluster_id, .node_id = configuration->options.server.node_id}};
  wanted.options.release = args.release.value_or(std::string(metadata::initial_release(configuration->options.static_config)));
  wanted.has_release = args.release.has_value();
  if (const auto known = metadata::features_of_release(wanted.options.release); !known) {
    report(known.error());
    return kUsage;
  }
  runtime::RealProcess process({.log_level = LogLevel::kWarning});
  return process.run(run_format, wanted);
}

void declare_format(OptionList& options, FormatArgs& args) {
  declare_config(options, args.config);
  options.text("--cluster-id", args.cluster_id);
  options.text("--release-version", args.release);
}

}  // namespace

extern constinit const Command kFormatCommand{"format", kFormatPage, &command::action<declare_format, format>};

}  // namespace weir::cli
