// What the plan of an edit must know about topics and running dataflows. Planning performs no I/O: it notes the topics that it
// lacks facts about, and is repeated once those have been read.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "weir/base/function_ref.h"
#include "weir/base/uuid.h"
#include "weir/engine/catalog/continuation.h"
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

  bool may_have_records() const {
    return state == State::kUnknown || std::ranges::any_of(partitions, [](const Partition& one) { return one.end > one.start; });
  }

  State state = State::kUnknown;
  Uuid id = {};
  std::vector<Partition> partitions = {};
};

struct DataflowFacts {
  bool has_omissions = false;  // its state cannot be opened, or lacks rows that a rebuild might include
  bool has_failed_rows = false;
  bool has_gap = false;                  // one of its topics has lost records, or was replaced
  bool has_read = true;                  // it has a position in a topic
  bool has_rows = true;                  // a view
  bool predates_lossy_recovery = false;  // it was built before a restore or a forced promotion
  bool may_keep_recovered_rows = false;  // a connector sink that was resumed after a recovery with loss
  bool has_undelivered_rows = false;     // a connector sink whose target does not take them now
  bool has_no_commit = false;            // a connector sink
  streams::TimestampUs watermark = streams::kNoTime;
};

// The next offset that a saved version reads, by topic ID and partition.
using SavedPositions = std::map<std::pair<Uuid, size_t>, int64_t>;

struct InputFacts {
  using TopicAndCount = std::pair<std::string, int64_t>;

  FunctionRef<DataflowFacts(const std::string& name)> dataflow;
  std::map<uint64_t, SavedPositions> stopped = {};  // by job: the saved versions that do not run
  std::map<std::string, TopicFacts> topics = {};
  std::map<TopicAndCount, bool> compacted = {};  // whether compaction may have removed more records than these
  std::map<std::string, bool> computable = {};   // by view: whether its new columns can be computed for all of its rows
  std::set<std::string> wanted_topics = {};
  std::set<TopicAndCount> wanted_compacted = {};
  std::map<std::string, std::shared_ptr<const streams::Takeover>> wanted_computable = {};

  const TopicFacts& topic(const std::string& name) {
    if (!topics.contains(name)) wanted_topics.insert(name);
    return topics[name];
  }
  bool is_compacted(const TopicAndCount& known) {
    if (!compacted.contains(known)) wanted_compacted.insert(known);
    return compacted[known];
  }
  bool is_computable(const Continuation& view) {
    const auto found = computable.find(view.old_name);
    if (found == computable.end()) wanted_computable[view.old_name] = view.takeover;
    return found != computable.end() && found->second;
  }
};

}  // namespace weir::engine
