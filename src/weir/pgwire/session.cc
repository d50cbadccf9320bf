#include "weir/pgwire/session.h"

#include <algorithm>

#include "weir/base/sql_state.h"
#include "weir/sql/session_time_zone.h"

namespace weir::pgwire {
namespace {

// A client may send its last statement and disconnect at once: a short statement still completes.
constexpr Duration kDisconnectGrace = 1s;
// How long a terminated session may take to send its FATAL error to a client that does not read.
constexpr Duration kFatalSendTimeout = 1s;
// The wall clock may be set while a session waits for the expiry of its token.
constexpr std::chrono::milliseconds kTokenCheckIntervalMax = 60s;

sql::SessionActivity activity_of(const SessionStart& start, int64_t now_us) {
  const bool is_owner_socket = start.is_authenticated && start.caller.is_owner;
  const bool has_address = !is_owner_socket && start.client_port != 0;
  return {.user = start.user,
          .is_node_owner = is_owner_socket,
          .client_address = has_address ? start.caller.host : "",
          .client_port = has_address ? start.client_port : -1,
          .backend_start_us = now_us};
}

Task<void> close_after(runtime::Executor* executor, Connection* connection, Duration delay) {
  (void)co_await runtime::sleep_until(*executor, executor->now() + delay, connection->closing());
  connection->close();
}

}  // namespace

Session::Session(runtime::Environment& environment, Connection& connection, SessionStart start, std::unique_ptr<Backend> backend,
                 engine::SessionRegistry& registry, SessionScheduler& scheduler)
    : environment_(environment),
      connection_(connection),
      out_(connection.out()),
      start_(std::move(start)),
      registry_(registry),
      scheduler_(scheduler),
      entry_(registry, activity_of(start_, now_us()), static_cast<int32_t>(environment.random.word()), *this),
      calls_(environment.executor, std::move(backend)),
      plans_(environment, calls_, *this),
      watcher_tasks_(environment.executor) {}

Task<void> Session::serve() {
  watcher_tasks_.spawn(&Session::watch, this, connection_.watch());
  const Result<void> started = complete_startup();
  if (!started) terminate(started.error());
  if (start_.token_expires_at) watcher_tasks_.spawn(&Session::end_with_token, this, *start_.token_expires_at);
  if (started) co_await handle_messages();
  if (fatal_error_) {
    out_.report("FATAL", *fatal_error_);
    (void)co_await connection_.send();
  }
  stop_source_.request_stop();
  connection_.close();
  portals_.clear();
  (void)co_await watcher_tasks_.join();
  co_await calls_.join();
}

Result<void> Session::complete_startup() {
  out_.authentication_ok();
  Settings initial;
  WEIR_TRY(const std::vector<std::string> warnings, initial.start(start_));
  transaction_ = TransactionState(std::move(initial));
  for (const std::string& warning : warnings) warn(warning);
  out_.backend_key_data(entry_.activity().pid, entry_.secret());
  return {};
}

Task<void> Session::handle_messages() {
  for (Result<void> handled = co_await send_ready_for_query(); handled && !fatal_error_;) {
    if (!connection_.unread().empty() && scheduler_.should_yield()) co_await scheduler_.next_turn(start_.pool_user());
    const bool is_in_block = transaction_.status() != TransactionStatus::kNone;
    const Duration idle_max = entry_.activity().state == "active" ? Duration::max()
                              : is_in_block                       ? parsed_settings().idle_in_transaction_timeout
                                                                  : parsed_settings().idle_timeout;
    const Deadline deadline =
        idle_max == Duration::max() ? Deadline::never() : Deadline::at(environment_.executor.now() + idle_max);
    const Result<Message> message = co_await connection_.read(true, kMessageBytesMax, deadline, stop_source_.token());
    if (!message && message.error().code() == ErrorCode::kMalformedFrame)
      terminate(message.error().with(SqlState::kProtocolViolation));
    if (!message && message.error().code() == ErrorCode::kDeadlineExceeded) {
      terminate(is_in_block ? Error(SqlState::kIdleInTransactionSessionTimeout,
                                    "terminating connection due to idle-in-transaction timeout")
                            : Error(SqlState::kIdleSessionTimeout, "terminating connection due to idle-session timeout"));
    }
    if (!message || message->type == static_cast<char>(Request::kTerminate)) break;
    const bool is_query = message->type == static_cast<char>(Request::kQuery);
    if (is_query && !message->admitted) {
      send_error(message->admitted.error());
      handled = co_await send_ready_for_query();
    } else if (is_query) {
      Reader reader(message->fields);
      handled = co_await query(read_cstring(reader));
    } else {
      handled = co_await handle_extended_message(&*message);
    }
  }
}

Task<void> Session::watch(Session* session, Task<bool> input_ends) {
  const bool is_orderly = co_await std::move(input_ends);
  co_await close_after(&session->environment_.executor, &session->connection_, is_orderly ? kDisconnectGrace : 0s);
  session->calls_.cancel_all();
}

Task<void> Session::end_with_token(Session* session, TimestampMs expires_at) {
  runtime::Environment& environment = session->environment_;
  for (TimestampMs now = environment.clock.wall_ms(); now < expires_at; now = environment.clock.wall_ms()) {
    const MonoTime next =
        environment.executor.now() + std::min(std::chrono::milliseconds(expires_at - now), kTokenCheckIntervalMax);
    if (!co_await runtime::sleep_until(environment.executor, next, session->stop_source_.token())) co_return;
  }
  session->terminate(Error(SqlState::kAdminShutdown, "terminating connection because the token has expired"));
}

void Session::on_signal(sql::SessionSignal signal) {
  if (signal == sql::SessionSignal::kTerminate)
    terminate(Error(SqlState::kAdminShutdown, "terminating connection due to administrator command"));
  calls_.cancel();
}

void Session::terminate(Error reason) {
  if (stop_source_.stop_requested()) return;
  fatal_error_ = std::move(reason);
  stop_source_.request_stop();
  calls_.cancel_all();
  watcher_tasks_.spawn(&close_after, &environment_.executor, &connection_, kFatalSendTimeout);
}

const Session::ParsedSettings& Session::parsed_settings() {
  if (parsed_settings_.source == transaction_.settings()) return parsed_settings_;
  parsed_settings_ = {.source = transaction_.settings(),
                      .zone = sql::zone_of_setting(settings().find("timezone")),
                      .statement_timeout = settings().timeout("statement_timeout"),
                      .idle_timeout = settings().timeout("idle_session_timeout"),
                      .idle_in_transaction_timeout = settings().timeout("idle_in_transaction_session_timeout")};
  parsed_settings_.zone.is_day_first = settings().find("datestyle") == sql::kDayFirstDateStyle;
  parsed_settings_.zone.has_iso_intervals = settings().find("intervalstyle") == sql::kIsoIntervalStyle;
  plans_.set_zone(parsed_settings_.zone);
  plans_.set_search_path(settings().find("search_path").value_or(""));
  return parsed_settings_;
}

void Session::begin_statement() { calls_.begin(parsed_settings().statement_timeout); }

// One message for each: in a single one, later lines would be its DETAIL, which many drivers do not show.
void Session::warn(const engine::Warnings& warnings, SqlState state) {
  if (warnings.empty() || settings().find("client_min_messages") == "error") return;
  for (const std::string& line : warnings) out_.warning(line, state);
}

void Session::notice(const engine::Warnings& notices) {
  if (notices.empty() || settings().find("client_min_messages") == "error" || settings().find("client_min_messages") == "warning")
    return;
  for (const std::string& line : notices) out_.warning(line, SqlState::kWarning, "NOTICE");
}

void Session::send_error(const Error& error) {
  if (transaction_.status() == TransactionStatus::kNone) warn(transaction_.end(false));
  if (!fatal_error_) out_.report("ERROR", error);
  transaction_.record_error();
}

Task<Result<void>> Session::send_ready_for_query() {
  if (fatal_error_) co_return fail(*fatal_error_);
  ignore_until_sync_ = false;
  const TransactionStatus status = transaction_.status();
  if (status == TransactionStatus::kNone) {
    (void)transaction_.end(true);
    std::erase_if(portals_, [](const auto& portal) { return !portal.second.is_holdable; });
  }
  if (reported_settings_ != transaction_.settings()) {
    for (const std::string_view name : Settings::reported()) {
      const std::optional<std::string> value = settings().find(name);
      if (reported_settings_ == nullptr || reported_settings_->find(name) != value)
        out_.parameter_status(name, value.value_or(""));
    }
    reported_settings_ = transaction_.settings();
    if (status == TransactionStatus::kNone) (void)settings_memory_.resize(settings_bytes(0));
    constexpr size_t kNameBytesMax = 63;  // as in PostgreSQL
    entry_.set_application_name(settings().find("application_name").value_or("").substr(0, kNameBytesMax));
  }
  const std::string_view state = status == TransactionStatus::kNone   ? "idle"
                                 : status == TransactionStatus::kOpen ? "idle in transaction"
                                                                      : "idle in transaction (aborted)";
  entry_.set_idle(state, status != TransactionStatus::kNone, now_us());
  out_.ready_for_query(status);
  co_return co_await connection_.send();
}

}  // namespace weir::pgwire
