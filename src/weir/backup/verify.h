// Whether a backup is what its manifest says: every file, checksum, batch and record.
#pragma once

#include "weir/backup/manifest.h"
#include "weir/backup/topic_plan.h"
#include "weir/command/progress.h"
#include "weir/runtime/environment.h"

namespace weir::backup {

using command::Progress;

struct VerifyReport {
  size_t topics = 0;
  uint64_t sql_objects = 0;
  uint64_t records = 0;
  uint64_t bytes = 0;
  std::vector<std::string> findings;
  std::map<std::string, RecordSummary> summaries;  // by topic
};

// Errors: kNotFound and the like, kInvalidArgument (no manifest, or one that cannot be read).
runtime::Task<Result<Manifest>> read_manifest(runtime::Disk& disk, std::string dir);
// The topics of `manifest`, and the positions of its groups. After `stop` the report is incomplete.
runtime::Task<VerifyReport> verify_topics(runtime::Environment& env, std::string dir, const Manifest& manifest, Progress& progress,
                                          runtime::StopToken stop = {});
runtime::Task<Result<VerifyReport>> verify_backup(runtime::Environment& env, std::string dir, Progress& progress);

}  // namespace weir::backup
