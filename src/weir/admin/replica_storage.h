// Reads what the replicas store on their disks and in tiered storage. This needs the DESCRIBE permission on the cluster.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "weir/admin/partitions.h"
#include "weir/client/admin_brokers.h"

namespace weir::codec {
class JsonWriter;
}

namespace weir::admin {

// See replication::RemoteStatus.
struct TierStatus {
  std::optional<int64_t> bytes = {};
  int64_t pending_bytes = 0;
  int64_t blocked_bytes = 0;
  int64_t write_rate = -1;
  Duration waiting{0};
  std::string error = {};
  std::string read_error = {};

  const std::string& first_error() const { return error.empty() ? read_error : error; }
};

// See replication::HoldStatus.
struct RetentionHold {
  std::string reader;
  Offset next = kNoOffset;
  bool is_unknown = false;
  int64_t held_bytes = 0;
  int64_t remaining_ms = -1;  // like `remaining_bytes`, -1 if it holds nothing or has no such limit
  int64_t remaining_bytes = -1;
  int64_t lost_records = 0;
  std::string last_loss = {};

  void write(codec::JsonWriter& json) const;
};

struct ReplicaStorage {
  int64_t local_bytes = 0;
  std::optional<TierStatus> tier = {};
  std::vector<RetentionHold> holds = {};  // only of a leader

  // The size to which retention.bytes applies. Records that are both local and tiered count once.
  std::optional<int64_t> retained_bytes() const;
};

struct DirectoryStorage {
  client::LogDir dir;
  std::map<PartitionKey, ReplicaStorage> replicas = {};  // without future replicas
};

struct TopicStorage {
  std::map<PartitionIndex, ReplicaStorage> leaders;  // lacks the partitions whose leader has not reported them
  std::optional<Error> error;
};

Task<Result<std::vector<DirectoryStorage>>> read_broker_storage(client::Cluster* cluster, BrokerId broker);
Task<TopicStorage> read_topic_storage(client::Cluster* cluster, client::TopicPtr topic, client::Patience patience);

}  // namespace weir::admin
