#include "weir/connect/postgres_server.h"

#include <utility>

#include "weir/postgres/hosts.h"

namespace weir::connect {

Result<PostgresServer> read_postgres_server(Options& options) {
  WEIR_TRY(const std::string url, options.required("url"));
  Result<postgres::ServerAddress> address = postgres::parse_url(url);
  if (!address) return options.invalid("url", address.error().message());
  WEIR_TRY(std::string password, options.secret("password"));
  return PostgresServer{std::move(*address), std::move(password)};
}

Task<Result<std::unique_ptr<postgres::Connection>>> connect_to_postgres(Context* context, PostgresServer server,
                                                                        runtime::StopToken stop) {
  WEIR_CO_CHECK(co_await context->resolve_login(&server.address, server.password));
  co_return co_await postgres::connect_to_any_host(&context->env(), std::move(server.address), std::move(stop));
}

}  // namespace weir::connect
