#include "weir/engine/job/job_layout.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "weir/base/assert.h"

namespace weir::engine {
namespace {

// One version of a dataflow, as a member of a job.
struct JobMember {
  size_t index;  // among the objects or the saved versions of the file
  const ObjectEntry* entry;
  const DataflowDefinition* dataflow;  // null: invalid
  bool is_previous;

  uint64_t job() const { return is_previous ? entry->previous->job : entry->job; }
  int64_t frozen_since_us() const { return entry->frozen ? entry->frozen->since_us : 0; }
  // A limit or a crash of the new version does not stop the version that still serves.
  bool is_paused() const {
    return entry->pause && (!is_previous || entry->pause->cause == Pause::Cause::kUser || entry->has_dropped_input());
  }
  bool reads(std::string_view view) const {
    return dataflow != nullptr && std::ranges::find(dataflow->views, view, &streams::ViewLayout::name) != dataflow->views.end();
  }
};
using JobMembers = std::vector<JobMember>;

// Previous versions were planned from earlier statements, so the order of the file may not be their dependency order.
void sort_by_dependencies(JobMembers& members) {
  for (auto next = members.begin(); next != members.end(); ++next) {
    const auto ready = std::find_if(next, members.end(), [&](const JobMember& member) {
      if (member.dataflow == nullptr || member.dataflow->views.empty()) return true;
      return std::none_of(next, members.end(), [&](const JobMember& other) { return member.reads(other.entry->name); });
    });
    WEIR_ASSERT(ready != members.end(), next->entry->name);
    std::rotate(next, ready, ready + 1);
  }
}

void for_each_member(const Objects& objects, FunctionRef<void(const JobMember&)> visit) {
  size_t index = 0;
  for (const ObjectEntry& entry : objects.file.objects) {
    if (entry.job != 0) visit({index, &entry, objects.dataflow(entry), false});
    // A previous version that is also saved is one member.
    if (entry.previous && objects.version_in_job(entry.name, entry.previous->job) == nullptr)
      visit({index, &entry, objects.dataflow(entry, true), true});
    ++index;
  }
  index = 0;
  for (const ObjectEntry& saved : objects.file.saved) visit({index++, &saved, objects.dataflow(saved), false});
}

std::map<uint64_t, JobMembers> members_by_job(const Objects& objects, FunctionRef<bool(uint64_t job)> is_wanted) {
  std::map<uint64_t, JobMembers> jobs;
  for_each_member(objects, [&](const JobMember& member) {
    if (is_wanted(member.job())) jobs[member.job()].push_back(member);
  });
  for (auto& [id, members] : jobs) sort_by_dependencies(members);
  return jobs;
}

void move_to_new_job(Objects& objects, const JobMembers& members) {
  const uint64_t job = objects.file.next_job++;
  const uint64_t origin = members.front().job();
  objects.origins[job] = {origin};
  for (const JobMember& member : members) {
    ObjectEntry* const current = objects.entry(member.entry->name);
    if (current != nullptr && current->previous && current->previous->job == origin) current->previous->job = job;
    if (!member.is_previous) (member.entry->is_saved() ? objects.file.saved : objects.file.objects)[member.index].job = job;
  }
}

// Views have most of the state, so the first group that has one stays in the job.
void separate_frozen_versions(Objects& objects) {
  JobIds jobs;
  for_each_member(objects, [&](const JobMember& member) {
    if (member.entry->frozen) jobs.insert(member.job());
  });
  if (jobs.empty()) return;
  std::map<uint64_t, std::map<int64_t, JobMembers>> groups;
  for_each_member(objects, [&](const JobMember& member) {
    if (jobs.contains(member.job())) groups[member.job()][member.frozen_since_us()].push_back(member);
  });
  const auto is_view = [](const JobMember& member) { return member.entry->kind == sql::ObjectKind::kMaterializedView; };
  for (auto& [id, by_edit] : groups) {
    const auto staying = std::ranges::find_if(by_edit, [&](const auto& one) { return std::ranges::any_of(one.second, is_view); });
    by_edit.erase(staying == by_edit.end() ? by_edit.begin() : staying);
    for (const auto& [since_us, leaving] : by_edit) move_to_new_job(objects, leaving);
  }
}

void split_off_where(Objects& objects, FunctionRef<bool(const JobMember&)> is_chosen) {
  JobIds jobs;
  for_each_member(objects, [&](const JobMember& member) {
    if (is_chosen(member)) jobs.insert(member.job());
  });
  if (jobs.empty()) return;
  for (const auto& [id, members] : members_by_job(objects, [&](uint64_t job) { return jobs.contains(job); })) {
    JobMembers leaving;
    for (const JobMember& member : members) {
      const auto is_input = [&](const JobMember& other) { return member.reads(other.entry->name); };
      if (is_chosen(member) || std::ranges::any_of(leaving, is_input)) leaving.push_back(member);
    }
    if (!leaving.empty() && leaving.size() < members.size()) move_to_new_job(objects, leaving);
  }
}

using JobEdges = std::map<uint64_t, std::set<uint64_t>>;  // job -> its upstream jobs

bool follows_itself(const JobEdges& edges, uint64_t job) {
  std::set<uint64_t> seen;
  for (std::vector<uint64_t> open{job}; !open.empty();) {
    const auto from = edges.find(open.back());
    open.pop_back();
    if (from == edges.end()) continue;
    for (const uint64_t to : from->second) {
      if (seen.insert(to).second) open.push_back(to);
    }
  }
  return seen.contains(job);
}

// Every cycle has such a job, and only replacements and splits create one.
bool has_reader_of_later_job(const Objects& objects) {
  for (const ObjectEntry& entry : objects.file.objects) {
    const DataflowDefinition* const dataflow = objects.dataflow(entry);
    if (dataflow == nullptr) continue;
    for (const streams::ViewLayout& view : dataflow->views) {
      if (const ObjectEntry* const read = objects.entry(view.name); read != nullptr && read->job > entry.job) return true;
    }
  }
  return false;
}

// The depth of a dataflow is the largest number of job boundaries between it and a source. Splitting the jobs of a cycle by depth
// leaves only edges to a smaller depth.
void break_cycles(Objects& objects) {
  JobEdges edges;
  std::map<std::string_view, size_t> depths;
  for (const ObjectEntry& entry : objects.file.objects) {
    const DataflowDefinition* const dataflow = objects.dataflow(entry);
    if (dataflow == nullptr || dataflow->views.empty() || entry.frozen) continue;
    size_t depth = 0;
    for (const streams::ViewLayout& view : dataflow->views) {
      if (objects.entry(view.name) == nullptr) continue;  // a system view
      const uint64_t job = objects.entry(view.name)->job;
      if (job != entry.job) edges[entry.job].insert(job);
      depth = std::max(depth, depths[view.name] + (job == entry.job ? 0 : 1));
    }
    depths[entry.name] = depth;
  }
  for (const auto& [id, members] : members_by_job(objects, [&](uint64_t job) { return edges.contains(job); })) {
    if (!follows_itself(edges, id)) continue;
    std::map<size_t, JobMembers> by_depth;
    for (const JobMember& member : members) {
      if (!member.is_previous) by_depth[depths[member.entry->name]].push_back(member);
    }
    by_depth.erase(by_depth.begin());
    for (const auto& [depth, leaving] : by_depth) move_to_new_job(objects, leaving);
  }
}

template <typename Named>
void add_once(std::vector<Named>& list, const Named& item) {
  if (std::ranges::find(list, item.name, &Named::name) == list.end()) list.push_back(item);
}

void add_first_offsets(const StateHistory& history, StateHistory& job) {
  for (const TopicOffsets& first : history.first) {
    if (first.offsets.empty() || std::ranges::count(job.first, first.topic, &TopicOffsets::topic) > 0) continue;
    job.built_us = job.first.empty() ? history.built_us : std::min(job.built_us, history.built_us);
    job.first.push_back(first);
  }
}

void add_member(JobSpec& spec, const JobMember& member) {
  const std::string& name = member.entry->name;
  if (!member.is_previous) add_first_offsets(member.entry->history, spec.history);
  if (!member.is_previous) spec.history.table_ends.append_range(member.entry->history.table_ends);
  spec.has_owner = spec.has_owner || !member.entry->owner.empty();
  spec.was_unauthorized = spec.was_unauthorized || member.entry->was_unauthorized;
  if (member.is_paused()) {
    const Pause& pause = *member.entry->pause;
    spec.paused.emplace(name, PauseReason{Error(ErrorCode::kUnavailable, pause.reason), pause.cause != Pause::Cause::kMemory});
  }
  if (member.entry->has_lost_state && !member.is_previous) spec.lost_states.insert(name);
  if (member.entry->resume && !member.is_previous) spec.resumes.emplace(name, *member.entry->resume);
  for (const streams::SourceDefinition& source : member.dataflow->sources) add_once(spec.sources, source);
  for (const streams::ViewLayout& view : member.dataflow->views) {
    if (std::ranges::find(spec.dataflows, view.name, &DataflowDefinition::name) == spec.dataflows.end())
      add_once(spec.inputs, view);
    if (spec.paused.contains(view.name))
      spec.paused.emplace(
          name, PauseReason{Error(ErrorCode::kUnavailable, fmt::format("paused: upstream view \"{}\" is paused", view.name))});
  }
  spec.dataflows.push_back(*member.dataflow);
}

// Whether the job builds a view that is to replace another.
bool builds_replacement(const Objects& objects, uint64_t id) {
  return std::ranges::any_of(objects.file.objects, [&](const ObjectEntry& entry) { return entry.job == id && entry.previous; });
}

// Whether the job has a dataflow that relies on the history of another version of `view` than the one that serves. The previous
// version of a dataflow may have been planned with the previous version of the view.
bool needs_other_version(const Objects& objects, uint64_t id, const JobSpec& job, const ObjectEntry& view) {
  if (view.since_us == 0 && !view.previous) return false;  // it was never rebuilt
  return std::ranges::any_of(job.dataflows, [&](const DataflowDefinition& dataflow) {
    const ObjectEntry* const entry = objects.entry(dataflow.name);
    const bool is_previous = entry == nullptr || entry->job != id;
    return is_previous != view.previous.has_value() && relies_on_history(*dataflow.plan(), view.name);
  });
}

}  // namespace

std::vector<TopicOffsets> first_offsets_of(const JobSpec& job, const Recoveries& recoveries) {
  const auto is_later = [&](const Recovery& recovery) { return recovery.began_at * 1000 >= job.history.built_us; };
  if (!job.lost_states.empty() || std::ranges::any_of(recoveries, is_later)) return {};
  return job.history.first;
}

std::map<uint64_t, JobSpec> jobs_of(const Objects& objects) {
  return jobs_of(objects, [](uint64_t) { return true; });
}

std::map<uint64_t, JobSpec> jobs_of(const Objects& objects, FunctionRef<bool(uint64_t job)> is_wanted) {
  std::map<uint64_t, JobSpec> jobs;
  for (const auto& [id, members] : members_by_job(objects, is_wanted)) {
    JobSpec& spec = jobs[id];
    // A job mixes valid and invalid dataflows only if a split could not be stored. Such a job must not run.
    if (std::ranges::any_of(members, [](const JobMember& member) { return member.dataflow == nullptr; })) continue;
    for (const JobMember& member : members) add_member(spec, member);
    std::ranges::sort(spec.sources, {}, &streams::SourceDefinition::name);
  }
  return jobs;
}

void isolate_dataflows(Objects& objects, FunctionRef<bool(uint64_t job, const DataflowDefinition& dataflow)> is_chosen) {
  split_off_where(
      objects, [&](const JobMember& member) { return member.dataflow != nullptr && is_chosen(member.job(), *member.dataflow); });
}

void normalize_jobs(Objects& objects) {
  separate_frozen_versions(objects);
  split_off_where(objects, [](const JobMember& member) { return member.dataflow == nullptr; });
  split_off_where(objects, [](const JobMember& member) { return member.is_paused(); });
  if (!has_reader_of_later_job(objects)) return;
  break_cycles(objects);
  // Breaking a cycle can separate a dataflow from the paused view that it reads, and leave it with another paused dataflow.
  split_off_where(objects, [](const JobMember& member) { return member.is_paused(); });
}

std::map<uint64_t, JobOrigin> job_origins(const Objects& before, const Objects& next) {
  std::map<uint64_t, JobOrigin> origins;
  for (const auto& [id, origin] : next.origins) {
    if (id < before.file.next_job) continue;
    // A part of a new job starts like that job.
    if (origin.job < before.file.next_job)
      origins[id] = origin;
    else if (origins.contains(origin.job))
      origins[id] = origins.at(origin.job);
  }
  return origins;
}

uint64_t upstream_job(const Objects& objects, uint64_t id, const JobSpec& job, std::string_view view) {
  for (const DataflowDefinition& dataflow : job.dataflows) {
    if (std::ranges::count(dataflow.views, view, &streams::ViewLayout::name) == 0) continue;
    const ObjectEntry* const reader = objects.version_in_job(dataflow.name, id);
    const ObjectEntry* const current = objects.entry(dataflow.name);
    // The reader is leaving the job, and its state must not see a version that it is not meant to read.
    if (reader == nullptr && (current == nullptr || current->serving_job() != id)) return 0;
    if (reader == nullptr || !reader->frozen) continue;
    const ObjectEntry* const version = objects.input_of(*reader, view);
    return version == nullptr ? 0 : version->job;
  }
  const ObjectEntry* const entry = objects.entry(view);
  // A replacement never subscribes to a version that is itself being replaced: that version could read the replacement.
  const bool must_wait =
      entry == nullptr || (entry->previous && builds_replacement(objects, id)) || needs_other_version(objects, id, job, *entry);
  return must_wait ? 0 : entry->serving_job();
}

}  // namespace weir::engine
