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

Result<std::vector<ParameterText>> read_parameter_values(Reader& fields, const std::vector<Oid>& types,
                                                         const std::vector<Format>& formats) {
  std::vector<ParameterText> values;
  values.reserve(types.size());
  size_t value_bytes = 0;
  for (size_t i = 0; i < types.size(); ++i) {
    const int32_t length = fields.i32();
    const std::optional<ByteView> bytes = length < 0 ? std::nullopt : std::optional(fields.bytes(static_cast<size_t>(length)));
    if (fields.failed()) return malformed("Bind");
    Result<ParameterText> value = parameter_text(types[i], format_at(formats, i), bytes);
    if (!value) return fail(value.error().within(fmt::format("parameter ${}", i + 1)));
    if (const ParameterText& text = values.emplace_back(std::move(*value))) value_bytes += text->size();
    WEIR_CHECK(check_statement_size(value_bytes));
  }
  return values;
}

Result<BoundText> with_literals(const std::string& text, const std::vector<Oid>& types,
                                const std::vector<ParameterText>& values) {
  std::vector<std::string> literals;
  literals.reserve(values.size());
  for (size_t i = 0; i < values.size(); ++i) literals.push_back(literal_of(values[i]) + parameter_cast(types[i]));
  return BoundText::of(text, literals);
}

// Whether `unread` starts with a complete Execute message for `portal`.
bool starts_with_execute(ByteView unread, std::string_view portal) {
  Reader reader(unread);
  if (reader.i8() != static_cast<char>(Request::kExecute)) return false;
  const size_t length = reader.u32();
  return length == 2 * sizeof(int32_t) + portal.size() + 1 && length < unread.size() && read_cstring(reader) == portal &&
         !reader.failed();
}

}  // namespace

