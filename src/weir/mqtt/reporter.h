// The metrics and the log of the MQTT server. The log has a rate limit, so that clients cannot flood it.
//
// Owner: Server.
#pragma once

#include <string_view>

#include "weir/base/log.h"
#include "weir/base/time.h"
#include "weir/mqtt/packet.h"
#include "weir/runtime/executor.h"

namespace weir {
class Counter;
class MetricRegistry;
}  // namespace weir

namespace weir::mqtt {

class Reporter {
 public:
  static constexpr int kLinesMax = 20;  // per kPeriod
  static constexpr Duration kPeriod = 60s;
  static constexpr size_t kLineBytesMax = 600;

  Reporter(runtime::Executor& executor, Logger log, MetricRegistry& metrics);

  // `client` describes the connection.
  void report_message(std::string_view client, std::string_view topic, const Status& outcome);
  void report_system_message();
  void report_connection_error(std::string_view client, const Status& status);
  // Starts a new period if one is due, and logs how many lines were suppressed.
  void tick();

 private:
  bool admit_line();
  void write_line(std::string_view line) const;

  runtime::Executor& executor_;
  Logger log_;
  Counter& stored_;
  Counter& system_;
  Counter& not_authorized_;
  Counter& invalid_topic_;
  Counter& invalid_message_;
  Counter& unavailable_;
  Counter& connection_errors_;
  MonoTime period_start_;
  int64_t lines_ = 0;  // in this period, including suppressed ones
};

}  // namespace weir::mqtt
