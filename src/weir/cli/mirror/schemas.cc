#include "weir/cli/mirror/schemas.h"

#include <algorithm>

#include "weir/admin/mirror_skips.h"

namespace weir::cli {

Task<void> replace_unused_registry(ClientContext& context, admin::MirrorStatus* mirror) {
  const std::string topic(registry::kSchemasTopic);
  const auto is_conflict = [&](const admin::MirrorSkip& skip) {
    return skip.kind == "topic" && skip.name == topic && skip.needs_attention;
  };
  const auto conflict = std::ranges::find_if(mirror->skipped, is_conflict);
  if (conflict == mirror->skipped.end()) co_return;
  if (conflict->reason != admin::kUnrelatedLocalTopic) {
    command::report_warning("the source's topic _schemas is not copied: " + conflict->reason);
    co_return;
  }
  const auto ends = co_await context.admin.list_offsets(topic, {}, client::kLatest, context.patience());
  if (!ends) co_return;
  if (std::ranges::all_of(*ends, [](const client::PartitionOffset& end) { return end.offset == Offset(0); })) {
    if (const Result<void> deleted = co_await context.admin.delete_topic(topic, context.patience()); deleted) {
      command::report("the empty local topic _schemas is replaced by that of the source");
      std::erase_if(mirror->skipped, is_conflict);
      co_return;
    }
  }
  command::report_warning(
      "the source's schemas are not copied, because this cluster's registry is in use; mirrored records may be decoded "
      "incorrectly\n"
      "if no local topic needs its schemas, run weir topic delete _schemas\n"
      "otherwise, merge the registries: repeat this command with --replace --registry URL");
}

}  // namespace weir::cli
