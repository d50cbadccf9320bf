#include "weir/backup/existing_topics.h"

#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "weir/backup/batch_file.h"
#include "weir/backup/restored_cuts.h"
#include "weir/base/crc32c.h"
#include "weir/client/consumer.h"
#include "weir/streams/cut.h"

namespace weir::backup {
namespace {

// A record of another producer shifts all later ones, so the end of a partition is enough to compare.
constexpr int64_t kComparedOffsets = 1000;
constexpr Duration kComparePollTime = 20ms;

using RecordDigest = std::tuple<TimestampMs, std::optional<uint32_t>, std::optional<uint32_t>>;
using RecordDigests = std::map<int64_t, RecordDigest>;  // by the offset in the restored partition

RecordDigest digest_of(std::string_view topic, const record::Record& record) {
  const bool is_checkpoint = topic.starts_with(streams::kCheckpointTopicPrefix);
  const auto checksum = [&](ByteView bytes) {
    return is_checkpoint ? crc32c(as_bytes(without_cut(as_text(bytes)))) : crc32c(bytes);
  };
  return {record.timestamp, record.key.transform(checksum), record.value.transform(checksum)};
}

Task<Result<RecordDigests>> read_stored_digests(ClientContext* context, client::Consumer* consumer, client::PartitionKey key,
                                                int64_t end) {
  runtime::Executor& executor = context->env.executor;
  consumer->assign(key.topic, key.index, {client::Start::Kind::kOffset, std::max<int64_t>(end - kComparedOffsets, 0)});
  RecordDigests digests;
  for (Deadline deadline = context->patience().deadline; consumer->position(key.topic, key.index) < Offset(end);) {
    if (executor.now() >= deadline.when)
      co_return fail(ErrorCode::kDeadlineExceeded, fmt::format("timed out reading {}-{}", key.topic, key.index));
    WEIR_CO_TRY(const auto batch, co_await consumer->poll({Deadline::at(executor.now() + kComparePollTime), context->stop}));
    if (!batch) continue;
    deadline = context->patience().deadline;
    for (const record::Record& record : batch->records) {
      if (record.offset < Offset(end)) digests[record.offset.value()] = digest_of(key.topic, record);
    }
  }
  co_return digests;
}

// Returns nullopt if no batch of the backup ends at `end`.
Task<Result<std::optional<RecordDigests>>> read_saved_digests(runtime::Disk* disk, std::string topic, std::string path,
                                                              Offset start, int64_t end) {
  WEIR_CO_TRY(BatchFile file, co_await BatchFile::open(*disk, std::move(path)));
  RecordDigests digests;
  int64_t next = 0;
  const auto add = [&](const record::Record& record) {
    if (record.offset >= start) digests[next++] = digest_of(topic, record);
  };
  codec::Codecs codecs;
  while (next < end) {
    WEIR_CO_TRY(const std::optional<record::BatchView> batch, co_await file.next());
    if (!batch) break;
    if (batch->base_offset() >= start && next + batch->record_count() < end - kComparedOffsets)
      next += batch->record_count();
    else
      WEIR_CO_CHECK(for_each_record(*batch, codecs, add));
  }
  co_return next == end ? std::optional(std::move(digests)) : std::nullopt;
}

Task<Result<bool>> has_saved_records(ClientContext* context, std::string dir, std::string topic, const BackupPartition* partition,
                                     int64_t end) {
  WEIR_CO_TRY(const std::optional<RecordDigests> saved,
              co_await read_saved_digests(&context->env.disk, topic, dir + "/" + partition->file, Offset(partition->start), end));
  if (!saved) co_return false;
  client::Consumer consumer(context->cluster, {.wait_max = kComparePollTime, .passes_gaps = true});
  const Result<RecordDigests> stored =
      co_await read_stored_digests(context, &consumer, {std::move(topic), PartitionIndex(partition->index)}, end);
  co_await consumer.close();
  if (!stored) co_return fail(stored.error());
  // Retention and compaction begin only when a topic is complete.
  const bool may_have_gaps = std::cmp_equal(end, partition->records);
  co_return std::ranges::includes(*saved, *stored) && (may_have_gaps || std::ssize(*stored) == std::min(end, kComparedOffsets));
}

Task<Result<std::map<std::string, int64_t>>> sum_end_offsets(ClientContext* context, const std::map<std::string, Uuid>* topics) {
  std::map<std::string, int64_t> sums;
  for (const auto& [name, id] : *topics) {
    WEIR_CO_TRY(const client::TopicPtr topic, co_await context->cluster.topic(name, context->patience()));
    std::vector<PartitionIndex> available;  // a topic without leaders can be replaced
    for (const client::Partition& partition : topic->partitions) {
      if (partition.leader != kNoBroker) available.push_back(partition.index);
    }
    if (available.empty()) continue;
    WEIR_CO_TRY(const auto ends,
                co_await context->admin.list_offsets(name, std::move(available), client::kLatest, context->patience()));
    for (const client::PartitionOffset& end : ends) {
      if (end.offset > Offset(0)) sums[name] += end.offset.value();
    }
  }
  co_return sums;
}

}  // namespace

Task<Result<RestoreStage>> find_restore_stage(ClientContext* context, std::string dir, const BackupTopic* topic) {
  constexpr std::string_view kHint = "select other topics with --topic, or use --overwrite to delete the topic and start over";
  WEIR_CO_TRY(const auto ends, co_await context->admin.list_offsets(topic->name, {}, client::kLatest, context->patience()));
  bool lacks_records = false;
  bool is_empty = true;
  for (size_t i = 0; i < ends.size() && i < topic->partitions.size(); ++i) {
    const BackupPartition& partition = topic->partitions[i];
    const int64_t end = ends[i].offset.value();
    lacks_records = lacks_records || std::cmp_less(end, partition.records);
    if (end == 0) continue;
    is_empty = false;
    if (std::cmp_greater(end, partition.records)) {
      co_return fail(ErrorCode::kInvalidRequest,
                     fmt::format("cannot resume: {}-{} ends at offset {} in the cluster and at {} in the backup\n{}", topic->name,
                                 i, end, partition.records, kHint));
    }
    WEIR_CO_TRY(const bool is_same, co_await has_saved_records(context, dir, topic->name, &partition, end));
    if (is_same) continue;
    co_return fail(ErrorCode::kInvalidRequest,
                   fmt::format("cannot resume: {}-{} has other records than the backup\n{}", topic->name, i, kHint));
  }
  if (lacks_records) co_return RestoreStage::kRecords;
  WEIR_CO_TRY(const auto starts, co_await context->admin.list_offsets(topic->name, {}, client::kEarliest, context->patience()));
  constexpr auto kOffset = &client::PartitionOffset::offset;
  if (!is_empty && std::ranges::equal(starts, ends, {}, kOffset, kOffset)) co_return RestoreStage::kEmptied;
  const client::Resource resource{client::ResourceType::kTopic, topic->name};
  WEIR_CO_TRY(const auto configs, co_await context->admin.describe_configs(resource, context->patience()));
  const auto is_lifted = [&](std::string_view name) {
    const auto found = std::ranges::find(configs, name, &client::ConfigEntry::name);
    return found != configs.end() && found->source == client::ConfigSource::kTopic && found->value == "-1";
  };
  const bool is_loading = is_empty || (is_lifted("retention.ms") && is_lifted("retention.bytes"));
  co_return is_loading ? RestoreStage::kOptions : RestoreStage::kFinished;
}

Task<Result<void>> check_no_producers(ClientContext* context, const std::map<std::string, Uuid>* topics) {
  runtime::Executor& executor = context->env.executor;
  WEIR_CO_TRY(auto before, co_await sum_end_offsets(context, topics));
  if (before.empty()) co_return Result<void>();
  WEIR_CO_CHECK(co_await runtime::sleep_until(executor, executor.now() + kProducerWatchTime, context->stop));
  WEIR_CO_TRY(const auto after, co_await sum_end_offsets(context, topics));
  for (const auto& [name, sum] : after) {
    if (sum <= before[name]) continue;
    co_return fail(ErrorCode::kInvalidRequest, fmt::format("cannot overwrite topic \"{}\", because it is receiving records\n"
                                                           "stop its producers, and pause the sinks and sources that write to it",
                                                           name));
  }
  co_return Result<void>();
}

}  // namespace weir::backup
