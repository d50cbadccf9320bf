#include "weir/console/console.h"

#include "weir/http/json_response.h"

namespace weir::console {

Console::Console(runtime::Environment& env, client::Cluster& cluster, EngineReader& engine, SqlRoutes& sql, NodeWatch& watch,
                 Visitor visitor)
    : watch_(watch),
      visitor_(std::move(visitor)),
      lists_(engine, cluster, watch.history(), visitor_),
      sql_(sql),
      firing_pages_(engine, cluster),
      topic_pages_(cluster),
      live_(env, engine, lists_, visitor_),
      tasks_(env.executor) {
  tasks_.spawn(&Console::tell_of_node, this);
}

void Console::add_routes(http::Router& router) {
  sql_.add_routes(router);
  firing_pages_.add_routes(router);
  topic_pages_.add_routes(router);
  live_.add_routes(router);
  router.add("GET", "/api/about", *this, &Console::about);
}

Task<void> Console::close() {
  stop_.request_stop();
  (void)co_await tasks_.join();
  co_await sql_.close();
  co_await live_.close();
}

Task<http::Response> Console::about(http::Request /*request*/) {
  co_await watch_.look();
  co_return http::json_response(watch_.history().about_json(visitor_.sees_node()));
}

Task<void> Console::tell_of_node(Console* self) {
  const runtime::StopToken stop = self->stop_.token();
  while (co_await self->watch_.next(stop)) {
    self->live_.list_changed("~about");
    self->live_.list_changed("~flow");
  }
}

}  // namespace weir::console
