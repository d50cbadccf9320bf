#include "weir/engine/job/offset_groups.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/base/retention_readers.h"
#include "weir/engine/topic_configs.h"

namespace weir::engine {
namespace {

constexpr Duration kPublishIntervalMin = 3s;
constexpr Duration kPublishIntervalPerObject = 20ms;
// An unchanged group is compared after this many intervals, because it may have expired or been deleted.
constexpr int kPublishIntervalsPerVerification = 20;
constexpr Duration kUnusedGroupSearchInterval = 10min;
constexpr Duration kGroupRequestTimeMax = 2s;
constexpr Duration kHeldStartTimeMax = 15s;
constexpr Duration kGroupRemovalTimeMax = 30s;

bool reads_any_topic(const DataflowDefinition* dataflow) { return dataflow != nullptr && !dataflow->sources.empty(); }

// An invalid object keeps its group, because it may continue from its state.
bool needs_offset_group(const Objects& objects, const ObjectEntry* entry) {
  if (entry == nullptr || entry->job == 0) return false;
  const DataflowDefinition* const dataflow = objects.dataflow(*entry);
  return dataflow == nullptr || reads_any_topic(dataflow) || (entry->previous && reads_any_topic(objects.dataflow(*entry, true)));
}

bool is_group_access_denied(const Error& error) {
  return error.code() == ErrorCode::kGroupAuthorizationFailed || error.code() == ErrorCode::kTopicAuthorizationFailed;
}

}  // namespace

void OffsetGroups::add_sources(const DataflowDefinition& dataflow, const StateHistory& history, const RunningJob* job,
                               Progress& progress) {
  const std::vector<streams::Position> positions =
      job == nullptr ? std::vector<streams::Position>() : job->job().durable_positions();
  for (const streams::SourceDefinition& source : dataflow.sources) {
    SourceOffsets& offsets = progress.sources.emplace_back(SourceOffsets{source.topic});
    if (const auto first = std::ranges::find(history.first, source.topic, &TopicOffsets::topic); first != history.first.end()) {
      offsets.id = first->id;
      for (size_t i = 0; i < first->offsets.size(); ++i)
        offsets.next[PartitionIndex(static_cast<int32_t>(i))] = Offset(first->offsets[i]);
    }
    for (const streams::Position& position : positions) {
      if (job->spec().sources.at(position.source).name != source.name) continue;
      if (std::exchange(offsets.id, position.topic) != position.topic) offsets.next.clear();
      offsets.next[position.partition] = position.next;
    }
  }
}

std::optional<OffsetGroups::Progress> OffsetGroups::progress_of(const std::string& name) const {
  const Objects& objects = deployment_->objects();
  const ObjectEntry* const entry = objects.entry(name);
  const RunningJob* const job = entry == nullptr ? nullptr : deployment_->jobs().find(entry->job);
  if (job == nullptr || objects.dataflow(*entry) == nullptr) return std::nullopt;
  Progress progress{.merge = job->is_open() ? OffsetMerge::kReplace : OffsetMerge::kKeepExisting};
  add_sources(*objects.dataflow(*entry), entry->history, job->is_open() ? job : nullptr, progress);
  const DataflowDefinition* const previous = entry->previous ? objects.dataflow(*entry, true) : nullptr;
  if (!reads_any_topic(previous)) return progress;
  // The lower of the two versions counts. If the previous one runs elsewhere, only the group knows a bound of its position.
  const RunningJob* const serving = deployment_->jobs().find(entry->previous->job);
  if (serving != nullptr && serving->is_open())
    add_sources(*previous, {}, serving, progress);
  else
    progress.merge = OffsetMerge::kKeepLower;
  return progress;
}

Task<Result<void>> OffsetGroups::publish(std::string name, Progress progress, client::Patience patience) {
  Names topics;
  for (const SourceOffsets& source : progress.sources) topics.insert(source.topic);
  if (topics.empty()) co_return Result<void>();
  std::vector<std::string> names(topics.begin(), topics.end());
  // A commit names its topics, so an offset of a deleted topic would count for its successor.
  WEIR_CO_TRY(const std::vector<client::TopicPtr> current, co_await context_.cluster.refresh(std::move(names), patience));
  client::CommittedOffsets offsets;
  for (const SourceOffsets& source : progress.sources) {
    const auto topic = std::ranges::find(current, source.topic, &client::Topic::name);
    if (topic == current.end()) continue;
    for (const client::Partition& partition : (*topic)->partitions) {
      const auto known = source.next.find(partition.index);
      const Offset next = (*topic)->id == source.id && known != source.next.end() ? known->second : Offset(0);
      const auto [at, is_new] = offsets.try_emplace({source.topic, partition.index});
      at->second.offset = is_new ? next : std::min(next, at->second.offset);
    }
  }
  // The metadata may lack a topic for a moment, which must not remove its offsets.
  if (current.size() < topics.size() && progress.merge == OffsetMerge::kReplace) {
    WEIR_CO_TRY(client::CommittedOffsets existing, co_await client_.read(name, patience));
    std::erase_if(existing, [&](const auto& one) { return !topics.contains(one.first.topic); });
    if (!offsets.empty()) offsets.merge(existing);
  }
  co_return co_await client_.write(std::move(name), std::move(offsets), progress.merge, patience);
}

Task<Result<void>> OffsetGroups::prepare_change(const ChangePlan* plan) {
  std::vector<NewReader> readers;
  for (const std::string& name : plan->new_dataflows) {
    if (reads_any_topic(plan->next.dataflow(name))) readers.push_back({plan->next.entry(name)});
  }
  return prepare(&plan->next, std::move(readers));
}

Task<Result<void>> OffsetGroups::prepare_renames(const RenamePlan* plan) {
  std::vector<NewReader> readers;
  for (const ObjectEntry& old : deployment_->objects().file.objects) {
    const std::string name = streams::renamed(old.name, plan->renames);
    if (name != old.name && reads_any_topic(plan->next.dataflow(name))) readers.push_back({plan->next.entry(name), old.name});
  }
  return prepare(&plan->next, std::move(readers));
}

Task<void> OffsetGroups::find_held(const Objects* next, std::vector<NewReader>* readers) {
  const client::Patience limit = patience(kGroupRequestTimeMax);
  std::map<std::string, RetentionReaders> by_topic;
  for (NewReader& reader : *readers) {
    for (const streams::SourceDefinition& source : next->dataflow(*reader.entry)->sources) {
      if (!by_topic.contains(source.topic)) {
        const auto configs = co_await read_topic_configs(&context_.cluster, source.topic, limit);
        by_topic.emplace(source.topic, RetentionReaders(configs ? configs->value(kRetentionReadersOption) : ""));
      }
      reader.is_held =
          reader.is_held || by_topic.at(source.topic).covers(fmt::format("{}{}", kSqlReaderPrefix, reader.entry->name));
    }
  }
}

Task<Result<void>> OffsetGroups::publish_start(const Objects* next, const NewReader* reader, client::Patience patience) {
  WEIR_CO_CHECK(co_await turn_.acquire(context_.env.executor, 1, patience.deadline, patience.stop));
  const runtime::HeldPermit held(turn_);
  const std::string& name = reader->entry->name;
  if (!reader->old_name.empty()) {
    WEIR_CO_TRY(client::CommittedOffsets offsets, co_await client_.read(reader->old_name, patience));
    if (!offsets.empty()) co_return co_await client_.write(name, std::move(offsets), OffsetMerge::kKeepLower, patience);
  }
  const bool is_replacement = needs_offset_group(deployment_->objects(), deployment_->objects().entry(name));
  Progress start{.merge = is_replacement ? OffsetMerge::kKeepLower : OffsetMerge::kReplace};
  add_sources(*next->dataflow(*reader->entry), reader->entry->history, nullptr, start);
  co_return co_await publish(name, std::move(start), patience);
}

Task<Result<void>> OffsetGroups::prepare(const Objects* next, std::vector<NewReader> readers) {
  if (!is_enabled()) co_return Result<void>();
  const Objects& before = deployment_->objects();
  size_t position = 0;
  for (const ObjectEntry& entry : before.file.objects) {
    const ObjectEntry* const later = next->entry(entry.name, position++);
    if (needs_offset_group(before, &entry) && !needs_offset_group(*next, later)) changing_.insert(entry.name);
  }
  for (const NewReader& reader : readers) changing_.insert(reader.entry->name);
  for (const std::string& name : changing_) published_.erase(name);
  dropped_.insert(changing_.begin(), changing_.end());  // the change may fail
  // Objects can be created while the brokers are unavailable, which record_first_offsets() has already waited for.
  std::erase_if(readers, [](const NewReader& reader) {
    const auto is_unknown = [](const TopicOffsets& first) { return first.offsets.empty(); };
    return reader.old_name.empty() && std::ranges::all_of(reader.entry->history.first, is_unknown);
  });
  co_await find_held(next, &readers);
  for (const NewReader& reader : readers) {
    if (!reader.is_held) continue;
    const Result<void> published = co_await publish_start(next, &reader, patience(kHeldStartTimeMax));
    if (published) continue;
    co_return fail(is_group_access_denied(published.error()) ? published.error().code() : ErrorCode::kUnavailable,
                   fmt::format("nothing was changed: retention waits for group \"{}{}\", whose offsets cannot be committed: {}",
                               kSqlReaderPrefix, reader.entry->name, published.error().describe()));
  }
  // The others share one time limit. The next round publishes the rest.
  const client::Patience limit = patience(kGroupRequestTimeMax);
  for (const NewReader& reader : readers) {
    if (reader.is_held) continue;
    const Result<void> published = co_await publish_start(next, &reader, limit);
    if (!published || context_.env.executor.now() >= limit.deadline.when) break;
  }
  co_return Result<void>();
}

Task<Names> OffsetGroups::remove_groups(Names names, Duration time_max) {
  const client::Patience limit = patience(time_max);
  Names remaining;
  for (const std::string& name : names) {
    Result<void> done = co_await turn_.acquire(context_.env.executor, 1, limit.deadline, limit.stop);
    if (done) {
      const runtime::HeldPermit held(turn_);
      const client::Patience once = patience(kGroupRequestTimeMax);
      if (changing_.contains(name) || context_.env.executor.now() >= limit.deadline.when)
        done = fail(ErrorCode::kUnavailable);
      else if (!needs_offset_group(deployment_->objects(), deployment_->objects().entry(name)))
        done = co_await client_.remove(name, once);
    }
    if (!done) report(name, done.error());
    if (!done && !is_group_access_denied(done.error())) remaining.insert(name);
  }
  co_return remaining;
}

Task<void> OffsetGroups::remove_dropped() {
  const Objects& objects = deployment_->objects();
  std::erase_if(dropped_, [&](const std::string& name) {
    return !changing_.contains(name) && needs_offset_group(objects, objects.entry(name));
  });
  Names names = std::exchange(dropped_, {});
  Names remaining = co_await remove_groups(std::move(names), kGroupRequestTimeMax);
  dropped_.merge(remaining);
}

Task<void> OffsetGroups::remove_unused() {
  Names names = std::exchange(dropped_, {});
  std::erase_if(published_, [&](const auto& one) {
    if (progress_of(one.first)) return false;
    names.insert(one.first);  // its last commit may have followed a DROP on another member
    return true;
  });
  // Separate nodes do not know each other's objects.
  if (context_.env.executor.now() >= search_at_ && !deployment_->has_separate_nodes()) {
    const auto listed = co_await client_.list(patience(kGroupRequestTimeMax));
    if (listed) names.insert(listed->begin(), listed->end());
    search_at_ = context_.env.executor.now() + kUnusedGroupSearchInterval;
  }
  std::erase_if(names, [&](const std::string& name) {
    return !changing_.contains(name) && needs_offset_group(deployment_->objects(), deployment_->objects().entry(name));
  });
  if (names.empty()) co_return;
  // Another member may have created the object.
  const Result<void> current = co_await deployment_->require_current(stop_.token());
  if (current && deployment_->check_changeable()) names = co_await remove_groups(std::move(names), kGroupRemovalTimeMax);
  dropped_.merge(names);
}

Task<void> OffsetGroups::publish_progress(std::string name, Duration interval) {
  const Result<void> acquired = co_await turn_.acquire(context_.env.executor, 1, Deadline::never(), stop_.token());
  if (!acquired) co_return;
  const runtime::HeldPermit held(turn_);
  const std::optional<Progress> progress = progress_of(name);
  if (!progress || changing_.contains(name)) co_return;
  const MonoTime now = context_.env.executor.now();
  const auto last = published_.find(name);
  if (last != published_.end() && now < last->second.verify_at && (last->second.is_denied || last->second.progress == *progress))
    co_return;
  const Result<void> done = co_await publish(name, *progress, patience(kGroupRequestTimeMax));
  if (!done) report(name, done.error());
  const bool is_denied = !done && is_group_access_denied(done.error());
  const bool is_settled = (done || is_denied) && !changing_.contains(name);
  published_[name] = {*progress, is_settled ? now + kPublishIntervalsPerVerification * interval : now, is_denied};
}

Task<void> OffsetGroups::run_round(OffsetGroups* self) {
  runtime::Executor& executor = self->context_.env.executor;
  const Objects& objects = self->deployment_->objects();
  std::vector<std::string> names;
  for (const ObjectEntry& entry : objects.file.objects) {
    if (needs_offset_group(objects, &entry) && self->deployment_->jobs().find(entry.job) != nullptr) names.push_back(entry.name);
  }
  const Duration interval = std::max<Duration>(kPublishIntervalMin, std::ssize(names) * kPublishIntervalPerObject);
  for (const std::string& name : names) {
    co_await self->publish_progress(name, interval);
    co_await runtime::yield(executor);
  }
  if (!self->stop_.stop_requested()) co_await self->remove_unused();
  self->round_at_ = executor.now() + interval;
}

// Other errors are transient, and the status of the objects shows that the brokers are unavailable.
void OffsetGroups::report(const std::string& name, const Error& error) {
  if (!is_group_access_denied(error) || std::exchange(has_reported_denial_, true)) return;
  context_.env.log.info("cannot publish the offsets of \"{}\": {}; this needs Read and Delete on the groups with the prefix {}",
                        name, error.describe(), kSqlReaderPrefix);
}

void OffsetGroups::check() {
  if (is_enabled() && tasks_.empty() && !stop_.stop_requested() && context_.env.executor.now() >= round_at_)
    tasks_.spawn(&OffsetGroups::run_round, this);
}

Task<void> OffsetGroups::close() {
  stop_.request_stop();
  (void)co_await tasks_.join();
}

}  // namespace weir::engine
