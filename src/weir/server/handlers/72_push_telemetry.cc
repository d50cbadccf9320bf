// PushTelemetry 0: accepts a client's metrics. /metrics shows them until the client has been inactive for three intervals.
//
// Errors: INVALID_REQUEST (no instance ID, or a push after the terminating one), THROTTLING_QUOTA_EXCEEDED (too early),
// UNKNOWN_SUBSCRIPTION_ID (the subscription changed), UNSUPPORTED_COMPRESSION_TYPE, TELEMETRY_TOO_LARGE, INVALID_RECORD.
#include "weir/protocol/push_telemetry.h"
#include "weir/server/handlers/handlers.h"
#include "weir/server/telemetry/client_telemetry.h"

namespace weir::server {

Task<protocol::PushTelemetryResponse> push_telemetry(HandlerContext& context, const protocol::PushTelemetryRequest& request) {
  constexpr uint64_t kReservedIds = 100;  // as in Kafka
  protocol::PushTelemetryResponse response;
  const Uuid instance = request.client_instance_id;
  if (instance.high == 0 && instance.low < kReservedIds) {
    response.error_code = ErrorCode::kInvalidRequest;
    co_return response;
  }
  const ClientTelemetry::Push push{.subscription_id = request.subscription_id,
                                   .is_terminating = request.terminating,
                                   .compression = request.compression_type,
                                   .metrics = request.metrics};
  const Result<void> taken =
      context.services().telemetry.push(context.image(), instance, metrics_client(context, instance), push, context.now());
  if (!taken) response.error_code = taken.error().code();
  co_return response;
}

}  // namespace weir::server
