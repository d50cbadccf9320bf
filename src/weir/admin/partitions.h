// Reads the topics of a cluster and the offsets of their partitions, with one request to each leader.
//
// Invariants: brokers are asked concurrently, and one that does not respond delays a result by kRequestTimeout at most.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "weir/client/admin.h"
#include "weir/client/partition_key.h"

namespace weir::admin {

using client::PartitionKey;

inline constexpr Duration kRequestTimeout = 3s;

client::Patience within(client::Cluster& cluster, Duration timeout = kRequestTimeout);
// Returns the message of the error, or its name if it has none.
std::string reason_of(const Error& error);
// Sends one request to one broker, without retries.
Task<Result<void>> call_broker(client::Cluster* cluster, BrokerId broker, rpc::Call call, client::Patience patience,
                               int16_t version_max = INT16_MAX);

// Returns the topics that the caller may describe, sorted by name and including internal ones. It also refreshes
// cluster.brokers(), and makes the client prefer a broker that responds. Errors: those of client::Cluster.
Task<Result<std::vector<client::TopicPtr>>> read_topics(client::Cluster* cluster);

// Maps each partition to a timestamp, client::kEarliest, client::kLatest or client::kMaxTimestamp.
using OffsetQueries = std::map<PartitionKey, int64_t>;
using PartitionOffsets = std::map<PartitionKey, client::PartitionOffset>;

// A partition is missing from the result if it is not in `topics`, has no leader, or its leader did not respond in time. The
// offset is kNoOffset if no record is as recent as the timestamp. `topics` is a result of read_topics().
Task<PartitionOffsets> read_offsets(client::Cluster* cluster, const std::vector<client::TopicPtr>* topics, OffsetQueries queries);

// Returns the same query for every partition of `topics`.
OffsetQueries query_all(const std::vector<client::TopicPtr>& topics, int64_t timestamp);

// Returns null if there is no such topic or partition. `topics` is sorted by name.
const client::Topic* find_topic(const std::vector<client::TopicPtr>& topics, std::string_view name);
const client::Partition* find_partition(const std::vector<client::TopicPtr>& topics, const PartitionKey& key);

}  // namespace weir::admin
