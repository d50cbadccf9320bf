#include "weir/engine/failover/catalog_change.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/engine/catalog/rename_plan.h"
#include "weir/engine/failover/local_files.h"
#include "weir/engine/failover/owner_requests.h"

namespace weir::engine {
namespace {

// The entries of each of `jobs`, as text.
std::map<uint64_t, std::string> job_entry_texts(const ObjectsFile& file, const JobIds& jobs) {
  std::map<uint64_t, std::string> texts;
  for (const ObjectEntry& entry : file.objects) {
    if (jobs.contains(entry.job)) texts[entry.job] += text_of(ObjectsFile{.objects = {entry}});
    if (entry.previous && jobs.contains(entry.previous->job)) texts[entry.previous->job] += entry.name + "\n";
  }
  for (const ObjectEntry& saved : file.saved) {
    if (jobs.contains(saved.job)) texts[saved.job] += text_of(ObjectsFile{.objects = {saved}});
  }
  return texts;
}

// An alert or a sink that replaces another continues with its pending messages.
std::vector<ObjectEntry> predecessors_of_job(const CatalogChange& change, uint64_t id) {
  std::vector<ObjectEntry> predecessors;
  for (const ObjectEntry& entry : change.next.file.objects) {
    if (entry.job != id) continue;
    const DataflowDefinition* const dataflow = change.next.dataflow(entry.name);
    const DataflowDefinition* const old = change.before.dataflow(entry.name);
    if (dataflow == nullptr || dataflow->is_view() || old == nullptr || old->is_view()) continue;
    ObjectEntry& predecessor = predecessors.emplace_back(*change.before.entry(entry.name));
    predecessor.recipe.statements = change.before.statements_of(predecessor);
  }
  return predecessors;
}

// Two edits as one, from the definitions before `first` to those after `second`.
std::vector<ContinuedDataflow> combined_edits(std::vector<ContinuedDataflow> first, std::vector<ContinuedDataflow> second) {
  for (ContinuedDataflow& later : second) {
    const auto earlier = std::ranges::find(first, later.old_name, &ContinuedDataflow::name);
    if (earlier == first.end()) continue;
    later.old_name = earlier->old_name;
    later.old_recipe = earlier->old_recipe;
    first.erase(earlier);
  }
  first.insert(first.end(), second.begin(), second.end());
  return first;
}

Result<void> add_job_record(uint64_t id, JobSeed seed, const Recoveries* recoveries, CatalogState& catalog) {
  JobRecord& record = catalog.jobs[id];
  for (const uint64_t from : seed.origins()) {
    const JobRecord& origin = catalog.jobs[from];
    if (origin.seed.has_state()) {
      return fail(SqlState::kObjectNotInPrerequisiteState,
                  fmt::format("job {} is still copying its state after an earlier change; see SHOW JOBS, and try again", from));
    }
    record.uses_relay = record.uses_relay || origin.uses_relay;
    if (from != seed.origin) continue;
    record.preferred_member = origin.preferred_member;
    // The origin may not have followed the promotion yet, for example because it is paused.
    const Recovery* const promotion = recoveries == nullptr ? nullptr : first_promotion_of(*recoveries, origin.topic_id);
    record.forked_by =
        origin.forked_by != 0 || promotion == nullptr ? origin.forked_by : static_cast<uint64_t>(promotion->number);
    if (!origin.unconverted) continue;
    if (!seed.renames.names.empty()) {
      return fail(SqlState::kObjectNotInPrerequisiteState,
                  fmt::format("cannot rename an object of job {}: {}", from, origin.unconverted->error().message()));
    }
    seed.continued = combined_edits(origin.unconverted->continued, std::move(seed.continued));
  }
  record.seed = std::move(seed);
  return {};
}

bool sends_email(const DataflowDefinition& dataflow) {
  const auto* const alert = std::get_if<alert::Definition>(&dataflow.definition);
  return alert != nullptr &&
         std::ranges::count(alert->notifications, alert::Notification::Kind::kEmail, &alert::Notification::kind) > 0;
}

// Disjoint sets of jobs, each represented by its lowest number.
class ConnectedJobs {
 public:
  uint64_t root(uint64_t job) const {
    for (auto parent = parents_.find(job); parent != parents_.end(); parent = parents_.find(job)) job = parent->second;
    return job;
  }
  void connect(uint64_t a, uint64_t b) {
    a = root(a);
    b = root(b);
    if (a != b) parents_[std::max(a, b)] = std::min(a, b);
  }

