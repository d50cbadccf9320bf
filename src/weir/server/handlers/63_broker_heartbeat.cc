// BrokerHeartbeat 0-2, on controller listeners: renews a broker's session and requests state changes
// (metadata/controller/broker_sessions.h). The session records the broker, so that the controller is notified when the connection
// closes.
#include "weir/protocol/broker_heartbeat.h"
#include "weir/server/handlers/forwarding.h"
#include "weir/server/handlers/handlers.h"

namespace weir::server {

Task<protocol::BrokerHeartbeatResponse> broker_heartbeat(HandlerContext& context,
                                                         const protocol::BrokerHeartbeatRequest& request) {
  context.request().session->broker = request.broker_id;
  co_return co_await forward_to_controller(context, request);
}

}  // namespace weir::server
