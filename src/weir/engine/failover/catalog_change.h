// Derives the job records of the shared catalog from a change of its objects, and the units of placement from both. Performs no
// I/O.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "weir/engine/failover/catalog_state.h"
#include "weir/engine/job/job_layout.h"
#include "weir/engine/job_summary.h"
#include "weir/placement/placement.h"
#include "weir/protocol/weir/recovery_state.h"

namespace weir::engine {

struct RenamePlan;  // rename_plan.h

struct CatalogChange {
  const Objects& before;  // the objects of the catalog
  const Objects& next;    // with normalized jobs
  const Names& new_dataflows;
  const RenamePlan* renames;  // may be null
  const std::string& member;  // the one that makes the change
  const Recoveries* recoveries = nullptr;
};

// Errors: 55000 if a new job needs the state of a job that does not have its own first state yet.
Result<void> apply_change(const CatalogChange& change, CatalogState& catalog);

// Empty unless the dataflow, which may be null, is a sink that writes to a topic.
std::string_view written_topic(const DataflowDefinition* dataflow);

// The jobs that must not run, because a new job has yet to read their logs.
std::set<uint64_t> suspended_jobs(const CatalogState& catalog);
// Whether a job with this spec must wait until another job has stopped writing to one of its sink topics.
bool waits_for_dropped_sink(const CatalogState& catalog, uint64_t id, const JobSpec& spec, const std::set<uint64_t>& suspended);

using JobSpecs = std::map<uint64_t, std::shared_ptr<const JobSpec>>;

// The key in CatalogState::properties of the member whose files a source reads.
inline std::string source_member_property(std::string_view name) { return "source member " + std::string(name); }
// The key of the member that a user has chosen for a source.
inline std::string preferred_member_property(std::string_view name) { return "preferred member " + std::string(name); }

// Jobs form one unit if one subscribes to a view of the other, replaces one of its views, or starts from its state.
std::vector<placement::Unit> placement_units(const CatalogState& catalog, const JobSpecs& specs);

}  // namespace weir::engine
