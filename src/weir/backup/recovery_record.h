// Saves the recoveries of a cluster (protocol/weir/recovery_state.h) in a backup, and records a restore as another one.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "weir/backup/manifest.h"
#include "weir/backup/rewrite.h"
#include "weir/backup/run.h"
#include "weir/protocol/weir/recovery_state.h"

namespace weir::backup {

// Call it after the SQL objects were added. Only they depend on recoveries, so without them an error is ignored.
Task<Result<void>> back_up_recoveries(ClientContext* context, Manifest* manifest);

// Whether a cluster with these topics is in use, apart from an earlier attempt of the restore.
bool is_cluster_in_use(const std::vector<client::TopicPtr>& topics, const Manifest& manifest, bool resumes);

struct RestoreRecordInput {
  const RestoreArgs& args;
  const Manifest& manifest;  // with only the restored topics
  const OffsetMaps& offsets;
  const std::map<std::string, Uuid>& existing;  // the topics of the backup that the cluster had
  bool is_supported = false;                    // by all brokers, as far as the user may know
  bool is_cluster_in_use = false;
  bool has_sql_state = false;  // the cluster's own SQL objects are restored
};

enum class RecordedRestore : uint8_t { kNone, kFinished, kOpen };

// Call it after the records are written, and before the SQL catalog is. With --resume, it completes the record of the earlier
// attempt. Returns kNone if the cluster cannot store a record, or the user may not.
Task<Result<RecordedRestore>> record_restore(ClientContext* context, RestoreRecordInput input);

}  // namespace weir::backup
