// weir tier restore.
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/base/amounts.h"
#include "weir/cli/any_command.h"
#include "weir/cli/tier/tier.h"
#include "weir/codec/json_writer.h"
#include "weir/node/tier/restored_directory.h"
#include "weir/runtime/wait_queue.h"
#include "weir/tier/cluster/generation.h"

namespace weir::cli {

using node::TierRestorePlan;

namespace {

constexpr std::string_view kTierRestorePage = R"(weir tier restore: rebuild a cluster from its tiered storage

usage: weir tier restore URL --data-dir DIR [options]

Formats one node with the topics, committed offsets, users, ACLs, schemas and SQL definitions of a lost cluster, and
lists what it cannot restore. The original cluster must be stopped, and can never change these objects again.

  --data-dir DIR              an empty data directory (default: the log.dirs of --config)
  --dry-run                   only print what would be restored
  --read-only                 for a drill beside the original cluster: neither this command nor the restored cluster
                              ever writes to the object store
  --keep-expired              set retention.ms=-1 on all tiered topics
  --allow-losses              restore even if segments or manifests are missing or corrupt
  --cluster-id ID             the cluster, if the location has several
  --endpoint URL              an S3-compatible server (default: AWS_ENDPOINT_URL, or Amazon S3)
  --region NAME               the region of the bucket (default: AWS_REGION, or us-east-1)
  --config FILE               the configuration file of a node, with its weir.tier.* options
  --override KEY=VALUE        set one property, as for weir serve; repeatable
  --json                      print one JSON object

URL is the value of weir.tier.url. Credentials default to AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.

exit codes: 0 restored, 1 failed and can be repeated, 2 usage error

example
  weir tier restore s3://history/weir --data-dir /var/lib/weir
)";

constexpr int64_t kClusterSilenceMinMs = 3000;
constexpr Duration kClusterSilencePoll = 1s;

struct TierRestoreArgs {
  TierArgs tier;
  bool is_dry_run = false;
  bool is_read_only = false;
  bool keeps_expired = false;
  bool allows_losses = false;
};

std::unexpected<Error> original_is_running() {
  return fail(ErrorCode::kInvalidRequest,
              "the cluster is still running, because its cluster object is changing; stop it, or use --read-only");
}

// A stopped cluster is one that has missed two writes.
Task<Result<void>> confirm_original_stopped(tier::ClusterStore& store, const tier::ClusterObject& saved) {
  runtime::Executor& executor = store.env().executor;
  const int64_t age_ms = std::max<int64_t>(0, store.env().clock.wall_ms() - saved.written_at);
  const std::chrono::milliseconds remaining(std::max(2 * saved.interval_ms, kClusterSilenceMinMs) - age_ms);
  if (remaining > kClusterSilencePoll)
    command::report(fmt::format("waiting {} to confirm that the cluster has stopped", duration_text(remaining)));
  for (const MonoTime end = executor.now() + remaining; executor.now() < end;) {
    WEIR_CO_CHECK(co_await runtime::sleep_until(executor, std::min(end, executor.now() + kClusterSilencePoll), {}));
    WEIR_CO_TRY(const tier::ClusterObject current, co_await store.load());
    if (current.writer != saved.writer) co_return original_is_running();
  }
  co_return Result<void>();
}

// A new partition has no manifest, and has lost nothing.
Result<void> check_tier_losses(const TierRestorePlan& plan) {
  std::vector<std::string> damaged;
  for (const tier::StoredPartition& one : plan.partitions) {
    const bool is_restored = plan.image.partition(one.topic_id, one.index) != nullptr;
    if (is_restored && (!one.is_readable || (one.segments > 0 && !one.damage.empty()))) damaged.push_back(one.name());
  }
  if (damaged.empty()) return {};
  return fail(ErrorCode::kPolicyViolation,
              fmt::format("objects of {} are missing or corrupt; nothing was changed\n"
                          "see weir tier check, and weir tier repair for manifests; or add --allow-losses to restore the rest",
                          fmt::join(damaged, ", ")));
}

// The content stays, so that the restore can be repeated. A repetition then fences this one too.
Task<Result<void>> take_over_objects(tier::ClusterStore& store, TierRestorePlan& plan) {
  tier::ClusterObject next = plan.saved;
  next.metadata_offset = plan.image.offset;
  next.metadata_epoch = plan.image.epoch;
  next.next_producer_id = plan.image.next_producer_id;
  std::erase_if(next.stored_topics, [&](Uuid id) { return plan.image.topic(id) == nullptr; });
  const Result<void> replaced = co_await store.replace(next);
  if (!replaced && replaced.error().code() == ErrorCode::kAlreadyExists) co_return original_is_running();
  WEIR_CO_CHECK(replaced);
  co_return co_await tier::fence_partitions(store, plan.image, plan.partitions);
}

void print_tier_restore_json(const TierRestorePlan& plan, bool is_restored) {
  codec::JsonWriter json;
  json.begin_object().field("cluster", plan.identity.cluster_id).field("node", plan.identity.node_id);
  json.field("restored", is_restored).field("read_only", plan.is_read_only).field("saved_ms", plan.saved.written_at);
  if (is_restored) json.field("recovery", plan.recovery.id.text());
  json.field("generation", tier::generation_of(plan.image.offset)).key("partitions").begin_array();
  for (const tier::StoredPartition& one : plan.partitions) {
    json.begin_object().field("topic", one.topic).field("partition", one.index).field("start", one.start).field("end", one.end);
    json.field("bytes", one.bytes).field("largest_timestamp_ms", one.largest_timestamp).end_object();
  }
  json.end_array().field("groups", plan.groups.size()).field("sql_objects", plan.sql.objects);
  json.key("empty_topics").array(plan.empty_topics).key("paused").array(plan.sql.resume_statements);
  command::print_json_line(json.key("warnings").array(plan.warnings).end_object());
}

void print_tier_restore(const TierRestorePlan& plan, TimestampMs now) {
  fmt::print("cluster {}, as saved {}\n", plan.identity.cluster_id, tier_age_text(plan.saved.written_at, now));
  fmt::print("  {}, {}, {}, {}, {}\n", counted(plan.groups.size(), "group"), counted(plan.image.scram.size(), "SCRAM credential"),
             counted(plan.image.acls.size(), "ACL"), counted(plan.saved.schemas.content.size(), "schema registry record"),
             counted(plan.sql.objects, "SQL object"));
  for (const tier::StoredPartition& one : plan.partitions) {
    if (one.segments == 0) {
      fmt::print("  {}: no records\n", one.name());
    } else {
      fmt::print("  {}: offsets {} to {}, {}, newest timestamp {}\n", one.name(), one.start, one.end.prev(),
                 bytes_text(static_cast<double>(one.bytes)), tier_age_text(one.largest_timestamp, now));
    }
  }
  fmt::print(
      "\nnot restored\n  later records and changes; a transaction can be incomplete, because partitions end at different times\n"
      "  transactional IDs, delegation tokens, certificates and the audit log\n");
  if (!plan.empty_topics.empty())
    fmt::print("  the records of topics that were not tiered: {}\n", fmt::join(plan.empty_topics, ", "));
  if (plan.sql.objects > 0) fmt::print("  the state of SQL objects; views are computed again from the restored records\n");
  for (const std::string& warning : plan.warnings) fmt::print("  {}\n", warning);
  if (!plan.sql.resume_statements.empty())
    fmt::print("\npaused, because they may repeat earlier output; to start them\n  {};\n",
               fmt::join(plan.sql.resume_statements, ";\n  "));
}

Task<Result<int>> run_tier_restore(tier::ClusterStore& store, const node::NodeOptions& options, const TierRestoreArgs& args) {
  if (!options.is_broker || !options.quorum.wants_vote)
    co_return fail(ErrorCode::kInvalidArgument, "the restored node must have both roles; set process.roles=broker,controller");
  runtime::Environment& env = store.env();
  node::RestoredDirectory directory(env, options);
  WEIR_CO_CHECK(co_await directory.check());
  TierRestorePlan plan;
  plan.identity = {1, store.cluster_id(), options.server.node_id, env.random.uuid()};
  plan.keeps_expired = args.keeps_expired;
  plan.is_read_only = args.is_read_only || metadata::effective_broker_number({plan.image, options.static_config, kNoBroker},
                                                                             "weir.tier.read.only") != 0;
  const bool takes_over = !args.is_dry_run && !plan.is_read_only;
  WEIR_CO_TRY(plan.saved, co_await store.load());
  WEIR_CO_TRY(plan.saved_image, plan.saved.image());
  if (takes_over) WEIR_CO_CHECK(co_await confirm_original_stopped(store, plan.saved));
  WEIR_CO_TRY(plan.partitions, co_await tier::survey_partitions(store, plan.saved, plan.saved_image, tier::SurveyDepth::kNames));
  WEIR_CO_CHECK(node::plan_restored_node(plan, env));
  if (!args.allows_losses) WEIR_CO_CHECK(check_tier_losses(plan));
  if (!args.is_dry_run) WEIR_CO_CHECK(co_await directory.prepare());
  if (takes_over) WEIR_CO_CHECK(co_await take_over_objects(store, plan));
  node::plan_restored_offsets(plan, env.clock.wall_ms());
  if (!args.is_dry_run) WEIR_CO_CHECK(co_await directory.write(plan));

  std::erase_if(plan.partitions,
                [&](const auto& one) { return !one.is_readable || plan.image.partition(one.topic_id, one.index) == nullptr; });
  if (args.tier.is_json) {
    print_tier_restore_json(plan, !args.is_dry_run);
    co_return kDone;
  }
  print_tier_restore(plan, env.clock.wall_ms());
  if (args.is_dry_run) {
    fmt::print("\nnothing was changed\n");
  } else {
    fmt::print(
        "\nrestored{}; next steps\n  start node {} on this directory, with weir.tier.url={} and the original security options\n"
        "  join new nodes, then run weir cluster balance to restore the replication factor\n"
        "  run weir recovery status to see what may be lost or repeated\n",
        plan.is_read_only ? " read-only" : "", plan.identity.node_id, args.tier.url);
  }
  co_return kDone;
}

void declare_tier_restore(OptionList& options, TierRestoreArgs& args) {
  declare_tier(options, args.tier);
  options.text("--data-dir", args.tier.config.data_dir);
  options.flag("--dry-run", args.is_dry_run);
  options.flag("--read-only", args.is_read_only);
  options.flag("--keep-expired", args.keeps_expired);
  options.flag("--allow-losses", args.allows_losses);
}

int start_tier_restore(const TierRestoreArgs& args) {
  if (!args.tier.config.data_dir && args.tier.config.file.empty()) {
    command::report("--data-dir or --config is required");
    return kUsage;
  }
  return run_tier_command(
      args.tier, [&](tier::ClusterStore& store, const node::NodeOptions& node) { return run_tier_restore(store, node, args); });
}

}  // namespace

extern constinit const Command kTierRestoreCommand{"tier restore", kTierRestorePage,
                                                   &command::action<declare_tier_restore, start_tier_restore>};

}  // namespace weir::cli
