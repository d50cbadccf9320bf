// What the mirror commands share.
#pragma once

#include "weir/admin/mirrors.h"
#include "weir/cli/cluster_command.h"

namespace weir::cli {

struct MirrorArgs {
  ClusterArgs cluster;
  std::string name;
};

void declare_mirror(OptionList& options, MirrorArgs& into);
Task<Result<admin::MirrorStatus>> find_mirror(ClientContext& context, std::string name);
// These read --source-config and --registry-config, and warn about options without effect. Errors: kInvalidArgument.
Result<SourceConfig> read_source_config(const std::string& path);
Result<SourceConfig> read_registry_config(const std::string& path);

// Whether the partition has records that the source lacks, and waits for their truncation.
bool needs_truncation(const admin::MirrorTopicStatus& topic, const admin::MirrorPartitionStatus& partition);
std::string mirror_lag_text(std::optional<int64_t> lag);
void print_mirror(const admin::MirrorStatus& mirror, bool is_json);
// Reports what a forced promotion has not copied.
void warn_about_lag(const admin::MirrorStatus& promoted);
void warn_about_omissions(const admin::MirrorStatus& promoted);

}  // namespace weir::cli
