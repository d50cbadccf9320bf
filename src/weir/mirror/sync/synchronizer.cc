#include "weir/mirror/sync/synchronizer.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/internal_topics.h"
#include "weir/metadata/mirrors.h"
#include "weir/mirror/reserved_ids.h"
#include "weir/runtime/stop_forwarder.h"

namespace weir::mirror {
namespace {

constexpr Duration kRoundInterval = 5s;
constexpr Duration kFirstRoundTimeout = 10s;
constexpr Duration kSchemaPollInterval = 1s;
constexpr Duration kPromotionRetryGapMax = 30s;
constexpr Duration kPhasePollMin = 20ms;
constexpr Duration kPhasePollMax = 1s;

bool has_attached_topics(const metadata::MetadataImage& image, Uuid mirror) {
  return std::ranges::any_of(metadata::topics_of_mirror(image, mirror),
                             [](const auto& one) { return one.second.phase == MirrorPhase::kAttached; });
}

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

Synchronizer::Synchronizer(const Destination& destination, SourceFactory& sources, MirrorDefinition mirror)
    : destination_(destination),
      sources_(sources),
      name_(std::move(mirror.name)),
      id_(mirror.id),
      groups_(stored_findings("groups")),
      topic_findings_(stored_findings("topics")),
      acl_findings_(stored_findings("acls")),
      phase_findings_(stored_findings("phases")),
      schema_findings_(stored_findings("schemas")),
      schemas_(destination, sources) {}

SyncFindings Synchronizer::stored_findings(std::string_view part) const {
  return SyncFindings::decode(metadata::find_mirror_findings(*image(), id_, part));
}

Task<Result<void>> Synchronizer::save_findings(runtime::StopToken stop) {
  WEIR_CO_CHECK(co_await save_turn_.acquire(executor(), 1, Deadline::never(), stop));
  const runtime::HeldPermit held(save_turn_);
  metadata::MirrorChange change{.kind = metadata::MirrorChange::Kind::kSaveFindings, .mirror = name_, .mirror_id = id_};
  change.config = {{"groups", groups_.findings().encode()},
                   {"topics", topic_findings_.encode()},
                   {"acls", acl_findings_.encode()},
                   {"phases", phase_findings_.encode()},
                   {"schemas", schema_findings_.encode()}};
  std::erase_if(change.config,
                [&](const auto& part) { return part.second == metadata::find_mirror_findings(*image(), id_, part.first); });
  if (change.config.empty()) co_return Result<void>();
  co_return co_await destination_.apply(std::move(change), stop);
}

Result<MirrorDefinition> Synchronizer::definition() const {
  std::optional<MirrorDefinition> mirror = metadata::find_mirror(*image(), name_);
  if (mirror && mirror->id == id_) return std::move(*mirror);
  return fail(ErrorCode::kResourceNotFound, fmt::format("mirror \"{}\" does not exist", name_));
}

Task<void> Synchronizer::run_rounds(std::shared_ptr<Synchronizer> self) {
  runtime::Executor& executor = self->executor();
  const runtime::StopToken stop = self->stop_.token();
  for (;;) {
    (void)co_await self->turn_.acquire(executor);
    const Result<MirrorDefinition> mirror = self->definition();
    if (stop.stop_requested() || !mirror || mirror->is_promoted) break;
    self->round_due_.reset();
    self->round_stop_ = runtime::StopSource();
    const runtime::StopForwarder forwarder(stop, self->round_stop_);
    const Result<void> done = co_await self->round(*mirror, self->round_stop_.token());
    (void)co_await self->save_findings(self->round_stop_.token());  // the next round retries
    if (!self->round_stop_.stop_requested()) {
      const std::string error = done ? "" : failure_text(done.error());
      if (!done && error != self->error_) self->destination_.env.log.warning("mirror {}: {}", self->name_, error);
      self->error_ = error;
    }
    self->turn_.release();
    if (!self->round_due_.is_set()) self->round_ended_.set();
    (void)co_await self->round_due_.wait(executor, Deadline::at(executor.now() + kRoundInterval), stop);
  }
  self->error_.clear();
  co_await self->close_source();
  self->turn_.release();
}

Task<void> Synchronizer::run_phases(std::shared_ptr<Synchronizer> self) {
  runtime::Executor& executor = self->executor();
  const runtime::StopToken stop = self->stop_.token();
  for (Duration pause = kPhasePollMin; !stop.stop_requested();) {
    pause = self->state_changed_.is_set() ? kPhasePollMin : std::min(2 * pause, kPhasePollMax);
    self->state_changed_.reset();
    const metadata::ImageRef image = self->image();
    const Result<MirrorDefinition> mirror = self->definition();
    const bool is_changing = mirror && has_transient_phases(*image, *mirror);
    Result<void> done;
    if (is_changing) {
      const auto topics = co_await self->destination_.read_topics(*mirror, image, stop);
      const auto due = due_phases(*mirror, topics);
      done = co_await self->prepare_phases(topics, due, stop);
      if (done) done = co_await self->destination_.set_phases(*mirror, image, due, stop);
      if (done && !due.empty()) self->round_due_.set();
    }
    self->phase_error_ = done ? "" : failure_text(done.error());
    (void)co_await self->state_changed_.wait(executor, is_changing ? Deadline::at(executor.now() + pause) : Deadline::never(),
                                             stop);
  }
}

Task<void> Synchronizer::run_schemas(std::shared_ptr<Synchronizer> self) {
  const runtime::StopToken stop = self->stop_.token();
  for (Result<MirrorDefinition> mirror = self->definition(); mirror && !stop.stop_requested(); mirror = self->definition()) {
    // A failback can still be undone while its topics are attached.
    const bool is_held = !mirror->registry.empty() && has_attached_topics(*self->image(), self->id_);
    if (!is_held) co_await self->schemas_.step(*mirror, stop);
    if (mirror->is_promoted) break;
    if (mirror->registry.empty() || self->schemas_.complete_at()) self->schema_findings_ = self->schemas_.findings();
    if (is_held || mirror->is_paused || !self->schemas_.is_scanning())
      (void)co_await runtime::sleep_until(self->executor(), self->executor().now() + kSchemaPollInterval, stop);
  }
}

// Precedes the change of the phase, so the next coordinator repeats it after a crash.
Task<Result<void>> Synchronizer::prepare_phases(const std::vector<admin::MirrorTopicStatus>& topics,
                                                const std::map<std::string, MirrorPhase>& due, runtime::StopToken stop) {
  PartitionOffsets limits = common_ends(topics, due);
  if (limits.empty()) co_return Result<void>();
  const auto warn = [&](std::string text) {
    if (std::ranges::count(phase_findings_.warnings, text) == 0) phase_findings_.warnings.push_back(std::move(text));
  };
  const bool is_failback =
      std::ranges::any_of(topics, [&](const auto& one) { return one.phase < MirrorPhase::kMirroring && due.contains(one.name); });
  const auto share_groups = co_await lower_offsets(std::move(limits), stop);
  if (!share_groups && is_failback) co_return fail(share_groups.error());
  // A promotion does not wait for the group coordinators.
  if (!share_groups)
    warn("the committed offsets could not be checked at the promotion; reset any that are beyond the copied records");
  if (is_failback && !share_groups->empty())
    warn("share groups that had read truncated records skip the new ones until their offsets are reset; check " +
         abbreviated(*share_groups));
  phase_findings_.keep({missing_records(topics, due), {}});
  co_return co_await save_findings(stop);
}

// Returns the share groups.
Task<Result<std::vector<std::string>>> Synchronizer::lower_offsets(PartitionOffsets limits, runtime::StopToken stop) {
  const std::vector<BrokerId> coordinators = group_coordinators_of(*image());
  const auto share_groups = co_await lower_local_offsets(destination_.cluster, std::move(limits), stop);
  if (!share_groups)
    co_return fail(share_groups.error().code(), "cannot lower the committed offsets: " + failure_text(share_groups.error()));
  if (std::ranges::count(coordinators, kNoBroker) > 0 || coordinators != group_coordinators_of(*image()))
    co_return fail(ErrorCode::kCoordinatorNotAvailable,
                   "cannot lower the committed offsets: a group coordinator is not available");
  co_return share_groups;
}

Task<void> Synchronizer::synchronize_now(runtime::StopToken stop) {
  round_ended_.reset();
  round_due_.set();
  (void)co_await round_ended_.wait(executor(), Deadline::at(executor().now() + kFirstRoundTimeout), stop);
}

Task<void> Synchronizer::close_source() {
  WEIR_ASSERT(turn_.available() == 0);  // only the holder uses the source
  if (source_ != nullptr) co_await source_->cluster().shut_down();
  source_.reset();
}

Task<Result<void>> Synchronizer::round(const MirrorDefinition& mirror, runtime::StopToken stop) {
  WEIR_ASSERT(turn_.available() == 0);
  const bool applies = !mirror.is_paused && !has_attached_topics(*image(), id_);
  WEIR_CO_CHECK(co_await sync_topics(mirror, applies, stop));
  if (!applies) co_return Result<void>();
  const Result<void> acls = co_await sync_acls(mirror, stop);
  const auto topics = co_await destination_.read_topics(mirror, image(), stop);
  WEIR_CO_CHECK(co_await sync_offsets(mirror, topics, false, stop));
  if (acls) synced_at_ = destination_.env.clock.wall_ms();
  co_return acls;
}

Task<Result<void>> Synchronizer::sync_topics(const MirrorDefinition& mirror, bool applies, runtime::StopToken stop) {
  if (source_ != nullptr && !source_->is_for(mirror)) co_await close_source();
  if (source_ == nullptr) {
    WEIR_CO_TRY(source_, co_await sources_.open(mirror));
  }
  const auto topics = co_await read_source_topics(*source_, mirror, image(), stop);
  if (!topics) {
    const ErrorCode code = topics.error().code();
    // A new client reads the secrets again, but knows only the bootstrap brokers.
    if (!stop.stop_requested() && (!client::is_transport_failure(code) || !error_.empty())) co_await close_source();
    co_return fail(code, fmt::format("cannot read from the source {}: {}", mirror.bootstrap, failure_text(topics.error())));
  }
  SyncPlan plan = plan_topics({*image(), destination_.config, destination_.self}, mirror, *topics);
  if (!applies) plan.changes.clear();
  WEIR_CO_TRY(const auto outcomes, co_await destination_.apply_each(plan.changes, stop));
  rejected_topics_.clear();
  for (size_t i = 0; i < plan.changes.size(); ++i) {
    if (!outcomes[i]) rejected_topics_[plan.changes[i].topics.front().name] = failure_text(outcomes[i].error());
  }
  topic_findings_ = std::move(plan.findings);
  for (const auto& [name, reason] : rejected_topics_) topic_findings_.skipped.push_back({"topic", name, reason, true});

  const MonoTime asked = executor().now();
  const auto stable = co_await read_source_ends(source_->cluster(), plan.copied, client::Isolation::kReadCommitted, stop);
  const auto high = co_await read_source_ends(source_->cluster(), plan.copied, client::Isolation::kReadUncommitted, stop);
  observe_ends(ends_, stable, high, asked, executor().now());
  std::erase_if(ends_, [&](const auto& end) {
    return !end.second.is_current &&
           (image()->topic(end.first.topic) == nullptr || image()->topic(end.first.topic)->partition(end.first.index) == nullptr);
  });
  co_return Result<void>();
}

Task<Result<void>> Synchronizer::sync_acls(const MirrorDefinition& mirror, runtime::StopToken stop) {
  if (!mirror.copies_acls) {
    acl_findings_ = {};
    co_return Result<void>();
  }
  const auto acls =
      co_await client::describe_acls(source_->cluster(), client::AclFilter(), request_patience(source_->cluster(), stop));
  if (!acls) {
    const ErrorCode code = acls.error().code();
    if (code != ErrorCode::kClusterAuthorizationFailed && code != ErrorCode::kSecurityDisabled)
      co_return fail(code, "cannot read the ACLs of the source: " + failure_text(acls.error()));
    acl_findings_.warnings = {code == ErrorCode::kSecurityDisabled
                                  ? "ACLs are not updated, because the source has no authorizer"
                                  : "ACLs are not updated, because the source user lacks the permission Describe on the cluster"};
    co_return Result<void>();
  }
  SyncPlan plan = plan_acls(*image(), mirror, *acls);
  acl_findings_ = std::move(plan.findings);
  if (!destination_.has_authorizer)
    acl_findings_.warnings.emplace_back("the copied ACLs have no effect until this cluster sets authorizer.class.name");
  for (metadata::MirrorChange& change : plan.changes) WEIR_CO_CHECK(co_await destination_.apply(std::move(change), stop));
  co_return Result<void>();
}

Task<Result<void>> Synchronizer::sync_offsets(const MirrorDefinition& mirror, const std::vector<admin::MirrorTopicStatus>& topics,
                                              bool is_final, runtime::StopToken stop) {
  WEIR_ASSERT(turn_.available() == 0 && source_ != nullptr);
  return groups_.copy(
      {source_->cluster(), destination_.cluster, mirror, commit_limits(topics, ends_), is_final, std::move(stop)});
}

Task<Result<admin::MirrorStatus>> Synchronizer::status(runtime::StopToken stop) {
  admin::MirrorStatus status;
  WEIR_CO_TRY(status.definition, definition());
  status.topics = co_await destination_.read_topics(status.definition, image(), stop);
  for (admin::MirrorTopicStatus& topic : status.topics) {
    for (admin::MirrorPartitionStatus& one : topic.partitions) {
      const auto end = ends_.find({topic.name, one.partition});
      if (end != ends_.end()) one.source_end = std::max(one.source_end, end->second.offset);
    }
  }
  for (const SyncFindings& part : {topic_findings_, groups_.findings(), acl_findings_, phase_findings_, schema_findings_,
                                   SyncFindings{permanent_skips(status.definition), {}}}) {
    status.skipped.insert(status.skipped.end(), part.skipped.begin(), part.skipped.end());
    status.warnings.insert(status.warnings.end(), part.warnings.begin(), part.warnings.end());
  }
  if (const int32_t last = find_last_reserved_id(*image(), id_); last > 0) {
    status.warnings.push_back(fmt::format(
        "new schemas get IDs above {}; if a copied record lacks its schema, register that under its ID in IMPORT mode", last));
  }
  status.error = phase_error_.empty() ? error_ : phase_error_;
  status.synced_at = synced_at_;
  if (!status.definition.registry.empty() && !status.definition.is_promoted) {
    if (status.error.empty()) status.error = schemas_.error();
    if (schemas_.complete_at())
      status.schemas_age_ms = (executor().now() - *schemas_.complete_at()) / 1ms;
    else
      status.synced_at = kNoTimestamp;
  }
  status.groups = groups_.count();
  status.acls = std::ssize(metadata::acls_of_mirror(*image(), id_));
  co_return status;
}

Task<Result<void>> Synchronizer::execute(std::string action, admin::MirrorArguments arguments, bool validate_only,
                                         runtime::StopToken stop) {
  using enum metadata::MirrorChange::Kind;
  // The round may be waiting for a source that is gone.
  if (action != "promote" || arguments.is_forced) round_stop_.request_stop();
  WEIR_CO_CHECK(co_await turn_.acquire(executor(), 1, Deadline::never(), stop));
  const runtime::HeldPermit held(turn_);
  if (stop_.stop_requested()) co_return fail(ErrorCode::kNotController, "the mirror coordinator has changed");
  WEIR_CO_TRY(MirrorDefinition mirror, definition());
  if (action == "promote") co_return co_await promote(std::move(mirror), std::move(arguments), validate_only, stop);
  if (action == "delete") co_return co_await destination_.apply(change_of(mirror, kDelete), stop);
  if (mirror.is_promoted)
    co_return fail(ErrorCode::kPolicyViolation, fmt::format("mirror \"{}\" has been promoted; it can only be deleted", name_));
  if (action == "truncate") {
    const metadata::ImageRef seen = image();
    const auto topics = co_await destination_.read_topics(mirror, seen, stop);
    co_return co_await destination_.set_phases(mirror, seen, truncation_phases(topics), stop);
  }
  if (action != "pause" && action != "resume") co_return fail(ErrorCode::kInvalidRequest, "unknown mirror command");
  mirror.is_paused = action == "pause";
  round_due_.set();
  co_return co_await destination_.apply(change_of(mirror, kUpdate), stop);
}

Task<Result<std::vector<admin::MirrorTopicStatus>>> Synchronizer::check_caught_up(const MirrorDefinition& mirror,
                                                                                  const NameFilter& filter,
                                                                                  runtime::StopToken stop) {
  WEIR_CO_CHECK(co_await sync_topics(mirror, true, stop));
  for (const auto& [name, reason] : rejected_topics_) {
    if (filter.matches(name)) co_return fail(ErrorCode::kUnavailable, fmt::format("cannot copy topic \"{}\": {}", name, reason));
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
  if (validate_only) co_return Result<void>();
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
  if (has_attached_topics(*image(), id_)) {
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
  if (!is_whole) co_return co_await destination_.set_phases(mirror, image(), selected(true), stop);
  WEIR_CO_CHECK(co_await schemas_.write_lock().acquire(executor(), 1, Deadline::never(), stop));
  const runtime::HeldPermit held(schemas_.write_lock());
  mirror.is_promoted = true;
  round_due_.set();
  co_return co_await destination_.apply(change_of(mirror, metadata::MirrorChange::Kind::kUpdate), stop);
}

}  // namespace weir::mirror
