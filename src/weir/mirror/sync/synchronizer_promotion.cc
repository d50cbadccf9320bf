// Advances the phases of a Synchronizer's topics, and executes the command promote.
#include <algorithm>

#include <fmt/core.h>

#include "weir/base/backoff.h"
#include "weir/base/internal_topics.h"
#include "weir/client/recoveries.h"
#include "weir/metadata/mirrors.h"
#include "weir/metadata/recoveries.h"
#include "weir/mirror/sync/recovery_plan.h"
#include "weir/mirror/sync/synchronizer.h"

namespace weir::mirror {
namespace {

constexpr Duration kPromotionRetryGapMax = 30s;
constexpr Backoff kPhasePoll{.first = 20ms, .max = 1s};
constexpr Duration kPromotionBatchWait = 1s;

bool has_transient_phases(const metadata::MetadataImage& image, const MirrorDefinition& mirror) {
  return std::ranges::any_of(metadata::topics_of_mirror(image, mirror.id), [&](const auto& one) {
    return one.second.is_read_only() && (mirror.is_promoted || one.second.phase != MirrorPhase::kMirroring);
  });
}

std::vector<BrokerId> group_coordinators_of(const metadata::MetadataImage& image) {
  std::vector<BrokerId> leaders;
  if (const metadata::Topic* const topic = image.topic(kOffsetsTopic)) {
    for (const auto& [index, partition] : topic->partitions) leaders.push_back(partition->leader);
  }
  return leaders;
}

bool precedes_promotion(MirrorPhase phase) { return phase < MirrorPhase::kStopping; }

}  // namespace

Task<void> Synchronizer::run_phases(std::shared_ptr<Synchronizer> self) {
  runtime::Executor& executor = self->executor();
  const runtime::StopToken stop = self->stop_.token();
  for (Duration pause = kPhasePoll.first; !stop.stop_requested();) {
    pause = self->state_changed_.is_set() ? kPhasePoll.first : kPhasePoll.next(pause);
    self->state_changed_.reset();
    const metadata::ImageRef image = self->image();
    const Result<MirrorDefinition> mirror = self->definition();
    const bool is_changing = mirror && has_transient_phases(*image, *mirror);
    Result<void> done;
    if (is_changing) done = co_await self->advance_phases(*mirror, image, stop);
    self->phase_error_ = done ? "" : failure_text(done.error());
    (void)co_await self->state_changed_.wait(executor, is_changing ? Deadline::at(executor.now() + pause) : Deadline::never(),
                                             stop);
  }
}

Task<Result<void>> Synchronizer::advance_phases(const MirrorDefinition& mirror, metadata::ImageRef seen,
                                                runtime::StopToken stop) {
  const auto topics = co_await destination_.read_topics(mirror, seen, stop);
  std::map<std::string, MirrorPhase> due = due_phases(mirror, topics);
  // Each batch of topics gets a record, so the first ones wait briefly for the others.
  if (!has_incomplete_stop(mirror, topics)) {
    partly_stopped_since_.reset();
  } else if (std::ranges::any_of(due, [](const auto& one) { return one.second == MirrorPhase::kPromoted; })) {
    partly_stopped_since_ = partly_stopped_since_.value_or(executor().now());
    if (executor().now() - *partly_stopped_since_ < kPromotionBatchWait)
      std::erase_if(due, [](const auto& one) { return one.second == MirrorPhase::kPromoted; });
  }
  if (due.empty()) co_return Result<void>();
  WEIR_CO_CHECK(co_await prepare_phases(topics, due, stop));
  Recovery recovery = plan_promotion(*seen, mirror, metadata::all_recoveries(*image()), topics, due, ends_);
  if (!recovery.topics.empty()) WEIR_CO_CHECK(co_await store_promotion(std::move(recovery), mirror, stop));
  WEIR_CO_CHECK(co_await destination_.set_phases(mirror, seen, due, stop));
  round_due_.set();
  co_return Result<void>();
}

Task<Result<void>> Synchronizer::store_promotion(Recovery recovery, const MirrorDefinition& mirror, runtime::StopToken stop) {
  // SQL state cannot continue without the record.
  if (const Result<void> supported = metadata::check_recovery_support(*image(), destination_.voters());
      !supported && !mirror.copies_sql) {
    warn_about_phases("the promotion was not recorded, so sinks cannot detect where the histories fork: " +
                      failure_text(supported.error()));
    co_return co_await save_findings(stop);
  }
  const Recoveries known = metadata::all_recoveries(*image());
  // A retry replaces the record that this broker does not see yet.
  if (promotion_id_.is_zero() || std::ranges::count(known, promotion_id_, &Recovery::id) > 0)
    promotion_id_ = promotion_id(mirror, destination_.env.random.uuid());
  recovery.id = promotion_id_;
  recovery.began_at = destination_.env.clock.wall_ms();
  client::Cluster& local = destination_.cluster;
  const Result<void> stored =
      co_await client::store_recovery_entries(local, entries_to_add(known, {recovery}), request_patience(local, stop));
  co_return stored ? stored : fail(stored.error().code(), "cannot record the promotion: " + failure_text(stored.error()));
}

void Synchronizer::warn_about_phases(std::string text) {
  if (std::ranges::count(phase_findings_.warnings, text) == 0) phase_findings_.warnings.push_back(std::move(text));
}

// Precedes the change of the phase, so the next coordinator repeats it after a crash.
Task<Result<void>> Synchronizer::prepare_phases(const std::vector<admin::MirrorTopicStatus>& topics,
                                                const std::map<std::string, MirrorPhase>& due, runtime::StopToken stop) {
  PartitionOffsets limits = common_ends(topics, due);
  if (limits.empty()) co_return Result<void>();
  const bool is_failback =
      std::ranges::any_of(topics, [&](const auto& one) { return one.phase < MirrorPhase::kMirroring && due.contains(one.name); });
  const auto share_groups = co_await lower_offsets(std::move(limits), is_failback, stop);
  if (!share_groups && is_failback) co_return fail(share_groups.error());
  // A promotion does not wait for the group coordinators.
  if (!share_groups)
    warn_about_phases(
        "the committed offsets could not be checked at the promotion; reset any that are beyond the copied records");
  if (is_failback && !share_groups->empty())
    warn_about_phases("share groups that had read truncated records skip the new ones until their offsets are reset; check " +
                      abbreviated(*share_groups));
  phase_findings_.keep({missing_records(topics, due), {}});
  co_return co_await save_findings(stop);
}

// Returns the share groups that have members, and so keep their offsets.
Task<Result<std::vector<std::string>>> Synchronizer::lower_offsets(PartitionOffsets limits, bool is_failback,
                                                                   runtime::StopToken stop) {
  const std::vector<BrokerId> coordinators = group_coordinators_of(*image());
  const auto share_groups = co_await lower_local_offsets(destination_.cluster, std::move(limits), is_failback, stop);
  if (!share_groups)
    co_return fail(share_groups.error().code(), "cannot lower the committed offsets: " + failure_text(share_groups.error()));
  if (std::ranges::count(coordinators, kNoBroker) > 0 || coordinators != group_coordinators_of(*image()))
    co_return fail(ErrorCode::kCoordinatorNotAvailable,
                   "cannot lower the committed offsets: a group coordinator is not available");
  co_return share_groups;
}

Task<Result<std::vector<admin::MirrorTopicStatus>>> Synchronizer::check_caught_up(const MirrorDefinition& mirror,
                                                                                  const NameFilter& filter,
                                                                                  runtime::StopToken stop) {
  WEIR_CO_CHECK(co_await sync_topics(mirror, true, stop));
  for (const auto& [name, reason] : rejected_topics_) {
    if (filter.matches(name)) co_return fail(ErrorCode::kUnavailable, fmt::format("cannot copy topic \"{}\": {}", name, reason));
  }
  if (mirror.copies_sql) {
    const auto skip = std::ranges::find_if(topic_findings_.skipped, &admin::MirrorSkip::is_error);
    if (skip != topic_findings_.skipped.end())
      co_return fail(ErrorCode::kUnavailable, fmt::format("cannot copy topic \"{}\": {}", skip->name, skip->reason));
    WEIR_CO_CHECK(co_await check_source_hold(source_->cluster(), stop));
  }
  auto topics = co_await destination_.read_topics(mirror, image(), stop);
  std::erase_if(topics, [&](const auto& topic) { return !precedes_promotion(topic.phase) || !filter.matches(topic.name); });
  const std::string obstacles = promotion_obstacles(topics, ends_);
  if (obstacles.empty()) co_return topics;
  co_return fail(ErrorCode::kUnavailable, obstacles + (mirror.is_paused ? "; the mirror is paused, so resume it first" : ""));
}

// Requires an import that began after the last record, and after the first of the requests with which a command polls.
Result<void> Synchronizer::check_schemas(const NameFilter& filter) {
  const MonoTime now = executor().now();
  if (!promotion_tried_at_ || now - *promotion_tried_at_ > kPromotionRetryGapMax) promotion_began_at_ = now;
  promotion_tried_at_ = now;
  for (const auto& [key, end] : ends_) {
    if (filter.matches(key.topic)) promotion_began_at_ = std::max(promotion_began_at_, end.since);
  }
  schemas_.require(promotion_began_at_);
  if (!schemas_.error().empty()) return fail(ErrorCode::kUnavailable, schemas_.error());
  if (schemas_.complete_at() < promotion_began_at_)
    return fail(ErrorCode::kUnavailable, "the latest schemas are not yet imported");
  return {};
}

Task<Result<void>> Synchronizer::prepare_promotion(const MirrorDefinition& mirror, const NameFilter& filter, bool validate_only,
                                                   runtime::StopToken stop) {
  WEIR_CO_TRY(const auto topics, co_await check_caught_up(mirror, filter, stop));
  if (!mirror.registry.empty() && mirror.is_paused)
    co_return fail(ErrorCode::kUnavailable, "the mirror is paused, so resume it first");
  if (!mirror.registry.empty()) WEIR_CO_CHECK(check_schemas(filter));
  if (mirror.copies_sql) WEIR_CO_CHECK(co_await job_logs_.check_released(destination_.cluster, image(), stop));
  if (validate_only) co_return Result<void>();
  next_recoveries_read_ = {};
  WEIR_CO_CHECK(co_await sync_recoveries(mirror, stop));
  WEIR_CO_CHECK(co_await sync_acls(mirror, stop));
  WEIR_CO_CHECK(co_await sync_offsets(mirror, topics, true, stop));
  destination_.env.log.info("mirror {}: copied the final offsets", name_);
  // The offsets match the records only if no transaction has committed in between.
  WEIR_CO_CHECK(co_await check_caught_up(mirror, filter, stop));
  co_return Result<void>();
}

Task<Result<void>> Synchronizer::promote(MirrorDefinition mirror, admin::MirrorArguments arguments, bool validate_only,
                                         runtime::StopToken stop) {
  WEIR_ASSERT(turn_.available() == 0);
  const NameFilter filter(arguments.topics);
  WEIR_CO_CHECK(filter.check());
  if (mirror.copies_sql && !arguments.topics.empty())
    co_return fail(ErrorCode::kInvalidConfig,
                   fmt::format("mirror \"{}\" copies SQL objects, so it is promoted as a whole; omit --topics", name_));
  if (has_attached_topics()) {
    co_return fail(
        ErrorCode::kPolicyViolation,
        fmt::format("mirror \"{0}\" has not begun to copy; weir mirror delete {0} makes its topics writable again", name_));
  }
  const auto selected = [&](bool only_pending) {
    std::map<std::string, MirrorPhase> phases;
    for (const auto& [id, state] : metadata::topics_of_mirror(*image(), id_)) {
      if (filter.matches(state.name) && (!only_pending || precedes_promotion(state.phase)))
        phases[state.name] = MirrorPhase::kStopping;
    }
    return phases;
  };
  const bool is_whole = arguments.topics.empty();
  if (!is_whole && selected(false).empty())
    co_return fail(ErrorCode::kInvalidConfig, fmt::format("no topic of mirror \"{}\" matches \"{}\"", name_, arguments.topics));
  if (mirror.is_promoted || (!is_whole && selected(true).empty())) co_return Result<void>();
  for (const auto& [id, state] : metadata::topics_of_mirror(*image(), id_)) {
    if (!is_whole && state.phase == MirrorPhase::kTruncating && filter.matches(state.name))
      co_return fail(ErrorCode::kOperationNotAttempted, fmt::format("topic \"{}\" is still being truncated", state.name));
  }
  if (!arguments.is_forced) {
    const Result<void> prepared = co_await prepare_promotion(mirror, filter, validate_only, stop);
    if (!prepared) co_return fail(ErrorCode::kOperationNotAttempted, failure_text(prepared.error()));
  }
  if (validate_only) co_return Result<void>();
  if (arguments.is_forced) {
    SchemaCopier copier(destination_, sources_);  // schemas_ may be waiting for the source
    const Result<void> reserved = co_await copier.reserve_ids(mirror, arguments.topics, stop);
    if (!reserved) {
      co_return fail(ErrorCode::kOperationNotAttempted,
                     fmt::format("cannot reserve the source's schema IDs in topic {}: {}; --topics can promote the other topics",
                                 registry::kSchemasTopic, failure_text(reserved.error())));
    }
  }
  promotion_tried_at_.reset();
  WEIR_CO_CHECK(co_await save_findings(stop));
  mirror.is_clean = !arguments.is_forced;
  if (!is_whole) co_return co_await destination_.set_phases(mirror, image(), selected(true), stop);
  WEIR_CO_CHECK(co_await schemas_.write_lock().acquire(executor(), 1, Deadline::never(), stop));
  const runtime::HeldPermit held(schemas_.write_lock());
  mirror.is_promoted = true;
  round_due_.set();
  co_return co_await destination_.apply(change_of(mirror, metadata::MirrorChange::Kind::kUpdate), stop);
}

}  // namespace weir::mirror
