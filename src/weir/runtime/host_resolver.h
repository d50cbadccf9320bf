// Looks up the addresses of a host, for callers that must check them before they connect.
//
// Shard: that of the executor. A real resolver has a thread of its own, so that a slow name server delays nothing else. A
// simulated process has no addresses, and gets each name back unchanged.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "weir/base/error.h"
#include "weir/base/time.h"
#include "weir/runtime/executor.h"
#include "weir/runtime/task.h"

namespace weir::runtime {

class RealOffload;

class HostResolver {
 public:
  explicit HostResolver(Executor& executor);
  ~HostResolver();

  // Returns at least one numeric address. Errors: kInvalidArgument (no such host), kDeadlineExceeded.
  Task<Result<std::vector<std::string>>> addresses_of(std::string host, Deadline deadline);

 private:
  Executor& executor_;
  std::unique_ptr<RealOffload> thread_;  // created at the first lookup
};

}  // namespace weir::runtime
