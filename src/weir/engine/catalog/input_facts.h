// What the plan of an edit must know about topics and running dataflows. Planning performs no I/O: it notes the topics that it
// lacks facts about, and is repeated once those have been read.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "weir/base/function_ref.h"
#include "weir/base/uuid.h"
#include "weir/streams/watermark.h"

namespace weir::engine {

struct TopicFacts {
  struct Partition {
    int64_t start = 0;
    int64_t end = 0;
    std::optional<int64_t> first_ms = {};   // the timestamp of its first record
    std::optional<int64_t> newest_ms = {};  // its greatest timestamp
  };
  enum class State : uint8_t { kUnknown, kAbsent, kPresent };
  State state = State::kUnknown;
  Uuid id = {};
  std::vector<Partition> partitions = {};
};

struct DataflowFacts {
  bool has_omissions = false;  // its state cannot be opened, or lacks rows that a rebuild might include
  bool has_failed_rows = false;
  bool has_gap = false;  // one of its topics has lost records, or was replaced
  bool has_read = true;  // it has a position in a topic
  streams::TimestampUs watermark = streams::kNoTime;
};

struct InputFacts {
  FunctionRef<DataflowFacts(const std::string& name)> dataflow;
  std::map<std::string, TopicFacts> topics = {};
  std::map<std::string, bool> compacted = {};  // whether compaction may have removed records of the topic
  std::set<std::string> wanted_topics = {};
  std::set<std::string> wanted_compacted = {};

  const TopicFacts& topic(const std::string& name) {
    if (!topics.contains(name)) wanted_topics.insert(name);
    return topics[name];
  }
  bool is_compacted(const std::string& name) {
    if (!compacted.contains(name)) wanted_compacted.insert(name);
    return compacted[name];
  }
};

}  // namespace weir::engine
