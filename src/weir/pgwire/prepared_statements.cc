// Describes prepared statements, and executes PREPARE and EXECUTE, which share a namespace with the extended protocol.
#include <algorithm>

#include <fmt/format.h>

#include "weir/pgwire/positions.h"
#include "weir/pgwire/prepare_command.h"
#include "weir/pgwire/session.h"

namespace weir::pgwire {
namespace {

// A query whose select list is made of pieces of the client's statement, so that the engine resolves or evaluates them.
class SelectList {
 public:
  // Adds an item that is the concatenation of `before`, `piece` and `after`.
  void add(std::string_view before, std::string_view piece, std::string_view after) {
    sql_ += fmt::format("{} {}", pieces_.empty() ? "SELECT" : ",", before);
    pieces_.emplace_back(sql_.size(), piece);
    sql_.append(piece).append(after);
  }
  const std::string& sql() const { return sql_; }
  // Maps the position of an error in sql() to `statement`, which contains the pieces.
  Error in_statement(const Error& error, std::string_view statement) const {
    const std::optional<size_t> offset = error_offset(error, sql_);
    if (!offset) return error;
    auto found = std::ranges::upper_bound(pieces_, *offset, {}, &Piece::first);
    if (found != pieces_.begin()) --found;
    const auto& [begin, piece] = *found;
    const size_t within = *offset >= begin && *offset < begin + piece.size() ? *offset - begin : 0;
    return with_position(error, statement, static_cast<size_t>(piece.data() - statement.data()) + within);
  }

