#include "weir/console/console.h"

#include "weir/http/json_response.h"

namespace weir::console {

Console::Console(runtime::Environment& env, client::Cluster& cluster, EngineReader& engine, SqlRoutes& sql, NodeSampler& sampler,
                 RecordBudget& record_budget, ConsoleUser user)
    : sampler_(sampler),
      user_(std::move(user)),
      lists_(engine, cluster, sampler.history(), user_),
      sql_(sql),
      alert_routes_(engine),
      firing_routes_(engine, cluster, record_budget),
      job_routes_(engine),
      topic_routes_(cluster, record_budget, user_.has_revocable_permissions() ? user_.caller.principal.name : ""),
      dashboard_routes_(engine),
      live_(env, engine, lists_, user_),
      tasks_(env.executor) {
  tasks_.spawn(&Console::publish_samples, this);
}

void Console::add_routes(http::Router& router) {
  sql_.add_routes(router);
  alert_routes_.add_routes(router);
  firing_routes_.add_routes(router);
  job_routes_.add_routes(router);
  topic_routes_.add_routes(router);
  dashboard_routes_.add_routes(router);
  live_.add_routes(router);
  router.add("GET", "/api/about", *this, &Console::get_node_info);
}

Task<void> Console::close() {
  stop_.request_stop();
  (void)co_await tasks_.join();
  co_await sql_.close();
  co_await live_.close();
}

Task<http::Response> Console::get_node_info(http::Request /*request*/) {
  co_await sampler_.sample();
  co_return http::json_response(sampler_.history().info_json(user_.can_describe_cluster()));
}

Task<void> Console::publish_samples(Console* self) {
  const runtime::StopToken stop = self->stop_.token();
  while (co_await self->sampler_.next(stop)) {
    self->live_.list_changed("~about");
    self->live_.list_changed("~throughput");
  }
}

}  // namespace weir::console
