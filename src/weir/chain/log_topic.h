// The topic that holds a chain, and its creation.
#pragma once

#include <string>

#include "weir/base/ids.h"
#include "weir/base/uuid.h"
#include "weir/client/cluster.h"

namespace weir::chain {

struct LogTopic {
  std::string name;
  Uuid id = {};              // a topic with another ID is not this log; zero accepts any
  Offset start = Offset(0);  // links that name a lower base belong to an abandoned attempt to initialize the log
  friend bool operator==(const LogTopic&, const LogTopic&) = default;
};

// Creates the topic with the options that a chain needs and up to three replicas, unless it exists. Returns its ID.
runtime::Task<Result<Uuid>> create_log_topic(client::Cluster* cluster, std::string name, client::Patience patience);

}  // namespace weir::chain
