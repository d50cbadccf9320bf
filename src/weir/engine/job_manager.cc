#include "weir/engine/job_manager.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

namespace weir::engine {
namespace {

// Two definitions of one name whose state is the same may still differ in what is sent.
bool is_same_text(const PartDefinition& a, const PartDefinition& b) {
  if (a.name != b.name || a.is_alert() != b.is_alert()) return false;
  return !a.is_alert() || std::get<alert::Definition>(a.what).text == std::get<alert::Definition>(b.what).text;
}

}  // namespace

std::string JobManager::job_dir(uint64_t id) const { return fmt::format("{}/job-{}", context_.options.dir, id); }

Task<Result<void>> JobManager::start_job(uint64_t id, std::vector<streams::SourceDefinition> sources,
                                         std::vector<PartDefinition> parts, std::optional<Error> paused) {
  const streams::JobOptions job_options{.dir = job_dir(id), .memory_max = context_.options.memory_max};
  auto job = std::make_unique<RunningJob>(context_.env, context_.cluster, courier_, context_.news, job_options,
                                          std::move(sources), std::move(parts));
  WEIR_CO_CHECK(co_await job->start(std::move(paused)));
  WEIR_ASSERT(!jobs_.contains(id), id);
  jobs_[id] = std::move(job);
  co_return Result<void>();
}

Task<void> JobManager::restart_job(uint64_t id, std::vector<PartDefinition> parts) {
  std::vector<streams::SourceDefinition> sources = jobs_.at(id)->sources();
  co_await jobs_.at(id)->stop();
  jobs_.erase(id);
  if (const Result<void> started = co_await start_job(id, std::move(sources), std::move(parts)); !started) {
    context_.env.log.error("job {} cannot go on: {}", id, started.error().describe());
    co_return;
  }
  jobs_.at(id)->send();
}

Task<void> JobManager::remove_job(uint64_t id) {
  if (const auto found = jobs_.find(id); found != jobs_.end()) {
    const std::unique_ptr<RunningJob> job = std::move(found->second);
    jobs_.erase(found);
    co_await job->stop();
  }
  if (const Result<void> removed = co_await context_.env.disk.remove_all(job_dir(id)); !removed) {
    context_.env.log.warning("cannot remove the state of job {}: {}", id, removed.error().describe());
  }
}

Task<Result<void>> JobManager::start_stored(std::map<uint64_t, Error> unauthorized) {
  std::map<uint64_t, bool> wanted;
  for (const ObjectEntry& entry : store_.objects().file.objects) {
    if (entry.job == 0) continue;
    wanted[entry.job] = true;
    served_by_[entry.name] = entry.job;
  }
  // What a change left that was not finished.
  WEIR_CO_TRY(const std::vector<runtime::DirEntry> entries, co_await context_.env.disk.list(context_.options.dir));
  for (const runtime::DirEntry& entry : entries) {
    if (!entry.is_directory || !entry.name.starts_with("job-")) continue;
    const bool is_wanted =
        std::ranges::any_of(wanted, [&](const auto& one) { return entry.name == fmt::format("job-{}", one.first); });
    if (!is_wanted) WEIR_CO_CHECK(co_await context_.env.disk.remove_all(context_.options.dir + "/" + entry.name));
  }
  for (const auto& [id, is_wanted] : wanted) {
    const auto paused = unauthorized.find(id);
    const std::optional<Error> why = paused == unauthorized.end() ? std::nullopt : std::optional(paused->second);
    std::vector<PartDefinition> parts = store_.objects().parts_of(id);
    std::vector<streams::SourceDefinition> sources = store_.objects().definitions.sources_of(parts);
    // One that is damaged must not keep the others down.
    if (const Result<void> started = co_await start_job(id, std::move(sources), std::move(parts), why); !started) {
      context_.env.log.error("the views of job {} are not served: {}", id, started.error().describe());
    } else {
      jobs_.at(id)->send();
    }
  }
  co_return Result<void>();
}

Task<void> JobManager::stop_all() {
  for (const auto& [id, job] : jobs_) co_await job->stop();
  jobs_.clear();
}

RunningJob* JobManager::serving(std::string_view name) const {
  const auto served = served_by_.find(name);
  if (served == served_by_.end()) return nullptr;
  const auto found = jobs_.find(served->second);
  return found == jobs_.end() ? nullptr : found->second.get();
}

Task<void> JobManager::follow_objects(uint64_t new_job) {
  std::set<uint64_t> to_adjust;
  for (const auto& [id, job] : jobs_) to_adjust.insert(id);
  for (auto served = served_by_.begin(); served != served_by_.end();) {
    const ObjectEntry* const entry = store_.objects().entry(served->first);
    const bool is_gone = entry == nullptr || entry->job == 0;
    served = is_gone ? served_by_.erase(served) : std::next(served);
  }
  for (const ObjectEntry& entry : store_.objects().file.objects) {
    if (entry.job == 0) continue;
    // An alert's successor takes over at once, or both would send.
    const bool is_view = store_.objects().catalog.find(entry.name)->kind == sql::ObjectKind::kMaterializedView;
    if (!is_view || !served_by_.contains(entry.name)) served_by_[entry.name] = entry.job;
  }
  for (const uint64_t id : to_adjust) co_await adjust_job(id);
  // Not before those that it replaces are silent: the last record of a key must be its own.
  if (const auto made = jobs_.find(new_job); made != jobs_.end()) made->second->send();
}

Task<void> JobManager::adjust_job(uint64_t id) {
  const auto found = jobs_.find(id);
  if (found == jobs_.end()) co_return;
  const RunningJob& running = *found->second;
  std::vector<PartDefinition> wanted = store_.objects().parts_of(id);
  // Views that serve until their successors have caught up stay as they are.
  std::vector<PartDefinition> retiring;
  for (const PartDefinition& part : running.parts()) {
    const auto served = served_by_.find(part.name);
    const bool is_wanted = std::ranges::any_of(wanted, [&](const PartDefinition& one) { return one.name == part.name; });
    if (!is_wanted && served != served_by_.end() && served->second == id) retiring.push_back(part);
  }
  wanted.insert(wanted.begin(), std::make_move_iterator(retiring.begin()), std::make_move_iterator(retiring.end()));
  if (wanted.empty()) {
    co_await remove_job(id);
    co_return;
  }
  if (std::ranges::is_permutation(wanted, running.parts(), is_same_text)) co_return;
  co_await restart_job(id, std::move(wanted));
}

Task<void> JobManager::finish_replacements() {
  std::set<uint64_t> left;
  for (auto& [name, id] : served_by_) {
    const ObjectEntry* const entry = store_.objects().entry(name);
    if (entry == nullptr || entry->job == id) continue;
    const auto successor = jobs_.find(entry->job);
    if (successor == jobs_.end() || successor->second->status().behind_records != 0) continue;
    left.insert(std::exchange(id, entry->job));
  }
  for (const uint64_t id : left) co_await adjust_job(id);
  if (!left.empty()) context_.news.note();
}

Task<void> JobManager::pause_only(std::map<uint64_t, Error> unauthorized, runtime::StopToken stopping) {
  std::vector<uint64_t> free;
  for (const auto& [id, job] : jobs_) {
    const auto why = unauthorized.find(id);
    // One that only serves until its successor has caught up stays as it is.
    const bool is_wanted =
        std::ranges::find(store_.objects().file.objects, id, &ObjectEntry::job) != store_.objects().file.objects.end();
    if (why == unauthorized.end() && job->is_paused() && is_wanted) free.push_back(id);
    if (why == unauthorized.end() || job->is_paused()) continue;
    context_.env.log.warning("{}: {}", job->parts().front().name, why->second.message());
    co_await job->pause(why->second);
    context_.news.note();
  }
  for (const uint64_t id : free) {
    if (stopping.stop_requested()) break;
    co_await restart_job(id, jobs_.at(id)->parts());
    context_.news.note();
  }
}

}  // namespace weir::engine
