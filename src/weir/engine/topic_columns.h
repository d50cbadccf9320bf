// The columns of topics that nobody declared, told from their newest records, for queries that are asked once.
//
// Owner    the engine.
// Holds    what was told of a topic stays for kKeptFor: a driver is given the columns that were described to it
// Errors   kUnknownTopicOrPartition with the nearest name; what keeps the records from being read
#pragma once

#include <map>
#include <string>

#include "weir/client/cluster.h"
#include "weir/streams/plan.h"

namespace weir::engine {

using runtime::Task;

class TopicColumns {
 public:
  static constexpr size_t kSampleRecords = 1000;
  static constexpr size_t kSampleBytes = 16 << 20;  // large records tell as much in fewer
  static constexpr Duration kCacheTime = 10s;

  TopicColumns(runtime::Environment& environment, client::Cluster& cluster) : environment_(environment), cluster_(cluster) {}

  // One whose records are no JSON objects has the column _value.
  Task<Result<streams::SourceDefinition>> find(std::string topic);
  // What `find` says of a topic that is none of `topics`.
  static Error missing(std::string_view topic, const std::vector<std::string_view>& topics);

 private:
  struct Cached {
    streams::SourceDefinition definition;
    MonoTime until;
  };
  Task<Result<streams::SourceDefinition>> infer(std::string topic);

  runtime::Environment& environment_;
  client::Cluster& cluster_;
  std::map<std::string, Cached, std::less<>> cache_;
};

// The CREATE SOURCE that declares these columns; empty when there is none.
std::string declaration_of(const streams::SourceDefinition& topic);

}  // namespace weir::engine
