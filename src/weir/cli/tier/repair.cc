// weir tier repair.
#include <fmt/format.h>

#include "weir/base/amounts.h"
#include "weir/cli/any_command.h"
#include "weir/cli/tier/tier.h"
#include "weir/codec/json_writer.h"
#include "weir/tier/cluster/repair.h"

namespace weir::cli {
namespace {

constexpr std::string_view kTierRepairPage = R"(weir tier repair: rebuild lost manifests in tiered storage

usage: weir tier repair URL [options]

Rebuilds each missing, corrupt or outdated manifest from the segment objects of its partition, and lists the offsets whose
objects are lost. The cluster may be running; its leaders use the new manifests within seconds.

  --dry-run                   only print what would be repaired
  --cluster-id ID             the cluster, if the location has several
  --endpoint URL              an S3-compatible server (default: AWS_ENDPOINT_URL, or Amazon S3)
  --region NAME               the region of the bucket (default: AWS_REGION, or us-east-1)
  --config FILE               the configuration file of a node, with its weir.tier.* options
  --override KEY=VALUE        set one property, as for weir serve; repeatable
  --json                      print one JSON object

URL is the value of weir.tier.url. Credentials default to AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.

exit codes: 0 repaired or nothing to repair, 1 failed and can be repeated, 2 usage error

example
  weir tier repair s3://history/weir --dry-run
)";

struct TierRepairArgs {
  TierArgs tier;
  bool is_dry_run = false;
};

// In the order of the survey.
using TierRepairs = std::map<const tier::StoredPartition*, tier::RebuiltManifest>;

Task<Result<void>> repair_tier_partition(tier::ClusterStore& store, const tier::StoredPartition& one,
                                         const metadata::Partition* saved, bool is_dry_run, TierRepairs& repairs) {
  const LeaderEpoch epoch = saved != nullptr ? saved->leader_epoch : LeaderEpoch(0);
  WEIR_CO_TRY(std::optional<tier::RebuiltManifest> rebuilt, co_await tier::repair_manifest(store, one, epoch, is_dry_run));
  if (rebuilt) repairs[&one] = std::move(*rebuilt);
  co_return Result<void>();
}

void print_tier_repairs_json(const TierRepairs& repairs, const std::string& cluster_id, bool is_dry_run) {
  codec::JsonWriter json;
  json.begin_object().field("cluster", cluster_id).field("repaired", !is_dry_run).key("partitions").begin_array();
  for (const auto& [partition, rebuilt] : repairs) {
    json.begin_object().field("topic", partition->topic).field("partition", partition->index);
    json.field("start", rebuilt.manifest.start).field("end", rebuilt.manifest.end()).key("lost").begin_array();
    for (const tier::RemoteSegment& lost : rebuilt.lost)
      json.begin_object().field("start", lost.base).field("end", lost.end).end_object();
    json.end_array().end_object();
  }
  command::print_json_line(json.end_array().end_object());
}

void print_tier_repairs(const TierRepairs& repairs, bool is_dry_run) {
  for (const auto& [partition, rebuilt] : repairs) {
    const tier::Manifest& manifest = rebuilt.manifest;
    if (manifest.segments.empty())
      fmt::print("{}: no records\n", partition->name());
    else
      fmt::print("{}: offsets {} to {}\n", partition->name(), manifest.start, manifest.end().prev());
    for (const tier::RemoteSegment& lost : rebuilt.lost)
      fmt::print("  offsets {} to {} are lost; move their readers to offset {}\n", lost.base, lost.end.prev(), lost.end);
  }
  if (repairs.empty())
    fmt::print("no manifest needs repair\n");
  else
    fmt::print("{} {}\n", is_dry_run ? "nothing was changed; would rebuild" : "rebuilt", counted(repairs.size(), "manifest"));
}

Task<Result<int>> run_tier_repair(tier::ClusterStore& store, const TierRepairArgs& args) {
  Result<tier::ClusterObject> saved = co_await store.load();
  if (!saved && (saved.error().code() == ErrorCode::kNotFound || saved.error().code() == ErrorCode::kMalformedFile))
    saved = tier::ClusterObject();
  if (!saved) co_return fail(saved.error());
  WEIR_CO_TRY(const metadata::MetadataImage image, saved->image());
  WEIR_CO_TRY(auto partitions, co_await tier::survey_partitions(store, *saved, image, tier::SurveyDepth::kNames));
  TierRepairs repairs;
  const tier::PartitionAction repair = [&](const tier::StoredPartition& one) {
    return repair_tier_partition(store, one, image.partition(one.topic_id, one.index), args.is_dry_run, repairs);
  };
  const Result<void> done = co_await tier::for_each_partition(store, partitions, repair);
  if (!done && repairs.empty()) co_return fail(done.error());
  if (args.tier.is_json)
    print_tier_repairs_json(repairs, store.cluster_id(), args.is_dry_run);
  else
    print_tier_repairs(repairs, args.is_dry_run);
  WEIR_CO_CHECK(done);
  co_return kDone;
}

void declare_tier_repair(OptionList& options, TierRepairArgs& args) {
  declare_tier(options, args.tier);
  options.flag("--dry-run", args.is_dry_run);
}

int start_tier_repair(const TierRepairArgs& args) {
  return run_tier_command(args.tier,
                          [&](tier::ClusterStore& store, const node::NodeOptions&) { return run_tier_repair(store, args); });
}

}  // namespace

extern constinit const Command kTierRepairCommand{"tier repair", kTierRepairPage,
                                                  &command::action<declare_tier_repair, start_tier_repair>};

}  // namespace weir::cli
