#include "weir/node/recovery/snapshot_marker.h"

#include <algorithm>
#include <set>

#include <fmt/core.h>

#include "weir/metadata/recoveries.h"
#include "weir/node/metadata_replay.h"
#include "weir/storage/meta_properties.h"

namespace weir::node {

// NOLINTBEGIN(misc-use-internal-linkage): FieldWriter and FieldReader find these by argument-dependent lookup
void visit_fields(auto& field, SnapshotMarker::Topic& topic) {
  field("id", topic.id);
  field("e", topic.epochs);
}

void visit_fields(auto& field, SnapshotMarker& marker) {
  field("topic", marker.topics);
  field("number", marker.number);  // last, so that a truncated file is invalid
}
// NOLINTEND(misc-use-internal-linkage)

namespace {

constexpr uint64_t kSnapshotMarkerBytesMax = 256 << 20;

SnapshotMarker snapshot_marker_of(const metadata::MetadataImage& image) {
  SnapshotMarker marker{.number = next_recovery_number(metadata::all_recoveries(image))};
  for (const auto& [id, topic] : image.topics_by_id) {
    marker.topics.push_back({.id = id});
    for (const auto& [index, partition] : topic->partitions) marker.topics.back().epochs.push_back(partition->leader_epoch);
  }
  return marker;
}

}  // namespace

bool is_snapshot_recorded(const Recoveries& known, int64_t number) {
  return std::ranges::any_of(known,
                             [&](const Recovery& one) { return one.kind == RecoveryKind::kSnapshot && one.number >= number; });
}

std::string snapshot_marker_path(const std::string& dir) { return dir + "/weir-snapshot"; }

Task<Result<std::optional<SnapshotMarker>>> read_snapshot_marker(runtime::Disk& disk, std::string dir) {
  const std::string path = snapshot_marker_path(dir);
  const Result<Bytes> content = co_await runtime::read_file(disk, path, kSnapshotMarkerBytesMax);
  if (!content && content.error().code() == ErrorCode::kNotFound) co_return std::nullopt;
  if (!content) co_return fail(content.error());
  auto marker = from_field_text<SnapshotMarker>(as_text(*content));
  if (marker.number > 0) co_return std::move(marker);
  co_return fail(ErrorCode::kMalformedFile, fmt::format("{} is malformed; delete it, and run weir recovery begin again", path));
}

Task<Result<DeclaredNode>> declare_snapshot(runtime::Disk& disk, std::vector<std::string> dirs) {
  const std::string& dir = dirs.front();
  const Error no_node(ErrorCode::kNotFound, fmt::format("{} is not the log directory of a node that has run; pass the --data-dir "
                                                        "or the configuration file that the node will be started with",
                                                        dir));
  WEIR_CO_TRY(const std::optional<storage::MetaProperties> properties, co_await storage::read_meta_properties(disk, dir));
  if (!properties) co_return fail(no_node);
  const auto lock = co_await disk.lock(fmt::format("{}/{}", dir, storage::kLockFile));
  if (!lock && lock.error().code() == ErrorCode::kLocked)
    co_return fail(ErrorCode::kLocked, fmt::format("a node is running on {}; declare a snapshot before its first start", dir));
  if (!lock) co_return fail(lock.error());
  WEIR_CO_TRY(const ReplayedMetadata replayed, co_await replay_metadata(disk, dir));
  if (replayed.end == Offset(0)) co_return fail(no_node);
  const metadata::MetadataImage& image = *replayed.image;
  WEIR_CO_TRY(const std::optional<SnapshotMarker> earlier, co_await read_snapshot_marker(disk, dir));
  // The node may have run since that marker was written, and has later epochs then.
  if (!earlier || is_snapshot_recorded(metadata::all_recoveries(image), earlier->number)) {
    const Bytes content = to_bytes(to_field_text(snapshot_marker_of(image)));
    WEIR_CO_CHECK(co_await runtime::write_file_atomically(disk, snapshot_marker_path(dir), content));
  }
  std::set<BrokerId> others;
  for (const auto& [id, broker] : image.brokers) others.insert(id);
  for (const raft::Voter& voter : replayed.control.voters) others.insert(voter.id);
  others.erase(properties->node_id);
  co_return DeclaredNode{properties->cluster_id, properties->node_id, {others.begin(), others.end()}};
}

}  // namespace weir::node
