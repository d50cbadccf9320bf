// weir mirror create, which is also the failback.
#include <algorithm>

#include <fmt/format.h>

#include "weir/admin/findings.h"
#include "weir/admin/mirror_skips.h"
#include "weir/backup/run.h"
#include "weir/base/weir_topics.h"
#include "weir/cli/mirror/mirror.h"
#include "weir/cli/mirror/sql_objects.h"
#include "weir/command/when.h"
#include "weir/http/url.h"
#include "weir/registry/records.h"
#include "weir/runtime/private_file.h"
#include "weir/runtime/wait_queue.h"

namespace weir::cli {
namespace {

constexpr std::string_view kMirrorCreatePage =
    R"(weir mirror create: copy the topics and committed offsets of another cluster, continuously

usage: weir mirror create NAME --from HOST:PORT[,HOST:PORT...] [options]

  --from LIST                 brokers of the source, a Kafka or Weir cluster
  --source-config FILE        client.properties file for the source; if it has secrets, every broker needs it at the
                              same path, below weir.connectors.secret.paths
  --topics REGEX              topics to copy, including later ones (default: all except __*)
  --groups REGEX              groups whose offsets to copy (default: all)
  --acls                      also copy ACLs
  --sql                       also copy the SQL objects and their state; needs a superuser on both clusters
  --registry URL              import schemas from this registry, instead of mirroring the topic _schemas
  --registry-config FILE      properties file for the source's registry: basic.auth.user.info, ssl.*; brokers read it
                              like --source-config
  --throttle BYTES            limit per second and broker, such as 50m
  --truncate                  remove the local records that the source lacks, after saving them as a backup
  --backup-dir DIR            directory for that backup (default: NAME-truncated-TIME)
  --keep-local-acls           at a failback, keep the permissions that the source lacks and may have revoked
  --replace                   change an existing mirror; omitted options return to their defaults
  {connection options}
  --json                      print the status as one JSON object

The topics are read-only until weir mirror promote. On a former source, this command is the failback: its topics
become read-only, and only the difference is copied. A failback copies revocations and deny ACLs even without --acls.

examples
  weir mirror create old --from kafka1:9092
  weir mirror create old --from kafka1:9093 --source-config /etc/weir/secrets/old.properties --acls
  weir mirror create primary --from primary1:9092 --sql --acls
  weir mirror create back --from standby1:9092 --truncate
)";

constexpr Duration kMirrorComparisonTimeout = std::chrono::minutes(10);
constexpr Duration kFirstFetchWaitMax = 5s;

struct MirrorCreateArgs : MirrorArgs {
  MirrorDefinition definition;
  admin::CreateMirrorOptions options;
  std::optional<std::string> source_config;
  std::string registry_config;
  std::string backup_dir;
  uint64_t throttle = 0;
  std::string sql_definitions;  // of this cluster, with --sql
};

// Adds the whole registry, so that the saved records can be decoded without this cluster.
Task<Result<void>> add_registry_to_backup(ClientContext& context, backup::BackupArgs* saved) {
  const std::string name(registry::kSchemasTopic);
  WEIR_CO_TRY(const auto found, co_await context.cluster.refresh({name}, context.patience()));
  if (found.empty()) co_return Result<void>();
  if (std::ranges::count(saved->topics, name) == 0) saved->topics.push_back(name);
  saved->tails[{name, PartitionIndex(0)}] = Offset(0);
  co_return Result<void>();
}

Task<Result<void>> write_truncation_backup(ClientContext& context, backup::BackupArgs saved, std::string sql_definitions) {
  if (!saved.tails.empty()) {
    WEIR_CO_CHECK(co_await add_registry_to_backup(context, &saved));
    WEIR_CO_CHECK(co_await backup::run_backup(context, saved));
  }
  if (const Result<void> created = co_await context.env.disk.create_directories(saved.dir); !created)
    co_return fail(created.error().code(), created.error().message() + "\nchoose another directory with --backup-dir");
  if (sql_definitions.empty()) co_return Result<void>();
  const std::string path = saved.dir + "/objects.sql";
  const Result<runtime::DirEntry> earlier = co_await context.env.disk.stat(path);
  if (earlier) co_return fail(ErrorCode::kAlreadyExists, path + " already exists\nspecify a new directory with --backup-dir");
  co_return co_await runtime::write_private_file(context.env.disk, path, to_bytes(sql_definitions));
}

// Saves the local records that the source lacks. Returns whether there are any.
Task<Result<bool>> save_divergent_records(ClientContext& context, const MirrorCreateArgs* args) {
  const client::Patience patience{Deadline::at(context.env.executor.now() + kMirrorComparisonTimeout), context.stop};
  WEIR_CO_TRY(const admin::MirrorStatus mirror, co_await admin::wait_for_comparison(context.cluster, args->name, patience));
  backup::BackupArgs saved{.dir = args->backup_dir, .no_groups = true, .no_sql = true, .no_users = true, .allow_gaps = true};
  std::vector<std::string> ranges;
  for (const admin::MirrorTopicStatus& topic : mirror.topics) {
    const bool is_attached = topic.phase == MirrorPhase::kAttached;
    for (const admin::MirrorPartitionStatus& one : topic.partitions) {
      const std::string name = fmt::format("{}-{}", topic.name, one.partition.value());
      if (needs_truncation(topic, one) && (is_attached || args->options.may_truncate)) {
        ranges.push_back(fmt::format("{} (offsets {} to {})", name, one.common_end.value(), one.local_end.value() - 1));
        // A part of SQL state cannot be restored. The definitions are saved instead.
        if (is_sql_log_topic(topic.name) || topic.name.starts_with(kCheckpointTopicPrefix)) continue;
        if (saved.topics.empty() || saved.topics.back() != topic.name) saved.topics.push_back(topic.name);
        saved.tails[{topic.name, one.partition}] = one.common_end;
      } else if (is_attached && one.is_failed) {
        co_return fail(ErrorCode::kInvalidConfig, fmt::format("cannot compare {} with the source: {}", name, one.error));
      }
    }
  }
  if (ranges.empty()) co_return false;
  if (!args->options.may_truncate) {
    co_return fail(ErrorCode::kPolicyViolation, fmt::format("this cluster has records that the source lacks: {}\n"
                                                            "add --truncate to save them as a backup and remove them",
                                                            admin::some_names(ranges)));
  }
  if (saved.dir.empty()) {
    std::string time = command::iso_text(context.env.clock.wall_ms());
    std::erase(time, ':');
    saved.dir = args->name + "-truncated-" + time;
  }
  const bool truncates_schemas = std::ranges::count(saved.topics, registry::kSchemasTopic) > 0;
  if (const Result<void> done = co_await write_truncation_backup(context, saved, args->sql_definitions); !done)
    co_return fail(done.error().within("nothing was truncated, because the backup failed"));
  command::report(
      fmt::format("truncating {}\nthe records are saved in {}\ncommitted offsets in these ranges are lowered, and compacted "
                  "partitions among them are copied again in full",
                  admin::some_names(ranges), saved.dir));
  if (!args->sql_definitions.empty())
    command::report_hint("the SQL objects and their state become those of the source; the former definitions are in objects.sql");
  if (truncates_schemas)
    command::report_warning(
        "the truncated schemas are only in the backup now; unless the source was promoted with --force, their IDs may stand for "
        "others\n"
        "restart this cluster's nodes and clients, which cache schemas");
  co_return true;
}

// A new partition is empty at offset 0 until it moves to the source's log start offset. A view that began there would see a gap.
Task<Result<admin::MirrorStatus>> wait_for_first_fetches(ClientContext& context, std::string name) {
  const auto has_begun = [](const admin::MirrorTopicStatus& topic) {
    return topic.phase >= MirrorPhase::kMirroring && std::ranges::all_of(topic.partitions, [](const auto& one) {
             return !one.error.empty() || (one.lag() && (one.local_end > Offset(0) || one.source_end == Offset(0)));
           });
  };
  runtime::Executor& executor = context.env.executor;
  for (const MonoTime limit = executor.now() + kFirstFetchWaitMax;;) {
    WEIR_CO_TRY(admin::MirrorStatus mirror, co_await find_mirror(context, name));
    if (executor.now() >= limit || mirror.state() == "paused" ||
        (mirror.state() != "starting" && std::ranges::all_of(mirror.topics, has_begun)))
      co_return mirror;
    WEIR_CO_CHECK(co_await runtime::sleep_until(executor, executor.now() + 100ms, context.stop));
  }
}

// A failback begins paused, so that no alert or sink of this cluster sees a copied record before they are checked.
Task<Result<void>> resume_failback(ClientContext& context, std::string name) {
  WEIR_CO_TRY(const admin::MirrorStatus mirror, co_await find_mirror(context, name));
  if (!mirror.definition.is_paused) co_return Result<void>();
  const bool would_repeat = co_await warn_about_repeating_outputs(context, &mirror);
  if (would_repeat) co_return Result<void>();
  co_return co_await admin::resume_mirror(context.cluster, name, context.patience());
}

// If a local _schemas keeps the mirror from copying the source's, deletes it if it never had a record, and warns otherwise.
Task<void> replace_unused_registry(ClientContext& context, admin::MirrorStatus* mirror) {
  const std::string topic(registry::kSchemasTopic);
  const auto is_conflict = [&](const admin::MirrorSkip& skip) {
    return skip.kind == "topic" && skip.name == topic && skip.needs_attention;
  };
  const auto conflict = std::ranges::find_if(mirror->skipped, is_conflict);
  if (conflict == mirror->skipped.end()) co_return;
  if (conflict->reason != admin::kUnrelatedLocalTopic) {
    command::report_warning("the source's topic _schemas is not copied: " + conflict->reason);
    co_return;
  }
  const auto ends = co_await context.admin.list_offsets(topic, {}, client::kLatest, context.patience());
  if (!ends) co_return;
  if (std::ranges::all_of(*ends, [](const client::PartitionOffset& end) { return end.offset == Offset(0); })) {
    if (const Result<void> deleted = co_await context.admin.delete_topic(topic, context.patience()); deleted) {
      command::report("the empty local topic _schemas is replaced by that of the source");
      std::erase_if(mirror->skipped, is_conflict);
      co_return;
    }
  }
  command::report_warning(
      "the source's schemas are not copied, because this cluster's registry is in use; mirrored records may be decoded "
      "incorrectly\n"
      "if no local topic needs its schemas, run weir topic delete _schemas\n"
      "otherwise, merge the registries: repeat this command with --replace --registry URL");
}

Task<Result<void>> start_mirror(ClientContext& context, MirrorCreateArgs args) {
  MirrorDefinition& definition = args.definition;
  definition.name = args.name;
  definition.throttle_bytes = static_cast<int64_t>(args.throttle);
  if (const auto brokers = client::parse_bootstrap(definition.bootstrap); !brokers)
    co_return fail(brokers.error().within("--from"));
  if (args.source_config) {
    WEIR_CO_TRY(definition.source_config, read_source_config(*args.source_config));
  }
  if (!definition.registry.empty() && !http::Url::parse(definition.registry))
    co_return fail(ErrorCode::kInvalidArgument,
                   "--registry: expected http[s]://HOST[:PORT][/PATH]; pass credentials with --registry-config");
  if (!args.registry_config.empty()) {
    WEIR_CO_TRY(SourceConfig options, read_registry_config(args.registry_config));
    definition.source_config.merge(options);
  }
  if (definition.copies_sql) {
    WEIR_CO_TRY(args.sql_definitions, co_await read_sql_definitions(context));
    args.options.has_no_sql_objects = args.sql_definitions.empty();
  }
  args.options.pauses_failback = !definition.copies_sql && !args.options.replaces;
  WEIR_CO_CHECK(co_await admin::create_mirror(context.cluster, definition, args.options, context.patience()));

  const Result<bool> is_divergent = co_await save_divergent_records(context, &args);
  if (!is_divergent && !args.options.replaces) {
    const Result<void> undone = co_await admin::delete_mirror(context.cluster, args.name, context.patience());
    if (!undone) command::report_warning(fmt::format("the mirror remains; see weir mirror status {}", args.name));
  }
  if (!is_divergent) co_return fail(is_divergent.error());
  if (*is_divergent) WEIR_CO_CHECK(co_await admin::truncate_mirror(context.cluster, args.name, context.patience()));
  if (args.options.pauses_failback) WEIR_CO_CHECK(co_await resume_failback(context, args.name));

  WEIR_CO_TRY(admin::MirrorStatus mirror, co_await wait_for_first_fetches(context, args.name));
  co_await replace_unused_registry(context, &mirror);
  print_mirror(mirror, args.cluster.json);
  co_return Result<void>();
}

void declare_mirror_create(command::OptionList& options, MirrorCreateArgs& args) {
  declare_mirror(options, args);
  options.text("--from", args.definition.bootstrap).required();
  options.text("--source-config", args.source_config);
  options.text("--topics", args.definition.topics);
  options.text("--groups", args.definition.groups);
  options.flag("--acls", args.definition.copies_acls);
  options.flag("--sql", args.definition.copies_sql);
  const command::Option url = options.text("--registry", args.definition.registry);
  options.text("--registry-config", args.registry_config).needs(url);
  options.bytes("--throttle", args.throttle, uint64_t{1} << 40);
  const command::Option truncates = options.flag("--truncate", args.options.may_truncate);
  options.text("--backup-dir", args.backup_dir).needs(truncates);
  options.flag("--keep-local-acls", args.options.keeps_local_acls);
  options.flag("--replace", args.options.replaces);
}

}  // namespace

extern constinit const command::Command kMirrorCreateCommand{"mirror create", kMirrorCreatePage,
                                                             &command::with_cluster<declare_mirror_create, start_mirror>};

}  // namespace weir::cli
