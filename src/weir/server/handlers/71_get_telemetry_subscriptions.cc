// GetTelemetrySubscriptions 0: which of its metrics this client is to push, and how often; from the CLIENT_METRICS resources that
// match it. A client without an instance id gets one. Before the interval is over: THROTTLING_QUOTA_EXCEEDED, unless its last
// push was refused.
//   Counters are asked for as totals: /metrics shows them as they come.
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
