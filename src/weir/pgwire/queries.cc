// The simple query protocol, and the execution of each kind of statement.
#include <algorithm>

#include <fmt/format.h>

#include "weir/base/split.h"
#include "weir/base/text.h"
#include "weir/engine/own_writes.h"
#include "weir/pgwire/positions.h"
#include "weir/pgwire/session.h"
#include "weir/sql/masked_sql.h"
#include "weir/sql/parser/print.h"
#include "weir/sql/pg_catalog/oid_map.h"

namespace weir::pgwire {
namespace {

// Most queries finish within this time and need only one call to the engine.
constexpr Duration kFirstRowsWait = 20ms;
constexpr size_t kSplitStatementsMax = 1024;  // that are split off a script at once

columnar::Value text_value(std::string text) { return {.type = {.kind = columnar::TypeKind::kText}, .datum = std::move(text)}; }

// Returns the result's text as one row per line.
std::shared_ptr<RowReader> rows_of_text(const engine::StatementResult& result) {
  std::vector<std::vector<columnar::Value>> rows;
  for (std::string_view rest = result.text; !rest.empty();) rows.push_back({text_value(std::string(take_part(rest, '\n')))});
  return std::make_shared<RowReader>(std::make_shared<const columnar::Schema>(engine::text_columns(result.tag)), rows,
                                     engine::Warnings());
}

// DDL statements in one message are executed as one unit, like a file of views.
bool is_one_unit(const ScriptStatement& first, Script rest) {
  if (first.kind != StatementKind::kOther) return false;
  size_t count = 1;
  for (; const std::optional<ScriptStatement> statement = rest.next(); ++count) {
    if (statement->kind != StatementKind::kOther) return false;
  }
  return count > 1;
}

// The next statements of `script`, which iterates over `text`.
std::vector<ScriptStatement> split_statements(Script& script, std::string_view text, bool is_first) {
  std::vector<ScriptStatement> statements;
  while (statements.size() < kSplitStatementsMax) {
    const std::optional<ScriptStatement> statement = script.next();
    if (!statement) break;
    if (is_first && statements.empty() && is_one_unit(*statement, script)) return {{text, statement->kind}};
    statements.push_back(*statement);
  }
  return statements;
}

bool mentions(std::string_view sql, std::string_view lowercase_name) {
  const auto lowercase = [](char c) { return ascii_lower(c); };
  return !std::ranges::search(sql, lowercase_name, {}, lowercase).empty();
}

}  // namespace

Task<Result<void>> Session::query(std::string_view text) {
  entry_.begin_statement(text, now_us());
  const Result<void> sent = co_await run_script(text);
  if (connection_.has_send_failed()) co_return sent;
  if (!sent) send_error(sent.error());
  is_multi_statement_ = false;
  co_return co_await send_ready_for_query();
}

Task<Result<void>> Session::run_script(std::string_view text) {
  Script script(text);
  const std::vector<Format> as_text;
  begin_statement();
  for (bool is_first = true;; is_first = false) {
    const auto split = [&] { return Result<std::vector<ScriptStatement>>(split_statements(script, text, is_first)); };
    WEIR_CO_TRY(const std::vector<ScriptStatement> statements, co_await compute(text.size(), split));
    if (is_first && statements.empty()) out_.empty_message('I');
    if (is_first) is_multi_statement_ = statements.size() > 1;
    for (const ScriptStatement& statement : statements) {
      if (is_multi_statement_) {
        if (scheduler_.should_yield()) co_await scheduler_.next_turn(start_.pool_user());
        if (calls_.token().stop_requested()) WEIR_CO_CHECK(calls_.check());
        begin_statement();
      }
      Result<Outcomes> outcomes = co_await run_with_constants(statement);
      if (!outcomes) {
        const auto locate = [&]() -> Result<void> { return fail(map_position_to_whole(outcomes.error(), statement.text, text)); };
        co_return co_await compute(text.size() / SessionScheduler::kValueBytesPerTextByte, locate);
      }
      for (Outcome& outcome : *outcomes) WEIR_CO_CHECK(co_await send_result(&outcome, &as_text, true, UINT64_MAX));
    }
    if (statements.size() < kSplitStatementsMax) co_return Result<void>();
  }
}

Task<Result<Session::Outcomes>> Session::run(ScriptStatement statement, std::shared_ptr<engine::PlannedWrite> planned) {
  WEIR_CO_CHECK(check_statement_size(statement.text.size()));
  std::optional<SessionCommand> command;
  if (statement.kind == StatementKind::kCommand) {
    WEIR_CO_TRY(command, co_await parse_with(&parse_command, statement.text));
  }
  if (transaction_.status() == TransactionStatus::kFailed && !(command && command->is_allowed_after_error())) {
    co_return fail(SqlState::kInFailedSqlTransaction,
                   "current transaction is aborted, commands ignored until end of transaction block");
  }
  if (!command) transaction_.record_query();
  if (own_writes_ == nullptr && (statement.kind == StatementKind::kWrite || statement.kind == StatementKind::kCopy))
    own_writes_ = std::make_shared<engine::OwnWrites>();
  if (statement.kind == StatementKind::kWrite || statement.kind == StatementKind::kOther)
    co_return co_await execute_text(statement.text, std::move(planned));
  if (statement.kind == StatementKind::kExecute) co_return co_await execute_prepared(statement.text);
  Outcomes outcomes(1);
  if (command) {
    if (const auto* const set = std::get_if<SetCommand>(&command->what)) {
      for (const SettingAssignment& assignment : set->assignments) WEIR_CO_CHECK(co_await check_role(assignment));
    }
    WEIR_CO_TRY(outcomes.front(), run_command(*command));
  } else {
    WEIR_CO_TRY(outcomes.front(), co_await run_single_result(statement));
  }
  co_return outcomes;
}

Task<Result<Session::Outcomes>> Session::run_with_constants(ScriptStatement statement) {
  if (const auto query = statement.kind == StatementKind::kQuery ? QueryTemplate::of(statement.text, {}) : std::nullopt) {
    Outcomes outcomes = co_await run_cached(&*query, {});
    if (!outcomes.empty()) co_return outcomes;
  }
  std::shared_ptr<engine::PlannedWrite> planned;
  if (const auto write = statement.kind == StatementKind::kWrite ? QueryTemplate::of(statement.text, {}) : std::nullopt) {
    (void)parsed_settings();  // as in run_cached()
    planned = co_await plans_.write(&*write, {});
  }
  co_return co_await run(statement, std::move(planned));
}

Task<Session::Outcomes> Session::run_cached(const QueryTemplate* query, std::span<const ParameterText> bound) {
  Outcomes outcomes;
  if (transaction_.status() == TransactionStatus::kFailed) co_return outcomes;
  transaction_.record_query();
  (void)parsed_settings();  // an argument of EXECUTE may have called set_config()
  if (own_writes_ != nullptr && settings().find(engine::kReadYourWrites) == "on") co_return outcomes;
  std::shared_ptr<RowReader> rows = co_await plans_.read(query, bound);
  if (rows != nullptr) outcomes.push_back({.tag = "SELECT {}", .rows = std::move(rows), .is_from_cached_plan = true});
  co_return outcomes;
}

Task<Result<Session::Outcome>> Session::run_single_result(ScriptStatement statement) {
  if (statement.kind == StatementKind::kPrepare) co_return co_await prepare(statement.text);
  if (statement.kind == StatementKind::kDeclare) co_return co_await declare(statement.text);
  if (statement.kind == StatementKind::kFetch) co_return co_await fetch(statement.text);
  if (statement.kind == StatementKind::kCopy) {
    WEIR_CO_TRY(CopyStatement copy, co_await parse_with(&parse_copy, statement.text));
    if (copy.is_from) co_return co_await copy_in(statement.text, std::move(copy.options));
    Result<std::shared_ptr<RowReader>> rows = co_await open_row_reader(copy.query);
    if (!rows) co_return fail(map_copy_error_position(rows.error(), copy, statement.text));
    co_return Outcome{.tag = "COPY {}", .rows = std::move(*rows), .copy = std::move(copy)};
  }
  WEIR_CO_TRY(std::shared_ptr<RowReader> rows, co_await open_row_reader(statement.text));
  co_return Outcome{.tag = "SELECT {}", .rows = std::move(rows)};
}

CallContext Session::make_call_context(std::string_view sql) {
  engine::RequestPtr request = entry_.new_request();
  request->is_read_only = settings().is_read_only();
  request->session.settings = settings().overrides();
  request->own_writes = own_writes_;
  // There can be thousands: they are copied only for a statement that can read them.
  if (!prepared_.empty() && mentions(sql, "pg_prepared_statements")) {
    for (const auto& [name, prepared] : prepared_) {
      if (name.empty()) continue;
      const bool is_from_sql = !prepared.declaration.empty();
      request->session.prepared.push_back({name,
                                           is_from_sql ? prepared.declaration : prepared.text,
                                           prepared.prepare_time_us,
                                           {prepared.parameters.begin(), prepared.parameters.end()},
                                           is_from_sql,
                                           prepared.counts->generic,
                                           prepared.counts->custom});
    }
  }
  return {.request = std::move(request), .stop = calls_.token()};
}

Task<Result<void>> Session::check_role(SettingAssignment assignment) {
  const std::string role = assignment.value.value_or("none");
  if (!start_.is_authenticated || ascii_lower(assignment.name) != "role" || role == "none" || role == start_.user)
    co_return Result<void>();
  const std::string sql = fmt::format(
      "SELECT 1 FROM pg_catalog.pg_roles WHERE rolname = {} AND oid > {} AND ({} OR pg_catalog.pg_has_role(oid, 'member'))",
      sql::print_string(role), sql::kUserOid, start_.is_superuser);
  WEIR_CO_TRY(const std::shared_ptr<RowReader> rows, co_await open_row_reader(sql));
  WEIR_CO_TRY(const bool is_allowed, co_await rows->has_next());
  if (is_allowed) co_return Result<void>();
  co_return fail(SqlState::kInsufficientPrivilege, fmt::format("permission denied to set role \"{}\"", role));
}

// A client can name any database, and might believe that it changes a copy.
void Session::warn_of_database(std::string_view sql) {
  if (has_warned_of_database_) return;
  const auto named = std::ranges::find(start_.parameters, "database", [](const auto& parameter) { return parameter.first; });
  if (named == start_.parameters.end() || named->second.empty() || named->second == "weir" || !sql::is_ddl(sql)) return;
  has_warned_of_database_ = true;
  warn(
      fmt::format("this session changes the database \"weir\", not \"{}\": there is only one; use a schema to keep objects apart",
                  named->second));
}

Task<Result<void>> Session::apply_effects(const sql::SessionContext* context) {
  for (const std::string& warning : context->effects.warnings) warn(warning);
  for (const sql::SessionEffects::SettingChange& change : context->effects.settings) {
    const SettingAssignment assignment{change.name, change.value};
    WEIR_CO_CHECK(co_await check_role(assignment));
    WEIR_CO_CHECK(assign({assignment}, change.is_local));
    if (scheduler_.should_yield()) co_await scheduler_.next_turn(start_.pool_user());
    if (connection_.closing().stop_requested()) break;
  }
  registry_.deliver(context->effects);
  co_return Result<void>();
}

Task<Result<std::shared_ptr<RowReader>>> Session::open_row_reader(std::string_view sql) {
  const CallContext call_context = make_call_context(sql);
  WEIR_CO_TRY(engine::FetchedRows first,
              co_await calls_.wait_for(calls_.backend().query(std::string(sql), kFirstRowsWait, call_context)));
  auto rows = std::make_shared<RowReader>(calls_, std::move(first), call_context.request);
  const sql::SessionContext& context = call_context.request->session;
  if (context.has_signal_call || context.has_setting_call) {
    WEIR_CO_CHECK(co_await rows->has_next());  // such a query returns rows only after it has finished
    WEIR_CO_CHECK(co_await apply_effects(&context));
    if (calls_.token().stop_requested()) WEIR_CO_CHECK(calls_.check());  // it may have signalled its own session
  }
  co_return rows;
}

Task<Result<Session::Outcomes>> Session::execute_text(std::string_view sql, std::shared_ptr<engine::PlannedWrite> planned) {
  if (planned == nullptr) warn_of_database(sql);
  const CallContext call_context = make_call_context(sql);
  call_context.request->planned_write = planned;
  WEIR_CO_TRY(std::vector<engine::StatementResult> results,
              co_await calls_.wait_for_outcome(calls_.backend().execute(std::string(sql), call_context)));
  WEIR_CO_CHECK(co_await apply_effects(&call_context.request->session));
  Outcomes outcomes;
  for (engine::StatementResult& result : results) {
    Outcome& outcome = outcomes.emplace_back(Outcome{.tag = result.tag, .warnings = result.warnings, .notices = result.notices});
    outcome.is_from_cached_plan = planned != nullptr && planned->was_used;
    if (result.rows) {
      outcome.rows = std::make_shared<RowReader>(std::make_shared<const columnar::Schema>(std::move(result.rows->schema)),
                                                 result.rows->rows, result.rows->warnings);
    } else if (!result.text.empty()) {
      outcome.rows = rows_of_text(result);
    }
    const bool is_write =
        result.tag.starts_with("INSERT") || result.tag.starts_with("UPDATE") || result.tag.starts_with("DELETE");
    if ((is_write || outcome.rows == nullptr) && result.tag != "SHOW" && !result.tag.ends_with(" 0"))
      transaction_.record_change();
  }
  co_return outcomes;
}

Task<Result<Session::Outcome>> Session::declare(std::string_view text) {
  WEIR_CO_TRY(const DeclareStatement declared, co_await parse_with(&parse_declare, text));
  if (transaction_.status() == TransactionStatus::kNone && !is_multi_statement_ && !declared.is_holdable) {
    co_return fail_with_hint(SqlState::kNoActiveSqlTransaction, "DECLARE CURSOR can only be used in transaction blocks",
                             "Run BEGIN first, or declare the cursor WITH HOLD.");
  }
  if (portals_.contains(declared.name))
    co_return fail(SqlState::kDuplicateCursor, fmt::format("cursor \"{}\" already exists", declared.name));
  if (portals_.size() >= kPortalsMax)
    co_return fail(SqlState::kProgramLimitExceeded, fmt::format("a session can have at most {} open cursors", kPortalsMax));
  Result<std::shared_ptr<RowReader>> rows = co_await open_row_reader(declared.query);
  if (!rows) co_return fail(map_position_to_whole(rows.error(), declared.query, text));
  (*rows)->suspend();
  Portal portal{.description = (*rows)->columns(), .outcomes = Outcomes(), .is_holdable = declared.is_holdable};
  portal.outcomes->push_back({.tag = "SELECT {}", .rows = std::move(*rows)});
  WEIR_CO_CHECK(reserve(declared.name, portal, portal.description));
  portals_.insert_or_assign(declared.name, std::move(portal));
  co_return Outcome{.tag = "DECLARE CURSOR"};
}

Task<Result<Session::Outcome>> Session::fetch(std::string_view text) {
  WEIR_CO_TRY(const FetchStatement statement, co_await parse_with(&parse_fetch, text));
  const auto portal = portals_.find(statement.name);
  const bool is_open = portal != portals_.end() && portal->second.outcomes && !portal->second.outcomes->empty() &&
                       portal->second.outcomes->front().rows;
  if (!is_open) co_return fail(SqlState::kInvalidCursorName, fmt::format("cursor \"{}\" does not exist", statement.name));
  if (statement.is_move)
    co_return fail_with_hint(SqlState::kFeatureNotSupported, "MOVE is not supported", "Use FETCH, and discard the rows.");
  if (statement.count == uint64_t{0} && portal->second.outcomes->front().rows->count() > 0)
    co_return fail_with_hint(SqlState::kFeatureNotSupported, "cursor can only scan forward", "FETCH 0 would read a row again.");
  co_return Outcome{.tag = "FETCH {}", .rows = portal->second.outcomes->front().rows, .remaining_rows = statement.count};
}

}  // namespace weir::pgwire
