// Where each job runs, as SHOW JOBS, weir.jobs and the metrics report it. Plain aggregates, because they are sent between
// processes (node/sql/codec.h).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "weir/engine/warnings.h"

namespace weir::engine {

// The names under which jobs and sources are listed and placed.
inline std::string job_workload(uint64_t id) { return std::to_string(id); }
inline std::string source_workload(std::string_view name) { return "source " + std::string(name); }

// Describes a job, or a source with a connector. An unknown number is -1.
struct JobSummary {
  std::string job;  // "3", "source shop"
  std::vector<std::string> objects = {};
  // "running", "catching up", "starting", "moving", "paused", "stopped", "unassigned", "unknown" or "dropping"
  std::string state = {};
  std::string owner = {};  // empty if there is none
  std::vector<std::string> standbys = {};
  std::string preferred_owner = {};
  int64_t lag_records = -1;
  int64_t standby_lag_records = -1;  // of the standby that is closest to the end of the job's topic
  int64_t state_bytes = -1;
  int64_t replicas = -1;  // of the job's topic
  int64_t in_sync_replicas = -1;
  std::string reason = {};  // never quotes a record or names an object
  bool wants_standby = false;
  bool is_owned = false;  // by this process
};

struct JobSummaries {
  std::vector<JobSummary> jobs = {};
  Warnings warnings = {};    // about all of them
  bool is_shared = false;    // the state is in topics
  bool is_connected = true;  // to the group; otherwise the placement may be outdated
  bool has_catalog_failure = false;
  uint64_t takeovers = 0;  // by this process, from owners that had not released their jobs
};

}  // namespace weir::engine
