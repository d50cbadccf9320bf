// MQTT in scenario "power": a device with a persistent MQTT 3.1.1 session publishes numbered messages, one at a time.
//
// Invariants: every acknowledged message is in the topic. At QoS 2, a retransmission within the session is not stored again.
#pragma once

#include "power_load.h"

namespace weir::sim {

class MqttLoad final : public PowerLoad {
 public:
  // `qos` is 1 or 2.
  MqttLoad(const RunRequest& request, int qos) : PowerLoad("mqtt-qos" + std::to_string(qos), request), qos_(qos) {}

  uint64_t acknowledged() const override { return copies_max_.size(); }

 private:
  class Device;

  runtime::Task<void> run(client::Cluster* cluster) override;
  // Publishes a message until it is acknowledged. Returns how often it may have been stored.
  runtime::Task<int> deliver(Device* device, uint16_t number);
  // Behaves as if the connection had broken before PUBREC arrived. Returns whether the same session acknowledged the message
  // again.
  runtime::Task<bool> retransmit(Device* device, uint16_t number);
  // Returns whether the node has resumed the session.
  runtime::Task<bool> reconnect(Device* device);

  int qos_;
  std::vector<int> copies_max_;  // of each acknowledged message; the first has the number 1
};

}  // namespace weir::sim
