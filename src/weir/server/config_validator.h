// The checks of a dynamic configuration change that only the affected broker can make, such as whether a key store can be read.
//
// Owner: the node, which implements this interface.
//
// Shard: the broker shard.
#pragma once

#include <string>
#include <vector>

#include "weir/base/error.h"
#include "weir/metadata/image.h"
#include "weir/runtime/stop.h"
#include "weir/runtime/task.h"

namespace weir::server {

class ConfigValidator {
 public:
  // Checks `proposed`, this broker's dynamic configuration after a change of `keys`. Errors: kInvalidRequest.
  virtual runtime::Task<Result<void>> validate(metadata::ConfigMap proposed, std::vector<std::string> keys) = 0;
  // Waits, for a limited time, until the committed change of `keys` is in effect.
  virtual runtime::Task<void> wait_until_applied(metadata::ConfigMap proposed, std::vector<std::string> keys,
                                                 runtime::StopToken stop) = 0;

 protected:
  ~ConfigValidator() = default;
};

}  // namespace weir::server
