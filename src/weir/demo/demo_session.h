// The setup shared by `weir demo run` and `weir demo check`: a temporary directory, a node, the story's topic and SQL, and the
// final verification of the shop.
//
// Owner: the command.
//
// Shard: confined to a single shard.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "weir/client/cluster.h"
#include "weir/demo/demo_node.h"
#include "weir/demo/event_producer.h"
#include "weir/demo/storefront.h"
#include "weir/demo/verification.h"

namespace weir::demo {

enum class Story : uint8_t { kShop, kSensors };

struct DemoOptions {
  uint16_t port = 9092;                  // preferred broker port
  std::optional<std::string> bootstrap;  // an external cluster; the node then runs `weir sql run`
  int32_t partitions = 4;
  bool keep = false;            // keep the directory at the end
  Story story = Story::kShop;   // an external cluster supports only the shop
  bool has_storefront = false;  // requires the shop, without an external cluster
};

class DemoSession {
 public:
  DemoSession(runtime::Environment& env, DemoOptions options);
  ~DemoSession();

  // Creates the directory and topic, starts the node and loads the story's SQL. Returns the node's startup time.
  Task<Result<Duration>> open(runtime::StopToken stop);
  // Kills and restarts the node. Returns its startup time.
  Task<Result<Duration>> kill_and_restart(runtime::StopToken stop);
  // Waits up to `timeout` for the views and the alert to match the expected results, and returns the last comparison.
  Task<Result<Verification>> compare(EventProducer& producer, Duration timeout, runtime::StopToken stop);
  // Stops the node and deletes what open() created.
  Task<void> close();

  DemoNode& node() { return *node_; }
  client::Cluster& cluster() { return *cluster_; }
  const std::string& topic() const { return topic_; }
  const std::string& bootstrap() const { return bootstrap_; }
  // The node's MQTT listener, which only the sensors story enables.
  const runtime::Endpoint& mqtt() const { return mqtt_; }
  // Requires `has_storefront`.
  const Storefront& storefront() const { return *storefront_; }

 private:
  Result<void> make_directory();
  // `node_ports` are those that the node is going to bind.
  Task<Result<void>> open_storefront(std::vector<uint16_t> node_ports);
  Task<Result<void>> make_topic(runtime::StopToken stop);

  runtime::Environment& env_;
  DemoOptions options_;
  std::string dir_;
  std::string topic_;
  std::string bootstrap_;
  runtime::Endpoint mqtt_;
  std::unique_ptr<Storefront> storefront_;
  std::unique_ptr<DemoNode> node_;
  std::unique_ptr<client::Cluster> cluster_;
  bool has_topic_ = false;
};

}  // namespace weir::demo
