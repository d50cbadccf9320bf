#include "weir/demo/sensors_demo.h"

#include <cmath>
#include <memory>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include "weir/base/amounts.h"
#include "weir/base/bytes.h"
#include "weir/base/prng.h"
#include "weir/columnar/time/time_text.h"
#include "weir/demo/runner.h"
#include "weir/mqtt/packet.h"
#include "weir/runtime/network.h"
#include "weir/runtime/wait_queue.h"

namespace weir::demo {
namespace {

struct SensorModel {
  std::string_view room;
  std::string_view name;
  double mean_celsius;
  double swing_celsius;
  double cycle_seconds;
};

constexpr SensorModel kSensorModels[] = {
    {"assembly", "line-1", 21.5, 1.2, 1300},   {"assembly", "line-2", 22.5, 1.0, 1100},
    {"boiler room", "boiler", 33.0, 4.5, 700}, {"boiler room", "pump", 29.0, 2.5, 700},
    {"cold store", "door", 6.0, 2.0, 420},     {"cold store", "shelf", 3.5, 0.8, 420},
    {"server room", "rack-a", 25.5, 2.0, 950}, {"server room", "rack-b", 27.0, 2.5, 800},
};
constexpr std::string_view kFailingSensor = "pump";

constexpr int64_t kReadingHistorySeconds = 30 * 60;  // backfilled, so that the charts are not empty
constexpr int64_t kReadingHistoryStepSeconds = 5;
// The first outage begins before the start, so that the alert of demo/sensors.sql, which waits 15 seconds, fires soon.
constexpr int64_t kFirstOutageSecond = -12;
constexpr int64_t kOutageSeconds = 24;
constexpr int64_t kOutagePeriodSeconds = 60;
constexpr Duration kMqttConnectMax = 30s;

// `second` counts from the start of the demo.
bool is_outage(int64_t second) {
  return second >= kFirstOutageSecond && (second - kFirstOutageSecond) % kOutagePeriodSeconds < kOutageSeconds;
}

// Packets to send, and the responses that a listener sends if it accepts them.
struct MqttExchange {
  Bytes packets;
  Bytes responses;
  uint16_t messages = 0;
};

void add_readings(int64_t start_ms, int64_t second, Prng& noise, MqttExchange& exchange) {
  const std::string at = columnar::iso_text((start_ms + second * 1000) * 1000);
  for (const SensorModel& sensor : kSensorModels) {
    if (sensor.name == kFailingSensor && is_outage(second)) continue;
    const double wave = std::sin(6.283 * static_cast<double>(second) / sensor.cycle_seconds + sensor.mean_celsius);
    const double celsius = sensor.mean_celsius + sensor.swing_celsius * wave + 0.6 * (noise.unit() - 0.5);
    const uint16_t packet_id = ++exchange.messages;
    mqtt::encode_publish(fmt::format("sensors/{}/{}", sensor.room, sensor.name),
                         fmt::format(R"({{"celsius":{:.1f},"at":"{}"}})", celsius, at), packet_id, exchange.packets);
    mqtt::encode_ack({}, mqtt::PacketType::kPuback, packet_id, {}, exchange.responses);
  }
}

// The listener closes the connection if it cannot store a message in time, which ends the wait.
Task<Result<void>> run_mqtt_exchange(runtime::Stream& stream, const MqttExchange& exchange) {
  const ByteView parts[] = {exchange.packets};
  WEIR_CO_CHECK(co_await stream.write_all(parts));
  Bytes received(exchange.responses.size());
  for (size_t filled = 0; filled < received.size();) {
    WEIR_CO_TRY(const size_t count, co_await stream.read_some(MutableBytes(received).subspan(filled)));
    if (count == 0) break;
    filled += count;
  }
  if (received != exchange.responses) co_return fail(ErrorCode::kUnavailable, "the MQTT listener did not accept the readings");
  co_return Result<void>();
}

}  // namespace

Task<Result<bool>> run_sensors(runtime::Environment& env, DemoSession& session, uint64_t seed, std::optional<int64_t> length_ms,
                               runtime::StopToken stop) {
  WEIR_CO_TRY(const Duration took, co_await session.open(stop));
  fmt::print("weir started in {} ms with an empty data directory\n\n", took.count() / 1'000'000);
  fmt::print("  Dashboard   {}\n  Inbox       {}\n", session.node().url("/dashboards/plant"), session.node().url("/inbox"));
  fmt::print("  MQTT        {}, topics sensors/ROOM/SENSOR\n", session.mqtt().text());
  fmt::print("  Kafka       {}, topic {}\n\n", session.bootstrap(), session.topic());

  WEIR_CO_TRY(const std::unique_ptr<runtime::Stream> stream,
              co_await env.network.connect(session.mqtt(), Deadline::at(env.executor.now() + kMqttConnectMax)));
  MqttExchange exchange;
  mqtt::encode_connect("weir-demo", exchange.packets);
  mqtt::encode_connack({}, {}, exchange.responses);

  Prng noise(seed);
  const int64_t start_ms = env.clock.wall_ms();
  const MonoTime began = env.executor.now();
  for (int64_t second = -kReadingHistorySeconds; second < 0; second += kReadingHistoryStepSeconds)
    add_readings(start_ms, second, noise, exchange);
  print_status(0s, "loading 30 minutes of readings; then each sensor publishes once per second until Ctrl-C");

  uint64_t published = 0;
  std::string last_mail;
  for (int64_t second = 0; !stop.stop_requested() && (!length_ms || second * 1000 < *length_ms); ++second) {
    add_readings(start_ms, second, noise, exchange);
    WEIR_CO_CHECK(co_await run_mqtt_exchange(*stream, exchange));
    published += exchange.messages;
    exchange = {};
    const Duration elapsed = std::chrono::seconds(second);
    if (second == 0 || is_outage(second) != is_outage(second - 1))
      print_status(elapsed, fmt::format("the sensor {} {}", kFailingSensor, is_outage(second) ? "is silent" : "reports again"));
    const std::optional<std::string> mail = co_await newest_mail(env, session.node(), last_mail);
    if (mail) print_status(elapsed, "email to " + *mail);
    (void)co_await runtime::sleep_until(env.executor, began + elapsed + 1s, stop);
  }
  fmt::print("\nstopped after {} readings\n", count_text(published));
  co_return true;
}

}  // namespace weir::demo
