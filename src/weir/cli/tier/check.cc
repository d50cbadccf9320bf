// weir tier check.
#include <algorithm>

#include <fmt/format.h>

#include "weir/base/amounts.h"
#include "weir/cli/any_command.h"
#include "weir/cli/tier/tier.h"
#include "weir/codec/json_writer.h"
#include "weir/tier/cluster/generation.h"
#include "weir/tier/cluster/survey.h"
#include "weir/tier/manifest.h"

namespace weir::cli {
namespace {

constexpr std::string_view kTierCheckPage = R"(weir tier check: find missing, corrupt and unused objects in tiered storage

usage: weir tier check URL [options]

Reads the cluster object, every manifest and the footer of every segment. Changes nothing; the cluster may be running.

  --verify                    also download all records and verify their checksums
  --cluster-id ID             the cluster, if the location has several
  --endpoint URL              an S3-compatible server (default: AWS_ENDPOINT_URL, or Amazon S3)
  --region NAME               the region of the bucket (default: AWS_REGION, or us-east-1)
  --config FILE               the configuration file of a node, with its weir.tier.* options
  --override KEY=VALUE        set one property, as for weir serve; repeatable
  --json                      print one JSON object

URL is the value of weir.tier.url. Credentials default to AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.

exit codes: 0 no damage, 1 damage or failure, 2 usage error

example
  weir tier check s3://history/weir --verify
)";

struct TierCheckArgs {
  TierArgs tier;
  bool verifies = false;
};

struct TierFindings {
  tier::ClusterObject saved;  // its serial is 0 if it cannot be read
  int64_t partitions = 0;
  int64_t segments = 0;
  int64_t bytes = 0;
  std::map<std::string, std::string> damage;
  std::vector<std::string> orphans;
  std::map<std::string, std::string> unknown_topics;  // names by ID
  std::vector<std::string> deleted_topics;
};

Task<Result<TierFindings>> collect_tier_findings(tier::ClusterStore& store, tier::SurveyDepth depth) {
  TierFindings found;
  Result<tier::ClusterObject> saved = co_await store.load();
  if (saved)
    found.saved = std::move(*saved);
  else if (saved.error().code() == ErrorCode::kNotFound)
    found.damage[store.key()] = "the cluster object is missing";
  else if (saved.error().code() == ErrorCode::kMalformedFile)
    found.damage[store.key()] = "the cluster object is corrupt";
  else
    co_return fail(saved.error());
  WEIR_CO_TRY(metadata::MetadataImage image, found.saved.image());
  WEIR_CO_TRY(const auto partitions, co_await tier::survey_partitions(store, found.saved, image, depth));
  if (saved) {  // topics may have been created or deleted in the meantime
    WEIR_CO_TRY(found.saved, co_await store.load());
    WEIR_CO_TRY(image, found.saved.image());
  }
  for (const tier::StoredPartition& one : partitions) {
    if (found.saved.deleted_topics.contains(one.topic_id)) continue;
    if (saved && image.topic(one.topic_id) == nullptr) found.unknown_topics[one.topic_id.text()] = one.topic;
    ++found.partitions;
    found.segments += one.segments;
    found.bytes += one.bytes;
    for (const auto& [key, problem] : one.damage) found.damage[key] = one.name() + ": " + problem;
    found.orphans.insert(found.orphans.end(), one.orphans.begin(), one.orphans.end());
  }
  WEIR_CO_TRY(const std::set<Uuid> topics, co_await store.topics());
  for (const Uuid id : topics) {
    if (found.saved.deleted_topics.contains(id)) found.deleted_topics.push_back(id.text());
  }
  co_return found;
}

void print_tier_findings_json(const TierFindings& found, const std::string& cluster_id, TimestampMs now) {
  const tier::ClusterObject& saved = found.saved;
  codec::JsonWriter json;
  json.begin_object().field("cluster", cluster_id);
  if (saved.serial > 0) {
    json.field("generation", tier::generation_of(saved.metadata_offset)).field("serial", saved.serial);
    json.field("age_ms", now - saved.written_at)
        .field("saved_ms", saved.written_at)
        .field("offsets_saved_ms", saved.groups.read_at);
    json.field("schemas_saved_ms", saved.schemas.read_at).field("sql_saved_ms", saved.sql.read_at);
  }
  json.field("partitions", found.partitions).field("segments", found.segments).field("bytes", found.bytes);
  json.key("damage").begin_array();
  for (const auto& [key, problem] : found.damage) json.begin_object().field("object", key).field("problem", problem).end_object();
  json.end_array().key("unknown_topics").begin_array();
  for (const auto& [id, name] : found.unknown_topics) json.begin_object().field("id", id).field("name", name).end_object();
  json.end_array().key("orphans").array(found.orphans).key("deleted_topics").array(found.deleted_topics);
  command::print_json_line(json.end_object());
}

void print_tier_findings(const TierFindings& found, const std::string& cluster_id, TimestampMs now) {
  const tier::ClusterObject& saved = found.saved;
  fmt::print("cluster {}: {}, {}, {}\n", cluster_id, counted(found.partitions, "partition"), counted(found.segments, "segment"),
             bytes_text(static_cast<double>(found.bytes)));
  if (saved.serial > 0)
    fmt::print("the cluster object has generation {}, and was saved {}\n", tier::generation_of(saved.metadata_offset),
               tier_age_text(saved.written_at, now));
  for (const std::string& warning : saved.outdated_parts()) fmt::print("{}\n", warning);
  for (const std::string& key : found.orphans) fmt::print("orphan, which its leader will remove: {}\n", key);
  for (const std::string& id : found.deleted_topics) fmt::print("deleted topic, which the cluster will remove: {}\n", id);
  for (const auto& [id, name] : found.unknown_topics) fmt::print("unknown topic, which is kept: {} ({})\n", id, name);
  for (const auto& [key, problem] : found.damage) fmt::print("damage: {} ({})\n", problem, key);
  fmt::print("{}\n", found.damage.empty() ? "no damage found" : counted(found.damage.size(), "damaged object"));
}

Task<Result<int>> run_tier_check(tier::ClusterStore& store, const TierCheckArgs& args) {
  WEIR_CO_TRY(const TierFindings found,
              co_await collect_tier_findings(store, args.verifies ? tier::SurveyDepth::kBlocks : tier::SurveyDepth::kFooters));
  const auto print = args.tier.is_json ? &print_tier_findings_json : &print_tier_findings;
  print(found, store.cluster_id(), store.env().clock.wall_ms());
  const auto is_manifest = [](const auto& one) { return one.first.ends_with(tier::kManifestName); };
  if (!args.tier.is_json && std::ranges::any_of(found.damage, is_manifest)) fmt::print("weir tier repair rebuilds manifests\n");
  if (!args.tier.is_json && !args.verifies) fmt::print("the records were not read; --verify also finds corrupt records\n");
  co_return found.damage.empty() ? kDone : kFailed;
}

void declare_tier_check(OptionList& options, TierCheckArgs& args) {
  declare_tier(options, args.tier);
  options.flag("--verify", args.verifies);
}

int start_tier_check(const TierCheckArgs& args) {
  return run_tier_command(args.tier,
                          [&](tier::ClusterStore& store, const node::NodeOptions&) { return run_tier_check(store, args); });
}

}  // namespace

extern constinit const Command kTierCheckCommand{"tier check", kTierCheckPage,
                                                 &command::action<declare_tier_check, start_tier_check>};

}  // namespace weir::cli