Task<Result<void>> Session::handle_extended_message(const Message* message) {
  const auto request = static_cast<Request>(message->type);
  if (request == Request::kSync) co_return co_await send_ready_for_query();
  if (request == Request::kFlush) co_return co_await connection_.send();
  const bool is_of_failed_copy = request == Request::kCopyData || request == Request::kCopyDone || request == Request::kCopyFail;
  if (ignore_until_sync_ || is_of_failed_copy) co_return Result<void>();
  if (!message->admitted) co_return co_await fail_until_sync(message->admitted.error());
  Reader fields(message->fields);
  Result<void> outcome;
  switch (request) {
    case Request::kParse: outcome = co_await parse(&fields); break;
    case Request::kBind: outcome = co_await bind(&fields); break;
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
  if (outcome && connection_.has_full_buffer()) co_return co_await connection_.send(false);
  if (outcome) co_return Result<void>();
  co_return co_await fail_until_sync(outcome.error());
}

Task<Result<void>> Session::fail_until_sync(const Error& error) {
  send_error(error);
  ignore_until_sync_ = true;
  return connection_.send();
}

Task<Result<void>> Session::parse(Reader* fields) {
  const std::string name(read_cstring(*fields));
  const std::string_view text = read_cstring(*fields);
  Prepared prepared;
  prepared.parameters.resize(read_count(*fields));
  for (Oid& type : prepared.parameters) type = fields->i32();
  if (fields->failed()) co_return malformed("Parse");
  entry_.begin_statement(text, now_us());
  WEIR_CO_CHECK(check_statement_size(text.size()));
  const auto analyze = [&]() -> Result<void> {
    Script script(text);
    if (const std::optional<ScriptStatement> statement = script.next()) {
      if (script.next()) return fail(SqlState::kSyntaxError, "cannot insert multiple commands into a prepared statement");
      prepared.text = text;
      prepared.kind = statement->kind;
      // The parameters of a PREPARE statement get their values from EXECUTE.
      WEIR_TRY(const size_t count, parameter_count(statement->kind == StatementKind::kPrepare ? "" : text));
      prepared.parameters.resize(std::max(prepared.parameters.size(), count), kUnknownOid);
    }
    return {};
  };
  WEIR_CO_CHECK(co_await compute(text.size(), analyze));
  WEIR_CO_CHECK(add_prepared(name, std::move(prepared)));
  out_.empty_message('1');
  co_return Result<void>();
}

const std::shared_ptr<const Session::Bindable>& Session::bindable_of(Prepared& prepared) {
  if (prepared.bindable == nullptr) {
    prepared.bindable = std::make_shared<const Bindable>(
        prepared.text, prepared.parameters, prepared.kind,
        prepared.kind == StatementKind::kQuery ? QueryTemplate::of(prepared.text, prepared.parameters) : std::nullopt,
        prepared.kind == StatementKind::kWrite ? QueryTemplate::of(prepared.text, prepared.parameters) : std::nullopt,
        prepared.counts);
  }
  return prepared.bindable;
}

Task<Result<void>> Session::bind(Reader* fields) {
  const std::string name(read_cstring(*fields));
  const std::string_view statement = read_cstring(*fields);
  const auto prepared = prepared_.find(statement);
  if (prepared == prepared_.end()) co_return undefined_statement(statement);
  WEIR_CO_TRY(const std::vector<Format> formats, read_formats(*fields));
  const size_t count = read_count(*fields);
  const std::vector<Oid>& types = prepared->second.parameters;
  if (count != types.size()) {
    co_return fail(SqlState::kProtocolViolation,
                   fmt::format("bind message supplies {} parameters, but prepared statement \"{}\" requires {}", count, statement,
                               types.size()));
  }
  WEIR_CO_CHECK(check_formats(formats, count, "parameters"));
  Portal portal{.statement = bindable_of(prepared->second), .description = prepared->second.description};
  const auto read = [&] { return read_parameter_values(*fields, types, formats); };
  WEIR_CO_TRY(portal.values, co_await compute(fields->remaining() / SessionScheduler::kValueBytesPerTextByte, read));
  WEIR_CO_TRY(portal.formats, read_formats(*fields));
  if (fields->failed()) co_return malformed("Bind");
  if (portals_.size() >= kPortalsMax && !name.empty())
    co_return fail(SqlState::kProgramLimitExceeded, fmt::format("a session can have at most {} open portals", kPortalsMax));
  WEIR_CO_CHECK(reserve(name, portal, portal.description));
  portals_.insert_or_assign(name, std::move(portal));
  out_.empty_message('2');
  co_return Result<void>();
}

Task<Result<void>> Session::describe(Reader* fields) {
  const bool is_statement = fields->i8() == 'S';
  const std::string name(read_cstring(*fields));
  if (fields->failed()) co_return malformed("Describe");
  if (is_statement) {
    const auto found = prepared_.find(name);
    if (found == prepared_.end()) co_return undefined_statement(name);
    co_return co_await describe_statement(name, &found->second);
  }
  const auto found = portals_.find(name);
  if (found == portals_.end()) co_return missing_portal(name);
  Portal& portal = found->second;
  if (portal.statement != nullptr && (!portal.outcomes || !portal.description)) {
    // Drivers send Execute with Describe. Its result has the columns, so the statement need not be planned twice. A write must
    // not take effect before a wrong number of formats is reported.
    const std::optional<StatementKind> kind = portal.statement->kind;
    const bool may_run_first = kind == StatementKind::kQuery || (kind == StatementKind::kWrite && portal.formats.size() <= 1);
    if (!portal.outcomes && may_run_first && starts_with_execute(connection_.unread(), name)) {
      portal.description.reset();
      portal.is_described_by_execute = true;
      co_return Result<void>();
    }
    WEIR_CO_TRY(DescribedColumns description, co_await describe_portal(&portal));
    WEIR_CO_CHECK(reserve(name, portal, description));
    portal.description = std::move(description);
  }
  co_return send_description(portal.description ? &*portal.description : nullptr, portal.formats);
}

Task<Result<void>> Session::describe_statement(std::string_view name, Prepared* prepared) {
  begin_statement();
  PlanCache::Entry* entry = nullptr;
  if (const std::optional<QueryTemplate>& query = bindable_of(*prepared)->query) {
    const std::vector<ParameterText> any_values(prepared->parameters.size(), "1");
    entry = co_await plans_.find(&*query, any_values);
  }
  PlanCache::Description description{
      .text = prepared->text, .declared = prepared->parameters, .inferred = prepared->parameters, .columns = {}};
  if (entry != nullptr && entry->description && entry->description->text == description.text &&
      entry->description->declared == description.declared) {
    description = *entry->description;
  } else {
    std::ranges::replace_if(description.inferred, is_untyped_parameter, kUnknownOid);
    WEIR_CO_TRY(description.columns, co_await describe_text(prepared->text, &description.inferred));
    if (entry != nullptr) entry->description = description;
  }
  WEIR_CO_CHECK(reserve(name, *prepared, description.columns));
  for (size_t i = 0; i < prepared->parameters.size(); ++i) {
    if (prepared->parameters[i] == kUnknownOid) prepared->parameters[i] = description.inferred[i];
  }
  if (prepared->parameters != description.declared) prepared->bindable = nullptr;
  prepared->description = std::move(description.columns);
  out_.parameter_description(prepared->parameters);
  co_return send_description(prepared->description ? &*prepared->description : nullptr, {});
}

Task<Result<Session::DescribedColumns>> Session::describe_portal(const Portal* portal) {
  if (portal->outcomes && !portal->outcomes->empty() && portal->outcomes->back().rows != nullptr &&
      !portal->outcomes->back().copy)
    co_return portal->outcomes->back().rows->columns();
  begin_statement();
  const Bindable& statement = *portal->statement;
  if (statement.query) {
    const PlanCache::Entry* const entry = co_await plans_.find(&*statement.query, portal->values);
    if (entry != nullptr) co_return entry->plan->columns;
  }
  WEIR_CO_TRY(const BoundText bound, co_await bind_literals(&statement, &portal->values));
  std::vector<Oid> none;
  const Result<DescribedColumns> described = co_await describe_text(bound.text(), &none);
  co_return described ? described : fail(bound.map_error_position(described.error()));
}

Result<void> Session::send_description(const columnar::Schema* columns, const std::vector<Format>& formats) {
  if (columns == nullptr) {
    out_.empty_message('n');
    return {};
  }
  WEIR_CHECK(check_formats(formats, columns->fields.size(), "columns"));
  out_.row_description(*columns, formats);
  return {};
}

Task<Result<BoundText>> Session::bind_literals(const Bindable* statement, const std::vector<ParameterText>* values) {
  size_t bytes = statement->text.size() + values->size();
  for (const ParameterText& value : *values) bytes += value ? value->size() / SessionScheduler::kValueBytesPerTextByte : 0;
  return compute(bytes, [=] { return with_literals(statement->text, statement->parameters, *values); });
}

Task<Result<Session::Outcomes>> Session::run_bound(std::shared_ptr<const Bindable> statement, std::vector<ParameterText> values) {
  if (statement->query) {
    Outcomes outcomes = co_await run_cached(&*statement->query, values);
    if (!outcomes.empty()) co_return outcomes;
  }
  std::shared_ptr<engine::PlannedWrite> planned;
  if (statement->write) planned = co_await plans_.write(&*statement->write, values);
  WEIR_CO_TRY(const BoundText bound, co_await bind_literals(statement.get(), &values));
  std::optional<ScriptStatement> first = ScriptStatement{bound.text(), StatementKind::kWrite};
  if (planned == nullptr) {
    WEIR_CO_TRY(first, co_await parse_with(&first_statement, bound.text()));
  }
  const ScriptStatement found = first.value_or(ScriptStatement{bound.text()});
  Result<Outcomes> outcomes = co_await run(found, std::move(planned));
  if (!outcomes) co_return fail(bound.map_error_position(map_position_to_whole(outcomes.error(), found.text, bound.text())));
  co_return outcomes;
}

Task<Result<void>> Session::execute(Reader* fields) {
  const std::string name(read_cstring(*fields));
  const int32_t limit = fields->i32();
  if (fields->failed()) co_return malformed("Execute");
  auto found = portals_.find(name);
  if (found == portals_.end()) co_return missing_portal(name);
  const std::shared_ptr<const Bindable> statement = found->second.statement;
  entry_.begin_statement(statement == nullptr ? std::string_view() : statement->text, now_us());
  begin_statement();
  const std::vector<Format> formats = found->second.formats;
  Outcomes orphaned;  // holds the results of a statement that closes its own portal, such as COMMIT
  if (statement != nullptr && !found->second.outcomes) {
    if (!statement->kind) {
      out_.empty_message('I');
      co_return Result<void>();
    }
    const DescribedColumns description = found->second.description;
    const bool describes = std::exchange(found->second.is_described_by_execute, false);
    WEIR_CO_TRY(Outcomes outcomes, co_await run_bound(statement, found->second.values));
    statement->counts->add(outcomes);
    const RowReader* const rows = outcomes.empty() ? nullptr : outcomes.back().rows.get();
    WEIR_CO_CHECK(check_result_types(description, rows));
    if (describes) WEIR_CO_CHECK(send_description(rows == nullptr ? nullptr : &rows->columns(), formats));
    found = portals_.find(name);
    (found == portals_.end() ? orphaned : found->second.outcomes.emplace()) = std::move(outcomes);
  }
  Result<void> sent;
  if (found != portals_.end() && !name.empty()) sent = reserve(name, found->second, found->second.description);
  for (Outcome& outcome : found == portals_.end() ? orphaned : *found->second.outcomes) {
    if (sent && outcome.rows != nullptr) sent = check_formats(formats, outcome.rows->columns().fields.size(), "columns");
    if (sent) sent = co_await send_result(&outcome, &formats, false, limit <= 0 ? UINT64_MAX : static_cast<uint64_t>(limit));
    if (!sent) break;
  }
  if (!sent) portals_.erase(name);  // closes its query
  co_return sent;
}

}  // namespace weir::pgwire
