// Tells whether a job or a source with a connector runs somewhere, and why its rows may be outdated at this process. Performs no
// I/O.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "weir/engine/job/job_report.h"

namespace weir::engine {

class JobReplica;
struct EngineContext;

struct JobHealth {
  enum class State : uint8_t {
    kRunning,     // its objects may still be paused or stopped
    kStarting,    // its owner does not run it yet
    kUnassigned,  // it has no owner that is alive
    kUnknown,     // the group or the reports cannot be read
  };
  State state = State::kRunning;
  std::string owner = {};
  std::string problem = {};  // a clause that names no object: "its job has no owner: ..."; empty if there is none
};

// While the state is in the directory, every job is running here.
JobHealth health_of_job(const EngineContext& context, uint64_t job);
JobHealth health_of_source(const EngineContext& context, std::string_view name);

// The fields of a report that describe the replica itself.
JobReport replica_report(const JobReplica& replica);
// "node 2" in a cluster, "member \"a\"" in a group.
std::string member_text(const EngineContext& context, std::string_view member);
// Why objects cannot be changed. Empty unless the shared catalog is lost or unreadable.
std::string catalog_warning(const EngineContext& context);

}  // namespace weir::engine
