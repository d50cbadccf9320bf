#include "weir/tier/cluster/survey.h"

#include <algorithm>
#include <tuple>

#include <fmt/core.h>

#include "weir/runtime/task_group.h"
#include "weir/tier/partition_objects.h"

namespace weir::tier {
namespace {

constexpr int kFenceAttemptsMax = 20;

struct PartitionQueue {
  std::span<StoredPartition> remaining;
  PartitionAction action;
  Result<void> outcome = {};

  static Task<void> work(PartitionQueue* self) {
    while (self->outcome && !self->remaining.empty()) {
      StoredPartition& partition = self->remaining.front();
      self->remaining = self->remaining.subspan(1);
      const Result<void> done = co_await self->action(partition);
      if (!done) self->outcome = fail(done.error().within(partition.name()));
    }
  }

  Task<Result<void>> run(runtime::Executor& executor) {
    runtime::TaskGroup tasks(executor);
    for (int64_t i = 0; i < Bucket::kSmallRequestsMax; ++i) tasks.spawn(&work, this);
    (void)co_await tasks.join();
    co_return outcome;
  }
};

void summarize_manifest(const Manifest& manifest, StoredPartition& partition) {
  partition.topic = manifest.topic;
  partition.leader_epoch = manifest.leader_epoch;
  partition.start = manifest.start;
  partition.end = manifest.end();
  partition.segments = std::ssize(manifest.segments);
  partition.bytes = manifest.bytes();
  for (const RemoteSegment& one : manifest.segments)
    partition.largest_timestamp = std::max(partition.largest_timestamp, one.largest_timestamp);
}

class PartitionSurvey {
 public:
  PartitionSurvey(ClusterStore& store, StoredPartition& partition)
      : partition_(partition),
        bucket_(store.env(), &store.objects()),
        directory_(partition_directory(store.cluster_id(), partition.topic_id, partition.index)),
        objects_(bucket_, directory_) {}

  Task<Result<void>> inspect(SurveyDepth depth) {
    Result<std::optional<Manifest>> before = co_await objects_.load();
    if (!before && before.error().code() != ErrorCode::kMalformedFile) co_return fail(before.error());
    WEIR_CO_TRY(const std::vector<std::string> names, co_await bucket_.store->list(directory_, ""));
    if (!before || !*before) {
      if (before && std::ranges::binary_search(names, kManifestName)) co_return Result<void>();  // created a moment ago
      partition_.is_readable =
          before && std::ranges::none_of(names, [](const auto& name) { return RemoteSegment::parse_name(name).has_value(); });
      if (partition_.needs_manifest || !partition_.is_readable)
        partition_.damage[directory_ + std::string(kManifestName)] =
            before ? "the manifest is missing" : "the manifest is corrupt";
      co_return Result<void>();
    }
    const Manifest& manifest = **before;
    summarize_manifest(manifest, partition_);
    for (const RemoteSegment& segment : manifest.segments) {
      Result<void> checked = fail(ErrorCode::kNotFound);
      if (std::ranges::binary_search(names, segment.name())) checked = co_await check(segment, depth);
      if (checked) continue;
      const bool is_missing = checked.error().code() == ErrorCode::kNotFound;
      if (!is_missing && checked.error().code() != ErrorCode::kMalformedFile) co_return checked;
      partition_.damage[directory_ + segment.name()] = fmt::format("the object of offsets {} to {} is {}", segment.base.value(),
                                                                   segment.end.value() - 1, is_missing ? "missing" : "corrupt");
    }
    find_orphans(manifest, names);
    if (partition_.damage.empty()) co_return Result<void>();
    // Retention may have removed objects in the meantime.
    WEIR_CO_TRY(const std::optional<Manifest> after, co_await objects_.load());
    const std::set<std::string> listed = keys_of(after.value_or(Manifest()));
    std::erase_if(partition_.damage, [&](const auto& one) { return !listed.contains(one.first); });
    co_return Result<void>();
  }

  Task<Result<void>> fence(LeaderEpoch epoch) {
    for (int attempt = 1;; ++attempt) {
      WEIR_CO_TRY(const std::optional<Manifest> stored, co_await objects_.load());
      Manifest manifest = stored.value_or(Manifest());
      manifest.topic = partition_.topic;
      const Result<void> claimed = co_await objects_.claim(std::move(manifest), epoch);
      if (claimed) summarize_manifest(*objects_.manifest(), partition_);
      if (claimed || claimed.error().code() != ErrorCode::kAlreadyExists || attempt == kFenceAttemptsMax) co_return claimed;
    }
  }

