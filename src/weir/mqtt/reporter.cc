#include "weir/mqtt/reporter.h"

#include <algorithm>
#include <string>

#include <fmt/core.h>

#include "weir/base/metrics.h"
#include "weir/base/terminal_text.h"

namespace weir::mqtt {
namespace {

Counter& dropped_counter(MetricRegistry& metrics, const char* reason) {
  return metrics.counter("weir_mqtt_messages_dropped_total", "MQTT messages that were not stored.", {{"reason", reason}});
}

}  // namespace

Reporter::Reporter(runtime::Executor& executor, Logger log, MetricRegistry& metrics)
    : executor_(executor),
      log_(log),
      stored_(metrics.counter("weir_mqtt_messages_stored_total", "MQTT messages that were stored.")),
      system_(dropped_counter(metrics, "system_topic")),
      not_authorized_(dropped_counter(metrics, "not_authorized")),
      invalid_topic_(dropped_counter(metrics, "invalid_topic")),
      invalid_message_(dropped_counter(metrics, "invalid_message")),
      unavailable_(dropped_counter(metrics, "unavailable")),
      connection_errors_(
          metrics.counter("weir_mqtt_connection_errors_total", "MQTT connections that were rejected or closed for an error.")),
      period_start_(executor.now()) {}

void Reporter::report_message(std::string_view client, std::string_view topic, const Status& outcome) {
  switch (outcome.reason) {
    case Reason::kSuccess: stored_.add(); return;
    case Reason::kNotAuthorized: not_authorized_.add(); break;
    case Reason::kTopicNameInvalid: invalid_topic_.add(); break;
    case Reason::kServerBusy: unavailable_.add(); break;
    default: invalid_message_.add();
  }
  if (!admit_line()) return;
  const std::string destination = topic.empty() ? "" : fmt::format(" to \"{}\"", topic);
  write_line(fmt::format("dropped a message{} from {}: {}", destination, client, outcome.text));
}

void Reporter::report_system_message() { system_.add(); }

void Reporter::report_connection_error(std::string_view client, const Status& status) {
  connection_errors_.add();
  if (admit_line()) write_line(fmt::format("closed the connection of {}: {}", client, status.text));
}

void Reporter::tick() {
  if (executor_.now() - period_start_ < kPeriod) return;
  if (lines_ > kLinesMax) log_.warning("{} more dropped messages and connection errors were not logged", lines_ - kLinesMax);
  period_start_ = executor_.now();
  lines_ = 0;
}

bool Reporter::admit_line() { return ++lines_ <= kLinesMax; }

// The line contains text from the client.
void Reporter::write_line(std::string_view line) const {
  std::string text = escape_controls(line.substr(0, kLineBytesMax));
  std::ranges::replace_if(text, [](char c) { return c == '\n' || c == '\r'; }, ' ');
  log_.warning("{}", text);
}

}  // namespace weir::mqtt
