#include "weir/mirror/sync/schema_copier.h"

#include <fmt/core.h>

#include "weir/metadata/mirrors.h"
#include "weir/mirror/reserved_ids.h"
#include "weir/mirror/sync/source_reader.h"
#include "weir/registry/failover.h"
#include "weir/registry/merge.h"

namespace weir::mirror {
namespace {

constexpr Duration kSchemaStepTime = 1s;
constexpr Duration kSchemaCheckTime = 8s;
constexpr Duration kSchemaScanPauseMin = 5s;
constexpr int kSchemaScanPauseFactor = 10;  // limits the load on a large registry
constexpr Duration kSchemaScanPauseMax = 300s;
constexpr Duration kSchemaWriteTimeout = 10s;

Result<void> check_schema_conflict(const registry::MergePlan& plan) {
  if (plan.conflict.empty()) return {};
  return fail(ErrorCode::kInvalidConfig, fmt::format("{} another schema in this cluster than in the source registry; mirror into "
                                                     "another cluster, or delete topic {} if no topic here needs its schemas",
                                                     plan.conflict, registry::kSchemasTopic));
}

Result<void> check_schemas_for_failback(const registry::Subjects& source, const registry::Subjects& target) {
  registry::Subjects moved;
  for (const registry::SubjectVersion* version : target.all()) WEIR_CHECK(moved.apply(registry::version_record(*version)));
  for (const registry::SchemasRecord& record : registry::move_diverged_versions(source, target)) WEIR_CHECK(moved.apply(record));
  return check_schema_conflict(registry::plan_merge(source, moved, {.shares_history = true}));
}

}  // namespace

Task<Result<void>> SchemaCopier::check(MirrorDefinition mirror, bool is_repeated, runtime::StopToken stop) {
  if (mirror.registry.empty()) co_return Result<void>();
  const auto other = metadata::find_schema_importer(*destination_.service.image(), registry::kSchemasTopic);
  if (other && other->id != mirror.id)
    co_return fail(ErrorCode::kInvalidConfig, fmt::format("mirror \"{}\" already imports schemas; omit --registry", other->name));
  const metadata::Topic* const topic = destination_.service.image()->topic(registry::kSchemasTopic);
  if (topic != nullptr) WEIR_CO_CHECK(metadata::check_not_mirrored(*destination_.service.image(), topic->id));
  source_.emplace(destination_, sources_, mirror, stop);
  WEIR_CO_CHECK(check_cleanup_policy());
  WEIR_CO_CHECK(co_await read_target(false, stop));
  const Duration limit = target_.subjects().highest_id() == 0 ? kSchemaStepTime : kSchemaCheckTime;
  WEIR_CO_CHECK(co_await read_source(true, limit));
  if (mirror.is_failback) co_return check_schemas_for_failback(source_->subjects(), target_.subjects());
  co_return check_schema_conflict(registry::plan_merge(source_->subjects(), target_.subjects(), {.shares_history = is_repeated}));
}

Task<void> SchemaCopier::step(MirrorDefinition mirror, runtime::StopToken stop) {
  if (mirror.is_promoted || (source_ && !source_->is_for(mirror))) {
    source_.reset();
    complete_at_ = scan_began_at_ = std::nullopt;
    error_.clear();
  }
  if (mirror.registry.empty() || mirror.is_promoted || mirror.is_paused) co_return;
  if (!source_) source_.emplace(destination_, sources_, mirror, stop);
  const bool is_due = now() >= next_scan_at_ || (error_.empty() && complete_at_ < required_at_);
  const int32_t highest_id = source_->subjects().highest_id();
  Result<void> done = co_await read_source(is_due && !scan_began_at_, kSchemaStepTime);
  if (scan_began_at_ || source_->subjects().highest_id() != highest_id) {
    const Result<void> written = co_await write_differences(mirror, stop);
    if (done) done = written;
  }
  if (scan_began_at_ && !source_->has_pending()) {
    next_scan_at_ =
        now() + std::clamp(kSchemaScanPauseFactor * (now() - *scan_began_at_), kSchemaScanPauseMin, kSchemaScanPauseMax);
    if (done) complete_at_ = scan_began_at_;
    if (done) error_.clear();
    scan_began_at_.reset();
  }
  if (done || stop.stop_requested()) co_return;
  const std::string error = fmt::format("cannot import schemas from {}: {}", mirror.registry, failure_text(done.error()));
  if (std::exchange(error_, error).empty()) destination_.env.log.warning("mirror {}: {}", mirror.name, error);
}

Task<Result<void>> SchemaCopier::reserve_ids(MirrorDefinition mirror, std::string topics, runtime::StopToken stop) {
  const metadata::ImageRef image = destination_.service.image();
  const metadata::Topic* const topic = image->topic(registry::kSchemasTopic);
  if (topic != nullptr && topic->partition_count() != 1) co_return Result<void>();  // the registry cannot use it
  const auto own = metadata::topics_of_mirror(*image, mirror.id);
  const bool is_own = topic != nullptr && own.contains(topic->id);
  const bool is_read_only = is_own && own.at(topic->id).is_read_only();
  const bool ends_copy =
      topics.empty() ? is_own || !mirror.registry.empty() : is_read_only && NameFilter(topics).matches(topic->name);
  if (!ends_copy) co_return Result<void>();

  WEIR_CO_CHECK(co_await read_target(true, stop));
  if (const int32_t stored = find_last_reserved_id(*image, mirror.id); stored > 0 && stored == target_.subjects().highest_id())
    co_return Result<void>();
  int64_t promotions = 0;
  for (const auto& [id, state] : own) promotions = std::max(promotions, state.source_generation);
  const int32_t last = registry::last_reserved_id(target_.subjects(), promotions);
  metadata::MirrorChange change{
      .kind = metadata::MirrorChange::Kind::kSaveFindings, .mirror = mirror.name, .mirror_id = mirror.id};
  change.config = {{std::string(kReservedIdsPart), std::to_string(last)}};
  WEIR_CO_CHECK(co_await destination_.apply(std::move(change), stop));
  if (is_read_only) co_return Result<void>();  // its leader appends the record
  std::vector<registry::SchemasRecord> records{registry::reserved_ids_record(last)};
  co_return co_await registry::write_records(destination_.cluster, std::move(records), kSchemaWriteTimeout, stop);
}

Result<void> SchemaCopier::check_cleanup_policy() const {
  const metadata::MetadataImage& image = *destination_.service.image();
  const std::string name(registry::kSchemasTopic);
  if (image.topic(name) == nullptr ||
      !metadata::effective_topic_config({image, destination_.config, destination_.self}, image.topic_config(name)).cleanup_delete)
    return {};
  return fail(ErrorCode::kInvalidConfig, fmt::format("the cleanup.policy of the local topic {} must be compact", name));
}

Task<Result<void>> SchemaCopier::read_source(bool begins_scan, Duration limit) {
  if (const MonoTime began = now(); begins_scan) {
    WEIR_CO_CHECK(co_await source_->begin_scan());
    scan_began_at_ = began;
  } else {
    co_await source_->probe_next_id();
  }
  co_return co_await source_->read_pending(now() + limit);
}

Task<Result<void>> SchemaCopier::read_target(bool creates_topic, runtime::StopToken stop) {
  client::Cluster& cluster = destination_.cluster;
  const std::string name(registry::kSchemasTopic);
  const metadata::ImageRef image = destination_.service.image();
  if (image->topic(name) == nullptr) {
    if (!creates_topic) co_return Result<void>();
    client::Admin creator(cluster);
    const auto created = co_await creator.create_topic(registry::new_schemas_topic(), false, request_patience(cluster, stop));
    if (!created && created.error().code() != ErrorCode::kTopicAlreadyExists) co_return fail(created.error());
  }
  cluster.forget(name);
  WEIR_CO_TRY(const client::TopicPtr topic, co_await cluster.topic(name, request_patience(cluster, stop)));
  // A transaction of the source may never end.
  const auto end_by =
      metadata::check_not_mirrored(*image, topic->id) ? client::Isolation::kReadUncommitted : client::Isolation::kReadCommitted;
  co_return co_await target_.catch_up(topic, end_by, request_patience(cluster, stop));
}

Task<Result<void>> SchemaCopier::write_differences(const MirrorDefinition& mirror, runtime::StopToken stop) {
  WEIR_CO_CHECK(check_cleanup_policy());
  WEIR_CO_CHECK(co_await read_target(true, stop));
  WEIR_CO_CHECK(co_await write_lock_.acquire(destination_.env.executor, 1, Deadline::never(), stop));
  const runtime::HeldPermit held(write_lock_);
  const auto importer = metadata::find_schema_importer(*destination_.service.image(), registry::kSchemasTopic);
  if (!importer) co_return Result<void>();
  if (importer->id != mirror.id) co_return fail(ErrorCode::kInvalidConfig, "another mirror imports schemas");
  std::vector<registry::SchemasRecord> moves;
  if (mirror.is_failback) moves = registry::move_diverged_versions(source_->subjects(), target_.subjects());
  if (!moves.empty()) {
    WEIR_CO_CHECK(co_await registry::write_records(destination_.cluster, std::move(moves), kSchemaWriteTimeout, stop));
    WEIR_CO_CHECK(co_await read_target(true, stop));
  }
  const registry::MergePlan plan =
      registry::plan_merge(source_->subjects(), target_.subjects(), {.follows_source = true, .shares_history = true});
  WEIR_CO_CHECK(co_await registry::write_records(destination_.cluster, plan.records, kSchemaWriteTimeout, stop));
  co_return check_schema_conflict(plan);
}

SyncFindings SchemaCopier::findings() const {
  SyncFindings findings;
  if (!source_) return findings;
  if (!source_->skipped().empty())
    findings.skipped.push_back({"subject", abbreviated(source_->skipped()), "other contexts are not imported", true});
  if (complete_at_ && source_->subjects().all().empty())
    findings.warnings.emplace_back("the source registry has no schemas that its user may read");
  std::vector<std::string> moved;
  for (const registry::SubjectVersion* version : target_.subjects().all()) {
    if (version->subject.ends_with(registry::kDivergedSuffix) && source_->subjects().with_id(version->id).empty())
      moved.push_back(fmt::format("{} (ID {})", version->subject, version->id));
  }
  if (!moved.empty()) findings.warnings.push_back("schemas that the source lacks were moved to " + abbreviated(moved));
  return findings;
}

}  // namespace weir::mirror
