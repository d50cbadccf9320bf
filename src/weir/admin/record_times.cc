#include "weir/admin/record_times.h"

#include <algorithm>

#include "weir/admin/transaction_outcomes.h"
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
// A timestamp that is further in the future says nothing about the age of its record.
constexpr int64_t kProducerClockSkewMsMax = 60'000;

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
    const TimestampMs timestamp = found->second.timestamp;
    if (timestamp >= 0 && timestamp <= now + kProducerClockSkewMsMax) return std::max<int64_t>(0, now - timestamp);
    if (found->second.offset >= end) return 0;
    offset = found->second.offset;
  }
  const auto& ends = times->second.ends;
  const auto first = std::ranges::upper_bound(ends, offset, {}, &std::pair<TimestampMs, Offset>::second);
  if (first == ends.begin() || first == ends.end()) return std::nullopt;
  return std::max<int64_t>(0, now - first->first);
}

bool RecordTimes::has_no_records(const PartitionKey& key, Offset offset, Offset end) const {
  const auto times = partitions_.find(key);
  if (times == partitions_.end()) return false;
  const auto found = times->second.records.find(offset);
  return found != times->second.records.end() && found->second.offset >= end;
}

bool RecordTimes::advance(Found& found, const protocol::FetchResponse::PartitionData& row, ByteView bytes,
                          codec::Codecs& codecs) {
  TransactionOutcomes outcomes(true);
  if (row.aborted_transactions) {
    for (const auto& aborted : *row.aborted_transactions) outcomes.add_aborted(aborted.first_offset, aborted.producer_id);
  }
  record::Batches batches(bytes);
  for (auto batch = batches.next(); batch && *batch; batch = batches.next()) {
    const record::AnyBatch& one = **batch;
    const record::BatchView* const view = one.v2();
    const bool is_aborted = view != nullptr && outcomes.next(*view) == TransactionOutcomes::kAborted;
    if (one.last_offset() < found.offset) continue;
    if (view == nullptr || (!is_aborted && !view->is_control() && view->record_count() > 0)) {
      found.timestamp = timestamp_in_batch(one, found.offset, codecs);
      return true;
    }
    found = {one.next_offset()};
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
      if (found == times.records.end() || !found->second.is_stable) return false;
      return found->second.timestamp >= 0 || (!times.ends.empty() && found->second.offset >= times.ends.back().second);
    });
    if (!offsets.empty() && now >= times.denied_until) by_leader[partition->leader][key] = std::move(offsets);
  }
  runtime::TaskGroup tasks(cluster->environment().executor);
  for (auto& [leader, wanted] : by_leader) tasks.spawn(&RecordTimes::fetch_from, this, cluster, leader, std::move(wanted));
  (void)co_await tasks.join();
}

// Only a read_committed fetch lists the aborted transactions, but it ends at the first open one.
Task<void> RecordTimes::fetch_from(RecordTimes* self, client::Cluster* cluster, BrokerId leader, Positions positions) {
  Positions unstable = co_await self->fetch(cluster, leader, std::move(positions), client::Isolation::kReadCommitted);
  (void)co_await self->fetch(cluster, leader, std::move(unstable), client::Isolation::kReadUncommitted);
}

// A request can name a partition only once, so each one asks for the lowest remaining offset of every partition.
Task<RecordTimes::Positions> RecordTimes::fetch(client::Cluster* cluster, BrokerId leader, Positions positions,
                                                client::Isolation isolation) {
  const bool is_committed = isolation == client::Isolation::kReadCommitted;
  Positions unstable;
  runtime::Executor& executor = cluster->environment().executor;
  const MonoTime until = executor.now() + kLookupTimeMax;
  codec::Codecs codecs;
  size_t fetched = 0;
  while (!positions.empty() && fetched < kFetchedBytesMax && executor.now() < until) {
    protocol::FetchRequest request;
    request.max_bytes = kLookupResponseBytes;
    request.isolation_level = static_cast<int8_t>(isolation);
    for (const auto& [key, offsets] : positions) {
      if (request.topics.empty() || request.topics.back().topic != key.topic) request.topics.emplace_back().topic = key.topic;
      const auto& records = partitions_[key].records;
      const auto known = records.find(*offsets.begin());
      auto& asked = request.topics.back().partitions.emplace_back();
      asked.partition = key.index;
      asked.fetch_offset = known == records.end() ? *offsets.begin() : known->second.offset;
      asked.partition_max_bytes = kLookupPartitionBytes;
    }
    protocol::FetchResponse response;
    const Result<void> done = co_await call_broker(cluster, leader, {request, response}, within(*cluster), kFetchByNameVersion);
    if (!done) break;
    const size_t fetched_before = fetched;
    for (auto& topic : response.responses) {
      for (auto& row : topic.partitions) {
        const auto wanted = positions.find({topic.topic, row.partition_index});
        if (wanted == positions.end()) continue;
        PartitionTimes& times = partitions_[wanted->first];
        if (row.error_code == ErrorCode::kTopicAuthorizationFailed) times.denied_until = executor.now() + kDeniedLookupPause;
        std::set<Offset>& offsets = wanted->second;
        if (row.error_code != ErrorCode::kNone) offsets.clear();
        const SharedBytes bytes = row.records.empty() ? SharedBytes() : row.records.joined();
        fetched += bytes.size();
        const Offset end = is_committed && row.last_stable_offset >= Offset(0) ? row.last_stable_offset : row.high_watermark;
        // The batches may also contain the next offsets.
        for (; !offsets.empty(); offsets.erase(offsets.begin())) {
          Found& found = times.records.try_emplace(*offsets.begin(), Found{*offsets.begin()}).first->second;
          if (advance(found, row, bytes.view(), codecs))
            found.is_stable = is_committed;
          else if (found.offset < end)
            break;
          else if (found.offset < row.high_watermark)
            unstable[wanted->first].insert(*offsets.begin());
        }
        if (offsets.empty()) positions.erase(wanted);
      }
    }
    if (fetched == fetched_before) break;
  }
  co_return unstable;
}

}  // namespace weir::admin
