// Creates the topic of a table or a sink, or validates it if it exists.
//
// Errors: kInvalidArgument, with a hint, if the topic is unsuitable. Also propagates errors from client::Admin.
#pragma once

#include <string>

#include "weir/client/cluster.h"

namespace weir::engine {

struct RowTopic {
  std::string name;
  bool has_key = false;          // the newest record of each key must be retained: the topic is compacted
  bool keeps_all_rows = false;   // the rows are read from the topic, so retention must not delete them
  int32_t partitions = -1;       // -1: the broker's default, or any number for an existing topic
  size_t message_bytes_max = 0;  // for a new topic; 0: the broker's default
};

// Errors: kTopicAlreadyExists, and the other errors of the brokers.
runtime::Task<Result<void>> create_topic(client::Cluster* cluster, RowTopic spec, client::Patience patience);
runtime::Task<Result<void>> ensure_topic(client::Cluster* cluster, RowTopic spec, client::Patience patience);

// If retention deletes rows from a table's topic, returns a warning with the command that fixes it. Returns an empty string
// otherwise, or if the topic's configuration cannot be read.
runtime::Task<std::string> retention_warning(client::Cluster* cluster, RowTopic topic, client::Patience patience);

// Turns retention off for the topic of a table without a key, if the topic only inherits it from the broker's defaults. Returns
// true if the topic was changed.
runtime::Task<Result<bool>> disable_default_retention(client::Cluster* cluster, std::string topic, client::Patience patience);

}  // namespace weir::engine
