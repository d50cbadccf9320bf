// Finds the timestamps of the records at given offsets, from which the lag of a group in time is computed.
// Transaction markers and aborted records are skipped. The records of an open transaction count, because a group waits for them.
//
// Owner: the caller, which keeps one for each client::Cluster. Calls may overlap.
//
// Invariants: for each leader and isolation level, a lookup fetches at most kFetchedBytesMax and starts no request after a
// second. Results are cached, so a group that does not advance costs nothing, and a lookup that reached a limit is continued by
// the next one.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "weir/admin/partitions.h"
#include "weir/codec/compression.h"
#include "weir/protocol/fetch.h"

namespace weir::admin {

class RecordTimes {
 public:
  static constexpr size_t kFetchedBytesMax = 8 << 20;
  static constexpr size_t kUnusedRecordsMax = 64;  // for each partition
  static constexpr size_t kEndSamplesMax = 300;    // for each partition

  using Positions = std::map<PartitionKey, std::set<Offset>>;

  // Fetches the records at `positions` that are not cached. This needs the READ permission on their topics.
  Task<void> look_up(client::Cluster* cluster, const std::vector<client::TopicPtr>* topics, Positions positions);
  // Records the end offset of a partition. The samples give an estimate for a record that could not be fetched.
  void add_end_sample(const client::Topic& topic, PartitionIndex partition, Offset end, TimestampMs now);
  // Returns the age of the first record from `offset` to `end`: 0 if there is none, nullopt if unknown.
  std::optional<int64_t> age_ms(const client::Topic& topic, PartitionIndex partition, Offset offset, Offset end,
                                TimestampMs now) const;
  // Whether only transaction markers, aborted records and compacted offsets are known to lie from `offset` to `end`.
  bool has_no_records(const PartitionKey& key, Offset offset, Offset end) const;

 private:
  // The first record at or after an offset. If `timestamp` is kNoTimestamp, there is none before `offset`.
  struct Found {
    Offset offset;
    TimestampMs timestamp = kNoTimestamp;
    bool is_stable = true;  // false at or after the last stable offset, where the record may still be aborted
  };
  struct PartitionTimes {
    Uuid topic_id;
    std::map<Offset, Found> records = {};
    std::vector<std::pair<TimestampMs, Offset>> ends = {};
    MonoTime denied_until = {};
  };

  PartitionTimes& times_of(const client::Topic& topic, PartitionIndex partition);
  static Task<void> fetch_from(RecordTimes* self, client::Cluster* cluster, BrokerId leader, Positions positions);
  // Returns the positions whose search has ended at an open transaction.
  Task<Positions> fetch(client::Cluster* cluster, BrokerId leader, Positions positions, client::Isolation isolation);
  // Advances `found` through `bytes`, the batches of `row`. Returns whether it has reached a record.
  static bool advance(Found& found, const protocol::FetchResponse::PartitionData& row, ByteView bytes, codec::Codecs& codecs);

  std::map<PartitionKey, PartitionTimes> partitions_;
};

}  // namespace weir::admin
