#include "weir/mirror/sync/synchronizer.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/client/recoveries.h"
#include "weir/metadata/mirrors.h"
#include "weir/metadata/recoveries.h"
#include "weir/mirror/reserved_ids.h"
#include "weir/mirror/source_brokers.h"
#include "weir/mirror/sync/recovery_plan.h"
#include "weir/mirror/sync/source_reader.h"
#include "weir/runtime/stop_forwarder.h"

namespace weir::mirror {
namespace {

constexpr Duration kRoundInterval = 5s;
constexpr Duration kFirstRoundTimeout = 10s;
constexpr Duration kSchemaPollInterval = 1s;
constexpr Duration kDeletionConfirmedAfter = 4s;       // a broker of the source may not know a new topic yet
constexpr Duration kDeniedRecoveriesInterval = 10min;  // the source logs each denial

}  // namespace

Synchronizer::Synchronizer(const Destination& destination, SourceFactory& sources, MirrorDefinition mirror)
    : destination_(destination),
      sources_(sources),
      name_(std::move(mirror.name)),
      id_(mirror.id),
      source_brokers_(metadata::find_mirror_findings(*image(), id_, kSourceBrokersPart)),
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
  change.config = {{"groups", groups_.findings().encode()}, {"topics", topic_findings_.encode()},
                   {"acls", acl_findings_.encode()},        {"phases", phase_findings_.encode()},
                   {"schemas", schema_findings_.encode()},  {std::string(kSourceBrokersPart), source_brokers_}};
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

bool Synchronizer::has_attached_topics() const {
  return std::ranges::any_of(metadata::topics_of_mirror(*image(), id_),
                             [](const auto& one) { return one.second.phase == MirrorPhase::kAttached; });
}

bool Synchronizer::has_error() const {
  if (!error_.empty() || !phase_error_.empty() || !schemas_.error().empty()) return true;
  const Result<MirrorDefinition> mirror = definition();
  return mirror && !mirror->is_promoted && std::ranges::any_of(topic_findings_.skipped, &admin::MirrorSkip::is_error);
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

Task<void> Synchronizer::run_schemas(std::shared_ptr<Synchronizer> self) {
  const runtime::StopToken stop = self->stop_.token();
  for (Result<MirrorDefinition> mirror = self->definition(); mirror && !stop.stop_requested(); mirror = self->definition()) {
    // A failback can still be undone while its topics are attached.
    const bool is_held = !mirror->registry.empty() && self->has_attached_topics();
    if (!is_held) co_await self->schemas_.step(*mirror, stop);
    if (mirror->is_promoted) break;
    if (mirror->registry.empty() || self->schemas_.complete_at()) self->schema_findings_ = self->schemas_.findings();
    if (is_held || mirror->is_paused || !self->schemas_.is_scanning())
      (void)co_await runtime::sleep_until(self->executor(), self->executor().now() + kSchemaPollInterval, stop);
  }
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
  const bool applies = !mirror.is_paused && !has_attached_topics();
  WEIR_CO_CHECK(co_await sync_topics(mirror, applies, stop));
  if (!applies) co_return Result<void>();
  const Result<void> recoveries = co_await sync_recoveries(mirror, stop);
  const Result<void> acls = co_await sync_acls(mirror, stop);
  const auto topics = co_await destination_.read_topics(mirror, image(), stop);
  WEIR_CO_CHECK(co_await sync_offsets(mirror, topics, false, stop));
  WEIR_CO_CHECK(recoveries);
  if (acls) synced_at_ = destination_.env.clock.wall_ms();
  co_return acls;
}

Task<Result<void>> Synchronizer::sync_topics(const MirrorDefinition& mirror, bool applies, runtime::StopToken stop) {
  if (source_ != nullptr && !source_->is_for(mirror)) co_await close_source();
  if (source_ == nullptr) {
    WEIR_CO_TRY(source_, co_await sources_.open(mirror, stored_source_brokers(*image(), mirror)));
  }
  const auto topics = co_await read_source_topics(*source_, mirror, image(), stop);
  if (!topics) {
    const ErrorCode code = topics.error().code();
    // A new client reads the secrets again, but has no connections.
    if (!stop.stop_requested() && (!client::is_transport_failure(code) || !error_.empty())) co_await close_source();
    co_return fail(code, fmt::format("cannot read from the source {}: {}", mirror.bootstrap, failure_text(topics.error())));
  }
  WEIR_CO_TRY(const std::set<std::string> deleted, co_await find_deleted_topics(*topics, stop));
  SyncPlan plan = plan_topics({*image(), destination_.config, destination_.self}, mirror, *topics, deleted);
  source_brokers_ = updated_source_brokers(*image(), mirror, source_->cluster().brokers(), plan.copied);
  is_source_weir_ = std::ranges::any_of(*topics, &SourceTopic::is_on_weir);
  if (!applies) plan.changes.clear();
  WEIR_CO_TRY(const auto outcomes, co_await destination_.apply_each(plan.changes, stop));
  rejected_topics_.clear();
  for (size_t i = 0; i < plan.changes.size(); ++i) {
    if (!outcomes[i]) rejected_topics_.emplace(plan.changes[i].topics.front().name, failure_text(outcomes[i].error()));
    // The source may have another topic with that name.
    if (outcomes[i] && plan.changes[i].kind == metadata::MirrorChange::Kind::kDropSqlTopic) round_due_.set();
  }
  topic_findings_ = std::move(plan.findings);
  for (const auto& [name, reason] : rejected_topics_) topic_findings_.skipped.push_back({"topic", name, reason, true, true});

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

Task<Result<std::set<std::string>>> Synchronizer::find_deleted_topics(const std::vector<SourceTopic>& listed,
                                                                      runtime::StopToken stop) {
  std::vector<std::string> unlisted;
  const auto name_of_topic = [](const SourceTopic& one) -> const std::string& { return one.topic->name; };
  for (const auto& [id, state] : metadata::topics_of_mirror(*image(), id_)) {
    if (state.is_read_only() && !std::ranges::binary_search(listed, state.name, {}, name_of_topic))
      unlisted.push_back(state.name);
  }
  WEIR_CO_TRY(std::set<std::string> absent,
              co_await source_->find_absent_topics(std::move(unlisted), request_patience(source_->cluster(), stop)));
  const MonoTime now = executor().now();
  std::erase_if(absent_since_, [&](const auto& one) { return !absent.contains(one.first); });
  std::erase_if(absent, [&](const std::string& name) {
    return now - absent_since_.try_emplace(name, now).first->second < kDeletionConfirmedAfter;
  });
  co_return absent;
}

// The state of sinks and jobs, and the progress in their targets, can be older than a recovery of the source.
Task<Result<void>> Synchronizer::sync_recoveries(const MirrorDefinition& mirror, runtime::StopToken stop) {
  const bool is_optional = !mirror.copies_sql;
  if (is_optional && (!is_source_weir_ || executor().now() < next_recoveries_read_ ||
                      !metadata::check_recovery_support(*image(), destination_.voters())))
    co_return Result<void>();
  Result<Recoveries> read = co_await client::read_recoveries(source_->cluster(), request_patience(source_->cluster(), stop));
  if (!read && is_optional && read.error().code() == ErrorCode::kClusterAuthorizationFailed) {
    next_recoveries_read_ = executor().now() + kDeniedRecoveriesInterval;
    co_return Result<void>();
  }
  if (!read) co_return fail(read.error().code(), "cannot read the recoveries of the source: " + failure_text(read.error()));
  for (Recovery& one : *read) one = copied_recovery(one, mirror);
  TextMap entries = entries_to_add(metadata::all_recoveries(*image()), *read);
  if (entries.empty()) co_return Result<void>();
  client::Cluster& local = destination_.cluster;
  const Result<void> stored = co_await client::store_recovery_entries(local, std::move(entries), request_patience(local, stop));
  co_return stored ? stored
                   : fail(stored.error().code(), "cannot copy the recoveries of the source: " + failure_text(stored.error()));
}

Task<Result<void>> Synchronizer::sync_acls(const MirrorDefinition& mirror, runtime::StopToken stop) {
  if (!mirror.copies_acls && !(mirror.is_failback && destination_.has_authorizer)) {
    client::UserDirectory owners;
    if (mirror.copies_sql) {
      WEIR_CO_TRY(owners, co_await read_source_users(source_->cluster(), stop));
    }
    SyncPlan plan = plan_user_entries(*image(), mirror, owners);
    acl_findings_ = std::move(plan.findings);
    for (metadata::MirrorChange& change : plan.changes) WEIR_CO_CHECK(co_await destination_.apply(std::move(change), stop));
    co_return Result<void>();
  }
  const auto acls =
      co_await client::describe_acls(source_->cluster(), client::AclFilter(), request_patience(source_->cluster(), stop));
  if (!acls) {
    const ErrorCode code = acls.error().code();
    if (code != ErrorCode::kClusterAuthorizationFailed && code != ErrorCode::kSecurityDisabled)
      co_return fail(code, "cannot read the ACLs of the source: " + failure_text(acls.error()));
    acl_findings_.warnings.clear();
    if (code == ErrorCode::kSecurityDisabled && !mirror.copies_acls) co_return Result<void>();
    acl_findings_.warnings = {code == ErrorCode::kSecurityDisabled
                                  ? "ACLs are not updated, because the source has no authorizer"
                                  : "ACLs are not updated, because the source user lacks the permission Describe on the cluster"};
    co_return Result<void>();
  }
  // After the ACLs, so that it has the users for whom they were created.
  WEIR_CO_TRY(const client::UserDirectory users, co_await read_source_users(source_->cluster(), stop));
  SyncPlan plan = plan_acls(*image(), mirror, *acls, users);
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

}  // namespace weir::mirror
