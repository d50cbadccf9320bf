// Tells whether a job or a source with a connector runs somewhere, and why its rows may be outdated at this process. Performs no
// I/O.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "weir/engine/job/deployment_status.h"

namespace weir::engine {

class Failover;
class JobReplica;

JobHealth health_of_job(Failover& failover, uint64_t job);
JobHealth health_of_source(Failover& failover, std::string_view name);
// Adds the standbys of the job or source, and whether it is moving.
void add_placement(Failover& failover, JobSummary& summary);

// The fields of a report that describe the replica itself.
JobReport replica_report(const JobReplica& replica);
// "node 2" in a cluster, "member \"a\"" in a group.
std::string member_text(Failover& failover, std::string_view member);

}  // namespace weir::engine
