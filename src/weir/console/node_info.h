// The information that the console shows about its node.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "weir/base/ids.h"

namespace weir::console {

struct NodeInfo {
  std::string version;
  int32_t node = 0;
  std::string cluster;
  std::string kafka;  // where Kafka clients connect: "localhost:9092"
  std::string mail;   // the SMTP server; if empty, e-mails stay in the inbox
  TimestampMs started = 0;
  double cpu_seconds = 0;  // CPU time used by the process since it started
  int cores = 1;           // the number of cores available to the process
  uint64_t memory_bytes = 0;
  uint64_t records_in = 0;  // records produced to this node since it started
  uint64_t bytes_in = 0;
  std::vector<std::string> directories = {};  // the data directories
};

// Implemented by the node.
class NodeInfoSource {
 public:
  virtual ~NodeInfoSource() = default;
  // Called once per second, so it must be cheap.
  virtual NodeInfo node_info() const = 0;
};

}  // namespace weir::console
