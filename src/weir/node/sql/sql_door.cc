#include "weir/node/sql/sql_door.h"

#include <fmt/format.h>

#include "weir/node/free_endpoint.h"

namespace weir::node {
namespace {

constexpr std::string_view kSocketName = ".s.PGSQL.";  // and the port: where PostgreSQL's clients look in a directory

}  // namespace

SqlDoor::SqlDoor(runtime::Environment environment, std::optional<HttpOptions> where, pgwire::SessionBackend& backend,
                 const Entrance* entrance, std::string owner_dir)
    : environment_(environment),
      where_(std::move(where)),
      backend_(backend),
      entrance_(entrance),
      owner_dir_(std::move(owner_dir)),
      server_(environment_, *this),
      serving_(environment.executor) {}

Task<Result<void>> SqlDoor::open() {
  if (!where_) co_return Result<void>();
  WEIR_CO_CHECK(co_await server_.listen(co_await free_endpoint(&environment_, *where_)));
  is_open_ = true;
  if (gate() != nullptr) co_await open_to_owner();
  co_return Result<void>();
}

Task<void> SqlDoor::open_to_owner() {
  co_await remove_owner_sockets();  // of a process that was killed
  const std::string path = fmt::format("{}/{}{}", owner_dir_, kSocketName, server_.local().port);
  const Result<void> opened = co_await server_.listen_to_owner(path);
  if (!opened) environment_.log.warning("SQL asks the owner of this node for a password, too: {}", opened.error().describe());
}

Task<void> SqlDoor::remove_owner_sockets() {
  const auto entries = co_await environment_.disk.list(owner_dir_);
  if (!entries) co_return;
  for (const runtime::DirEntry& entry : *entries) {
    if (entry.name.starts_with(kSocketName))
      (void)co_await environment_.disk.remove(fmt::format("{}/{}", owner_dir_, entry.name));
  }
}

Task<Result<void>> SqlDoor::serve() {
  if (is_open_) serving_.spawn(&SqlDoor::run, this);
  co_return Result<void>();
}

Task<Result<void>> SqlDoor::stop() {
  server_.request_stop();
  (void)co_await serving_.join();
  if (is_open_ && gate() != nullptr) co_await remove_owner_sockets();
  co_return Result<void>();
}

std::optional<runtime::Endpoint> SqlDoor::endpoint() const {
  if (!is_open_) return std::nullopt;
  return runtime::Endpoint{where_->told_host.empty() ? where_->bind.host : where_->told_host, server_.local().port};
}

const auth::Gate* SqlDoor::gate() const { return entrance_ != nullptr && entrance_->gate.asks() ? &entrance_->gate : nullptr; }

bool SqlDoor::can_encrypt() const { return entrance_ != nullptr && entrance_->encryption.for_doors() != nullptr; }

std::unique_ptr<runtime::Stream> SqlDoor::encrypt(std::unique_ptr<runtime::Stream> plain) {
  return entrance_->encryption.for_doors()->serve(std::move(plain));
}

}  // namespace weir::node
