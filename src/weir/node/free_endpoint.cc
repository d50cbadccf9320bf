#include "weir/node/free_endpoint.h"

namespace weir::node {
namespace {

// Timeout for a local connection.
constexpr Duration kPortProbe = 100ms;

}  // namespace

runtime::Task<runtime::Endpoint> free_endpoint(runtime::Environment* environment, HttpOptions options) {
  runtime::Endpoint bind = options.bind;
  // Connecting is faster than a failing listen, which also looks up the process that holds the port.
  for (int i = 0; options.next_free_port && i < kHttpPortsTried && bind.port > 0 && bind.port < UINT16_MAX; ++i) {
    const Deadline soon = Deadline::at(environment->executor.now() + kPortProbe);
    const runtime::Endpoint here{bind.host.empty() ? "localhost" : bind.host, bind.port};
    const auto taken = co_await environment->network.connect(here, soon);
    if (!taken) break;
    ++bind.port;
  }
  co_return bind;
}

}  // namespace weir::node