 private:
  std::map<uint64_t, uint64_t> parents_;
};

ConnectedJobs connect_jobs(const CatalogState& catalog, const JobSpecs& specs) {
  ConnectedJobs connected;
  std::map<std::string_view, uint64_t> job_of;
  for (const ObjectEntry& entry : catalog.objects.objects) {
    if (entry.job != 0) job_of[entry.name] = entry.job;
    if (entry.previous) connected.connect(entry.job, entry.previous->job);
  }
  // All versions of a view run together, so a reader finds any of them.
  for (const ObjectEntry& saved : catalog.objects.saved)
    connected.connect(saved.job, job_of.emplace(saved.name, saved.job).first->second);
  for (const auto& [id, spec] : specs) {
    for (const streams::ViewLayout& input : spec->inputs) {
      if (const auto upstream = job_of.find(input.name); upstream != job_of.end()) connected.connect(id, upstream->second);
    }
  }
  for (const auto& [id, record] : catalog.jobs) {
    for (const uint64_t origin : record.seed.origins()) connected.connect(id, origin);
  }
  return connected;
}

}  // namespace

std::string_view written_topic(const DataflowDefinition* dataflow) {
  const auto* const sink = dataflow == nullptr ? nullptr : std::get_if<streams::SinkDefinition>(&dataflow->definition);
  return sink == nullptr ? std::string_view() : sink->topic;
}

Result<void> apply_change(const CatalogChange& change, CatalogState& catalog) {
  const uint64_t revision = ++catalog.objects_revision;
  const JobIds changed = changed_jobs(change.before, change.next);
  const std::map<uint64_t, std::string> before = job_entry_texts(change.before.file, changed);
  const std::map<uint64_t, std::string> next = job_entry_texts(change.next.file, changed);
  const std::map<uint64_t, JobOrigin> origins = job_origins(change.before, change.next);
  for (const auto& [id, text] : next) {
    const auto old = before.find(id);
    if (old == before.end()) {
      JobSeed seed;
      if (change.renames != nullptr)
        seed = {.origin = change.renames->jobs.at(id).origin, .renames = change.renames->jobs.at(id).renames};
      else if (origins.contains(id))
        seed = {.origin = origins.at(id).job, .continued = origins.at(id).continued};
      else
        seed.predecessors = predecessors_of_job(change, id);
      WEIR_CHECK(add_job_record(id, std::move(seed), change.recoveries, catalog));
    }
    if (old == before.end() || old->second != text) catalog.jobs[id].revision = revision;
  }
  for (const auto& [id, text] : before) {
    if (!next.contains(id)) catalog.jobs[id].revision = revision;
  }
  for (const ObjectEntry& entry : change.before.file.objects) {
    const std::string_view topic = changed.contains(entry.job) ? written_topic(change.before.dataflow(entry)) : "";
    if (change.renames == nullptr && !topic.empty() && topic != written_topic(change.next.dataflow(entry.name)))
      catalog.jobs[entry.job].dropped_sinks.emplace(topic);
    if (has_source_connector(&entry) && change.next.entry(entry.name) == nullptr)
      catalog.properties.erase(preferred_member_property(entry.name));
  }
  catalog.objects = change.next.file;
  add_clean_up_requests(change.before, change.next, catalog);
  return pin_local_objects(change.next, change.member, catalog);
}

std::set<uint64_t> suspended_jobs(const CatalogState& catalog) {
  std::set<uint64_t> suspended;
  for (const auto& [id, record] : catalog.jobs) suspended.merge(record.seed.origins());
  return suspended;
}

// A suspended job is fenced by the job that reads its log. If this job reads one too, waiting could deadlock.
bool waits_for_dropped_sink(const CatalogState& catalog, uint64_t id, const JobSpec& spec, const std::set<uint64_t>& suspended) {
  const bool suspends_job = !catalog.jobs.at(id).seed.origins().empty();
  for (const auto& [other, record] : catalog.jobs) {
    if (other >= id || record.dropped_sinks.empty() || (suspends_job && suspended.contains(other))) continue;
    for (const DataflowDefinition& dataflow : spec.dataflows) {
      if (record.dropped_sinks.contains(std::string(written_topic(&dataflow)))) return true;
    }
  }
  return false;
}

std::vector<placement::Unit> placement_units(const CatalogState& catalog, const JobSpecs& specs) {
  const ConnectedJobs connected = connect_jobs(catalog, specs);
  std::map<uint64_t, placement::Unit> by_root;
  for (const auto& [id, record] : catalog.jobs) {
    placement::Unit& unit = by_root[connected.root(id)];
    if (unit.workloads.empty()) unit.has_state = false;
    unit.workloads.push_back(job_workload(id));
    if (!record.required_member.empty()) unit.required_member = record.required_member;
    if (!record.seed.directory_member.empty()) unit.required_member = record.seed.directory_member;
    if (!record.preferred_member.empty()) unit.preferred_member = record.preferred_member;
    const auto spec = specs.find(id);
    if (spec == specs.end()) continue;
    unit.has_state = unit.has_state || spec->second->paused.empty();
    for (const DataflowDefinition& dataflow : spec->second->dataflows) {
      unit.objects.push_back(dataflow.name);
      unit.needs_mail = unit.needs_mail || sends_email(dataflow);
    }
  }
  std::vector<placement::Unit> units;
  units.reserve(by_root.size());
  for (auto& [root, unit] : by_root) units.push_back(std::move(unit));
  for (const ObjectEntry& entry : catalog.objects.objects) {
    if (!has_source_connector(&entry)) continue;
    const auto member = catalog.properties.find(source_member_property(entry.name));
    const auto preferred = catalog.properties.find(preferred_member_property(entry.name));
    units.push_back({.workloads = {source_workload(entry.name)},
                     .objects = {entry.name},
                     .required_member = member == catalog.properties.end() ? "" : member->second,
                     .preferred_member = preferred == catalog.properties.end() ? "" : preferred->second,
                     .has_state = false});
  }
  std::set<std::string> dropped_sources;  // their owners have yet to clean up
  for (const SourceRequest& request : source_requests(catalog)) dropped_sources.insert(request.source);
  for (const ObjectEntry& entry : catalog.objects.objects) {
    if (has_source_connector(&entry)) dropped_sources.erase(entry.name);
  }
  for (const std::string& name : dropped_sources) units.push_back({.workloads = {source_workload(name)}, .has_state = false});
  for (const SourceRequest& request : source_requests(catalog)) {
    const auto is_its_unit = [&](const placement::Unit& unit) {
      return unit.workloads.front() == source_workload(request.source);
    };
    WEIR_ASSERT(std::ranges::any_of(units, is_its_unit), request.source);
  }
  return units;
}

}  // namespace weir::engine
