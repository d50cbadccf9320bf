// The resource whose configuration `weir config` shows or changes.
#pragma once

#include <string>

#include "weir/cli/cluster_command.h"

namespace weir::cli {

struct ConfigTarget {
  std::string type;  // topic, broker, group or client-metrics
  std::string name;

  client::Resource resource() const;
};
void declare_target(OptionList& options, ConfigTarget& into);

// Adds context to a configuration error. For an unknown topic, it suggests the closest name.
template <typename T>
Task<Result<T>> with_config_explained(ClientContext& context, const ConfigTarget& target, Task<Result<T>> request) {
  return target.type == "topic" ? with_topic_explained(context, target.name, std::move(request)) : std::move(request);
}

}  // namespace weir::cli
