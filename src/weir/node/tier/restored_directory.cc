#include "weir/node/tier/restored_directory.h"

#include <fmt/format.h>

#include "weir/base/internal_topics.h"
#include "weir/codec/compression.h"
#include "weir/coordinator/offsets_log.h"
#include "weir/coordinator/partition_of.h"
#include "weir/coordinator/share/membership.h"
#include "weir/coordinator/share/share_state_partition.h"
#include "weir/metadata/records.h"
#include "weir/node/join/enrollment.h"
#include "weir/protocol/internal/share_snapshot.h"
#include "weir/raft/snapshot.h"
#include "weir/registry/records.h"
#include "weir/storage/partition_metadata.h"
#include "weir/storage/segment_files.h"
#include "weir/storage/topic_partition.h"

namespace weir::node {

namespace {

constexpr std::string_view kRestoreMarker = "weir-tier-restore-incomplete";

Task<Result<std::set<std::string>>> data_entries(runtime::Disk& disk, std::string dir) {
  const Result<std::vector<runtime::DirEntry>> entries = co_await disk.list(dir);
  if (!entries && entries.error().code() != ErrorCode::kNotFound) co_return fail(entries.error());
  std::set<std::string> names;
  if (!entries) co_return names;
  for (const runtime::DirEntry& entry : *entries) {
    if (entry.name != storage::kLockFile && entry.name != "lost+found") names.insert(entry.name);
  }
  co_return names;
}

// The records of a group without members, whose partitions have a state.
Result<void> add_restored_share_group(const metadata::MetadataImage& image, const std::string& name,
                                      const std::vector<tier::SavedOffset>& offsets, std::vector<tier::SavedRecord>& log) {
  coordinator::share::GroupState group;
  group.id = name;
  group.epoch = 0;
  coordinator::modern::Partitions partitions;
  for (const tier::SavedOffset& one : offsets) partitions.push_back({one.topic_id, one.partition});
  WEIR_TRY(const coordinator::modern::Rows rows,
           coordinator::modern::write(coordinator::share::initialization_records(group, partitions, {}, image)));
  for (const coordinator::modern::Row& row : rows)
    log.push_back({std::string(as_text(row.key)), std::string(as_text(row.value.value_or(SharedBytes())))});
  return {};
}

}  // namespace

Task<Result<void>> RestoredDirectory::check() {
  WEIR_CO_TRY(const std::set<std::string> first, co_await data_entries(env_.disk, dir_));
  const bool was_interrupted =
      first.contains(std::string(kRestoreMarker)) && !first.contains(std::string(storage::kMetaPropertiesFile));
  std::vector<std::string> dirs(options_.logs.dirs.begin() + (was_interrupted ? 1 : 0), options_.logs.dirs.end());
  dirs.push_back(options_.engine.dir);
  for (const std::string& dir : dirs) {
    WEIR_CO_TRY(std::set<std::string> names, co_await data_entries(env_.disk, dir));
    if (was_interrupted) std::erase_if(names, [](const std::string& name) { return name == "objects" || name == "objects.tmp"; });
    if (!names.empty())
      co_return fail(ErrorCode::kAlreadyExists, fmt::format("{} is not empty; choose an empty directory with --data-dir", dir));
  }
  co_return Result<void>();
}

Task<Result<void>> RestoredDirectory::prepare() {
  runtime::Disk& disk = env_.disk;
  WEIR_CO_CHECK(co_await disk.create_directories(dir_));
  WEIR_CO_TRY(lock_, co_await disk.lock(path_of(storage::kLockFile)));
  WEIR_CO_CHECK(co_await check());
  WEIR_CO_CHECK(co_await disk.create_directories(options_.engine.dir));
  WEIR_CO_TRY(std::set<std::string> names, co_await data_entries(disk, dir_));
  if (names.erase(std::string(kRestoreMarker)) == 0)
    WEIR_CO_CHECK(co_await disk.open(path_of(kRestoreMarker), runtime::OpenMode::kCreateNew));
  for (const std::string& name : names) {
    if (storage::parse_directory_name(name)) WEIR_CO_CHECK(co_await disk.remove_all(path_of(name)));
  }
  WEIR_CO_CHECK(co_await disk.remove(options_.engine.dir + "/objects"));
  co_return co_await disk.sync_directory(dir_);
}

// The node recovers the log at its first start, which builds the indexes.
Task<Result<void>> RestoredDirectory::write_log(const metadata::Topic& topic, PartitionIndex index,
                                                const std::vector<tier::SavedRecord>& records) {
  codec::Codecs codecs;
  Bytes segment;
  int64_t offset = 0;
  for (const tier::SavedRecord& one : records) {
    record::BatchBuilder builder({.base_offset = Offset(offset++), .leader_epoch = topic.partition(index)->leader_epoch});
    builder.add(env_.clock.wall_ms(), as_bytes(one.key), one.value ? std::optional(as_bytes(*one.value)) : std::nullopt);
    WEIR_CO_TRY(const Bytes batch, std::move(builder).build(codecs));
    segment.insert(segment.end(), batch.begin(), batch.end());
  }
  const std::string log = path_of(storage::directory_name(topic.name, index));
  WEIR_CO_CHECK(co_await env_.disk.create_directories(log));
  WEIR_CO_CHECK(co_await storage::write_partition_metadata(env_.disk, log, topic.id));
  co_return co_await runtime::write_file_atomically(
      env_.disk, log + "/" + storage::segment_file_name(Offset(0), storage::kLogSuffix), std::move(segment));
}

Task<Result<void>> RestoredDirectory::write_offsets(const TierRestorePlan& plan) {
  const metadata::Topic* const topic = plan.image.topic(kOffsetsTopic);
  std::map<PartitionIndex, std::vector<tier::SavedRecord>> logs;
  for (const auto& [group, offsets] : plan.groups.committed) {
    for (const tier::SavedOffset& one : offsets) {
      const coordinator::CommittedOffset committed{
          .offset = one.offset, .metadata = one.metadata, .commit_time = env_.clock.wall_ms(), .topic_id = one.topic_id};
      WEIR_CO_TRY(const SharedBytes key, coordinator::offset_key(group, {plan.image.topic(one.topic_id)->name, one.partition}));
      WEIR_CO_TRY(const SharedBytes value, coordinator::offset_value(committed));
      logs[coordinator::partition_of(group, topic->partition_count())].push_back(
          {std::string(as_text(key)), std::string(as_text(value))});
    }
  }
  for (const auto& [group, offsets] : plan.groups.share) {
    const PartitionIndex index = coordinator::partition_of(group, topic->partition_count());
    WEIR_CO_CHECK(add_restored_share_group(plan.image, group, offsets, logs[index]));
  }
  for (const auto& log : logs) WEIR_CO_CHECK(co_await write_log(*topic, log.first, log.second));
  co_return Result<void>();
}

Task<Result<void>> RestoredDirectory::write_share_states(const TierRestorePlan& plan) {
  const metadata::Topic* const topic = plan.image.topic(kShareStateTopic);
  std::map<PartitionIndex, std::vector<tier::SavedRecord>> logs;
  protocol::ShareSnapshotValue state;
  state.leader_epoch = kNoLeaderEpoch;
  state.delivery_complete_count = 0;
  state.create_timestamp = state.write_timestamp = env_.clock.wall_ms();
  for (const auto& [group, offsets] : plan.groups.share) {
    for (const tier::SavedOffset& one : offsets) {
      state.start_offset = one.offset;
      const protocol::ShareSnapshotKey name{.group_id = group, .topic_id = one.topic_id, .partition = one.partition};
      WEIR_CO_TRY(const SharedBytes key, protocol::encode_key(name));
      WEIR_CO_TRY(const SharedBytes value, protocol::encode_value(state, 0));
      const std::string id = coordinator::share::ShareKey{group, one.topic_id, one.partition}.text();
      logs[coordinator::partition_of(id, topic->partition_count())].push_back(
          {std::string(as_text(key)), std::string(as_text(value))});
    }
  }
  for (const auto& log : logs) WEIR_CO_CHECK(co_await write_log(*topic, log.first, log.second));
  co_return Result<void>();
}

// The node records its listeners when it becomes the leader.
Task<Result<void>> RestoredDirectory::write_metadata(const TierRestorePlan& plan) {
  const metadata::MetadataImage& image = plan.image;
  const TimestampMs now = env_.clock.wall_ms();
  raft::SnapshotContent content{now, {{plan.identity.node_id, plan.identity.directory_id, {}}}, {}};
  WEIR_CO_TRY(content.values, metadata::encode_records(metadata::records_of(image), image.feature_level("metadata.version")));
  WEIR_CO_CHECK(co_await env_.disk.create_directories(path_of(kMetadataLogName)));
  co_return co_await raft::write_snapshot_file(env_.disk, path_of(kMetadataLogName),
                                               raft::snapshot_file_name({image.offset + 1, image.epoch}), std::move(content),
                                               image.epoch, now);
}

Task<Result<void>> RestoredDirectory::write(const TierRestorePlan& plan) {
  WEIR_CO_CHECK(co_await write_metadata(plan));
  WEIR_CO_CHECK(co_await write_offsets(plan));
  WEIR_CO_CHECK(co_await write_share_states(plan));
  if (const metadata::Topic* const schemas = plan.image.topic(registry::kSchemasTopic))
    WEIR_CO_CHECK(co_await write_log(*schemas, PartitionIndex(0), plan.schemas));
  if (!plan.sql.text.empty())
    WEIR_CO_CHECK(co_await runtime::write_file_atomically(env_.disk, options_.engine.dir + "/objects", to_bytes(plan.sql.text)));
  WEIR_CO_CHECK(co_await env_.disk.create_directories(options_.state_dir));
  WEIR_CO_CHECK(co_await runtime::write_file_atomically(env_.disk, fmt::format("{}/{}", options_.state_dir, kFirstNodeFile), {}));
  WEIR_CO_CHECK(co_await storage::write_meta_properties(env_.disk, dir_, plan.identity));
  WEIR_CO_CHECK(co_await env_.disk.remove(path_of(kRestoreMarker)));
  co_return co_await env_.disk.sync_directory(dir_);
}

}  // namespace weir::node
