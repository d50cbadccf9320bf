#include "weir/admin/record_times.h"

#include <algorithm>
#include <utility>

#include "weir/protocol/fetch.h"
#include "weir/record/batches.h"
#include "weir/runtime/task_group.h"

namespace weir::admin {
namespace {

constexpr int16_t kFetchByNameVersion = 12;
// The first batch of a response is returned whatever its size, so every request makes progress.
constexpr int32_t kLookupPartitionBytes = 32 << 10;
constexpr int32_t kLookupResponseBytes = 1 << 20;
constexpr size_t kLookupBatchBytesMax = 4 << 20;  // after decompression
constexpr Duration kLookupTimeMax = 1s;
constexpr Duration kDeniedLookupPause = 1min;  // every denied request is audited

// Returns the timestamp of the first record at or after `offset`, or that of the whole batch if it cannot be decoded.
TimestampMs timestamp_in_batch(const record::AnyBatch& batch, Offset offset, codec::Codecs& codecs) {
  const record::BatchView* const view = batch.v2();
  if (view == nullptr || view->timestamp_type() == record::TimestampType::kLogAppendTime) return batch.max_timestamp();
  if (offset <= view->base_offset() && !view->has_delete_horizon()) return view->base_timestamp();
  Bytes scratch;
  const Result<std::vector<record::Record>> records = record::read_records(batch, codecs, kLookupBatchBytesMax, scratch);
  if (!records) return batch.max_timestamp();
  const auto found = std::ranges::lower_bound(*records, offset, {}, &record::Record::offset);
  return found == records->end() ? batch.max_timestamp() : found->timestamp;
}

}  // namespace

RecordTimes::PartitionTimes& RecordTimes::times_of(const client::Topic& topic, PartitionIndex partition) {
  PartitionTimes& times = partitions_[{topic.name, partition}];
  if (times.topic_id != topic.id) times = {.topic_id = topic.id};
  return times;
}

void RecordTimes::add_end_sample(const client::Topic& topic, PartitionIndex partition, Offset end, TimestampMs now) {
  auto& ends = times_of(topic, partition).ends;
  if (!ends.empty() && end < ends.back().second) ends.clear();
  if (ends.empty() || ends.back().second != end) ends.emplace_back(now, end);
  if (ends.size() > kEndSamplesMax) ends.erase(ends.begin());
}

std::optional<int64_t> RecordTimes::age_ms(const client::Topic& topic, PartitionIndex partition, Offset offset, Offset end,
                                           TimestampMs now) const {
  const auto times = partitions_.find({topic.name, partition});
  if (times == partitions_.end() || times->second.topic_id != topic.id) return std::nullopt;
  if (const auto found = times->second.records.find(offset); found != times->second.records.end()) {
    if (found->second.timestamp >= 0) return std::max<int64_t>(0, now - found->second.timestamp);
    if (found->second.offset >= end) return 0;
  }
  const auto& ends = times->second.ends;
  const auto first = std::ranges::upper_bound(ends, offset, {}, &std::pair<TimestampMs, Offset>::second);
  if (first == ends.begin() || first == ends.end()) return std::nullopt;
  return std::max<int64_t>(0, now - first->first);
}

bool RecordTimes::add_batches(PartitionTimes& times, Offset offset, ByteView bytes, codec::Codecs& codecs) {
  record::Batches batches(bytes);
  for (auto batch = batches.next(); batch && *batch; batch = batches.next()) {
    const record::AnyBatch& one = **batch;
    if (one.last_offset() < offset) continue;
    const bool is_data = one.v2() == nullptr || (!one.v2()->is_control() && one.v2()->record_count() > 0);
    times.records[offset] = is_data ? Found{offset, timestamp_in_batch(one, offset, codecs)} : Found{one.next_offset()};
    if (is_data) return true;
  }
  return false;
}

Task<void> RecordTimes::look_up(client::Cluster* cluster, const std::vector<client::TopicPtr>* topics, Positions positions) {
  const MonoTime now = cluster->environment().executor.now();
  std::erase_if(partitions_, [&](const auto& entry) { return find_topic(*topics, entry.first.topic) == nullptr; });
  std::map<BrokerId, Positions> by_leader;
  for (auto& [key, offsets] : positions) {
    const client::Partition* const partition = find_partition(*topics, key);
    if (partition == nullptr) continue;
    PartitionTimes& times = times_of(*find_topic(*topics, key.topic), key.index);
    if (times.records.size() > offsets.size() + kUnusedRecordsMax) {
      const std::set<Offset>& wanted = offsets;
      std::erase_if(times.records, [&](const auto& entry) { return !wanted.contains(entry.first); });
    }
    std::erase_if(offsets, [&](Offset offset) {
      const auto found = times.records.find(offset);
      if (found == times.records.end()) return false;
      return found->second.timestamp >= 0 || (!times.ends.empty() && found->second.offset >= times.ends.back().second);
    });
    if (!offsets.empty() && now >= times.denied_until) by_leader[partition->leader][key] = std::move(offsets);
  }
  runtime::TaskGroup tasks(cluster->environment().executor);
  for (auto& [leader, wanted] : by_leader) tasks.spawn(&RecordTimes::fetch_from, this, cluster, leader, std::move(wanted));
  (void)co_await tasks.join();
}

// A request can name a partition only once, so each one asks for the lowest remaining offset of every partition.
Task<void> RecordTimes::fetch_from(RecordTimes* self, client::Cluster* cluster, BrokerId leader, Positions positions) {
  runtime::Executor& executor = cluster->environment().executor;
  const MonoTime until = executor.now() + kLookupTimeMax;
  codec::Codecs codecs;
  size_t fetched = 0;
  while (!positions.empty() && fetched < kFetchedBytesMax && executor.now() < until) {
    protocol::FetchRequest request;
    request.max_bytes = kLookupResponseBytes;
    for (const auto& [key, offsets] : positions) {
      if (request.topics.empty() || request.topics.back().topic != key.topic) request.topics.emplace_back().topic = key.topic;
      const auto& records = self->partitions_[key].records;
      const auto markers = records.find(*offsets.begin());
      auto& asked = request.topics.back().partitions.emplace_back();
      asked.partition = key.index;
      asked.fetch_offset = markers == records.end() ? *offsets.begin() : markers->second.offset;
      asked.partition_max_bytes = kLookupPartitionBytes;
    }
    protocol::FetchResponse response;
    const Result<void> done = co_await call_broker(cluster, leader, {request, response}, within(*cluster), kFetchByNameVersion);
    if (!done) co_return;
    const size_t fetched_before = fetched;
    for (auto& topic : response.responses) {
      for (auto& row : topic.partitions) {
        const auto wanted = positions.find({topic.topic, row.partition_index});
        if (wanted == positions.end()) continue;
        PartitionTimes& times = self->partitions_[wanted->first];
        if (row.error_code == ErrorCode::kTopicAuthorizationFailed) times.denied_until = executor.now() + kDeniedLookupPause;
        std::set<Offset>& offsets = wanted->second;
        if (row.error_code != ErrorCode::kNone) offsets.clear();
        if (!offsets.empty() && !row.records.empty()) {
          const SharedBytes bytes = row.records.joined();
          fetched += bytes.size();
          // The batches may also contain the next offsets.
          while (!offsets.empty() && add_batches(times, *offsets.begin(), bytes.view(), codecs)) offsets.erase(offsets.begin());
          const auto markers = offsets.empty() ? times.records.end() : times.records.find(*offsets.begin());
          if (markers != times.records.end() && markers->second.offset >= row.high_watermark) offsets.erase(offsets.begin());
        }
        if (offsets.empty()) positions.erase(wanted);
      }
    }
    if (fetched == fetched_before) co_return;
  }
}

}  // namespace weir::admin
