// GetTelemetrySubscriptions 0: returns the metrics that the client should push and the push interval, from the matching
// CLIENT_METRICS resources.
// - A client without an instance ID is assigned one.
// - THROTTLING_QUOTA_EXCEEDED within the interval, unless the last push was rejected for its subscription ID or compression.
// - Counters are requested as cumulative values, which /metrics can show unchanged.
#include "weir/protocol/get_telemetry_subscriptions.h"
#include "weir/server/handlers/handlers.h"
#include "weir/server/telemetry/client_telemetry.h"

namespace weir::server {

metadata::MetricsClient metrics_client(const HandlerContext& context, Uuid instance) {
  const RequestInfo& request = context.request();
  const Session& session = *request.session;
  const size_t space = session.software.find(' ');
  const bool is_known = space != std::string::npos;
  return {instance.text(),
          request.client_id.value_or(""),
          is_known ? session.software.substr(0, space) : "unknown",
          is_known ? session.software.substr(space + 1) : "unknown",
          session.peer == nullptr ? "" : session.peer->host,
          session.peer == nullptr ? "" : std::to_string(session.peer->port)};
}

Task<protocol::GetTelemetrySubscriptionsResponse> get_telemetry_subscriptions(
    HandlerContext& context, const protocol::GetTelemetrySubscriptionsRequest& request) {
  const Uuid instance =
      request.client_instance_id.is_zero() ? context.services().environment.random.uuid() : request.client_instance_id;
  ClientTelemetry& telemetry = context.services().telemetry;
  const Result<ClientTelemetry::Subscription> subscribed =
      telemetry.get_subscription(context.image(), instance, metrics_client(context, instance), context.now());
  protocol::GetTelemetrySubscriptionsResponse response;
  if (!subscribed) {
    response.error_code = subscribed.error().code();
    co_return response;
  }
  response.client_instance_id = instance;
  response.subscription_id = subscribed->subscription_id;
  for (const codec::Compression compression :
       {codec::Compression::kZstd, codec::Compression::kLz4, codec::Compression::kGzip, codec::Compression::kSnappy}) {
    response.accepted_compression_types.push_back(static_cast<int8_t>(compression));
  }
  response.push_interval_ms = subscribed->interval_ms;
  response.telemetry_max_bytes = static_cast<int32_t>(telemetry.push_bytes_max());
  response.delta_temporality = false;
  response.requested_metrics = subscribed->metrics;
  co_return response;
}

}  // namespace weir::server
