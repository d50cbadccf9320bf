#include "weir/tier/cluster/repair.h"

#include <algorithm>

#include "weir/base/reader.h"
#include "weir/record/batches.h"
#include "weir/runtime/wait_queue.h"
#include "weir/tier/segment_footer.h"

namespace weir::tier {
namespace {

constexpr int64_t kSegmentObjectBytesMax = int64_t{1} << 32;
constexpr int64_t kRepairedFooterBytesMax = int64_t{1} << 28;
constexpr Duration kManifestCommitTime = 1s;

// Reads what a manifest says about one segment object.
class SegmentInspector {
 public:
  SegmentInspector(ClusterStore& store, const std::string& directory, const RemoteSegment& name)
      : store_(store), key_(directory + name.name()), name_(name) {}

  Task<Result<FoundSegment>> inspect() {
    FoundSegment found{name_};
    const Result<SegmentFooter> footer = co_await read_footer(found.segment);
    if (!footer && footer.error().code() == ErrorCode::kMalformedFile) co_return FoundSegment{name_};
    if (!footer) co_return fail(footer.error().within(key_));
    const std::vector<Block>& blocks = footer->blocks;
    TimestampMs& largest = found.segment.largest_timestamp;
    for (const Block& block : blocks) largest = std::max(largest, block.largest_timestamp);
    if (largest < 0) largest = store_.env().clock.wall_ms();  // records without timestamps must not expire at once
    if (blocks.empty()) co_return found;
    // Epochs never decrease, so the first and the last block usually suffice.
    WEIR_CO_TRY(const bool has_first, co_await add_epochs(blocks.front(), found.epochs));
    storage::LeaderEpochCache outer = found.epochs;
    WEIR_CO_TRY(const bool has_last, co_await add_epochs(blocks.back(), outer));
    if (has_first && has_last && outer.entries().size() == 1) co_return found;
    for (const Block& block : std::span(blocks).subspan(1)) WEIR_CO_CHECK(co_await add_epochs(block, found.epochs));
    co_return found;
  }

 private:
  // A store does not tell the size of an object, but a read ends there.
  Task<Result<int64_t>> find_size() {
    int64_t low = 0;
    for (int64_t high = kSegmentObjectBytesMax, at = 0; low < high; at = (low + high) / 2 / kBlockBytes * kBlockBytes) {
      WEIR_CO_TRY(const SharedBytes content, co_await store_.objects().read(key_, at, kBlockBytes));
      if (!content.empty()) low = at + std::ssize(content);
      if (std::ssize(content) < kBlockBytes) high = content.empty() ? at : low;
    }
    co_return low;
  }

  Task<Result<SegmentFooter>> read_footer(RemoteSegment& segment) {
    WEIR_CO_TRY(const int64_t size, co_await find_size());
    if (size < kFooterTailBytes) co_return fail(ErrorCode::kMalformedFile);
    WEIR_CO_TRY(const SharedBytes tail, co_await store_.objects().read(key_, size - kFooterTailBytes, kFooterTailBytes));
    segment.bytes = Reader(tail.view()).i64();
    if (segment.bytes < 0 || segment.bytes >= size || size - segment.bytes > kRepairedFooterBytesMax)
      co_return fail(ErrorCode::kMalformedFile);
    segment.footer_bytes = size - segment.bytes;
    WEIR_CO_TRY(const SharedBytes content, co_await store_.objects().read(key_, segment.bytes, segment.footer_bytes));
    WEIR_CO_TRY(segment.end, SegmentFooter::decode_end(content));
    if (segment.end <= segment.base) co_return fail(ErrorCode::kMalformedFile);
    co_return SegmentFooter::decode(segment, content);
  }

  // Returns whether the block is intact.
  Task<Result<bool>> add_epochs(Block block, storage::LeaderEpochCache& epochs) {
    WEIR_CO_TRY(const SharedBytes content, co_await store_.objects().read(key_, block.position, block.bytes));
    if (!block.verify(content)) co_return false;
    for (record::Batches rest(content);;) {
      WEIR_CO_TRY(const std::optional<record::AnyBatch> batch, rest.next());
      if (!batch) co_return true;
      if (batch->leader_epoch() > epochs.latest()) epochs.assign(batch->leader_epoch(), batch->first_offset());
    }
  }

  ClusterStore& store_;
  const std::string key_;
  const RemoteSegment name_;
};

}  // namespace

Task<Result<std::optional<RebuiltManifest>>> repair_manifest(ClusterStore& store, const StoredPartition& partition,
                                                             LeaderEpoch epoch, bool is_dry_run) {
  const std::string directory = partition_directory(store.cluster_id(), partition.topic_id, partition.index);
  const std::string key = directory + std::string(kManifestName);
  const Result<s3::VersionedObject> stored = co_await store.objects().get_versioned(key);
  if (!stored && stored.error().code() != ErrorCode::kNotFound) co_return fail(stored.error());
  const Result<Manifest> known = Manifest::decode(stored ? stored->content : "");
  if (!known && known.error().code() != ErrorCode::kMalformedFile) co_return fail(known.error());
  Manifest manifest = known.value_or(Manifest());

  WEIR_CO_TRY(const std::vector<std::string> names, co_await store.objects().list(directory, ""));
  std::vector<RemoteSegment> unlisted;
  for (const std::string& name : names) {
    const std::optional<RemoteSegment> segment = RemoteSegment::parse_name(name);
    if (segment && segment->name() == name && manifest.may_add(*segment)) unlisted.push_back(*segment);
  }
  if (unlisted.empty() && (known || !stored)) co_return std::nullopt;
  if (known) {  // a leader may be about to add its upload
    runtime::Executor& executor = store.env().executor;
    WEIR_CO_CHECK(co_await runtime::sleep_until(executor, executor.now() + kManifestCommitTime, {}));
    WEIR_CO_TRY(const s3::VersionedObject current, co_await store.objects().get_versioned(key));
    if (current.version != stored->version) co_return std::nullopt;
  }

  std::vector<FoundSegment> found;
  for (const RemoteSegment& name : unlisted) {
    SegmentInspector inspector(store, directory, name);
    WEIR_CO_TRY(FoundSegment one, co_await inspector.inspect());
    found.push_back(std::move(one));
  }
  if (!known) {
    manifest.topic = partition.topic;
    manifest.leader_epoch = epoch;
  }
  ++manifest.serial;
  RebuiltManifest rebuilt = rebuild_manifest(std::move(manifest), std::move(found), store.env().random);
  if (known && rebuilt.manifest.segments == known->segments) co_return std::nullopt;
  if (!is_dry_run) WEIR_CO_CHECK(co_await store.objects().replace(key, rebuilt.manifest.encode(), stored ? stored->version : ""));
  co_return rebuilt;
}

}  // namespace weir::tier
