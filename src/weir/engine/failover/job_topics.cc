#include "weir/engine/failover/job_topics.h"

#include "weir/base/text.h"
#include "weir/client/admin.h"
#include "weir/engine/failover/catalog_change.h"
#include "weir/engine/job/first_state.h"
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

// The other objects of the origin are stopped during a conversion, so it does not wait for a local disk.
bool ends_conversion(ErrorCode code) {
  return is_unreadable_state(code) || code == ErrorCode::kNoSpace || code == ErrorCode::kDiskError;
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

JobIds JobTopics::jobs_seeded_from(uint64_t origin) const {
  JobIds seeded;
  for (const auto& [id, record] : catalog_.latest().jobs) {
    if (record.seed.origins().contains(origin)) seeded.insert(id);
  }
  return seeded;
}

void JobTopics::offer_state(const JobIds& seeded, uint64_t origin, const RetainedStatePtr& retained) {
  for (const uint64_t id : seeded) offers_[id][origin] = retained;
}

void JobTopics::drop_unused_offers() {
  const std::map<uint64_t, JobRecord>& records = catalog_.latest().jobs;
  std::erase_if(offers_, [&](const auto& one) { return !records.contains(one.first) || records.at(one.first).is_initialized(); });
}

Task<Result<void>> JobTopics::initialize(uint64_t id, std::shared_ptr<const JobSpec> spec, runtime::StopToken stop) {
  WEIR_CO_CHECK(co_await catalog_.sync(request_patience(stop)));
  const auto record = catalog_.latest().jobs.find(id);
  if (record == catalog_.latest().jobs.end() || record->second.is_initialized()) co_return Result<void>();
  NewJob job{id, {.name = names_.job(id)}, record->second.seed, std::move(spec)};
  if (auto offers = offers_.extract(id); offers && !record->second.unconverted) job.offers = std::move(offers.mapped());
  WEIR_CO_TRY(job.topic.id, co_await chain::create_log_topic(&context_.cluster, job.topic.name, request_patience(stop)));
  WEIR_CO_TRY(chain::LogTopic topic, co_await write_seed(std::move(job), stop));
  co_return co_await record_topic(id, Uuid(), std::move(topic), stop);
}

Task<Result<chain::LogTopic>> JobTopics::write_seed(NewJob job, runtime::StopToken stop) {
  if (job.seed.has_state()) {
    WEIR_CO_TRY(const auto found, co_await streams::find_initialized_log(&context_.cluster, job.topic, request_patience(stop)));
    if (found) co_return *found;
  }
  if (!job.seed.predecessors.empty()) co_return co_await write_inherited_state(&job, stop);
  const bool splits_in_memory = job.offer_of(job.seed.origin) && job.seed.renames.names.empty() && !job.spec->dataflows.empty();
  if (origin_topic(job.seed.origin) && (splits_in_memory || !job.seed.continued.empty()))
    co_return co_await transfer_state(&job, stop);
  job.offers.clear();
  co_return co_await copy_origin_log(&job, stop);
}

Task<Result<chain::LogTopic>> JobTopics::copy_origin_log(const NewJob* job, runtime::StopToken stop) {
  const chain::LogTopic& topic = job->topic;
  streams::LogOrigin origin{.topic = origin_topic(job->seed.origin), .renames = job->seed.renames};
  if (job->seed.directory_job != 0) {
    origin.dir = jobs_.job_dir(job->seed.directory_job);
    // Otherwise the job would start empty after the loss of the disk.
    const Result<runtime::DirEntry> exists = co_await context_.env.disk.stat(origin.dir);
    if (!exists) co_return fail(exists.error().within("cannot import its state; restore it, or drop the job's objects"));
  }
  const client::Patience unlimited{Deadline::never(), stop};
  const Result<chain::LogTopic> copied = co_await streams::initialize_log(&context_.cluster, topic, origin, unlimited);
  if (copied || !origin.topic || copied.error().code() != ErrorCode::kUnknownTopicId) co_return copied;
  WEIR_CO_TRY(const auto found, co_await streams::find_initialized_log(&context_.cluster, topic, request_patience(stop)));
  // The state of the origin is lost. With the origin's ID, that of the new job counts as lost too.
  co_return found.value_or(chain::LogTopic{.name = topic.name, .id = origin.topic->id});
}

Task<Result<chain::LogTopic>> JobTopics::transfer_state(const NewJob* job, runtime::StopToken stop) {
  FirstState first{.spec = *job->spec,
                   .storage = {.dir = context_.options.dir, .topic = job->topic},
                   .continued = job->seed.continued,
                   .origin = {.dir = context_.options.dir, .topic = *origin_topic(job->seed.origin)},
                   .retained = job->offer_of(job->seed.origin),
                   .member = member_};
  const bool reads_log = first.retained == nullptr;
  const Result<chain::LogTopic> written = co_await write_first_state(&context_, &jobs_, std::move(first), stop);
  if (written || !reads_log || !ends_conversion(written.error().code())) co_return written;
  // Another member may have succeeded, and have let the origin continue without these dataflows.
  WEIR_CO_TRY(const auto found, co_await streams::find_initialized_log(&context_.cluster, job->topic, request_patience(stop)));
  if (found) co_return *found;
  // The copy of a lost topic counts as lost too.
  if (written.error().code() != ErrorCode::kUnknownTopicId)
    WEIR_CO_CHECK(co_await record_failed_conversion(job->id, written.error().message(), stop));
  co_return co_await copy_origin_log(job, stop);
}

Task<Result<void>> JobTopics::record_failed_conversion(uint64_t id, std::string reason, runtime::StopToken stop) {
  const auto edit = [&](CatalogState& catalog) -> Result<bool> {
    const auto record = catalog.jobs.find(id);
    if (record == catalog.jobs.end() || record->second.seed.continued.empty()) return false;
    record->second.unconverted = FailedConversion{reason, std::exchange(record->second.seed.continued, {})};
    return true;
  };
  co_return co_await catalog_.update(edit, request_patience(stop));
}

Task<Result<chain::LogTopic>> JobTopics::write_inherited_state(const NewJob* next, runtime::StopToken stop) {
  const chain::LogTopic& topic = next->topic;
  const client::Patience unlimited{Deadline::never(), stop};
  if (next->spec->dataflows.empty()) co_return fail(ErrorCode::kUnsupportedFeature, "its objects cannot be planned");
  JobSpec unpaused = *next->spec;
  unpaused.paused.clear();
  const std::unique_ptr<RunningJob> job = jobs_.make_job({.dir = context_.options.dir, .topic = topic}, std::move(unpaused));
  Result<void> ready = co_await job->open(stop);
  for (const ObjectEntry& predecessor : next->seed.predecessors) {
    if (ready) ready = co_await inherit(job.get(), predecessor, next->offer_of(predecessor.job), stop);
  }
  Result<chain::LogTopic> written = topic;
  if (ready)
    written = co_await job->job().write_state_to(topic, unlimited);
  else
    written = fail(ready.error());
  co_await job->release();
  co_return written;
}

Task<Result<void>> JobTopics::inherit(RunningJob* job, ObjectEntry predecessor, RetainedStatePtr retained,
                                      runtime::StopToken stop) {
  const std::optional<chain::LogTopic> topic = origin_topic(predecessor.job);
  if (!topic) co_return Result<void>();
  WEIR_CO_TRY(DataflowDefinition dataflow, plan_recipe(predecessor.name, predecessor.recipe));
  JobSpec spec{.dataflows = {}, .sources = dataflow.sources, .inputs = dataflow.views, .paused = {}};
  spec.dataflows.push_back(std::move(dataflow));
  const std::unique_ptr<RunningJob> old = jobs_.make_job({.dir = context_.options.dir, .topic = *topic}, std::move(spec));
  streams::ReusedState reused{.retained = std::move(retained), .copies_rows = true};
  Result<void> done = co_await old->open(stop, std::move(reused));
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
    const uint64_t id = parse_integer<uint64_t>(topic->name.substr(names_.job_prefix().size())).value_or(0);
    const CatalogState& catalog = catalog_.latest();
    if (topic->name == names_.job(id) && id < catalog.objects.next_job && !catalog.jobs.contains(id))
      WEIR_CO_CHECK(co_await delete_topic(id, stop));
  }
  co_return Result<void>();
}

}  // namespace weir::engine
