// Makes the topic from which a table moves reject records, because they would reach no table.
#pragma once

#include <string>

#include "weir/engine/context.h"

namespace weir::engine {

enum class TopicAccess : uint8_t {
  kWritable,
  kReadOnly,
  kUnknown,  // the brokers lack the option, or do not show it
};

Task<Result<TopicAccess>> read_topic_access(EngineContext* context, std::string topic);
// Returns when every leader rejects records, and has committed those that it has. After an error, the option may be set.
Task<Result<void>> make_read_only(EngineContext* context, std::string topic);
// A failure is only logged.
Task<void> make_writable(EngineContext* context, std::string topic);

}  // namespace weir::engine
