// What weir demo run and weir demo check share: a directory of their own, a node on it, the shop's topic and SQL, and the
// comparison at the end.
//
// Owner    the command. Shard    one.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "weir/client/cluster.h"
#include "weir/demo/demo_node.h"
#include "weir/demo/event_producer.h"
#include "weir/demo/verification.h"

namespace weir::demo {

struct DemoOptions {
  uint16_t port = 9092;                  // of the node, when it is free
  std::optional<std::string> bootstrap;  // another cluster: the node is `weir sql run` then
  int32_t partitions = 4;
  bool keep = false;  // the directory, at the end
};

class DemoSession {
 public:
  DemoSession(runtime::Environment& env, DemoOptions options);
  ~DemoSession();

  // Makes the directory, starts the node, makes the topic and loads demo/shop.sql. Resolves to how long the node took to start.
  Task<Result<Duration>> open(runtime::StopToken stop);
  // Kills the node and starts it again; resolves to how long that took.
  Task<Result<Duration>> kill_and_restart(runtime::StopToken stop);
  // Waits until the views and the alert say what the events add up to, at most `patience`; then what they say.
  Task<Result<Verification>> compare(EventProducer& producer, Duration patience, runtime::StopToken stop);
  // Ends the node, and removes what was made.
  Task<void> close();

  DemoNode& node() { return *node_; }
  client::Cluster& cluster() { return *cluster_; }
  const std::string& topic() const { return topic_; }
  const std::string& bootstrap() const { return bootstrap_; }
  const std::string& dir() const { return dir_; }

 private:
  Result<void> make_directory();
  Task<Result<void>> make_topic(runtime::StopToken stop);

  runtime::Environment& env_;
  DemoOptions options_;
  std::string dir_;
  std::string topic_;
  std::string bootstrap_;
  std::unique_ptr<DemoNode> node_;
  std::unique_ptr<client::Cluster> cluster_;
  bool has_topic_ = false;
};

}  // namespace weir::demo
