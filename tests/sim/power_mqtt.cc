#include "power_mqtt.h"

#include <algorithm>
#include <array>
#include <memory>

#include <fmt/core.h>

#include "cluster_node.h"
#include "weir/runtime/close_timer.h"

namespace weir::sim {

using runtime::Task;

namespace {

constexpr Duration kMqttPauseMax = 800ms;
constexpr unsigned kMqttRetransmitPercent = 25;
constexpr uint16_t kMqttMessagesMax = 30'000;  // the number of a message is also its packet ID

}  // namespace

// A wire-protocol client that is independent of the server's codec. After an error, call connect().
class MqttLoad::Device {
 public:
  // `name` is the client ID and the topic.
  Device(runtime::Environment env, std::string host, std::string name)
      : env_(env), host_(std::move(host)), name_(std::move(name)) {}

  // Returns whether the session is present.
  Task<Result<bool>> connect() {
    stream_.reset();
    WEIR_CO_TRY(stream_, co_await env_.network.connect({host_, ClusterNode::kMqttPort},
                                                       Deadline::at(env_.executor.now() + kResponseTimeout)));
    const std::string level_flags_keep_alive{4, 0, 0, 0};
    WEIR_CO_TRY(const uint16_t flags_and_code,
                co_await exchange(kConnect, text("MQTT") + level_flags_keep_alive + text(name_), kConnack));
    if ((flags_and_code & ~kSessionPresent) != 0) co_return fail(ErrorCode::kConnectionRefused);
    co_return flags_and_code == kSessionPresent;
  }

  // These return whether the packet was acknowledged.
  Task<bool> publish(int qos, uint16_t packet_id, uint16_t number, bool is_duplicate) {
    const Result<uint16_t> id =
        co_await exchange(kPublish | (is_duplicate ? kDuplicate : 0) | qos << 1,
                          text(name_) + u16(packet_id) + std::to_string(number), qos == 1 ? kPuback : kPubrec);
    co_return id == packet_id;
  }
  Task<bool> release(uint16_t packet_id) {
    const Result<uint16_t> id = co_await exchange(kPubrel, u16(packet_id), kPubcomp);
    co_return id == packet_id;
  }

 private:
  // The first byte of each packet.
  static constexpr int kConnect = 0x10, kConnack = 0x20, kPublish = 0x30, kPuback = 0x40, kPubrec = 0x50, kPubrel = 0x62,
                       kPubcomp = 0x70;
  static constexpr int kDuplicate = 0x08;
  static constexpr int kSessionPresent = 0x100;

  static std::string u16(size_t value) { return {static_cast<char>(value >> 8), static_cast<char>(value)}; }
  static std::string text(const std::string& value) { return u16(value.size()) + value; }

  // Returns the body of the response, which always has two bytes.
  Task<Result<uint16_t>> exchange(int type, std::string body, int response_type) {
    WEIR_ASSERT(body.size() < 128, body.size());  // the length takes one byte
    runtime::CloseTimer timer(*stream_);
    env_.executor.arm(timer, env_.executor.now() + kResponseTimeout);
    const std::string packet = std::string{static_cast<char>(type), static_cast<char>(body.size())} + body;
    const ByteView part = as_bytes(packet);
    WEIR_CO_CHECK(co_await stream_->write_all({&part, 1}));
    std::array<std::byte, 4> response{};
    for (MutableBytes rest(response); !rest.empty();) {
      WEIR_CO_TRY(const size_t count, co_await stream_->read_some(rest));
      if (count == 0) co_return fail(ErrorCode::kConnectionClosed);
      rest = rest.subspan(count);
    }
    WEIR_ASSERT(std::to_integer<int>(response[0]) == response_type, response_type);
    co_return load_be<uint16_t>(&response[2]);
  }

  runtime::Environment env_;
  std::string host_;
  std::string name_;
  std::unique_ptr<runtime::Stream> stream_;
};

Task<void> MqttLoad::run(client::Cluster* cluster) {
  // With weir.flush.on.ack=auto on the nodes, MQTT messages are flushed only if their topic overrides it.
  co_await ensure_topic(cluster, name(), !is_planted(fmt::format("unflushed_qos{}", qos_)), "delete");
  Device device(cluster->environment(), random_host(), name());
  (void)co_await reconnect(&device);
  for (uint16_t number = 1; number <= kMqttMessagesMax && !is_stopping(); ++number) {
    const int copies_max = co_await deliver(&device, number);
    copies_max_.push_back(copies_max);
    co_await pause(kMqttPauseMax);
  }
  const std::vector<std::string> values = co_await read_values(cluster, name());
  for (size_t i = 0; i < copies_max_.size(); ++i) {
    const auto copies = std::ranges::count(values, std::to_string(i + 1));
    if (copies == 0) violate("lost-message", fmt::format("acknowledged message {} is not in topic {}", i + 1, name()));
    if (copies > copies_max_[i]) {
      violate("duplicate-message",
              fmt::format("message {} is in topic {} {} times; at most {} expected", i + 1, name(), copies, copies_max_[i]));
    }
  }
}

// Each attempt may store the message, because a failed one has lost its session or timed out.
Task<int> MqttLoad::deliver(Device* device, uint16_t number) {
  int attempts = 1;
  for (;; ++attempts) {
    const bool is_stored = co_await device->publish(qos_, number, number, attempts > 1);
    if (is_stored && (qos_ == 1 || !random().chance(kMqttRetransmitPercent))) break;
    if (is_stored) {
      const bool is_acknowledged = co_await retransmit(device, number);
      if (is_acknowledged) break;
    }
    const bool is_resumed = co_await reconnect(device);
    if (!is_resumed) reached("power: an MQTT message was retransmitted in a new session");
  }
  if (qos_ == 1) co_return attempts;
  for (;;) {
    const bool is_released = co_await device->release(number);
    if (is_released) co_return attempts;
    (void)co_await reconnect(device);
  }
}

Task<bool> MqttLoad::retransmit(Device* device, uint16_t number) {
  const Result<bool> is_resumed = co_await device->connect();
  if (!is_resumed.value_or(false)) co_return false;
  reached("power: a QoS 2 message was retransmitted within its session");
  const auto packet_id = static_cast<uint16_t>(is_planted("new_packet_id") ? number + kMqttMessagesMax : number);
  co_return co_await device->publish(qos_, packet_id, number, true);
}

Task<bool> MqttLoad::reconnect(Device* device) {
  for (;;) {
    co_await pause(kRetryPauseMax);
    const Result<bool> is_resumed = co_await device->connect();
    if (is_resumed) co_return *is_resumed;
  }
}

}  // namespace weir::sim
