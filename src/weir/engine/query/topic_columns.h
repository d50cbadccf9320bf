// Infers the columns of an undeclared topic from its newest records, for topics.NAME.
//
// Owner: QueryService, or one DDL statement.
//
// Invariants: an inferred schema is cached for kCacheTime, so that a driver receives the columns that were described to it.
//
// Errors: kUnknownTopicOrPartition, suggesting the closest name. Also propagates errors from reading the records.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "weir/engine/context.h"
#include "weir/streams/plan.h"

namespace weir::engine {

struct TopicSample;

class TopicColumns {
 public:
  static constexpr size_t kSampleRecords = 1000;
  static constexpr size_t kSampleBytes = 16 << 20;  // fewer records are sampled if they are large
  static constexpr Duration kCacheTime = 10s;

  explicit TopicColumns(EngineContext& context) : context_(context) {}

  // Records in Avro or Protobuf have the columns of their newest schema. Other records that are not JSON objects have the single
  // column _value.
  Task<Result<streams::SourceDefinition>> find(std::string topic);
  // The key and the value of the newest record that has both, or else only a value; empty if there is none.
  Task<Result<std::pair<std::string, std::string>>> newest_record(std::string topic);
  // The fields of the newest JSON objects. Fails if they have not been read by `until`.
  Task<Result<std::vector<columnar::Field>>> json_fields(std::string topic, MonoTime until);
  // The error that find() returns for a topic that is not among `topics`.
  static Error unknown_topic_error(std::string_view topic, const std::vector<std::string_view>& topics);

 private:
  struct Cached {
    streams::SourceDefinition definition;
    MonoTime until;
  };
  Task<Result<void>> read_sample(std::string topic, TopicSample* sample, client::Patience patience);
  Task<Result<streams::SourceDefinition>> infer(std::string topic);

  EngineContext& context_;
  std::map<std::string, Cached, std::less<>> cache_;
};

// The CREATE SOURCE statement that declares these columns. A comment if there are none.
std::string declaration_of(const streams::SourceDefinition& topic);

}  // namespace weir::engine
