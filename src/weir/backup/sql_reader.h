// Reads the SQL catalog of a cluster or a group and the epoch logs of its jobs: from their topics, or from the export of a single
// node (engine/failover/directory_export.h). The jobs keep running.
#pragma once

#include <string>
#include <vector>

#include "weir/command/client_command.h"
#include "weir/engine/failover/catalog_state.h"

namespace weir::backup {

struct SqlSnapshot {
  enum class Support : uint8_t {
    kSupported,
    kNotWeir,     // and no group was named
    kOldRelease,  // on at least one node
  };
  Support support = Support::kSupported;
  engine::CatalogState catalog = {};  // its revision is 0 unless the catalog topic has one
  bool is_catalog_lost = false;       // topics of jobs exist without a catalog
  std::vector<uint64_t> logs = {};    // the jobs whose logs were written, in the order in which their ends were fixed
};

// The file of a job's log, relative to the backup.
std::string job_log_file(uint64_t job);

// `group` is that of `weir sql run --group`, or empty. If `dir` is not empty, the logs are written below it; each may end in an
// incomplete frame. Errors: kTopicAuthorizationFailed; kUnavailable if the objects keep changing; those of the cluster and the
// disk.
runtime::Task<Result<SqlSnapshot>> read_sql(command::ClientContext* context, std::string group, std::string dir);

// Succeeds if the topic does not exist. Returns once the cluster's metadata no longer has it.
runtime::Task<Result<void>> delete_sql_topic(command::ClientContext* context, std::string name);

}  // namespace weir::backup
