#include "weir/console/room.h"

#include "weir/http/answer.h"

namespace weir::console {

Room::Room(const House& house, auth::Caller caller)
    : means_(house.means.means_for(caller)),
      cluster_(house.environment, means_.client),
      node_pages_(house.plain, {house.gate, caller}),
      console_(house.environment, cluster_, *means_.engine, *means_.sql, house.watch, {house.gate, std::move(caller)}),
      intake_(cluster_),
      router_(http::Guard(house.names), &node_pages_) {
  console_.add_routes(router_);
  intake_.add_routes(router_);
}

Task<void> Room::close() {
  co_await console_.close();
  co_await intake_.close();
  co_await cluster_.shut_down();
  if (means_.transport) co_await means_.transport->close();
}

Task<http::Response> Room::NodePages::handle(http::Request request) {
  if (visitor.sees_node()) co_return co_await pages.handle(std::move(request));
  co_return http::json_error(403, fmt::format("{} needs the right to describe the cluster: weir acl allow {} describe cluster",
                                              request.path(), visitor.who.who.name));
}

}  // namespace weir::console
