// Initializes the epoch log in the topic of a new job.
#pragma once

#include <optional>
#include <string>

#include "weir/chain/log_topic.h"
#include "weir/streams/state/copy_log.h"

namespace weir::streams {

// The log to copy. Without a topic and a directory, the new log is empty.
struct LogOrigin {
  std::optional<chain::LogTopic> topic = {};  // its owner is fenced first, and it is left released
  std::string dir = {};                       // no job may write to it; a torn tail is ignored
  LogRenames renames = {};
};

// Does nothing if the log is initialized already. Several processes may try at once; one succeeds. Returns `to` with its start
// offset. Errors: those of chain::TopicLog; kMalformedFile for a corrupt origin.
runtime::Task<Result<chain::LogTopic>> initialize_log(client::Cluster* cluster, chain::LogTopic to, LogOrigin origin,
                                                      client::Patience patience);
// Returns `topic` with its start offset, or nullopt if the log is not initialized.
runtime::Task<Result<std::optional<chain::LogTopic>>> find_initialized_log(client::Cluster* cluster, chain::LogTopic topic,
                                                                           client::Patience patience);

}  // namespace weir::streams
