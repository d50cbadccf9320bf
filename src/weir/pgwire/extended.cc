// The extended protocol: statements that are prepared, given parameters, and executed in pieces.
#include <algorithm>

#include <fmt/format.h>

#include "weir/pgwire/session.h"

namespace weir::pgwire {
namespace {

constexpr size_t kPreparedMax = 10'000;  // of one session
constexpr size_t kPortalsMax = 1'000;

std::unexpected<Error> malformed(std::string_view message) {
  return fail(ErrorCode::kInvalidArgument, fmt::format("the {} message cannot be read", message));
}
std::unexpected<Error> missing(std::string_view kind, std::string_view name) {
  return fail(ErrorCode::kNotFound, fmt::format("{} \"{}\" does not exist", kind, name));
}

bool have_same_types(const columnar::Schema& a, const columnar::Schema& b) {
  const auto kind_of = [](const columnar::Field& field) { return field.type.kind; };
  return std::ranges::equal(a.fields, b.fields, {}, kind_of, kind_of);
}

Result<std::vector<Form>> read_forms(Reader& fields) {
  std::vector<Form> forms(static_cast<size_t>(std::max<int16_t>(0, fields.i16())));
  for (Form& form : forms) {
    const int16_t code = fields.i16();
    if (code != 0 && code != 1) return malformed("Bind");
    form = static_cast<Form>(code);
  }
  return forms;
}

}  // namespace

Task<Result<void>> Session::extended(const Message* message) {
  const auto request = static_cast<Request>(message->type);
  if (request == Request::kSync) {
    skips_until_sync_ = false;
    if (transaction_ == Transaction::kNone) end_transaction();
    out_.ready(transaction_);
    co_return co_await send();
  }
  if (request == Request::kFlush) co_return co_await send();
  if (skips_until_sync_) co_return Result<void>();
  Reader fields(message->fields);
  Result<void> outcome;
  switch (request) {
    case Request::kParse: outcome = parse(fields); break;
    case Request::kBind: outcome = bind(fields); break;
    case Request::kClose: outcome = close_named(fields); break;
    case Request::kDescribe: outcome = co_await describe(&fields); break;
    case Request::kExecute: outcome = co_await execute(&fields); break;
    default: outcome = fail(ErrorCode::kInvalidArgument, fmt::format("message '{}' is not known here", message->type)); break;
  }
  if (connection_.is_lost()) co_return outcome;
  if (!outcome) {
    refuse(outcome.error());
    skips_until_sync_ = true;
  }
  co_return Result<void>();
}

Result<void> Session::parse(Reader& fields) {
  const std::string name(read_text(fields));
  Prepared made{.text = std::string(read_text(fields)), .parameters = {}};
  made.parameters.resize(static_cast<size_t>(std::max<int16_t>(0, fields.i16())));
  for (Oid& type : made.parameters) type = fields.i32();
  if (fields.failed()) return malformed("Parse");
  if (prepared_.size() >= kPreparedMax)
    return fail(ErrorCode::kOutputTooLarge, fmt::format("there are {} prepared statements already", kPreparedMax));
  const std::vector<ScriptStatement> statements = statements_of(made.text);
  if (statements.size() > 1)
    return fail(ErrorCode::kInvalidArgument, "cannot insert multiple commands into a prepared statement");
  made.text = statements.empty() ? "" : std::string(statements.front().text);
  made.parameters.resize(std::max(made.parameters.size(), parameter_count(made.text)), kUnknownOid);
  prepared_.insert_or_assign(name, std::move(made));
  out_.bare('1');
  return {};
}

Result<void> Session::bind(Reader& fields) {
  const std::string name(read_text(fields));
  const std::string_view statement = read_text(fields);
  const auto prepared = prepared_.find(statement);
  if (prepared == prepared_.end()) return missing("prepared statement", statement);
  WEIR_TRY(const std::vector<Form> forms, read_forms(fields));
  const auto count = static_cast<size_t>(std::max<int16_t>(0, fields.i16()));
  const std::vector<Oid>& types = prepared->second.parameters;
  if (count != types.size()) {
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("the statement has {} parameters, and {} were given", types.size(), count));
  }
  std::vector<std::string> literals;
  for (size_t i = 0; i < count; ++i) {
    const int32_t length = fields.i32();
    const std::optional<ByteView> bytes = length < 0 ? std::nullopt : std::optional(fields.bytes(static_cast<size_t>(length)));
    if (fields.failed()) return malformed("Bind");
    const Form form = forms.empty() ? Form::kText : forms.size() == 1 ? forms[0] : i < forms.size() ? forms[i] : Form::kText;
    WEIR_TRY(std::string literal, literal_of(types[i], form, bytes));
    literals.push_back(std::move(literal));
  }
  Portal portal;
  portal.told = prepared->second.told;
  WEIR_TRY(portal.forms, read_forms(fields));
  if (fields.failed()) return malformed("Bind");
  WEIR_TRY(portal.text, with_parameters(prepared->second.text, literals));
  if (portals_.size() >= kPortalsMax)
    return fail(ErrorCode::kOutputTooLarge, fmt::format("there are {} portals already", kPortalsMax));
  portals_.insert_or_assign(name, std::move(portal));
  out_.bare('2');
  return {};
}

