// The SQL jobs of a cluster, for `weir cluster`, `weir cluster remove` and `weir doctor`.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "weir/admin/sql_jobs.h"
#include "weir/codec/json.h"
#include "weir/codec/json_writer.h"
#include "weir/command/client_command.h"

namespace weir::cli {

// `response` is that of GET /api/jobs. Nullopt unless the node shares its objects. Performs no I/O.
std::optional<admin::SqlJobs> parse_sql_jobs(const codec::JsonValue& response);

// Reads the jobs from their group, which does not know their lag. An error becomes SqlJobs::warning.
runtime::Task<admin::SqlJobs> read_jobs_from_group(command::ClientContext* context,
                                                   const std::map<BrokerId, admin::Options>* options);

void print_sql_jobs(const admin::SqlJobs& jobs);
// Writes the keys `sql_jobs` and `sql_warning`.
void write_sql_jobs(const admin::SqlJobs& jobs, codec::JsonWriter& json);

// What the removal of a node does to the SQL jobs.
struct JobRemoval {
  std::vector<admin::SqlJob> moved = {};
  std::vector<admin::SqlJob> lost = {};  // they use the node's files
  std::string warning = {};
  bool is_member = false;  // the node is running, and can hand its jobs over
};

// Call it only if admin::has_shared_sql().
runtime::Task<JobRemoval> plan_job_removal(command::ClientContext* context, BrokerId node, bool is_up);
void print_job_removal(const JobRemoval& removal, BrokerId node);
// Makes the node hand its jobs over, and waits until it has. Errors: kCancelled, and errors from the admin requests.
runtime::Task<Result<void>> drain_jobs(command::ClientContext* context, BrokerId node);

}  // namespace weir::cli
