#include "weir/mirror/sync/mirror_coordinator.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/metric_text.h"
#include "weir/base/topic_name.h"
#include "weir/metadata/mirrors.h"
#include "weir/metadata/recoveries.h"
#include "weir/mirror/source_brokers.h"
#include "weir/mirror/sync/synchronizer.h"

namespace weir::mirror {
namespace {

constexpr Duration kPublishPollInterval = 5ms;
constexpr size_t kMirrorsMax = 100;

// Sets the source's cluster ID in `mirror`.
Task<Result<std::vector<SourceTopic>>> survey_source(SourceFactory& sources, MirrorDefinition& mirror, metadata::ImageRef image,
                                                     runtime::StopToken stop) {
  WEIR_CO_TRY(const std::unique_ptr<Source> source, co_await sources.open(mirror, stored_source_brokers(*image, mirror)));
  Result<std::vector<SourceTopic>> topics;
  Result<void> checked = co_await check_source_brokers(source->cluster(), image, stop);
  if (checked && mirror.copies_sql) checked = co_await check_source_sql(source->cluster(), stop);
  if (checked)
    topics = co_await read_source_topics(*source, mirror, image, stop);
  else
    topics = fail(checked.error());
  mirror.source_cluster_id = source->cluster().cluster_id();
  co_await source->cluster().shut_down();
  co_return topics;
}

Task<Result<FailbackAcls>> compare_acls(client::Cluster& source, MirrorDefinition mirror, metadata::ImageRef image,
                                        runtime::StopToken stop) {
  WEIR_CO_TRY(const auto acls, co_await client::describe_acls(source, client::AclFilter(), request_patience(source, stop)));
  WEIR_CO_TRY(const auto mirrors, co_await admin::describe_mirrors(source, "", request_patience(source, stop)));
  WEIR_CO_TRY(const auto users, co_await read_source_users(source, stop));
  co_return plan_failback_acls(*image, mirror, acls, mirrors, users);
}

// Returns the local ACLs that a failback adopts. Errors: kPolicyViolation if a revoked permission could remain.
Task<Result<std::vector<Uuid>>> check_failback_acls(SourceFactory& sources, MirrorDefinition mirror, metadata::ImageRef image,
                                                    bool keeps_local, runtime::StopToken stop) {
  if (plan_failback_acls(*image, mirror, {}, {}).doubtful.empty()) co_return std::vector<Uuid>();  // there are none to compare
  WEIR_CO_TRY(const std::unique_ptr<Source> source, co_await sources.open(mirror, stored_source_brokers(*image, mirror)));
  Result<FailbackAcls> plan = co_await compare_acls(source->cluster(), mirror, image, stop);
  co_await source->cluster().shut_down();
  if (plan && (plan->doubtful.empty() || keeps_local)) co_return std::move(plan->adopted);
  if (plan) {
    co_return fail(ErrorCode::kPolicyViolation,
                   fmt::format("this cluster has permissions that the source lacks, and may have revoked: {}\n"
                               "delete the revoked ones with weir acl remove, and add --keep-local-acls to keep the others",
                               abbreviated(plan->doubtful)));
  }
  const ErrorCode code = plan.error().code();
  const bool is_denied = code == ErrorCode::kClusterAuthorizationFailed;
  if (code == ErrorCode::kSecurityDisabled || (is_denied && keeps_local)) co_return std::vector<Uuid>();
  if (!is_denied) co_return fail(ErrorCode::kInvalidConfig, "cannot read the ACLs of the source: " + failure_text(plan.error()));
  co_return fail(ErrorCode::kPolicyViolation,
                 "cannot tell which permissions the source has revoked\n"
                 "give the source user Describe on the cluster, or add --keep-local-acls to keep all ACLs of this cluster");
}

Result<void> check_replacement(const metadata::MetadataImage& image, const MirrorDefinition& old, const MirrorDefinition& next) {
  if (old.copies_sql && !next.copies_sql)
    return fail(ErrorCode::kPolicyViolation,
                fmt::format("mirror \"{}\" copies SQL objects until its promotion; repeat --sql", old.name));
  const auto is_stopped = [](const auto& topic) { return topic.second.phase >= MirrorPhase::kStopping; };
  if (next.copies_sql && std::ranges::any_of(metadata::topics_of_mirror(image, old.id), is_stopped))
    return fail(ErrorCode::kPolicyViolation,
                fmt::format("--sql needs all topics, but mirror \"{}\" has promoted some", old.name));
  return {};
}

}  // namespace

MirrorCoordinator::MirrorCoordinator(const Destination& destination, SourceFactory& sources)
    : destination_(destination), sources_(sources), tasks_(destination.env.executor) {
  tasks_.spawn(&follow_metadata, this);
}

void MirrorCoordinator::on_metadata(const metadata::MetadataImage& image) {
  changed_at_ = image.offset;
  next_coordinator_ = metadata::mirror_coordinator(image);
  changed_.set();
}

Task<void> MirrorCoordinator::follow_metadata(MirrorCoordinator* self) {
  runtime::Executor& executor = self->destination_.env.executor;
  const runtime::StopToken stop = self->stop_.token();
  while (!stop.stop_requested()) {
    const metadata::MetadataImage& image = *self->destination_.service.image();
    if (image.offset < self->changed_at_ || metadata::mirror_coordinator(image) != self->next_coordinator_) {
      (void)co_await runtime::sleep_until(executor, executor.now() + kPublishPollInterval, stop);
      continue;
    }
    self->changed_.reset();
    (void)self->reconcile();
    for (const auto& [id, mirror] : self->mirrors_) mirror->on_state_changed();
    (void)co_await self->changed_.wait(executor, Deadline::never(), stop);
  }
}

Task<void> MirrorCoordinator::stop() {
  stop_.request_stop();
  (void)reconcile();
  (void)co_await tasks_.join();
}

Result<void> MirrorCoordinator::reconcile() {
  const metadata::MetadataImage& image = *destination_.service.image();
  const bool is_active = !stop_.stop_requested() && metadata::mirror_coordinator(image) == destination_.self;
  auto former = std::exchange(mirrors_, {});
  for (const MirrorDefinition& mirror : is_active ? metadata::all_mirrors(image) : std::vector<MirrorDefinition>()) {
    if (mirrors_.insert(former.extract(mirror.id)).inserted) continue;
    const auto started = std::make_shared<Synchronizer>(destination_, sources_, mirror);
    if (!mirrors_.emplace(mirror.id, started).second) continue;
    tasks_.spawn(&Synchronizer::run_rounds, started);
    tasks_.spawn(&Synchronizer::run_phases, started);
    tasks_.spawn(&Synchronizer::run_schemas, started);
  }
  for (const auto& [id, mirror] : former) mirror->request_stop();
  return is_active ? Result<void>() : fail(ErrorCode::kNotController, "the mirror coordinator has changed");
}

Result<std::shared_ptr<Synchronizer>> MirrorCoordinator::find(const std::string& name) {
  WEIR_CHECK(reconcile());
  if (const auto mirror = metadata::find_mirror(*destination_.service.image(), name)) return mirrors_.at(mirror->id);
  return fail(ErrorCode::kResourceNotFound, fmt::format("mirror \"{}\" does not exist", name));
}

Task<Result<admin::MirrorStatusList>> MirrorCoordinator::describe(std::string name, runtime::StopToken stop) {
  WEIR_CO_CHECK(reconcile());
  if (!name.empty()) WEIR_CO_CHECK(find(name));
  const auto mirrors = mirrors_;
  admin::MirrorStatusList list;
  for (const auto& mirror : mirrors) {
    if (!name.empty() && mirror.second->name() != name) continue;
    Result<admin::MirrorStatus> status = co_await mirror.second->status(stop);
    if (status) list.mirrors.push_back(std::move(*status));  // unless it was just deleted
  }
  std::ranges::sort(list.mirrors, {}, [](const admin::MirrorStatus& one) { return std::string_view(one.definition.name); });
  co_return list;
}

Task<Result<void>> MirrorCoordinator::execute(std::string name, std::string action, admin::MirrorArguments arguments,
                                              bool validate_only, runtime::StopToken stop) {
  if (validate_only && action != "promote") co_return fail(ErrorCode::kInvalidRequest, "only a promotion can be validated");
  if (action == "create") {
    arguments.definition.name = name;
    WEIR_CO_CHECK(reconcile());
    WEIR_CO_CHECK(co_await create(std::move(arguments.definition), arguments.create, stop));
  }
  WEIR_CO_TRY(const std::shared_ptr<Synchronizer> mirror, find(name));
  if (action != "create") co_return co_await mirror->execute(action, std::move(arguments), validate_only, stop);
  co_await mirror->synchronize_now(stop);
  co_return Result<void>();
}

Result<void> MirrorCoordinator::check_definition(const MirrorDefinition& mirror) const {
  const auto invalid = [](std::string message) { return fail(ErrorCode::kInvalidConfig, std::move(message)); };
  if (!is_topic_name(mirror.name))
    return invalid(fmt::format("invalid mirror name \"{}\": use 1 to 249 ASCII letters, digits, '.', '_' and '-'", mirror.name));
  if (mirror.throttle_bytes < 0) return invalid("the throttle must not be negative");
  WEIR_CHECK(NameFilter(mirror.topics).check());
  WEIR_CHECK(NameFilter(mirror.groups).check());
  for (const auto& [name, value] : mirror.source_config) {
    if (admin::has_literal_secret(name, value))
      return invalid(fmt::format("the secret in {} would be stored in the metadata; use ${{file:PATH:KEY}}", name));
  }
  if (mirror.copies_sql && !mirror.topics.empty())
    return invalid("--sql excludes --topics, because SQL objects can use any topic");
  Result<void> supported = metadata::check_mirror_support(*destination_.service.image(), destination_.voters());
  if (supported && mirror.copies_sql)
    supported = metadata::check_recovery_support(*destination_.service.image(), destination_.voters());
  return supported ? supported : fail(ErrorCode::kPolicyViolation, supported.error().message());
}

Task<Result<void>> MirrorCoordinator::create(MirrorDefinition mirror, admin::CreateMirrorOptions options,
                                             runtime::StopToken stop) {
  using enum metadata::MirrorChange::Kind;
  WEIR_CO_CHECK(check_definition(mirror));
  const std::optional<MirrorDefinition> old = metadata::find_mirror(*destination_.service.image(), mirror.name);
  if (old && old->id == mirror.id) co_return Result<void>();
  if (old && !options.replaces) {
    co_return fail(ErrorCode::kDuplicateResource, fmt::format("mirror \"{}\" already exists; {}", mirror.name,
                                                              old->is_promoted ? "delete it first" : "change it with --replace"));
  }
  if (!old && mirrors_.size() >= kMirrorsMax)
    co_return fail(ErrorCode::kPolicyViolation, fmt::format("a cluster can have at most {} mirrors", kMirrorsMax));
  if (mirror.id.is_zero() || mirrors_.contains(mirror.id)) mirror.id = destination_.env.random.uuid();
  if (old) mirror.id = old->id;
  mirror.source_cluster_id = old ? old->source_cluster_id : "";
  mirror.created_at = old ? old->created_at : destination_.env.clock.wall_ms();
  mirror.is_paused = old && old->is_paused;
  mirror.is_promoted = mirror.is_clean = false;
  if (old) WEIR_CO_CHECK(check_replacement(*destination_.service.image(), *old, mirror));

  const auto topics = co_await survey_source(sources_, mirror, destination_.service.image(), stop);
  if (stop.stop_requested()) co_return fail(ErrorCode::kCancelled);
  if (!topics)
    co_return fail(ErrorCode::kInvalidConfig,
                   fmt::format("cannot use the source {}: {}", mirror.bootstrap, failure_text(topics.error())));
  WEIR_CO_TRY(auto attached, plan_attachments(*destination_.service.image(), mirror, *topics, options.may_truncate));
  mirror.is_failback = (old && old->is_failback) || !attached.empty();
  if (!old && options.pauses_failback) mirror.is_paused = mirror.is_failback;
  if (mirror.copies_sql && !(old && old->copies_sql))
    WEIR_CO_CHECK(check_local_sql(*destination_.service.image(), *topics, attached, options.has_no_sql_objects));
  std::vector<Uuid> adopted;
  if (!attached.empty() && destination_.has_authorizer) {
    WEIR_CO_TRY(adopted,
                co_await check_failback_acls(sources_, mirror, destination_.service.image(), options.keeps_local_acls, stop));
  }
  SchemaCopier schemas(destination_, sources_);
  const Result<void> importable = co_await schemas.check(mirror, old && !old->registry.empty(), stop);
  if (!importable)
    co_return fail(ErrorCode::kInvalidConfig,
                   fmt::format("cannot import schemas from {}: {}", mirror.registry, failure_text(importable.error())));
  if (metadata::find_mirror(*destination_.service.image(), mirror.name) != old)
    co_return fail(ErrorCode::kInvalidUpdateVersion, "the mirror has changed in the meantime");
  metadata::MirrorChange change = change_of(mirror, old ? kUpdate : kCreate);
  change.topics = std::move(attached);
  do {
    const auto end = adopted.begin() + static_cast<ptrdiff_t>(std::min(adopted.size(), kAclsPerChangeMax));
    change.adopted_acls.assign(adopted.begin(), end);
    adopted.erase(adopted.begin(), end);
    WEIR_CO_CHECK(co_await destination_.apply(std::move(change), stop));
    change = change_of(mirror, kSyncAcls);
  } while (!adopted.empty());
  destination_.env.log.info("mirror {}: copying from {} (cluster {})", mirror.name, mirror.bootstrap, mirror.source_cluster_id);
  co_return Result<void>();
}

void MirrorCoordinator::add_metrics(const MirrorCoordinator* self, std::string& text) {
  MetricRows failing(text, "weir_mirror_sync_failing", "gauge", "1 while a mirror cannot copy topic metadata, offsets or ACLs.");
  if (self == nullptr) return;
  for (const auto& [id, mirror] : self->mirrors_)
    failing.add(fmt::format("mirror=\"{}\"", mirror->name()), mirror->has_error() ? 1 : 0);
}

}  // namespace weir::mirror
