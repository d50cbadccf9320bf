// The topic that a table's or a sink's rows lie in: made when it is missing, looked at when it is there.
//
// Errors   kInvalidArgument when the topic cannot hold them, with what to do; those of client::Admin
#pragma once

#include <string>

#include "weir/client/cluster.h"

namespace weir::engine {

struct RowTopic {
  std::string name;
  bool has_key = false;         // then the newest record of each key has to stay: the topic is compacted
  bool keeps_all_rows = false;  // rows are read from it: one that deletes them after a while will not do
  int32_t partitions = -1;      // -1: what the brokers say, or any when it is there
};

runtime::Task<Result<void>> ensure_topic(client::Cluster* cluster, RowTopic wanted, client::Patience patience);

// For a table's topic: a warning with the command that fixes it, if retention deletes rows. Empty if it does not, or if the
// topic's configuration cannot be read.
runtime::Task<std::string> retention_warning(client::Cluster* cluster, RowTopic topic, client::Patience patience);

// Turns retention off for the topic of a table without a key, if the topic only inherits it from the broker's defaults. True if
// the topic was changed.
runtime::Task<Result<bool>> disable_default_retention(client::Cluster* cluster, std::string topic, client::Patience patience);

}  // namespace weir::engine
