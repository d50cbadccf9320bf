#include "weir/node/http/door.h"

#include "weir/node/free_endpoint.h"

namespace weir::node {

namespace {

std::optional<StartGate> gate_of(const DoorOptions& options, http::Handler& pages) {
  if (options.ready == nullptr) return std::nullopt;
  return std::optional<StartGate>(std::in_place, *options.ready, pages);
}

}  // namespace

Door::Door(runtime::Environment environment, const DoorOptions& options)
    : environment_(environment),
      listening_{environment.executor, environment.clock,
                 environment.random,   options.secure == nullptr ? environment.network : *options.secure,
                 environment.disk,     environment.offload,
                 environment.log},
      watch_(environment_, options.facts),
      rooms_({environment_, options.gate, options.means, watch_, options.plain, options.names}),
      entrance_(environment_, options.gate, http::Guard(options.names), inside(options.quotas), options.plain, options.provider,
                options.ended),
      gate_(gate_of(options, entrance_)),
      owners_gate_(gate_of(options, owners_side_)),
      server_(listening_, gate_ ? static_cast<http::Handler&>(*gate_) : entrance_),
      serving_(environment.executor) {}

console::Inside& Door::inside(server::Services* quotas) {
  if (quotas == nullptr) return rooms_;
  return quotas_.emplace(*quotas, rooms_);
}

Task<Result<void>> Door::listen(HttpOptions options) {
  co_return co_await server_.listen(co_await free_endpoint(&environment_, std::move(options)));
}

Task<Result<void>> Door::listen_for_owner(std::string file) {
  owners_server_.emplace(environment_, owners_gate_ ? static_cast<http::Handler&>(*owners_gate_) : owners_side_);
  const Result<void> listening = co_await owners_server_->listen({std::move(file), 0});
  if (!listening) owners_server_.reset();
  co_return listening;
}

void Door::serve() {
  serving_.spawn(&Door::run, &server_);
  if (owners_server_) serving_.spawn(&Door::run, &*owners_server_);
}

Task<void> Door::stop() {
  server_.request_stop();
  if (owners_server_) owners_server_->request_stop();
  entrance_.request_stop();
  if (quotas_) quotas_->request_stop();
  (void)co_await serving_.join();
  co_await rooms_.close();
  co_await watch_.close();
}

Task<http::Response> Door::OwnersSide::handle(http::Request request) {
  auth::Caller owner{.who = {}, .host = request.peer.host, .is_owner = true};
  return rooms.answer(std::move(owner), std::move(request));
}

}  // namespace weir::node
