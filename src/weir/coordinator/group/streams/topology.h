// Matches a streams topology against the existing topics: checks the source topics, sizes the internal topics and counts the
// tasks. No I/O.
//
// Format: docs/formats/consumer-offsets.md (record 23)
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "weir/base/function_ref.h"
#include "weir/protocol/internal/streams_group_topology.h"
#include "weir/protocol/streams_group_heartbeat.h"

namespace weir::coordinator::streams {

using Topology = protocol::StreamsGroupTopologyValue;

// The status codes of StreamsGroupHeartbeat, which explain a missing or outdated assignment.
enum class Status : int8_t {
  kStaleTopology = 0,
  kMissingSourceTopics = 1,
  kIncorrectlyPartitionedTopics = 2,
  kMissingInternalTopics = 3,
  kShutdownApplication = 4,
  kAssignmentDelayed = 5,
  kMissingClientTags = 6,  // from version 1
};

struct TopologyError {
  Status status;
  std::string detail;
};

struct InternalTopic {
  std::string name;
  int32_t partitions = 0;
  int16_t replicas = 0;  // 0 means the broker's default
  std::map<std::string, std::string> configs;
};

struct Subtopology {
  int32_t tasks = 0;
  bool is_stateful = false;         // only stateful tasks get standbys
  std::vector<std::string> topics;  // source topics; sorted
};

// The result of matching a topology against the existing topics.
struct ConfiguredTopology {
  std::map<std::string, Subtopology> subtopologies;  // empty if source topics are missing or partition counts conflict
  std::map<std::string, int32_t> partitions;         // partition counts of the internal topics
  std::vector<InternalTopic> missing;                // internal topics to create
  std::optional<TopologyError> error;
  bool is_ready() const { return !error; }
};

// Converts the topology of a request to its record.
Topology recorded(const protocol::StreamsGroupHeartbeatRequest::Topology& sent);
// Ignores the order of the subtopologies.
bool is_same(Topology a, Topology b);

using PartitionsOf = FunctionRef<std::optional<int32_t>(const std::string& topic)>;

ConfiguredTopology configure_topics(const Topology& topology, PartitionsOf partitions_of);
// Returns all source, repartition and changelog topics of the topology.
std::set<std::string> topics_of(const Topology& topology);
// Returns the ID of the subtopology that reads `topic`, or null.
const std::string* find_subtopology(const Topology& topology, const std::string& topic);

}  // namespace weir::coordinator::streams
