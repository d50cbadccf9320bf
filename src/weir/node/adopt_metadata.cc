// The part of adopt.h that reads the metadata log, whole and without opening it.

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/base/internal_topics.h"
#include "weir/base/retention_readers.h"
#include "weir/metadata/controller/features.h"
#include "weir/metadata/dead_letter_config.h"
#include "weir/metadata/mirrors.h"
#include "weir/node/adopt_parts.h"
#include "weir/node/metadata_replay.h"
#include "weir/raft/quorum_state.h"

namespace weir::node {
namespace {

void judge_topics(const metadata::MetadataImage& image, AdoptReport& report) {
  std::vector<std::string> tiered;
  std::vector<std::string> elsewhere;
  for (const auto& [name, topic] : image.topics_by_name) {
    const metadata::ConfigMap& overrides = image.topic_config(name);
    if (const std::string* value = overrides.find("remote.storage.enable"); value != nullptr && *value == "true") tiered.push_back(name);
    const std::string* const readers = overrides.find(kRetentionReadersOption);
    if (readers != nullptr && !RetentionReaders(*readers).entries().empty()) report.held_topics.push_back(name);
    for (const auto& [index, partition] : topic->partitions) {
      const bool mine = partition->replicas.size() == 1 && partition->replicas.front() == report.node_id;
      if (!mine && (elsewhere.empty() || elsewhere.back() != name)) elsewhere.push_back(name);
    }
  }
  if (!tiered.empty()) {
    report.problems.push_back({fmt::format("topics use Kafka's tiered storage, which Weir cannot read: {}", fmt::join(tiered, ", ")),
                               "copy them with weir mirror create, or delete their tiered records in Kafka first: "
                               "remote.storage.enable=false and remote.log.delete.on.disable=true"});
  }
  if (!elsewhere.empty()) {
    report.problems.push_back({fmt::format("topics have replicas on other brokers: {}", fmt::join(elsewhere, ", ")),
                               "reassign them to this broker in Kafka first (kafka-reassign-partitions.sh)"});
  }
}

// What the metadata holds that Kafka acted upon and Weir only keeps.
void note_kept(const metadata::MetadataImage& image, AdoptReport& report) {
  if (image.acls.size() > 0) report.notes.push_back(fmt::format("{} ACLs are kept: they apply when authorizer.class.name is set", image.acls.size()));
  if (image.scram.size() > 0) report.notes.push_back(fmt::format("{} SCRAM credentials are kept: they are valid on SASL listeners", image.scram.size()));
}

AdoptProblem feature_problem(const Error& error) {
  const std::string& text = error.message();
  const size_t line = text.find('\n');
  return {text.substr(0, line), line == std::string::npos ? std::string() : text.substr(line + 1)};
}

}  // namespace

Task<Result<void>> inspect_metadata(runtime::Environment& environment, std::string dir, Uuid directory_id, AdoptReport* report) {
  const Result<ReplayedMetadata> replayed = co_await replay_metadata(environment.disk, dir);
  if (!replayed && replayed.error().code() == ErrorCode::kUnsupportedFeature) {
    report->problems.push_back(feature_problem(replayed.error()));
    co_return Result<void>();
  }
  if (!replayed) {
    if (replayed.error().code() != ErrorCode::kUnsupportedVersion) co_return fail(replayed.error().within("cannot read the metadata log"));
    report->problems.push_back({fmt::format("the metadata log contains records from a newer Kafka version: {}", replayed.error().message()),
                                "copy the cluster with weir mirror create"});
    co_return Result<void>();
  }
  const metadata::MetadataImage& image = *replayed->image;
  report->kraft_version = replayed->control.kraft_version;
  report->metadata_end = replayed->end;
  report->has_mirrors = metadata::has_mirrors(image);
  for (const auto& [resource, options] : image.configs) {
    if (resource.type != metadata::ConfigResourceType::kGroup) continue;
    if (!metadata::dead_letter_config(image, resource.name).topic.empty()) report->dead_letter_groups.push_back(resource.name);
  }
  report->brokers = image.brokers.size();
  report->topics_in_metadata = image.topics_by_name.size();
  for (const auto& [name, level] : image.features) report->features.emplace_back(name, level);
  if (const Result<void> served = metadata::check_features(image); !served) report->problems.push_back(feature_problem(served.error()));
  WEIR_CO_TRY(const raft::ElectionState election, co_await raft::read_quorum_state(environment.disk, fmt::format("{}/{}", dir, kMetadataLogName)));
  size_t others = 0;
  for (const raft::Voter& voter : replayed->control.voters) others += voter.id != report->node_id || voter.directory_id != directory_id ? 1 : 0;
  for (const BrokerId voter : election.voters) others += voter != report->node_id ? 1 : 0;
  if (others > 0) {
    report->problems.push_back({fmt::format("the metadata quorum has {} voters besides this node; only a single-voter quorum can be adopted", others),
                                "remove them in Kafka first (kafka-metadata-quorum.sh remove-controller)"});
  }
  judge_topics(image, *report);
  note_kept(image, *report);
  co_return Result<void>();
}

}  // namespace weir::node
