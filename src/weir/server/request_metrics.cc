#include "weir/server/request_metrics.h"

#include "weir/base/assert.h"

namespace weir::server {

RequestMetrics::RequestMetrics(MetricRegistry& registry) : registry_(registry) {
  for (const protocol::ApiInfo& info : protocol::kApis) {
    if (info.served.empty()) continue;
    const MetricLabels labels{{"request", std::string(info.name)}};
    by_key_[static_cast<size_t>(info.key)] = {
        .requests = &registry.counter("kafka_network_requestmetrics_requests_total", "Completed requests.", labels),
        .total_us = &registry.histogram("weir_request_total_us", "Time from reading a request's header to completing its response, in microseconds.", labels)};
    error_counter(info.key, ErrorCode::kUnknownServerError);  // an alert must see the first one
  }
}

Counter& RequestMetrics::error_counter(protocol::ApiKey api, ErrorCode code) {
  Counter*& counter = by_key_.at(static_cast<size_t>(api)).errors[code];
  if (counter == nullptr) {
    counter = &registry_.counter("kafka_network_requestmetrics_errors_total", "Error codes in responses.",
                                 {{"request", std::string(protocol::api_info(api).name)}, {"error", std::string(name_of(code))}});
  }
  return *counter;
}

void RequestMetrics::count_error(protocol::ApiKey api, ErrorCode code) { error_counter(api, from_wire(to_wire(code))).add(); }

void RequestMetrics::count(int16_t api_key, Duration took) {
  WEIR_ASSERT(api_key >= 0 && static_cast<size_t>(api_key) < by_key_.size(), api_key);
  const Api& api = by_key_[static_cast<size_t>(api_key)];
  WEIR_ASSERT(api.requests != nullptr, api_key);
  api.requests->add();
  api.total_us->record(std::chrono::duration_cast<std::chrono::microseconds>(took).count());
}

}  // namespace weir::server
