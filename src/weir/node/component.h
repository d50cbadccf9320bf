// One component of a node. The node runs check(), open() and serve() on all components in order, and stop() in reverse order.
#pragma once

#include "weir/base/error.h"
#include "weir/runtime/task.h"

namespace weir::node {

class Component {
 public:
  virtual ~Component() = default;
  // Verifies that open() can succeed, so that a failed startup changes nothing.
  virtual Task<Result<void>> check() { co_return Result<void>(); }
  // Acquires exclusive resources: directories and ports.
  virtual Task<Result<void>> open() { co_return Result<void>(); }
  // Starts serving requests.
  virtual Task<Result<void>> serve() { co_return Result<void>(); }
  // Finishes in-flight work and persists state. Also called after a failed step, and when no step has run.
  virtual Task<Result<void>> stop() = 0;
};

}  // namespace weir::node
