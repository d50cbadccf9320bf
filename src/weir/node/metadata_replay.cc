#include "weir/node/metadata_replay.h"

#include <memory>
#include <optional>
#include <vector>

#include <fmt/format.h>

#include "weir/base/internal_topics.h"
#include "weir/metadata/controller/features.h"
#include "weir/metadata/delta.h"
#include "weir/metadata/records.h"
#include "weir/raft/bootstrap.h"
#include "weir/record/batches.h"
#include "weir/storage/segment_files.h"

namespace weir::node {
namespace {

constexpr uint64_t kMetadataFileBytesMax = uint64_t{4} << 30;

class MetadataReplay {
 public:
  MetadataReplay() : delta_(std::make_shared<const metadata::MetadataImage>()) {}

  Result<void> load_snapshot(const raft::LoadedSnapshot& snapshot, raft::SnapshotId id) {
    result_.control = snapshot.control;
    result_.end = id.end;
    result_.epoch = id.epoch;
    result_.timestamp = snapshot.control.snapshot_timestamp.value_or(kNoTimestamp);
    return id.end == Offset(0) ? Result<void>() : apply_records(snapshot);
  }

  Result<void> apply_records(const raft::LoadedSnapshot& snapshot) {
    return raft::visit_snapshot(snapshot, [&](const std::vector<ByteView>& values) { return apply(values, result_.end); });
  }

  // Stops at a torn batch, which was never acknowledged.
  Result<void> apply_segment(ByteView bytes) {
    record::Batches batches(bytes);
    for (;;) {
      const std::optional<record::AnyBatch> batch = batches.next().value_or(std::nullopt);
      if (!batch || batch->v2() == nullptr || !batch->crc_matches()) return {};
      const record::BatchView& view = *batch->v2();
      // A batch of an earlier epoch belongs to the log that a fetched snapshot has replaced.
      if (view.next_offset() <= result_.end || view.leader_epoch() < result_.epoch) continue;
      if (view.base_offset() > result_.end) {
        return fail(ErrorCode::kMalformedFile, fmt::format("the metadata log has no valid batch at offset {}", result_.end));
      }
      if (view.is_control()) {
        WEIR_CHECK(raft::read_control_batch(view, result_.control));
      } else {
        Bytes scratch;
        WEIR_TRY(const std::vector<ByteView> values, raft::read_data_batch(view, scratch));
        WEIR_CHECK(apply(values, view.base_offset()));
      }
      result_.end = view.next_offset();
      result_.epoch = view.leader_epoch();
      result_.timestamp = view.max_timestamp();
    }
  }

  bool is_empty() const { return delta_.after().features.empty(); }

  Result<ReplayedMetadata> finish() {
    if (delta_.in_transaction()) WEIR_CHECK(delta_.apply(protocol::AbortTransactionRecord(), result_.end));
    result_.image = delta_.finish();
    return result_;
  }

 private:
  Result<void> apply(const std::vector<ByteView>& values, Offset at) {
    for (const ByteView value : values) {
      const Result<metadata::MetadataRecord> record = metadata::decode_record(value);
      if (!record) {
        WEIR_CHECK(metadata::check_metadata_version(delta_.after().feature_level("metadata.version")));
        return fail(record.error());
      }
      WEIR_CHECK(delta_.apply(*record, at));
      at = at.next();
    }
    return {};
  }

  metadata::MetadataDelta delta_;
  ReplayedMetadata result_;
};

}  // namespace

runtime::Task<Result<ReplayedMetadata>> replay_metadata(runtime::Disk& disk, std::string dir) {
  MetadataReplay replay;
  const std::string log_dir = fmt::format("{}/{}", dir, kMetadataLogName);
  const auto files = co_await disk.list(log_dir);
  if (!files && files.error().code() != ErrorCode::kNotFound) co_return fail(files.error());
  std::optional<raft::SnapshotId> newest;
  std::vector<std::string> segments;  // sorted, as the listing is
  for (const runtime::DirEntry& entry : files.value_or(std::vector<runtime::DirEntry>())) {
    if (const auto id = raft::parse_snapshot_file_name(entry.name); id && (!newest || newest->end < id->end)) newest = id;
    const auto name = storage::parse_segment_file_name(entry.name);
    if (name && name->suffix == storage::kLogSuffix && name->mark.empty()) segments.push_back(entry.name);
  }
  if (newest) {
    const raft::SnapshotId id = *newest;
    const std::string path = fmt::format("{}/{}", log_dir, raft::snapshot_file_name(id));
    WEIR_CO_TRY(const raft::LoadedSnapshot snapshot, co_await raft::load_snapshot_file(disk, path));
    WEIR_CO_CHECK(replay.load_snapshot(snapshot, id));
  }
  for (const std::string& name : segments) {
    WEIR_CO_TRY(const Bytes bytes, co_await runtime::read_file(disk, fmt::format("{}/{}", log_dir, name), kMetadataFileBytesMax));
    WEIR_CO_CHECK(replay.apply_segment(bytes));
  }
  if (replay.is_empty()) {
    // The directory was formatted but never started, so its first records are not in the log yet.
    const bool has_snapshot = newest && newest->end == Offset(0);
    WEIR_CO_TRY(const std::string path, co_await raft::find_bootstrap_file(disk, dir, has_snapshot));
    const auto bootstrap = co_await raft::load_snapshot_file(disk, path);
    if (!bootstrap && bootstrap.error().code() != ErrorCode::kNotFound) co_return fail(bootstrap.error());
    if (bootstrap) WEIR_CO_CHECK(replay.apply_records(*bootstrap));
  }
  co_return replay.finish();
}

}  // namespace weir::node
