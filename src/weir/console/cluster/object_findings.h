// Merges the warnings of SQL objects into one finding for each cause, and applies acknowledgements. Performs no I/O.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/client/cluster.h"
#include "weir/codec/json_writer.h"
#include "weir/console/stored_state.h"
#include "weir/engine/object_status.h"

namespace weir::console {

struct ObjectFinding {
  std::string key = {};  // of its acknowledgement; empty if it cannot be acknowledged
  int64_t count = 0;     // the most rows that one of the objects has omitted
  Uuid topic_id = {};    // of the last such row; zero if unknown
  // Those that have the problem themselves precede those that inherit it.
  std::vector<std::string> objects = {};
  std::vector<std::string> warnings = {};
  std::optional<TimestampMs> acknowledged_at = {};
  std::string acknowledged_by = {};
  std::vector<std::string> warning_ids = {};
  std::string title = {};
  std::string remedy = {};
  bool is_error = false;  // unless it is acknowledged

  // Changes with every further row, so that a user acknowledges only what the page has shown.
  std::string id() const;
  // The text of the stored entry.
  std::string acknowledgement(std::string_view user) const;
};

// `topics` is a result of admin::read_topics().
std::vector<ObjectFinding> object_findings(const std::vector<engine::ObjectStatus>& objects,
                                           const std::vector<client::TopicPtr>& topics, const StoredState::Entries& acknowledged);

void add_object_finding(codec::JsonWriter& json, const ObjectFinding& finding, bool may_acknowledge);

}  // namespace weir::console
