#include "weir/node/recover.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/base/internal_topics.h"
#include "weir/metadata/controller/features.h"
#include "weir/metadata/records.h"
#include "weir/node/metadata_replay.h"
#include "weir/raft/quorum_state.h"
#include "weir/raft/snapshot.h"
#include "weir/raft/voter_set.h"
#include "weir/storage/meta_properties.h"
#include "weir/storage/topic_partition.h"

namespace weir::node {

namespace {

// The lost nodes may have reached later epochs and offsets than the survivor knows. Broker epochs are offsets.
constexpr int32_t kRecoveryEpochGap = 2 * raft::kEpochJumpMax;
constexpr int64_t kRecoveryOffsetGap = 1'000'000'000;
constexpr Duration kLostNodeProbeTimeout = 2s;

// Locks the directories, and reads the node's identity and partitions from them.
Task<Result<void>> open_survivor(runtime::Disk& disk, std::vector<std::string> dirs, RecoveryPlan* plan,
                                 metadata::RecoveryInput* input) {
  for (const std::string& dir : dirs) {
    WEIR_CO_TRY(const std::optional<storage::MetaProperties> found, co_await storage::read_meta_properties(disk, dir));
    if (!found) {
      co_return fail(ErrorCode::kNotFound, fmt::format("{} has no meta.properties; pass the --data-dir or the configuration file "
                                                       "that the surviving node was started with",
                                                       dir));
    }
    const storage::MetaProperties& properties = *found;
    if (plan->locks.empty()) {
      plan->cluster_id = properties.cluster_id;
      plan->survivor.id = input->survivor = properties.node_id;
      plan->survivor.directory_id = properties.directory_id;
    } else if (properties.cluster_id != plan->cluster_id || properties.node_id != plan->survivor.id) {
      co_return fail(ErrorCode::kInvalidArgument,
                     fmt::format("{} and {} belong to different nodes; pass the log.dirs of one node", dirs.front(), dir));
    }
    auto lock = co_await disk.lock(fmt::format("{}/{}", dir, storage::kLockFile));
    if (!lock && lock.error().code() == ErrorCode::kLocked) {
      co_return fail(ErrorCode::kLocked, fmt::format("a node is running on {}; stop it first", dir));
    }
    if (!lock) co_return fail(lock.error());
    plan->locks.push_back(std::move(*lock));
    WEIR_CO_TRY(const std::vector<runtime::DirEntry> entries, co_await disk.list(dir));
    for (const runtime::DirEntry& entry : entries) {
      const auto name = storage::parse_directory_name(entry.name);
      if (!entry.is_directory || !name || name->kind != storage::DirectoryKind::kLog) continue;
      input->local_logs.emplace(name->partition.topic, name->partition.partition);
    }
  }
  co_return Result<void>();
}

// A static voter set is only in quorum-state, and its addresses only in the controller registrations.
raft::VoterSet voters_of(const ReplayedMetadata& replayed, const raft::ElectionState& election) {
  if (!replayed.control.voters.empty()) return raft::VoterSet(replayed.control.voters);
  std::vector<raft::Voter> voters;
  for (const BrokerId id : election.voters) {
    raft::Voter& voter = voters.emplace_back();
    voter.id = id;
    const auto* registration = replayed.image->controllers.find(id);
    if (registration == nullptr) continue;
    for (const metadata::Endpoint& at : (*registration)->endpoints) voter.endpoints.push_back({at.listener, at.host, at.port});
  }
  return raft::VoterSet(std::move(voters));
}

Result<std::set<BrokerId>> choose_lost_nodes(std::set<BrokerId> named, const raft::VoterSet& voters,
                                             const metadata::MetadataImage& image, BrokerId survivor) {
  for (const BrokerId id : named) {
    if (id == survivor || (voters.find(id) == nullptr && image.broker(id) == nullptr)) {
      return fail(ErrorCode::kInvalidArgument,
                  fmt::format("node {} is {}; correct --lost", id,
                              id == survivor ? "the surviving node" : "not a member of the cluster"));
    }
  }
  if (!named.empty()) return named;
  for (const raft::Voter& voter : voters.voters()) {
    if (voter.id != survivor) named.insert(voter.id);
  }
  return named;
}

// A recovery beside a working quorum would split the cluster.
Task<Result<void>> check_unreachable(runtime::Environment& environment, BrokerId id, runtime::Endpoint address) {
  const auto stream =
      co_await environment.network.connect(address, Deadline::at(environment.executor.now() + kLostNodeProbeTimeout));
  if (!stream) co_return Result<void>();
  co_return fail(ErrorCode::kInvalidRequest,
                 fmt::format("node {} accepts connections at {}; if it has its data, start this node normally, otherwise stop it "
                             "and run the command again",
                             id, address.text()));
}

std::vector<std::pair<BrokerId, runtime::Endpoint>> addresses_to_probe(const raft::VoterSet& voters,
                                                                       const metadata::MetadataImage& image,
                                                                       const metadata::RecoveryInput& input) {
  std::vector<std::pair<BrokerId, runtime::Endpoint>> addresses;
  for (const raft::Voter& voter : voters.voters()) {
    if (voter.id == input.survivor || voter.endpoints.empty()) continue;
    addresses.emplace_back(voter.id, runtime::Endpoint{voter.endpoints.front().host, voter.endpoints.front().port});
  }
  for (const BrokerId id : input.lost) {
    const metadata::Broker* broker = image.broker(id);
    if (voters.find(id) != nullptr || broker == nullptr || broker->endpoints.empty()) continue;
    addresses.emplace_back(id, runtime::Endpoint{broker->endpoints.front().host, broker->endpoints.front().port});
  }
  return addresses;
}

}  // namespace

Task<Result<RecoveryPlan>> plan_recovery(runtime::Environment& environment, std::vector<std::string> dirs,
                                         std::set<BrokerId> lost) {
  WEIR_ASSERT(!dirs.empty());
  RecoveryPlan plan;
  metadata::RecoveryInput input;
  WEIR_CO_CHECK(co_await open_survivor(environment.disk, dirs, &plan, &input));
  plan.metadata_log = fmt::format("{}/{}", dirs.front(), kMetadataLogName);
  WEIR_CO_TRY(const ReplayedMetadata replayed, co_await replay_metadata(environment.disk, dirs.front()));
  WEIR_CO_TRY(const raft::ElectionState election, co_await raft::read_quorum_state(environment.disk, plan.metadata_log));
  const metadata::MetadataImage& image = *replayed.image;
  const raft::VoterSet voters = voters_of(replayed, election);
  if (replayed.end == Offset(0) || image.features.empty() || voters.size() == 0) {
    co_return fail(
        ErrorCode::kNotFound,
        fmt::format("{} has no metadata of a cluster; run the command on a node that has been a member", dirs.front()));
  }
  if (voters.is_only_voter(raft::key_of(plan.survivor))) co_return plan;
  WEIR_CO_CHECK(metadata::check_features(image));
  WEIR_CO_TRY(input.lost, choose_lost_nodes(std::move(lost), voters, image, input.survivor));
  const auto addresses = addresses_to_probe(voters, image, input);
  for (const auto& address : addresses) WEIR_CO_CHECK(co_await check_unreachable(environment, address.first, address.second));
  const LeaderEpoch epoch = std::max(election.epoch, replayed.epoch);
  if (epoch.value() > INT32_MAX - 2 * kRecoveryEpochGap) {
    co_return fail(ErrorCode::kInvalidRequest,
                   "the epochs of the metadata quorum are exhausted; restore a backup into a new cluster instead");
  }
  WEIR_CO_TRY(plan.metadata, metadata::recover_metadata(image, input));
  plan.is_needed = true;
  // The node records its current listeners when it becomes the leader.
  if (const raft::Voter* known = voters.find(input.survivor)) plan.survivor.endpoints = known->endpoints;
  plan.lost.assign(input.lost.begin(), input.lost.end());
  std::set<BrokerId> members;
  for (const raft::Voter& voter : voters.voters()) members.insert(voter.id);
  for (const auto& [id, broker] : image.brokers) members.insert(id);
  for (const BrokerId id : members) {
    if (id != input.survivor && !input.lost.contains(id)) plan.kept.push_back(id);
  }
  plan.metadata_end = replayed.end;
  plan.metadata_timestamp = replayed.timestamp;
  plan.snapshot = {replayed.end + kRecoveryOffsetGap, LeaderEpoch(epoch.value() + kRecoveryEpochGap)};
  co_return plan;
}

// At the next start, the quorum finds a snapshot beyond the end of its log and continues from it, as after fetching one.
Task<Result<void>> apply_recovery(runtime::Environment& environment, const RecoveryPlan* plan) {
  WEIR_ASSERT(plan->is_needed && !plan->locks.empty());
  const metadata::MetadataImage& image = plan->metadata.image;
  const TimestampMs now = environment.clock.wall_ms();
  raft::SnapshotContent content{now, {plan->survivor}, {}};
  WEIR_CO_TRY(content.values, metadata::encode_records(metadata::records_of(image), image.feature_level("metadata.version")));
  co_return co_await raft::write_snapshot_file(environment.disk, plan->metadata_log, raft::snapshot_file_name(plan->snapshot),
                                               std::move(content), plan->snapshot.epoch, now);
}

}  // namespace weir::node
