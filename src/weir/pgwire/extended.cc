// The extended query protocol: Parse, Bind, Describe, Execute, Close, Flush and Sync.
#include <algorithm>

#include <fmt/format.h>

#include "weir/pgwire/positions.h"
#include "weir/pgwire/session.h"

namespace weir::pgwire {
namespace {

std::unexpected<Error> malformed(std::string_view message) {
  return fail(SqlState::kProtocolViolation, fmt::format("invalid {} message", message));
}
std::unexpected<Error> missing_statement(std::string_view name) {
  return fail(SqlState::kInvalidSqlStatementName, fmt::format("prepared statement \"{}\" does not exist", name));
}
std::unexpected<Error> missing_portal(std::string_view name) {
  return fail(SqlState::kInvalidCursorName, fmt::format("portal \"{}\" does not exist", name));
}

// The protocol's counts are unsigned.
size_t read_count(Reader& fields) { return static_cast<uint16_t>(fields.i16()); }

Result<std::vector<Format>> read_formats(Reader& fields) {
  std::vector<Format> formats(read_count(fields));
  for (Format& format : formats) {
    const int16_t code = fields.i16();
    if (code != 0 && code != 1) return fail(SqlState::kInvalidParameterValue, fmt::format("unsupported format code: {}", code));
    format = static_cast<Format>(code);
  }
  return formats;
}

// A Bind message has no format codes, one for all values, or one per value.
Result<void> check_formats(const std::vector<Format>& formats, size_t count, std::string_view of_what) {
  if (formats.size() <= 1 || formats.size() == count) return {};
  return fail(SqlState::kProtocolViolation, fmt::format("bind message has {} formats for {} {}", formats.size(), count, of_what));
}

}  // namespace

Task<Result<void>> Session::handle_extended_message(const Message* message) {
  const auto request = static_cast<Request>(message->type);
  if (request == Request::kSync) co_return co_await send_ready_for_query();
  if (request == Request::kFlush) co_return co_await connection_.send();
  const bool is_of_failed_copy = request == Request::kCopyData || request == Request::kCopyDone || request == Request::kCopyFail;
  if (ignore_until_sync_ || is_of_failed_copy) co_return Result<void>();
  Reader fields(message->fields);
  Result<void> outcome;
  switch (request) {
    case Request::kParse: outcome = parse(fields); break;
    case Request::kBind: outcome = bind(fields); break;
    case Request::kDescribe: outcome = co_await describe(&fields); break;
    case Request::kExecute: outcome = co_await execute(&fields); break;
    case Request::kClose: {
      const bool is_statement = fields.i8() == 'S';
      const std::string name(read_cstring(fields));
      if (fields.failed()) {
        outcome = malformed("Close");
        break;
      }
      (void)(is_statement ? prepared_.erase(name) : portals_.erase(name));
      out_.empty_message('3');
      break;
    }
    default:
      outcome = fail(SqlState::kProtocolViolation,
                     fmt::format("invalid frontend message type {}", static_cast<uint8_t>(message->type)));
  }
  if (connection_.has_send_failed()) co_return outcome;
  if (outcome) co_return Result<void>();
  send_error(outcome.error());
  ignore_until_sync_ = true;
  co_return co_await connection_.send();
}

Result<void> Session::parse(Reader& fields) {
  const std::string name(read_cstring(fields));
  const std::string_view text = read_cstring(fields);
  Prepared prepared;
  prepared.parameters.resize(read_count(fields));
  for (Oid& type : prepared.parameters) type = fields.i32();
  if (fields.failed()) return malformed("Parse");
  entry_.begin_statement(text, now_us());
  WEIR_CHECK(check_statement_size(text.size()));
  Script script(text);
  if (const std::optional<ScriptStatement> statement = script.next()) {
    if (script.next()) return fail(SqlState::kSyntaxError, "cannot insert multiple commands into a prepared statement");
    prepared.text = text;
    // The parameters of a PREPARE statement get their values from EXECUTE.
    WEIR_TRY(const size_t count, parameter_count(statement->kind == StatementKind::kPrepare ? "" : text));
    prepared.parameters.resize(std::max(prepared.parameters.size(), count), kUnknownOid);
  }
  WEIR_CHECK(add_prepared(name, std::move(prepared)));
  out_.empty_message('1');
  return {};
}

Result<void> Session::bind(Reader& fields) {
  const std::string name(read_cstring(fields));
  const std::string_view statement = read_cstring(fields);
  const auto prepared = prepared_.find(statement);
  if (prepared == prepared_.end()) return missing_statement(statement);
  WEIR_TRY(const std::vector<Format> formats, read_formats(fields));
  const size_t count = read_count(fields);
  const std::vector<Oid>& types = prepared->second.parameters;
  if (count != types.size()) {
    return fail(SqlState::kProtocolViolation,
                fmt::format("bind message supplies {} parameters, but prepared statement \"{}\" requires {}", count, statement,
                            types.size()));
  }
  WEIR_CHECK(check_formats(formats, count, "parameters"));
  std::vector<std::string> literals;
  for (size_t i = 0; i < count; ++i) {
    const int32_t length = fields.i32();
    const std::optional<ByteView> bytes = length < 0 ? std::nullopt : std::optional(fields.bytes(static_cast<size_t>(length)));
    if (fields.failed()) return malformed("Bind");
    Result<std::string> literal = literal_of(types[i], format_at(formats, i), bytes);
    if (!literal) return fail(literal.error().within(fmt::format("parameter ${}", i + 1)));
    if (is_untyped_parameter(types[i])) literal->resize(literal->size() - cast_suffix(types[i]).size());
    literals.push_back(std::move(*literal));
  }
  Portal portal{.description = prepared->second.description};
  WEIR_TRY(portal.formats, read_formats(fields));
  if (fields.failed()) return malformed("Bind");
  WEIR_TRY(portal.statement, BoundText::of(prepared->second.text, literals));
  if (portals_.size() >= kPortalsMax && !name.empty())
    return fail(SqlState::kProgramLimitExceeded, fmt::format("a session can have at most {} open portals", kPortalsMax));
  portals_.insert_or_assign(name, std::move(portal));
  out_.empty_message('2');
  return {};
}

Task<Result<void>> Session::describe(Reader* fields) {
  const bool is_statement = fields->i8() == 'S';
  const std::string name(read_cstring(*fields));
  if (fields->failed()) co_return malformed("Describe");
  begin_statement();
  DescribedColumns columns;
  std::vector<Format> formats;
  if (is_statement) {
    const auto found = prepared_.find(name);
    if (found == prepared_.end()) co_return missing_statement(name);
    Prepared& prepared = found->second;
    std::vector<Oid> inferred = prepared.parameters;
    std::ranges::replace_if(inferred, is_untyped_parameter, kUnknownOid);
    WEIR_CO_TRY(columns, co_await describe_text(prepared.text, &inferred));
    for (size_t i = 0; i < inferred.size(); ++i) {
      if (prepared.parameters[i] == kUnknownOid) prepared.parameters[i] = inferred[i];
    }
    prepared.description = columns;
    out_.parameter_description(prepared.parameters);
  } else {
    const auto found = portals_.find(name);
    if (found == portals_.end()) co_return missing_portal(name);
    Portal& portal = found->second;
    if (!portal.outcomes || !portal.description) {
      std::vector<Oid> none;
      Result<DescribedColumns> described = co_await describe_text(portal.statement.text(), &none);
      if (!described) co_return fail(portal.statement.map_error_position(described.error()));
      portal.description = std::move(*described);
    }
    columns = portal.description;
    formats = portal.formats;
  }
  if (!columns) {
    out_.empty_message('n');
    co_return Result<void>();
  }
  WEIR_CO_CHECK(check_formats(formats, columns->fields.size(), "columns"));
  out_.row_description(*columns, formats);
  co_return Result<void>();
}

Task<Result<void>> Session::execute(Reader* fields) {
  const std::string name(read_cstring(*fields));
  const int32_t limit = fields->i32();
  if (fields->failed()) co_return malformed("Execute");
  auto found = portals_.find(name);
  if (found == portals_.end()) co_return missing_portal(name);
  entry_.begin_statement(found->second.statement.original(), now_us());
  begin_statement();
  const std::vector<Format> formats = found->second.formats;
  Outcomes orphaned;  // holds the results of a statement that closes its own portal, such as COMMIT
  if (!found->second.outcomes) {
    const BoundText bound = found->second.statement;
    const DescribedColumns description = found->second.description;
    const std::optional<ScriptStatement> statement = Script(bound.text()).next();
    if (!statement) {
      out_.empty_message('I');
      co_return Result<void>();
    }
    Result<Outcomes> outcomes = co_await run(*statement);
    if (!outcomes)
      co_return fail(bound.map_error_position(map_position_to_whole(outcomes.error(), statement->text, bound.text())));
    if (const RowReader* const rows = outcomes->empty() ? nullptr : outcomes->back().rows.get()) {
      WEIR_CO_CHECK(check_result_types(description, rows));
    }
    found = portals_.find(name);
    (found == portals_.end() ? orphaned : found->second.outcomes.emplace()) = std::move(*outcomes);
  }
  Result<void> sent;
  for (Outcome& outcome : found == portals_.end() ? orphaned : *found->second.outcomes) {
    if (outcome.rows != nullptr) sent = check_formats(formats, outcome.rows->columns().fields.size(), "columns");
    if (sent) sent = co_await send_result(&outcome, &formats, false, limit <= 0 ? UINT64_MAX : static_cast<uint64_t>(limit));
    if (!sent) break;
  }
  if (!sent) portals_.erase(name);  // closes its query
  co_return sent;
}

}  // namespace weir::pgwire
