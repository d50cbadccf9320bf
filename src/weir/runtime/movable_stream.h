// A stream that can change its event loop between operations. A Stream may implement this interface.
#pragma once

#include "weir/runtime/executor.h"

namespace weir::runtime {

class MovableStream {
 public:
  // Leaves the current loop, on whose thread it must be called. No operation may be pending. Returns false, and changes nothing,
  // if the stream cannot move now.
  virtual bool detach() = 0;
  // Follows a successful detach(), on the thread of `executor`.
  virtual void attach(Executor& executor) = 0;

 protected:
  ~MovableStream() = default;
};

}  // namespace weir::runtime
