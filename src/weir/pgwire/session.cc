#include "weir/pgwire/session.h"

#include "weir/base/sql_state.h"

namespace weir::pgwire {
namespace {

constexpr size_t kMessageBytesMax = 64u << 20;

}  // namespace

Session::Session(runtime::Environment& environment, Connection& connection, SessionStart start, std::unique_ptr<Asker> asker,
                 engine::SessionRegistry& registry)
    : environment_(environment),
      connection_(connection),
      out_(connection.out()),
      start_(std::move(start)),
      entry_(registry, {.user = start_.user}, static_cast<int32_t>(environment.random.word()),
             [this](sql::SessionSignal) { calls_.cancel(); }),
      calls_(environment) {
  calls_.set_asker(std::move(asker));
}

Result<void> Session::greet() {
  out_.authenticated();
  WEIR_TRY(const std::vector<std::string> warnings, settings_.start(start_));
  for (const std::string& warning : warnings) out_.warning(warning, SqlState::kWarning);
  for (const auto& [name, value] : settings_.all()) {
    if (Settings::is_reported(name)) out_.parameter(Settings::shown_name(name), value);
  }
  out_.key(entry_.activity().pid, entry_.secret());
  out_.ready(transaction_);
  return {};
}

Task<void> Session::watch(Session* session, Task<bool> input_ends) {
  runtime::Executor& executor = session->environment_.executor;
  // A client may send its last statement and disconnect at once: a short statement still completes.
  const bool is_orderly = co_await std::move(input_ends);
  if (is_orderly) (void)co_await runtime::sleep_until(executor, executor.now() + 1s, session->connection_.closing());
  session->connection_.close();
  session->calls_.cancel();
}

Task<void> Session::serve() {
  runtime::TaskGroup watching(environment_.executor);
  watching.spawn(&Session::watch, this, connection_.watch());
  const Result<void> greeted = greet();
  if (!greeted) out_.report("FATAL", greeted.error());
  const Result<void> sent = co_await send();
  for (bool goes_on = greeted && sent; goes_on;) {
    const Result<Message> message = co_await connection_.read(true, kMessageBytesMax);
    if (!message && message.error().code() == ErrorCode::kMalformedFrame) {
      out_.report("FATAL", message.error().with(SqlState::kProtocolViolation));
      (void)co_await send();
    }
    if (!message || message->type == static_cast<char>(Request::kTerminate)) break;
    const Result<void> handled = co_await handle(&*message);
    goes_on = handled.has_value();
  }
  connection_.close();
  portals_.clear();
  (void)co_await watching.join();
  co_await calls_.join();
}

Task<Result<void>> Session::handle(const Message* message) {
  if (message->type == static_cast<char>(Request::kQuery)) {
    Reader reader(message->fields);
    const std::string text(read_text(reader));
    skips_until_sync_ = false;
    co_return co_await query(text);
  }
  co_return co_await extended(message);
}

}  // namespace weir::pgwire
