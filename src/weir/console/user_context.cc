#include "weir/console/user_context.h"

#include "weir/http/json_response.h"

namespace weir::console {

UserContext::UserContext(const SharedServices& services, auth::Caller caller)
    : backends_(services.backends.backends_for(caller)),
      cluster_(services.environment, backends_.client),
      node_pages_(services.plain, {services.access_control, caller}),
      console_(services.environment, cluster_, *backends_.engine, *backends_.sql, services.sampler, *services.record_budget,
               {services.access_control, caller}),
      cluster_routes_(cluster_, *backends_.engine, services.state, {services.access_control, caller}),
      history_routes_(cluster_, services.history, {services.access_control, caller}),
      intake_(cluster_, services.shards),
      router_(http::CsrfGuard(services.names), &node_pages_),
      management_routes_(cluster_, router_),
      audit_(services.environment, services.access_control, std::move(caller), router_) {
  console_.add_routes(router_);
  cluster_routes_.add_routes(router_);
  history_routes_.add_routes(router_);
  intake_.add_routes(router_);
}

Task<void> UserContext::close() {
  co_await console_.close();
  co_await intake_.close();
  co_await cluster_.shut_down();
  if (backends_.transport) co_await backends_.transport->close();
}

Task<http::Response> UserContext::NodePages::handle(http::Request request) {
  if (user.can_describe_cluster()) co_return co_await pages.handle(std::move(request));
  co_return http::json_error(
      403,
      fmt::format("permission denied: {} requires DESCRIBE on the cluster; grant it with: weir acl allow {} describe cluster",
                  request.path(), user.caller.principal.name));
}

}  // namespace weir::console
