#include "weir/engine/failover/job_topics.h"

#include <charconv>

#include "weir/client/admin.h"
#include "weir/engine/failover/catalog_change.h"
#include "weir/streams/sink/sink_transactions.h"
#include "weir/streams/state/initialize_log.h"
#include "weir/streams/state/spill.h"

namespace weir::engine {
namespace {

constexpr Duration kJobTopicRequestTimeMax = 10s;

// Whether a retry cannot help: the state is gone, or this program cannot read it.
bool is_unreadable_state(ErrorCode code) {
  return code == ErrorCode::kUnknownTopicId || code == ErrorCode::kMalformedFile || code == ErrorCode::kInvalidArgument;
}

}  // namespace

client::Patience JobTopics::request_patience(runtime::StopToken stop) const {
  return {Deadline::at(context_.env.executor.now() + kJobTopicRequestTimeMax), std::move(stop)};
}

std::optional<chain::LogTopic> JobTopics::origin_topic(uint64_t id) const {
  const auto origin = catalog_.latest().jobs.find(id);
  if (origin == catalog_.latest().jobs.end() || !origin->second.is_initialized()) return std::nullopt;
  return topic_of(id, origin->second);
}

Task<Result<void>> JobTopics::initialize(uint64_t id, std::shared_ptr<const JobSpec> spec, runtime::StopToken stop) {
  WEIR_CO_CHECK(co_await catalog_.sync(request_patience(stop)));
  const auto record = catalog_.latest().jobs.find(id);
  if (record == catalog_.latest().jobs.end() || record->second.is_initialized()) co_return Result<void>();
  JobSeed seed = record->second.seed;
  chain::LogTopic topic{.name = names_.job(id)};
  WEIR_CO_TRY(topic.id, co_await chain::create_log_topic(&context_.cluster, topic.name, request_patience(stop)));
  WEIR_CO_TRY(topic, co_await write_seed(topic, std::move(seed), spec.get(), stop));
  co_return co_await record_topic(id, Uuid(), std::move(topic), stop);
}

Task<Result<chain::LogTopic>> JobTopics::write_seed(chain::LogTopic topic, JobSeed seed, const JobSpec* spec,
                                                    runtime::StopToken stop) {
  const client::Patience unlimited{Deadline::never(), stop};
  if (seed.predecessors.empty()) {
    streams::LogOrigin origin{.topic = origin_topic(seed.origin), .renames = std::move(seed.renames)};
    if (seed.directory_job != 0) {
      origin.dir = jobs_.job_dir(seed.directory_job);
      WEIR_CO_TRY(const auto found, co_await streams::find_initialized_log(&context_.cluster, topic, request_patience(stop)));
      if (found) co_return *found;
      // Otherwise the job would start empty after the loss of the disk.
      const Result<runtime::DirEntry> exists = co_await context_.env.disk.stat(origin.dir);
      if (!exists) co_return fail(exists.error().within("cannot import its state; restore it, or drop the job's objects"));
    }
    const Result<chain::LogTopic> copied = co_await streams::initialize_log(&context_.cluster, topic, origin, unlimited);
    if (copied || !origin.topic || copied.error().code() != ErrorCode::kUnknownTopicId) co_return copied;
    WEIR_CO_TRY(const auto found, co_await streams::find_initialized_log(&context_.cluster, topic, request_patience(stop)));
    // The state of the origin is lost. With the origin's ID, that of the new job counts as lost too.
    co_return found.value_or(chain::LogTopic{.name = topic.name, .id = origin.topic->id});
  }
  WEIR_CO_TRY(const auto found, co_await streams::find_initialized_log(&context_.cluster, topic, request_patience(stop)));
  if (found) co_return *found;
  if (spec->dataflows.empty()) co_return fail(ErrorCode::kUnsupportedFeature, "its objects cannot be planned");
  JobSpec unpaused = *spec;
  unpaused.paused.clear();
  const std::unique_ptr<RunningJob> job = jobs_.make_job({.dir = context_.options.dir, .topic = topic}, std::move(unpaused));
  Result<void> ready = co_await job->open(stop);
  for (size_t i = 0; ready && i < seed.predecessors.size(); ++i) ready = co_await inherit(job.get(), seed.predecessors[i], stop);
  Result<chain::LogTopic> written = topic;
  if (ready)
    written = co_await job->job().write_state_to(topic, unlimited);
  else
    written = fail(ready.error());
  co_await job->release();
  co_return written;
}

Task<Result<void>> JobTopics::inherit(RunningJob* job, ObjectEntry predecessor, runtime::StopToken stop) {
  const std::optional<chain::LogTopic> topic = origin_topic(predecessor.job);
  if (!topic) co_return Result<void>();
  WEIR_CO_TRY(DataflowDefinition dataflow, plan_recipe(predecessor.name, predecessor.recipe));
  JobSpec spec{.dataflows = {}, .sources = dataflow.sources, .inputs = dataflow.views, .paused = {}};
  spec.dataflows.push_back(std::move(dataflow));
  const std::unique_ptr<RunningJob> old = jobs_.make_job({.dir = context_.options.dir, .topic = *topic}, std::move(spec));
  Result<void> done = co_await old->open(stop);
  const streams::ReplicaStatus before = old->job().replica_status();
  if (done) done = co_await old->job().take_over(member_, {Deadline::never(), stop});
  if (const streams::TopicSink* const sink = old->sink(predecessor.name); done && sink != nullptr) {
    // The new sink must have the last word on each key, and an owner that did not release the job sends until its lease ends.
    const Duration lease = before.is_released && before.failed_takeovers == 0 ? 0s : streams::kOwnershipLease;
    done = co_await runtime::sleep_until(context_.env.executor, context_.env.executor.now() + lease, stop);
    if (sink->definition().is_transactional)
      co_await streams::abort_sink_transactions(&context_.cluster, sink->definition().topic, stop);
  }
  if (done) done = co_await job->inherit_keys(predecessor.name, old.get());
  if (done) done = streams::catch_spill_failure([&] { job->inherit(predecessor.name, *old); });
  co_await old->release();
  if (done || !is_unreadable_state(done.error().code())) co_return done;
  context_.env.log.warning("{} \"{}\" starts without the state of its previous definition: {}", name_of(predecessor.kind),
                           predecessor.name, done.error().describe());
  co_return Result<void>();
}

Task<Result<void>> JobTopics::record_topic(uint64_t id, Uuid previous, chain::LogTopic topic, runtime::StopToken stop) {
  const auto edit = [&](CatalogState& catalog) -> Result<bool> {
    const std::set<uint64_t> suspended = suspended_jobs(catalog);
    bool is_changed = false;
    for (const auto& [job, change] : unrecorded_) {
      const auto record = catalog.jobs.find(job);
      if (record == catalog.jobs.end() || record->second.topic_id != change.first) continue;
      // A job that starts from this one has taken it for empty, so it must not run.
      if (change.first.is_zero() && suspended.contains(job)) continue;
      record->second.topic_id = change.second.id;
      record->second.start = change.second.start;
      record->second.seed = {};
      is_changed = true;
    }
    return is_changed;
  };
  unrecorded_[id] = {previous, std::move(topic)};
  const Result<void> recorded = co_await catalog_.update(edit, request_patience(stop));
  unrecorded_.erase(id);
  WEIR_CO_CHECK(recorded);
  if (catalog_.latest().jobs.contains(id)) co_return Result<void>();
  co_return co_await delete_topic(id, stop);
}

Task<Result<void>> JobTopics::rewrite(uint64_t id, RunningJob* job, chain::LogTopic lost, runtime::StopToken stop) {
  WEIR_CO_CHECK(co_await catalog_.sync(request_patience(stop)));
  if (catalog_.failure()) co_return fail(*catalog_.failure());
  if (origin_topic(id) != lost) co_return Result<void>();
  context_.env.log.warning("topic {} was deleted; writing the state of job {} again", lost.name, id);
  chain::LogTopic topic{.name = lost.name};
  WEIR_CO_TRY(topic.id, co_await chain::create_log_topic(&context_.cluster, topic.name, request_patience(stop)));
  WEIR_CO_TRY(auto written, co_await streams::find_initialized_log(&context_.cluster, topic, request_patience(stop)));
  if (!written) {
    WEIR_CO_TRY(written, co_await job->job().write_state_to(topic, {Deadline::never(), stop}));
  }
  co_return co_await record_topic(id, lost.id, written.value_or(topic), stop);
}

Task<Result<void>> JobTopics::delete_topic(uint64_t id, runtime::StopToken stop) {
  client::Admin admin(context_.cluster);
  const Result<void> deleted = co_await admin.delete_topic(names_.job(id), request_patience(stop));
  co_return deleted || deleted.error().code() == ErrorCode::kUnknownTopicOrPartition ? Result<void>() : deleted;
}

Task<Result<void>> JobTopics::remove(uint64_t id, Duration delay, runtime::StopToken stop) {
  WEIR_CO_CHECK(co_await delete_topic(id, stop));
  WEIR_CO_CHECK(co_await runtime::sleep_until(context_.env.executor, context_.env.executor.now() + delay, stop));
  co_await abort_dropped_transactions(id, stop);
  co_return co_await catalog_.update([&](CatalogState& catalog) -> Result<bool> { return catalog.jobs.erase(id) > 0; },
                                     request_patience(stop));
}

Task<void> JobTopics::abort_dropped_transactions(uint64_t id, runtime::StopToken stop) {
  const auto record = catalog_.latest().jobs.find(id);
  if (record == catalog_.latest().jobs.end()) co_return;
  const std::set<std::string> topics = record->second.dropped_sinks;
  for (const std::string& topic : topics) co_await streams::abort_sink_transactions(&context_.cluster, topic, stop);
}

Task<Result<void>> JobTopics::remove_leftovers(runtime::StopToken stop) {
  WEIR_CO_TRY(const std::vector<client::TopicPtr> topics, co_await context_.cluster.all_topics(request_patience(stop)));
  WEIR_CO_CHECK(co_await catalog_.sync(request_patience(stop)));
  for (const client::TopicPtr& topic : topics) {
    if (catalog_.failure() || !topic->name.starts_with(names_.job_prefix())) continue;
    uint64_t id = 0;
    std::from_chars(topic->name.data() + names_.job_prefix().size(), topic->name.data() + topic->name.size(), id);
    const CatalogState& catalog = catalog_.latest();
    if (topic->name == names_.job(id) && id < catalog.objects.next_job && !catalog.jobs.contains(id))
      WEIR_CO_CHECK(co_await delete_topic(id, stop));
  }
  co_return Result<void>();
}

}  // namespace weir::engine
