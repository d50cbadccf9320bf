#include "weir/cli/mirror/mirror.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/admin/findings.h"
#include "weir/admin/mirror_skips.h"
#include "weir/base/amounts.h"
#include "weir/command/data_dir.h"
#include "weir/command/whole_file.h"

namespace weir::cli {
namespace {

constexpr std::string_view kMirrorPage = R"(weir mirror: copy another cluster, for migration or disaster recovery

usage: weir mirror COMMAND [options]

  create NAME --from LIST     copy the topics and committed offsets of a Kafka or Weir cluster, continuously
  status [NAME]               show the lag, the errors, and what is not copied
  verify NAME                 compare the copy with the source
  promote NAME                stop copying, and make the topics writable
  pause|resume NAME           suspend or continue copying
  delete NAME                 remove the mirror, and keep its topics

Run the commands against the destination. Records keep their offsets, and nothing is written to the source.

examples
  weir mirror create old --from kafka1:9092
  weir mirror status old
  weir mirror promote old
)";

constexpr size_t kSourceConfigBytesMax = 1 << 20;

Result<SourceConfig> read_mirror_options(const std::string& flag, decltype(&admin::source_config_of) parse,
                                         const std::string& path) {
  const auto invalid = [&](const Error& error) { return fail(ErrorCode::kInvalidArgument, flag + ": " + error.message()); };
  const Result<std::string> text = command::read_text_file(path, kSourceConfigBytesMax);
  if (!text) return invalid(text.error());
  // Symbolic links are not resolved, because their targets change when a mounted secret is rotated.
  const std::string absolute = command::absolute_path(path);
  std::vector<std::string> ignored;
  Result<SourceConfig> config = parse(absolute, *text, ignored);
  if (!config) return invalid(config.error());
  for (const char* const name : {"bootstrap.servers", "schema.registry.url", "basic.auth.credentials.source"})
    std::erase(ignored, name);
  if (!ignored.empty())
    command::report_warning(fmt::format("{}: these options have no effect: {}", flag, fmt::join(ignored, ", ")));
  return config;
}

}  // namespace

void declare_mirror(command::OptionList& options, MirrorArgs& into) {
  options.cluster(into.cluster);
  options.single_argument("mirror", into.name);
}

Task<Result<admin::MirrorStatus>> find_mirror(ClientContext& context, std::string name) {
  if (name.empty()) co_return fail(ErrorCode::kInvalidArgument, "the name of the mirror is empty");
  WEIR_CO_TRY(auto mirrors, co_await admin::describe_mirrors(context.cluster, name, context.patience()));
  if (mirrors.empty()) co_return fail(ErrorCode::kResourceNotFound, fmt::format("mirror \"{}\" does not exist", name));
  co_return std::move(mirrors.front());
}

Result<SourceConfig> read_source_config(const std::string& path) {
  return read_mirror_options("--source-config", &admin::source_config_of, path);
}

Result<SourceConfig> read_registry_config(const std::string& path) {
  return read_mirror_options("--registry-config", &admin::registry_config_of, path);
}

bool needs_truncation(const admin::MirrorTopicStatus& topic, const admin::MirrorPartitionStatus& partition) {
  const bool is_waiting =
      topic.phase == MirrorPhase::kAttached || (topic.phase == MirrorPhase::kMirroring && partition.is_failed);
  return is_waiting && partition.common_end != kNoOffset && partition.common_end < partition.local_end;
}

std::string mirror_lag_text(std::optional<int64_t> lag) { return lag ? count_text(static_cast<uint64_t>(*lag)) : "unknown"; }

void warn_about_lag(const admin::MirrorStatus& promoted) {
  if (promoted.topics.empty()) return;
  std::vector<std::string> behind;
  for (const admin::MirrorTopicStatus& topic : promoted.topics) {
    for (const admin::MirrorPartitionStatus& one : topic.partitions) {
      if (one.lag() != 0)
        behind.push_back(fmt::format("{}-{} ({})", topic.name, one.partition.value(), mirror_lag_text(one.lag())));
    }
  }
  command::report_warning(
      fmt::format("the promotion was forced, so the source may have records{} that were not copied\nlast known lag: {}",
                  promoted.definition.registry.empty() ? "" : " and schemas", behind.empty() ? "0" : admin::some_names(behind)));
}

// The warnings of the partitions are from before the promotion. Those that still apply have become skips.
void warn_about_omissions(const admin::MirrorStatus& promoted) {
  for (const std::string& warning : promoted.warnings) command::report_warning(warning);
  for (const admin::MirrorSkip& skip : promoted.skipped) {
    if (skip.kind == admin::kMissingRecords)
      command::report_warning(fmt::format("{} is incomplete: {}", skip.name, skip.reason));
    else if (skip.needs_attention)
      command::report_warning(fmt::format("{} {} was not copied: {}", skip.kind, skip.name, skip.reason));
  }
}

extern constinit const command::Command kMirrorCommand{"mirror", kMirrorPage, nullptr};

}  // namespace weir::cli