 private:
  std::set<std::string> keys_of(const Manifest& manifest) const {
    std::set<std::string> keys;
    for (const RemoteSegment& segment : manifest.segments) keys.insert(directory_ + segment.name());
    return keys;
  }

  void find_orphans(const Manifest& manifest, const std::vector<std::string>& names) {
    const std::set<std::string> listed = keys_of(manifest);
    for (const std::string& name : names) {
      const std::optional<RemoteSegment> segment = RemoteSegment::parse_name(name);
      if (!segment || listed.contains(directory_ + name)) continue;
      if (!manifest.may_add(*segment)) partition_.orphans.push_back(directory_ + name);
    }
  }

  Task<Result<void>> check(RemoteSegment segment, SurveyDepth depth) {
    if (depth == SurveyDepth::kNames) co_return Result<void>();
    WEIR_CO_TRY(const SegmentFooter footer, co_await objects_.load_footer(segment));
    if (depth == SurveyDepth::kFooters) co_return Result<void>();
    for (const Block& block : footer.blocks) {
      WEIR_CO_TRY(const SharedBytes content,
                  co_await bucket_.store->read(directory_ + segment.name(), block.position, block.bytes));
      WEIR_CO_CHECK(block.verify(content));
    }
    co_return Result<void>();
  }

  StoredPartition& partition_;
  Bucket bucket_;
  const std::string directory_;
  PartitionObjects objects_;
};

Task<Result<void>> inspect_partition(ClusterStore& store, StoredPartition& partition, SurveyDepth depth) {
  PartitionSurvey survey(store, partition);
  co_return co_await survey.inspect(depth);
}

Task<Result<void>> fence_partition(ClusterStore& store, StoredPartition& partition, const metadata::Partition* restored) {
  if (restored == nullptr || !partition.is_readable) co_return Result<void>();
  PartitionSurvey survey(store, partition);
  co_return co_await survey.fence(restored->leader_epoch);
}

}  // namespace

Task<Result<void>> for_each_partition(ClusterStore& store, std::vector<StoredPartition>& partitions, PartitionAction action) {
  PartitionQueue queue{partitions, std::move(action)};
  co_return co_await queue.run(store.env().executor);
}

Task<Result<std::vector<StoredPartition>>> survey_partitions(ClusterStore& store, const ClusterObject& saved,
                                                             const metadata::MetadataImage& image, SurveyDepth depth) {
  WEIR_CO_TRY(std::set<Uuid> ids, co_await store.topics());
  ids.insert(saved.stored_topics.begin(), saved.stored_topics.end());
  std::vector<StoredPartition> partitions;
  for (const Uuid id : ids) {
    if (saved.deleted_topics.contains(id)) continue;
    WEIR_CO_TRY(std::set<PartitionIndex> indexes, co_await store.partitions(id));
    const metadata::Topic* const topic = image.topic(id);
    const int32_t expected = topic != nullptr && has_tiering_enabled(image, topic->name) ? topic->partition_count() : 0;
    for (int32_t index = 0; index < expected; ++index) indexes.emplace(index);
    for (const PartitionIndex index : indexes)
      partitions.push_back({id, index, topic != nullptr ? topic->name : id.text(), index.value() < expected});
  }
  const PartitionAction inspect = [&](StoredPartition& one) { return inspect_partition(store, one, depth); };
  WEIR_CO_CHECK(co_await for_each_partition(store, partitions, inspect));
  std::ranges::sort(partitions, {}, [](const StoredPartition& one) { return std::tie(one.topic, one.topic_id, one.index); });
  co_return partitions;
}

Task<Result<void>> fence_partitions(ClusterStore& store, const metadata::MetadataImage& restored,
                                    std::vector<StoredPartition>& partitions) {
  const PartitionAction fence = [&](StoredPartition& one) {
    return fence_partition(store, one, restored.partition(one.topic_id, one.index));
  };
  co_return co_await for_each_partition(store, partitions, fence);
}

}  // namespace weir::tier
