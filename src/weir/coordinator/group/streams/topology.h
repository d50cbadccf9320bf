// What a streams application asks of the topics: which must be there, which are made for it, and how many tasks that gives.
//
// Pure. Format   docs/formats/consumer-offsets.md (record 23)
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "weir/base/function_ref.h"
#include "weir/protocol/internal/streams_group_topology.h"

namespace weir::coordinator::streams {

using Topology = protocol::StreamsGroupTopologyValue;

// Why members get no tasks, or not the ones they want: Kafka's numbers.
enum class Status : int8_t {
  kStaleTopology = 0,
  kMissingSourceTopics = 1,
  kWrongPartitions = 2,
  kMissingInternalTopics = 3,
  kShutdown = 4,
  kDelayed = 5,
};

struct TopologyError {
  Status status;
  std::string detail;
};

struct InternalTopic {
  std::string name;
  int32_t partitions = 0;
  int16_t replicas = 0;  // 0: as topics are made otherwise
  std::map<std::string, std::string> configs;
};

struct Subtopology {
  int32_t tasks = 0;
  bool has_state = false;           // standby tasks are of use
  std::vector<std::string> topics;  // that its tasks read; sorted
};

// A topology as it fits the topics that are there.
struct Plan {
  std::map<std::string, Subtopology> subtopologies;  // empty when the topics do not fit
  std::map<std::string, int32_t> partitions;         // of the topics that are made for the application
  std::vector<InternalTopic> missing;                // to be made
  std::optional<TopologyError> error;
  bool is_ready() const { return !error; }
};

using PartitionsOf = FunctionRef<std::optional<int32_t>(const std::string& topic)>;

Plan plan_of(const Topology& topology, PartitionsOf partitions_of);
// Topics that are read or written by the tasks, those made for them among them.
std::set<std::string> topics_of(const Topology& topology);
// Which subtopology reads `topic`. Null: none.
const std::string* reader_of(const Topology& topology, const std::string& topic);

}  // namespace weir::coordinator::streams
