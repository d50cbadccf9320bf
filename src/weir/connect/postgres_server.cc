#include "weir/connect/postgres_server.h"

#include <utility>

#include <fmt/core.h>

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
  postgres::ServerAddress& address = server.address;
  WEIR_CO_TRY(std::string password, co_await context->resolve_secret(server.password));
  address.password = auth::Secret(std::move(password));
  WEIR_CO_TRY(const tls::Settings allowed,
              co_await context->tls_settings(address.ca_file, address.certificate_file, address.key_file));
  address.ca_file = allowed.trusted.file;
  address.certificate_file = allowed.certificate.file;
  address.key_file = allowed.key.file;
  const std::string failure = fmt::format("cannot connect to PostgreSQL at {}", address.at.text());
  const Deadline deadline = Deadline::at(context->env().executor.now() + address.connect_timeout);
  auto connection = co_await postgres::Connection::open(&context->env(), std::move(address), deadline, std::move(stop));
  // A proxy without a server, or a server that crashes, closes the connection during startup.
  if (!connection && connection.error().code() == ErrorCode::kMalformedFrame)
    co_return fail(Error(ErrorCode::kUnavailable, connection.error().message()).within(failure));
  if (!connection && !postgres::sqlstate_of(connection.error()).empty())
    co_return fail(connection.error().within("cannot connect to PostgreSQL"));
  // The message of a refused connection has the address already.
  if (!connection && connection.error().code() != ErrorCode::kConnectionRefused)
    co_return fail(connection.error().within(failure));
  co_return std::move(connection);
}

}  // namespace weir::connect