 private:
  using Piece = std::pair<size_t, std::string_view>;  // its offset in sql_
  std::string sql_;
  std::vector<Piece> pieces_;
};

// The most items in one SelectList; well below the engine's column limit.
constexpr size_t kSelectListMax = 500;

// Appends the values of the current row to `literals`, each with the type of its parameter.
Result<void> add_literals(const RowReader& row, const std::vector<Oid>& types, std::vector<std::string>& literals) {
  for (const columnar::ColumnPtr& column : row.batch().columns) {
    const columnar::Value value = column->value(row.row());
    const std::string text = value.is_null() ? "" : text_of(value);
    const std::optional<ByteView> bytes = value.is_null() ? std::nullopt : std::optional(as_bytes(text));
    WEIR_TRY(std::string literal, literal_of(types[literals.size()], Format::kText, bytes));
    literals.push_back(std::move(literal));
  }
  return {};
}

}  // namespace

std::unexpected<Error> undefined_statement(std::string_view name) {
  return fail(SqlState::kInvalidSqlStatementName, fmt::format("prepared statement \"{}\" does not exist", name));
}

Result<void> check_result_types(const std::optional<columnar::Schema>& description, const RowReader* rows) {
  const auto kind_of = [](const columnar::Field& field) { return field.type.kind; };
  if (!description || rows == nullptr || std::ranges::equal(description->fields, rows->columns().fields, {}, kind_of, kind_of))
    return {};
  return fail(SqlState::kFeatureNotSupported, "cached plan must not change result type");
}

Result<void> Session::add_prepared(const std::string& name, Prepared prepared) {
  if (prepared_.size() >= kPreparedMax && !name.empty() && !prepared_.contains(name)) {
    return fail_with_hint(SqlState::kProgramLimitExceeded,
                          fmt::format("a session can have at most {} prepared statements", kPreparedMax),
                          "Release some with DEALLOCATE.");
  }
  WEIR_CHECK(reserve(name, prepared, prepared.description));
  prepared.prepare_time_us = now_us();
  prepared_.insert_or_assign(name, std::move(prepared));
  return {};
}

Task<Result<Session::DescribedColumns>> Session::describe_text(std::string_view text, std::vector<Oid>* parameters) {
  WEIR_CO_TRY(const std::optional<ScriptStatement> statement, co_await parse_with(&first_statement, text));
  if (!statement) co_return DescribedColumns();
  const auto in_text = [&](const Error& error) { return fail(map_position_to_whole(error, statement->text, text)); };
  const StatementKind kind = statement->kind;
  if (kind == StatementKind::kQuery || kind == StatementKind::kWrite || kind == StatementKind::kOther) {
    std::vector<columnar::Type> types(parameters->size());
    std::ranges::transform(*parameters, types.begin(), type_of);
    WEIR_CO_TRY(engine::StatementDescription found,
                co_await calls_.wait_for(calls_.backend().describe(std::string(text), std::move(types), make_call_context(""))));
    for (size_t i = 0; i < std::min(parameters->size(), found.parameters.size()); ++i) {
      if ((*parameters)[i] == kUnknownOid) (*parameters)[i] = oid_of(found.parameters[i]);
    }
    co_return std::move(found.columns);
  }
  if (kind == StatementKind::kExecute) {
    const Result<ExecuteCommand> execute = co_await parse_with(&parse_execute, statement->text);
    if (!execute) co_return in_text(execute.error());
    const auto found = prepared_.find(execute->name);
    if (found == prepared_.end()) co_return undefined_statement(execute->name);
    if (found->second.description && execute->explain.empty()) co_return found->second.description;
    if (found->second.kind == StatementKind::kExecute) co_return DescribedColumns();
    const std::string sql = std::string(execute->explain) + found->second.text;
    std::vector<Oid> types = found->second.parameters;
    const Result<DescribedColumns> description = co_await describe_text(sql, &types);
    co_return description ? description : fail(clear_position(description.error()));
  }
  Result<Outcome> outcome = Outcome{};
  if (kind == StatementKind::kFetch) outcome = co_await fetch(statement->text);
  if (kind == StatementKind::kCommand) {
    const Result<SessionCommand> command = co_await parse_with(&parse_command, statement->text);
    if (command && std::holds_alternative<ShowCommand>(command->what)) outcome = run_command(*command);
  }
  if (!outcome) co_return in_text(outcome.error());
  co_return outcome->rows == nullptr ? DescribedColumns() : outcome->rows->columns();
}

Task<Result<Session::Outcome>> Session::prepare(std::string_view text) {
  WEIR_CO_TRY(const PrepareCommand command, co_await parse_with(&parse_prepare, text));
  if (prepared_.contains(command.name))
    co_return fail(SqlState::kDuplicatePreparedStatement, fmt::format("prepared statement \"{}\" already exists", command.name));
  WEIR_CO_TRY(const size_t count, co_await parse_with(&parameter_count, text));
  Prepared prepared{.text = std::string(command.statement), .declaration = std::string(text)};
  WEIR_CO_TRY(const std::optional<ScriptStatement> statement, co_await parse_with(&first_statement, prepared.text));
  if (statement) prepared.kind = statement->kind;
  prepared.parameters.resize(std::max(count, command.types.size()), kUnknownOid);
  for (size_t first = 0; first < command.types.size(); first += kSelectListMax) {
    const size_t end = std::min(first + kSelectListMax, command.types.size());
    SelectList list;
    for (size_t i = first; i < end; ++i)
      list.add(command.types[i] == "unknown" ? "(NULL /* " : "CAST(NULL AS ", command.types[i],
               command.types[i] == "unknown" ? " */)" : ")");
    std::vector<Oid> none;
    const Result<DescribedColumns> columns = co_await describe_text(list.sql(), &none);
    if (!columns) co_return fail(list.in_statement(columns.error(), text));
    const columnar::Schema schema = columns->value_or(columnar::Schema());
    for (size_t i = first; i < std::min(end, first + schema.fields.size()); ++i) {
      if (command.types[i] != "unknown") prepared.parameters[i] = oid_of(schema.fields[i - first].type);
    }
  }
  Result<DescribedColumns> description = co_await describe_text(command.statement, &prepared.parameters);
  if (!description) co_return fail(map_position_to_whole(description.error(), command.statement, text));
  prepared.description = std::move(*description);
  WEIR_CO_CHECK(add_prepared(command.name, std::move(prepared)));
  co_return Outcome{.tag = "PREPARE"};
}

// The arguments are evaluated first, once and outside the statement's scope, and then bound as a Bind message would.
Task<Result<Session::Outcomes>> Session::execute_prepared(std::string_view text) {
  WEIR_CO_TRY(const ExecuteCommand command, co_await parse_with(&parse_execute, text));
  const auto found = prepared_.find(command.name);
  if (found == prepared_.end()) co_return undefined_statement(command.name);
  const Prepared prepared = found->second;
  const size_t count = prepared.parameters.size();
  if (command.arguments.size() != count) {
    co_return fail_with_hint(SqlState::kSyntaxError,
                             fmt::format("wrong number of parameters for prepared statement \"{}\"", command.name),
                             fmt::format("Expected {} parameters but got {}.", count, command.arguments.size()));
  }
  std::vector<std::string> literals;
  while (literals.size() < count) {
    SelectList list;
    for (size_t i = literals.size(); i < std::min(literals.size() + kSelectListMax, count); ++i)
      list.add("(", command.arguments[i], ")" + cast_suffix(prepared.parameters[i]));
    const Result<std::shared_ptr<RowReader>> rows = co_await open_row_reader(list.sql());
    if (!rows) co_return fail(list.in_statement(rows.error(), text));
    WEIR_CO_TRY(const bool has_row, co_await (*rows)->has_next());
    if (has_row) {
      const auto add = [&] { return add_literals(**rows, prepared.parameters, literals); };
      WEIR_CO_CHECK(co_await compute((*rows)->row_cost(), add));
      (*rows)->advance();
    }
    WEIR_CO_TRY(const bool has_more, co_await (*rows)->has_next());
    if (!has_row || has_more)
      co_return fail(SqlState::kFeatureNotSupported, "set-returning functions are not allowed in EXECUTE parameters");
  }
  const auto substitute = [&] { return BoundText::of(std::string(command.explain) + prepared.text, literals); };
  const Result<BoundText> bound = co_await compute(command.explain.size() + prepared.text.size(), substitute);
  if (!bound) co_return fail(clear_position(bound.error()));
  WEIR_CO_TRY(const std::optional<ScriptStatement> statement, co_await parse_with(&first_statement, bound->text()));
  if (!statement || statement->kind == StatementKind::kExecute)
    co_return fail(SqlState::kFeatureNotSupported,
                   fmt::format("prepared statement \"{}\" cannot be used with EXECUTE", command.name));
  Result<Outcomes> outcomes = co_await run_with_constants(*statement);
  if (!outcomes) co_return fail(clear_position(outcomes.error()));
  prepared.counts->add(*outcomes);
  if (command.explain.empty() && !outcomes->empty())
    WEIR_CO_CHECK(check_result_types(prepared.description, outcomes->back().rows.get()));
  co_return outcomes;
}

}  // namespace weir::pgwire
