// Queries sent as text, and what comes of each statement.
#include <algorithm>

#include <fmt/format.h>

#include "weir/base/sql_state.h"
#include "weir/pgwire/session.h"
#include "weir/pgwire/sqlstate.h"

namespace weir::pgwire {
namespace {

constexpr std::string_view kFailedSentence = "current transaction is aborted, commands ignored until end of transaction block";

columnar::Value text_value(std::string text) { return {.type = {.kind = columnar::TypeKind::kText}, .is = std::move(text)}; }

// A text as rows, a line each.
std::shared_ptr<RowReader> rows_of_text(const engine::StatementResult& result) {
  std::vector<std::vector<columnar::Value>> rows;
  for (std::string_view rest = result.text; !rest.empty();) {
    const size_t end = rest.find('\n');
    rows.push_back({text_value(std::string(rest.substr(0, end)))});
    rest = end == std::string_view::npos ? std::string_view() : rest.substr(end + 1);
  }
  return std::make_shared<RowReader>(std::make_shared<const columnar::Schema>(engine::text_columns(result.tag)), rows, "");
}

}  // namespace

void Session::refuse(const Error& error) {
  out_.report("ERROR", error.sql_state() == SqlState::kNone ? error.with(sqlstate_of(error)) : error);
  if (transaction_ == Transaction::kOpen) transaction_ = Transaction::kFailed;
}

Task<Result<void>> Session::query(std::string text) {
  const std::vector<ScriptStatement> statements = statements_of(text);
  if (statements.empty()) out_.bare('I');
  // Statements that change something and come together are done together: a file of views is one unit.
  const bool are_one =
      statements.size() > 1 && transaction_ != Transaction::kFailed &&
      std::ranges::all_of(statements, [](const ScriptStatement& one) { return one.kind == StatementKind::kOther; });
  const ScriptStatement whole{.text = text, .kind = StatementKind::kOther, .words = {}};
  const size_t count = are_one ? 1 : statements.size();
  bool goes_on = true;
  for (size_t i = 0; goes_on && i < count; ++i) {
    Result<Outcomes> outcomes = co_await run(are_one ? &whole : &statements[i]);
    Result<void> answered = outcomes ? Result<void>() : fail(outcomes.error());
    const std::vector<Form> as_text;
    for (size_t next = 0; answered && next < outcomes->size(); ++next)
      answered = co_await answer(&(*outcomes)[next], &as_text, true, UINT64_MAX);
    if (connection_.is_lost()) co_return answered;
    if (!answered) refuse(answered.error());
    goes_on = answered.has_value();
  }
  out_.ready(transaction_);
  co_return co_await send();
}

Task<Result<Session::Outcomes>> Session::run(const ScriptStatement* statement) {
  const std::string first = statement->words.empty() ? "" : statement->words.front();
  const bool ends = first == "rollback" || first == "abort" || first == "commit" || first == "end";
  if (transaction_ == Transaction::kFailed && !ends)
    co_return fail(Error(ErrorCode::kInvalidRequest, std::string(kFailedSentence)));
  calls_.begin(settings_.timeout("statement_timeout"));
  Outcomes outcomes;
  switch (statement->kind) {
    case StatementKind::kWrite:
    case StatementKind::kOther: co_return co_await execute_text(std::string(statement->text));
    case StatementKind::kQuery: {
      WEIR_CO_TRY(std::shared_ptr<RowReader> rows, co_await open_rows(&calls_, std::string(statement->text)));
      outcomes.push_back({.tag = "SELECT {}", .rows = std::move(rows)});
      break;
    }
    case StatementKind::kSession: {
      WEIR_CO_TRY(Outcome outcome, run_session_words(statement->words));
      outcomes.push_back(std::move(outcome));
      break;
    }
    case StatementKind::kDeclare: {
      WEIR_CO_TRY(Outcome outcome, co_await declare(std::string(statement->text)));
      outcomes.push_back(std::move(outcome));
      break;
    }
    case StatementKind::kFetch: {
      WEIR_CO_TRY(Outcome outcome, fetch(statement->text));
      outcomes.push_back(std::move(outcome));
      break;
    }
    case StatementKind::kCopy: {
      WEIR_CO_TRY(CopyWords words, parse_copy(statement->text));
      WEIR_CO_TRY(std::shared_ptr<RowReader> rows, co_await open_rows(&calls_, words.query));
      outcomes.push_back({.tag = "COPY {}", .rows = std::move(rows), .copy = std::move(words)});
      break;
    }
  }
  co_return outcomes;
}

Task<Result<Session::Outcomes>> Session::execute_text(std::string sql) {
  WEIR_CO_TRY(std::vector<engine::StatementResult> results, co_await calls_.wait_for(calls_.asker().execute(std::move(sql))));
  Outcomes outcomes;
  for (engine::StatementResult& result : results) {
    Outcome& outcome = outcomes.emplace_back(Outcome{.tag = result.tag, .rows = nullptr});
    outcome.warning = result.warning;
    if (result.rows) {
      outcome.rows = std::make_shared<RowReader>(std::make_shared<const columnar::Schema>(std::move(result.rows->schema)),
                                                 result.rows->rows, result.rows->warning);
    } else if (!result.text.empty()) {
      outcome.rows = rows_of_text(result);
    }
  }
  co_return outcomes;
}

Task<Result<Session::Outcome>> Session::declare(std::string text) {
  WEIR_CO_TRY(const Declaration declared, parse_declare(text));
  if (transaction_ == Transaction::kNone && !declared.is_held) {
    co_return fail(ErrorCode::kInvalidArgument,
                   "DECLARE CURSOR can only be used in transaction blocks\nwrite BEGIN before it, or WITH HOLD");
  }
  if (portals_.contains(declared.name))
    co_return fail(ErrorCode::kInvalidArgument, fmt::format("cursor \"{}\" already exists", declared.name));
  WEIR_CO_TRY(std::shared_ptr<RowReader> rows, co_await open_rows(&calls_, declared.query));
  Portal portal{
      .text = declared.query, .forms = {}, .told = rows->columns(), .outcomes = Outcomes(), .is_held = declared.is_held};
  portal.outcomes->push_back({.tag = "SELECT {}", .rows = std::move(rows)});
  portals_.insert_or_assign(declared.name, std::move(portal));
  co_return Outcome{.tag = "DECLARE CURSOR", .rows = nullptr};
}

Result<Session::Outcome> Session::fetch(std::string_view text) {
  WEIR_TRY(const FetchWords words, parse_fetch(text));
  const auto portal = portals_.find(words.name);
  const bool is_open = portal != portals_.end() && portal->second.outcomes && !portal->second.outcomes->empty() &&
                       portal->second.outcomes->front().rows;
  if (!is_open) return fail(ErrorCode::kNotFound, fmt::format("cursor \"{}\" does not exist", words.name));
  if (words.is_move) return fail(ErrorCode::kUnsupportedFeature, "MOVE is not there: write FETCH, and leave the rows");
  return Outcome{.tag = "FETCH {}", .rows = portal->second.outcomes->front().rows, .left = words.count};
}

}  // namespace weir::pgwire
