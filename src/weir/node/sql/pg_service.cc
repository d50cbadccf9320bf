#include "weir/node/sql/pg_service.h"

#include <fmt/format.h>

#include "weir/node/free_endpoint.h"

namespace weir::node {
namespace {

constexpr std::string_view kSocketName = ".s.PGSQL.";  // followed by the port, as PostgreSQL clients expect

}  // namespace

PgService::PgService(runtime::Environment environment, std::optional<HttpOptions> options, pgwire::SessionRunner& backend,
                     const AccessTokenFile& token_file, const ServiceSecurity* security, std::string owner_dir,
                     int64_t sessions_per_user_max)
    : environment_(environment),
      options_(std::move(options)),
      backend_(backend),
      token_file_(token_file),
      security_(security),
      owner_dir_(std::move(owner_dir)),
      server_(environment_, *this, sessions_per_user_max),
      serving_(environment.executor) {}

Task<Result<void>> PgService::open() {
  if (!options_) co_return Result<void>();
  WEIR_CO_CHECK(co_await server_.listen(co_await free_endpoint(&environment_, *options_)));
  is_open_ = true;
  if (access_control() != nullptr) co_await listen_for_owner();
  co_return Result<void>();
}

Task<void> PgService::listen_for_owner() {
  co_await remove_owner_sockets();  // left by a process that was killed
  const std::string path = fmt::format("{}/{}{}", owner_dir_, kSocketName, server_.local().port);
  const Result<void> opened = co_await server_.listen_on_owner_socket(path);
  if (!opened)
    environment_.log.warning("cannot open the local SQL socket, so the node's owner must also authenticate with a password: {}",
                             opened.error().describe());
}

Task<void> PgService::remove_owner_sockets() {
  const auto entries = co_await environment_.disk.list(owner_dir_);
  if (!entries) co_return;
  for (const runtime::DirEntry& entry : *entries) {
    if (entry.name.starts_with(kSocketName))
      (void)co_await environment_.disk.remove(fmt::format("{}/{}", owner_dir_, entry.name));
  }
}

Task<Result<void>> PgService::serve() {
  if (is_open_) serving_.spawn(&PgService::run, this);
  co_return Result<void>();
}

Task<Result<void>> PgService::stop() {
  server_.request_stop();
  (void)co_await serving_.join();
  if (is_open_ && access_control() != nullptr) co_await remove_owner_sockets();
  co_return Result<void>();
}

std::optional<runtime::Endpoint> PgService::endpoint() const {
  if (!is_open_) return std::nullopt;
  return runtime::Endpoint{options_->told_host.empty() ? options_->bind.host : options_->told_host, server_.local().port};
}

const auth::AccessControl* PgService::access_control() const {
  return security_ != nullptr && security_->access_control.requires_authentication() ? &security_->access_control : nullptr;
}

bool PgService::can_encrypt() const { return security_ != nullptr && security_->encryption.service_network() != nullptr; }

std::unique_ptr<runtime::Stream> PgService::encrypt(std::unique_ptr<runtime::Stream> plain) {
  return security_->encryption.service_network()->serve(std::move(plain));
}

}  // namespace weir::node
