#include "weir/node/sql/broker_service.h"

#include <algorithm>

#include "weir/node/inter_broker_listener.h"
#include "weir/node/sql/frames.h"
#include "weir/server/connection.h"

namespace weir::node {
namespace {

constexpr const char* kAuditedSqlAction = "SQL";
constexpr const char* kUnknownOutcome = "unknown";

server::ListenerOptions listener_for_sql(const server::Services& services) {
  const std::vector<server::ListenerOptions>& listeners = services.options.listeners;
  const server::ListenerOptions& inter_broker = listeners.at(inter_broker_listener(listeners, services.static_config));
  return {.name = inter_broker.name, .bind = inter_broker.bind};
}

}  // namespace

BrokerService::BrokerService(server::Services& services, const auth::AccessControl& access_control)
    : services_(services),
      access_control_(access_control),
      listener_(listener_for_sql(services)),
      rejection_log_(services.environment.log) {}

template <typename Call>
Task<Result<void>> BrokerService::respond_to(runtime::Stream* stream, Call call) {
  if constexpr (std::is_same_v<Call, OpenKafkaConnection>) {
    co_return fail(ErrorCode::kInvalidRequest);  // handled by serve_calls
  } else {
    Result<typename Call::Response> response = co_await handle(std::move(call));
    co_return co_await send_response(stream, std::move(response));
  }
}

Task<void> BrokerService::serve_stream(BrokerService* self, std::unique_ptr<runtime::Stream> stream, runtime::StopToken stop) {
  const bool is_kafka = co_await self->serve_calls(stream.get(), stop);
  if (!is_kafka) co_return;
  server::Connection connection(self->services_, self->listener_, std::move(stream), self->rejection_log_, self->logins_);
  connection.trust_as_this_node();
  const CloseOnStop closer(connection, stop);
  co_await connection.serve();
}

Task<bool> BrokerService::serve_calls(runtime::Stream* stream, runtime::StopToken stop) {
  const CloseOnStop closer(*stream, stop);
  const auto dispatch = [&](auto& call) { return respond_to(stream, std::move(call)); };
  for (;;) {
    Result<BrokerRequest> request = co_await receive_message<BrokerRequest>(stream);
    if (!request || std::holds_alternative<OpenKafkaConnection>(*request)) co_return request.has_value();
    const Result<void> sent = co_await std::visit(dispatch, *request);
    if (!sent) co_return false;
  }
}

Task<Result<Authorize::Response>> BrokerService::handle(Authorize call) {
  std::vector<bool> allowed;
  allowed.reserve(call.needs.size());
  for (const engine::AclCheck& need : call.needs) {
    const bool is_valid = need.permission <= auth::Permission::kAlterConfigs;
    allowed.push_back(is_valid && (need.is_on_cluster ? access_control_.is_allowed_on_cluster(call.caller, need.permission)
                                                      : access_control_.is_allowed_by(call.caller, need.permission, need.name,
                                                                                      need.privileges)));
  }
  co_return allowed;
}

Task<Result<AuthorizeAlterCluster::Response>> BrokerService::handle(AuthorizeAlterCluster call) {
  co_return access_control_.is_allowed_on_cluster(call.caller, auth::Permission::kAlter);
}

Task<Result<GetRoles::Response>> BrokerService::handle(GetRoles call) { co_return access_control_.roles_of(call.caller); }

Task<Result<GetUserId::Response>> BrokerService::handle(GetUserId call) { co_return access_control_.user_id(call.user); }

Task<Result<void>> BrokerService::handle(BeginChange call) {
  WEIR_CO_CHECK(co_await access_control_.begin_change(call.caller, kAuditedSqlAction, call.statement));
  unfinished_.push_back(std::move(call));
  co_return Result<void>();
}

// A denied query has no matching BeginChange.
Task<Result<void>> BrokerService::handle(EndChange call) {
  const auto begun = std::ranges::find_if(unfinished_, [&](const BeginChange& one) {
    return one.caller.principal == call.caller.principal && one.caller.host == call.caller.host &&
           one.statement == call.statement;
  });
  if (begun != unfinished_.end()) unfinished_.erase(begun);
  co_await access_control_.end_change(std::move(call.caller), kAuditedSqlAction, std::move(call.statement),
                                      std::move(call.outcome));
  co_return Result<void>();
}

void BrokerService::audit_unfinished_changes() {
  for (BeginChange& change : std::exchange(unfinished_, {}))
    access_control_.audit_change(change.caller, kAuditedSqlAction, std::move(change.statement), kUnknownOutcome);
}

}  // namespace weir::node
