#include "weir/client/bootstrap.h"

#include <optional>

#include <fmt/format.h>

#include "weir/base/split.h"

namespace weir::client {

namespace {

constexpr uint16_t kDefaultPort = 9092;

// "host:port"; the port may be left out.
Result<runtime::Endpoint> parse_broker(std::string_view text) {
  std::optional<runtime::Endpoint> endpoint = runtime::Endpoint::parse(text);
  if (!endpoint) endpoint = runtime::Endpoint::parse(fmt::format("{}:{}", text, kDefaultPort));
  if (!endpoint || endpoint->host.empty() || endpoint->port == 0) {
    return fail(ErrorCode::kInvalidArgument, fmt::format("\"{}\" is not of the form host:port", text));
  }
  return std::move(*endpoint);
}

}  // namespace

Result<std::vector<runtime::Endpoint>> parse_bootstrap(std::string_view text) {
  std::vector<runtime::Endpoint> endpoints;
  for (const std::string_view broker : nonempty_parts(text, ",")) {
    WEIR_TRY(runtime::Endpoint endpoint, parse_broker(broker));
    endpoints.push_back(std::move(endpoint));
  }
  if (endpoints.empty()) return fail(ErrorCode::kInvalidArgument, "the broker list is empty; expected host:port[,host:port...]");
  return endpoints;
}

}  // namespace weir::client
