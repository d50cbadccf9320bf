#include "weir/engine/job/job_manager.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/engine/system/system_views.h"
#include "weir/streams/encode/row_encoder.h"
#include "weir/streams/record_format.h"
#include "weir/streams/sink/connector_sink_definition.h"
#include "weir/streams/source/error_policy.h"
#include "weir/streams/source/topic_readers.h"

namespace weir::engine {
namespace {

// For all jobs together. A process that takes 30 s to stop is killed.
constexpr Duration kSpillCacheTimeMax = 10s;

std::string registration_text_of(const DataflowDefinition& dataflow) {
  const auto* const sink = std::get_if<streams::SinkDefinition>(&dataflow.definition);
  return sink == nullptr || sink->encoder == nullptr ? "" : sink->encoder->registration_text();
}

// The options of a source that are not part of its signature.
std::string stateless_options_text(const streams::SourceDefinition& source) {
  const streams::RegistryLocation registry = source.format != nullptr ? source.format->registry : streams::RegistryLocation();
  return fmt::format("{}\n{}\n{}\n{}{}", source.idle_timeout_us.value_or(0), registry.user, registry.password, registry.ca_file,
                     streams::error_policy_text(source));
}

// Two definitions of one name in one job have the same state, but an alert's notifications, a sink's subjects and options, and
// the error policies and registry logins of the sources may differ.
bool is_same_text(const DataflowDefinition& a, const DataflowDefinition& b) {
  if (a.name != b.name || a.is_alert() != b.is_alert() || registration_text_of(a) != registration_text_of(b)) return false;
  if (a.late != b.late) return false;
  if (!std::ranges::equal(a.sources, b.sources, {}, stateless_options_text, stateless_options_text)) return false;
  if (a.connector() != nullptr && b.connector() != nullptr) return a.connector()->has_same_options(*b.connector());
  return !a.is_alert() || std::get<alert::Definition>(a.definition).text == std::get<alert::Definition>(b.definition).text;
}

}  // namespace

bool has_same_dataflows(const JobSpec& a, const JobSpec& b) {
  return std::ranges::is_permutation(a.dataflows, b.dataflows, is_same_text);
}

bool can_keep_running(const RunningJob& job, const JobSpec& wanted) {
  if (!has_same_dataflows(job.spec(), wanted)) return false;
  if (job.is_paused()) return !wanted.paused.empty();
  const auto is_new = [&](const auto& one) {
    const auto known = job.spec().resumes.find(one.first);
    return known == job.spec().resumes.end() || known->second.id != one.second.id;
  };
  if (wanted.paused.empty() && std::ranges::any_of(wanted.resumes, is_new)) return false;
  // A failed job may show rows that were never stored.
  return !job.is_stopped() && (wanted.paused.empty() || !job.has_failed());
}

JobManager::JobManager(EngineContext& context, const ObjectStore& store, SystemViews& system_views)
    : context_(context),
      store_(store),
      system_views_(system_views),
      dispatcher_(context.env, context.options.sender),
      readers_(std::make_unique<streams::TopicReaders>(context.env, context.cluster, context.workers.get(),
                                                       streams::MemoryLimits{context.options.memory_max, &context.budget},
                                                       &context.schemas)) {
  system_views.set_on_ready([this] { connect_inputs(); });
}

// Jobs remain only after a simulated crash. They are destroyed in any order.
JobManager::~JobManager() {
  for (const auto& [id, job] : jobs_) job->unsubscribe_all();
}

std::string JobManager::job_dir(uint64_t id) const { return fmt::format("{}/job-{}", context_.options.dir, id); }

RunningJob* JobManager::find(uint64_t id) const {
  const auto found = jobs_.find(id);
  return found == jobs_.end() ? nullptr : found->second.get();
}

std::unique_ptr<RunningJob> JobManager::make_job(JobStorage storage, JobSpec spec) {
  if (context_.options.reloads_plans) std::ranges::for_each(spec.dataflows, reload_plan);
  return std::make_unique<RunningJob>(context_, dispatcher_, system_views_, readers_.get(), std::move(storage), std::move(spec),
                                      [this] { connect_inputs(); });
}

std::map<uint64_t, JobSpec> JobManager::desired_jobs(const JobIds& ids) const {
  const Unauthorized& unauthorized = store_.unauthorized();
  std::map<uint64_t, JobSpec> wanted = jobs_of(store_.objects(), [&](uint64_t id) { return ids.contains(id); });
  for (auto& [id, spec] : wanted) {
    const auto first = std::ranges::find_if(
        spec.dataflows, [&](const DataflowDefinition& dataflow) { return unauthorized.contains(dataflow.name); });
    if (first == spec.dataflows.end()) continue;
    for (const DataflowDefinition& dataflow : spec.dataflows)
      spec.paused.emplace(dataflow.name,
                          PauseReason{unauthorized.at(unauthorized.contains(dataflow.name) ? dataflow.name : first->name)});
  }
  return wanted;
}

Task<void> JobManager::stop_all(bool saves_spill_caches) {
  for (const auto& [id, job] : jobs_) {
    for (const DataflowDefinition& dataflow : job->spec().dataflows) {
      if (const alert::AlertDataflow* const alert = job->alert(dataflow.name)) dispatcher_.drain(*alert);
    }
  }
  for (const auto& [id, job] : jobs_) co_await job->stop();
  const MonoTime deadline = context_.env.executor.now() + kSpillCacheTimeMax;
  for (const auto& [id, job] : jobs_) {
    if (saves_spill_caches) co_await job->job().save_spill_cache(deadline);
  }
  jobs_.clear();
  connect_inputs();
}

Task<void> JobManager::close() { co_await readers_->close(); }

void JobManager::remove(uint64_t id) {
  const auto removed = jobs_.extract(id);
  for (const auto& [other, job] : jobs_) job->unsubscribe(*removed.mapped());
}

void JobManager::add(uint64_t id, std::unique_ptr<RunningJob> job) {
  const bool is_new = jobs_.emplace(id, std::move(job)).second;
  WEIR_ASSERT(is_new, id);
  ++opened_jobs_;
  added_jobs_.insert(id);
  context_.notifier.notify();
}

void JobManager::connect_inputs() {
  const Objects& objects = store_.objects();
  has_failed_job_ = false;
  system_views_.clear_subscriptions();
  for (const auto& [id, job] : jobs_) {
    has_failed_job_ = has_failed_job_ || job->has_failed();
    for (size_t input = 0; input < job->spec().inputs.size(); ++input) {
      if (system_views_.contains(job->spec().inputs[input].name)) {
        job->subscribe_to_system_view(input);
        continue;
      }
      const auto upstream = jobs_.find(upstream_job(objects, id, job->spec(), job->spec().inputs[input].name));
      job->subscribe(input, upstream == jobs_.end() || upstream->first == id ? nullptr : upstream->second.get());
    }
  }
}

}  // namespace weir::engine
