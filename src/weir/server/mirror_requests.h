// Executes the mirror resources (protocol/weir/mirror_wire.h) of DescribeConfigs and IncrementalAlterConfigs, after their
// authorization.
//
// Owner: the node, which implements this interface.
//
// Shard: the broker shard.
#pragma once

#include <string>

#include "weir/base/error.h"
#include "weir/runtime/stop.h"
#include "weir/runtime/task.h"

namespace weir::server {

class MirrorRequests {
 public:
  virtual runtime::Task<Result<std::string>> describe(int8_t type, std::string name, bool shows_source_config,
                                                      runtime::StopToken stop) = 0;
  virtual runtime::Task<Result<void>> execute(int8_t type, std::string name, std::string action, std::string arguments,
                                              bool validate_only, bool is_other_account, runtime::StopToken stop) = 0;
  virtual void add_metrics(std::string& text) const = 0;

 protected:
  ~MirrorRequests() = default;
};

}  // namespace weir::server
