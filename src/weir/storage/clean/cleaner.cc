#include "weir/storage/clean/cleaner.h"

#include <algorithm>

#include "weir/base/internal_topics.h"
#include "weir/runtime/executor.h"
#include "weir/storage/log_directory.h"

namespace weir::storage {
namespace {

constexpr size_t kTopicsPerTurn = 64;  // topics whose options are looked up between yields
constexpr Duration kRetryFailed = 10min;
constexpr Duration kRetryTransient = 30s;  // short, because compaction frees space on a full disk
constexpr Duration kRetryChanged = 5s;     // a log that was just truncated may be truncated again
constexpr Duration kPauseMin = 100ms;      // a pause of 0 would be a busy loop
constexpr Duration kConfigInterval = 1s;   // how often the rate is reread during a pass
constexpr double kUnthrottled = 1e18;      // bytes per second
constexpr size_t kCandidatesPerTurn = 16;  // examined between yields; each takes a few microseconds

// Loads the timestamps of the sealed segments, which then cache them.
class LoadTimestampsTask final : public LogTask {
 public:
  Task<void> run(CleanableLog log) override {
    const std::vector<std::shared_ptr<Segment>> segments = log.sealed();
    for (size_t i = 0; i < segments.size() && !log.stop().stop_requested(); ++i) {
      // Errors are ignored here. The pass that reads the segment reports them.
      (void)co_await segments[i]->load_first_timestamp();
      (void)co_await segments[i]->load_largest_timestamp();
    }
  }
};

bool needs_timestamps(const CleaningRules& rules) { return rules.lag_ms_min > 0 || rules.lag_ms_max < INT64_MAX; }

bool knows_timestamps(const CleanableLog& log) {
  return std::ranges::all_of(log.sealed(), [](const auto& segment) {
    return segment->written_bytes() == 0 || (segment->first_timestamp() && segment->largest_timestamp());
  });
}

}  // namespace

Cleaner::Cleaner(runtime::Environment& environment, LogManager& logs, const CleanerConfig& config)
    : environment_(environment), logs_(logs), config_(config) {
  stats_.last_scan = environment.executor.now();
}

Task<std::vector<Cleaner::CompactedLog>> Cleaner::compacted() const {
  std::vector<CompactedLog> found;
  std::string topic;
  std::optional<CleaningRules> rules;
  size_t topics = 0;
  for (const FoundLog& log : logs_.logs()) {  // sorted by topic; use only the names, because logs can be removed
    if (log.partition.topic != topic) {
      if (++topics % kTopicsPerTurn == 0) co_await runtime::yield(environment_.executor);
      topic = log.partition.topic;
      rules = config_.rules_of(topic);
    }
    if (rules) found.push_back({log.partition, *rules});
  }
  co_return found;
}

Candidate Cleaner::candidate_of(const CompactedLog& found, Log& log) const {
  const CleanableLog view(log);
  const std::vector<SegmentToClean> infos = sealed_segment_info(view);
  const TimestampMs now = environment_.clock.wall_ms();
  const Offset end = cleanable_end(infos, view.dirty(), view.stable_end(), found.rules, now);
  return {.dirty_stats = dirty_stats_of(infos, view.dirty(), end, found.rules, now),
          .dirty_ratio_min = found.rules.dirty_ratio_min,
          .is_internal = is_internal_topic(found.partition.topic),
          .is_partial = partially_cleaned_.contains(found.partition)};
}

int64_t Cleaner::dirty_bytes(const TopicPartition& partition) const {
  Log* log = logs_.find(partition.topic, partition.partition);
  const std::optional<CleaningRules> rules = config_.rules_of(partition.topic);
  return log == nullptr || !rules ? 0 : candidate_of({partition, *rules}, *log).dirty_stats.dirty_bytes;
}

Task<void> Cleaner::load_timestamps(const CompactedLog& found) {
  Log* log = logs_.find(found.partition.topic, found.partition.partition);
  if (log == nullptr || !needs_timestamps(found.rules) || knows_timestamps(CleanableLog(*log))) co_return;
  const auto task = std::make_shared<LoadTimestampsTask>();
  if (CleanableLog(*log).begin(task)) (void)co_await task->finished.wait(environment_.executor);
}

Task<std::optional<Cleaner::CompactedLog>> Cleaner::choose_next() {
  std::erase_if(retry_at_, [&](const auto& row) { return row.second <= environment_.executor.now(); });
  std::erase_if(failures_, [&](const auto& row) { return logs_.find(row.first.topic, row.first.partition) == nullptr; });
  std::erase_if(reported_awaiting_replicas_, [&](const auto& one) { return logs_.find(one.topic, one.partition) == nullptr; });
  const std::vector<CompactedLog> all = co_await compacted();
  std::vector<Candidate> candidates;
  int64_t awaiting_replicas = 0;
  for (const CompactedLog& found : all) {
    if (candidates.size() % kCandidatesPerTurn == kCandidatesPerTurn - 1) co_await runtime::yield(environment_.executor);
    co_await load_timestamps(found);
    Log* log = logs_.find(found.partition.topic, found.partition.partition);  // the log may have been removed meanwhile
    // Skip a log that is being moved. Its copy would restore keys whose tombstones were compacted away meanwhile.
    const bool may_be_cleaned =
        log != nullptr && !log->failure() && !retry_at_.contains(found.partition) && !logs_.has_copy(found.partition);
    candidates.push_back(may_be_cleaned ? candidate_of(found, *log) : Candidate{});
    if (log != nullptr && !config_.are_replicas_in_sync(found.partition)) ++awaiting_replicas;
  }
  stats_.awaiting_replicas = awaiting_replicas;
  stats_.last_scan = environment_.executor.now();
  stats_.max_dirty_ratio = 0;
  stats_.overdue_ms = 0;
  for (const Candidate& one : candidates) {
    stats_.max_dirty_ratio = std::max(stats_.max_dirty_ratio, one.dirty_stats.ratio());
    stats_.overdue_ms = std::max(stats_.overdue_ms, one.dirty_stats.overdue_ms);
  }
  const std::optional<size_t> chosen = choose(candidates);
  co_return chosen ? std::optional(all[*chosen]) : std::nullopt;
}

Task<Result<void>> Cleaner::clean(CompactedLog next, CleanerOptions options, runtime::StopToken stop) {
  runtime::Executor& executor = environment_.executor;
  options.pass.rules = next.rules;
  options.pass.replicas_in_sync = config_.are_replicas_in_sync(next.partition);
  report_replica_state(next.partition, options.pass.replicas_in_sync);
  const MonoTime begun = executor.now();
  const auto pass = std::make_shared<CleaningPass>(options.pass, throttle_);
  Log* log = logs_.find(next.partition.topic, next.partition.partition);
  if (log == nullptr || !CleanableLog(*log).begin(pass)) co_return fail(ErrorCode::kCancelled);
  while (!co_await pass->finished.wait(executor, Deadline::at(executor.now() + kConfigInterval), stop)) {
    if (stop.stop_requested()) {
      pass->cancel();
      throttle_->set_rate(kUnthrottled);  // the pass reads nothing more, so it need not wait
      (void)co_await pass->finished.wait(executor);
    }
    throttle_->set_rate(config_.options().io_bytes_per_second_max);
  }
  record_pass(next, *pass, executor.now() - begun);
  WEIR_CO_CHECK(pass->result);
  const Result<void> saved = co_await logs_.write_checkpoints();
  // Without the checkpoint, the next pass repeats some work.
  if (!saved) environment_.log.warning("checkpoint: {}", saved.error().describe());
  if (pass->counts.bytes_read == 0) co_return fail(ErrorCode::kCancelled, "nothing to compact");
  co_return Result<void>();
}

void Cleaner::report_replica_state(const TopicPartition& partition, bool replicas_in_sync) {
  if (!replicas_in_sync && reported_awaiting_replicas_.insert(partition).second) {
    environment_.log.warning(
        "{}-{}: compaction retains all tombstones and transaction markers, because not all replicas are known to be in sync; "
        "start or reassign the missing replicas",
        partition.topic, partition.partition);
  } else if (replicas_in_sync && reported_awaiting_replicas_.erase(partition) > 0) {
    environment_.log.info("{}-{}: all replicas are in sync, so tombstones and transaction markers expire again", partition.topic,
                          partition.partition);
  }
}

void Cleaner::record_failure(const TopicPartition& partition, const Error& error) {
  const bool was_cancelled = error.code() == ErrorCode::kCancelled;
  const Duration pause = was_cancelled ? kRetryChanged : is_passing(error) ? kRetryTransient : kRetryFailed;
  retry_at_[partition] = environment_.executor.now() + pause;
  if (was_cancelled) return;
  ++stats_.failures;
  failures_.insert_or_assign(partition, error);
  environment_.log.error("cannot compact {}-{}; retrying in {} s: {}", partition.topic, partition.partition,
                         std::chrono::duration_cast<std::chrono::seconds>(pause).count(), error.describe());
}

void Cleaner::record_pass(const CompactedLog& cleaned, const CleaningPass& pass, Duration duration) {
  const PassCounts& counts = pass.counts;
  stats_.bytes_read += static_cast<uint64_t>(counts.bytes_read);
  stats_.bytes_written += static_cast<uint64_t>(counts.bytes_written);
  stats_.bytes_reclaimed += static_cast<uint64_t>(std::max<int64_t>(0, counts.bytes_before - counts.bytes_after));
  partially_cleaned_.erase(cleaned.partition);
  if (!pass.result) return;
  if (pass.is_partial) partially_cleaned_.insert(cleaned.partition);
  ++stats_.passes;
  stats_.last = counts;
  stats_.last_duration = duration;
  environment_.log.info("compacted {}-{}: retained {} of {} records, {} of {} bytes{}", cleaned.partition.topic,
                        cleaned.partition.partition, counts.records.retained, counts.records.records, counts.bytes_after,
                        counts.bytes_before, pass.is_partial ? "; the key table is full, so another pass follows" : "");
  if (counts.records.without_key > 0) {
    environment_.log.warning("{}-{}: compaction discarded {} records without a key", cleaned.partition.topic,
                             cleaned.partition.partition, counts.records.without_key);
  }
}

Task<void> Cleaner::run(runtime::StopToken stop) {
  runtime::Executor& executor = environment_.executor;
  while (!stop.stop_requested()) {
    const CleanerOptions options = config_.options();
    throttle_->set_rate(options.io_bytes_per_second_max);
    const std::optional<CompactedLog> next = co_await choose_next();
    if (!next) {
      (void)co_await runtime::sleep_until(executor, executor.now() + std::max(options.pause, kPauseMin), stop);
      continue;
    }
    const Result<void> cleaned = co_await clean(*next, options, stop);
    if (cleaned)
      failures_.erase(next->partition);
    else
      record_failure(next->partition, cleaned.error());
  }
}

}  // namespace weir::storage