Result<void> Session::close_named(Reader& fields) {
  const auto what = static_cast<char>(fields.i8());
  const std::string name(read_text(fields));
  if (fields.failed()) return malformed("Close");
  if (what == 'S')
    prepared_.erase(name);
  else
    portals_.erase(name);
  out_.bare('3');
  return {};
}

Task<Result<void>> Session::describe(Reader* fields) {
  const auto what = static_cast<char>(fields->i8());
  const std::string name(read_text(*fields));
  if (fields->failed()) co_return malformed("Describe");
  std::string text;
  std::vector<Form> forms;
  std::vector<columnar::Type> types;
  Prepared* described = nullptr;
  Portal* opened = nullptr;
  if (what == 'S') {
    const auto prepared = prepared_.find(name);
    if (prepared == prepared_.end()) co_return missing("prepared statement", name);
    described = &prepared->second;
    text = described->text;
    for (const Oid type : described->parameters) types.push_back(type_of(type));
  } else {
    const auto portal = portals_.find(name);
    if (portal == portals_.end()) co_return missing("portal", name);
    opened = &portal->second;
    text = opened->text;
    forms = opened->forms;
  }
  const std::vector<ScriptStatement> statements = statements_of(text);
  std::optional<columnar::Schema> columns;
  const StatementKind kind = statements.empty() ? StatementKind::kSession : statements.front().kind;
  if (kind == StatementKind::kQuery || kind == StatementKind::kWrite || kind == StatementKind::kOther) {
    WEIR_CO_TRY(engine::Described found, co_await calls_.asker().describe(text, std::move(types)));
    columns = std::move(found.columns);
    // What the client did not say, the use of a parameter does: it sends them as it is told.
    for (size_t i = 0; described != nullptr && i < described->parameters.size(); ++i) {
      Oid& type = described->parameters[i];
      if (type == kUnknownOid && i < found.parameters.size()) type = oid_of(found.parameters[i]);
    }
  } else if (kind == StatementKind::kFetch) {
    WEIR_CO_TRY(const Outcome fetched, fetch(text));
    columns = fetched.rows->columns();
  } else if (!statements.empty() && kind == StatementKind::kSession && statements.front().words.front() == "show") {
    WEIR_CO_TRY(const Outcome shown, run_session_words(statements.front().words));
    columns = shown.rows->columns();
  }
  (described != nullptr ? described->told : opened->told) = columns;
  if (described != nullptr) out_.parameters(described->parameters);
  if (columns)
    out_.columns(*columns, forms);
  else
    out_.bare('n');
  co_return Result<void>();
}

Task<Result<void>> Session::execute(Reader* fields) {
  const std::string name(read_text(*fields));
  const int32_t most = fields->i32();
  if (fields->failed()) co_return malformed("Execute");
  const auto found = portals_.find(name);
  if (found == portals_.end()) co_return missing("portal", name);
  calls_.begin(settings_.timeout("statement_timeout"));
  if (!found->second.outcomes) {
    const std::string text = found->second.text;
    const std::vector<ScriptStatement> statements = statements_of(text);
    if (statements.empty()) {
      out_.bare('I');
      co_return Result<void>();
    }
    const Told told = found->second.told;
    WEIR_CO_TRY(Outcomes outcomes, co_await run(&statements.front()));
    if (told && !outcomes.empty() && outcomes.back().rows && !have_same_types(*told, outcomes.back().rows->columns()))
      co_return fail(ErrorCode::kUnsupportedFeature, "cached plan must not change result type");
    const auto still = portals_.find(name);  // COMMIT closes them
    if (still == portals_.end()) {
      for (const Outcome& outcome : outcomes) out_.complete(outcome.tag);
      co_return Result<void>();
    }
    still->second.outcomes = std::move(outcomes);
  }
  Portal& portal = portals_.at(name);
  const uint64_t rows_max = most <= 0 ? UINT64_MAX : static_cast<uint64_t>(most);
  Result<void> answered;
  for (size_t i = 0; answered && i < portal.outcomes->size(); ++i)
    answered = co_await answer(&(*portal.outcomes)[i], &portal.forms, false, rows_max);
  if (!answered) portals_.erase(name);  // its query ends
  co_return answered;
}

}  // namespace weir::pgwire
