// Binds function calls, casts and type names.
#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/columnar/expression/generic_planning.h"
#include "weir/columnar/expression/parameter.h"
#include "weir/sql/binder/expression/binder.h"
#include "weir/sql/binder/expression/call_arguments.h"
#include "weir/sql/binder/expression/clock_functions.h"
#include "weir/sql/binder/expression/function_scope.h"
#include "weir/sql/function_tables.h"
#include "weir/sql/names/search_path.h"
#include "weir/sql/parser/interval_modifiers.h"
#include "weir/sql/parser/nearest.h"
#include "weir/sql/parser/window_functions.h"

namespace weir::sql {

namespace {

using columnar::Type;
using columnar::TypeKind;

// Functions that clients call when they connect. Some clients parse PostgreSQL's name and version number from version().
constexpr std::pair<std::string_view, std::string_view> kIdentity[] = {
    {"version", "PostgreSQL 15.4 (Weir)"}, {"current_database", "weir"},    {"current_catalog", "weir"},
    {"current_schema", "public"},          {"getdatabaseencoding", "UTF8"},
};

constexpr std::string_view kUserNames[] = {"current_user", "session_user", "user", "current_role"};

// Notes in the scope that `function` depends on the session. Returns the scope, which may be null.
FunctionScope* note_session_use(std::string_view function) {
  constexpr std::string_view kSessionFunctions[] = {"current_setting", "pg_has_role", "current_schema", "current_schemas"};
  FunctionScope* const scope = FunctionScope::current();
  if (scope == nullptr) return nullptr;
  if (std::ranges::contains(kUserNames, function) || std::ranges::contains(kSessionFunctions, function))
    scope->session_use().reads_user = true;
  if (type_of_clock(function)) scope->session_use().reads_clock = true;
  return scope;
}

// Functions that return one row per element, in a select list or in FROM.
constexpr std::string_view kSetReturningFunctions[] = {
    "unnest",
    "generate_series",
    "generate_subscripts",
    "jsonb_array_elements",
    "json_array_elements",
    "jsonb_array_elements_text",
    "json_array_elements_text",
    "jsonb_object_keys",
    "json_object_keys",
    "string_to_table",
    "regexp_split_to_table",
    "regexp_matches",
    "jsonb_each",
    "json_each",
    "jsonb_each_text",
    "json_each_text",
    "_pg_expandarray",
};

constexpr std::string_view kCastFunctions[] = {
    "bool", "int2", "int4", "int8", "float4", "float8", "text", "date", "timestamptz", "uuid", "jsonb", "bytea",
};

// Type names of other systems, with the Weir type to suggest instead.
constexpr std::pair<std::string_view, std::string_view> kForeignTypeNames[] = {
    {"json", "jsonb"},
    {"string", "text"},
    {"str", "text"},
    {"guid", "uuid"},
    {"nvarchar", "text"},
    {"clob", "text"},
    {"datetime", "timestamptz"},
    {"timetz", "time or timestamptz"},
    {"time with time zone", "time or timestamptz"},
    {"number", "numeric"},
    {"money", "numeric"},
    {"double", "double precision"},
    {"long", "bigint"},
    {"int64", "bigint"},
    {"int32", "integer"},
    {"tinyint", "smallint"},
    {"serial", "integer"},
    {"bytes", "bytea"},
    {"blob", "bytea"},
    {"binary", "bytea"},
    {"varbinary", "bytea"},
    {"struct", "jsonb"},
    {"map", "jsonb"},
};
constexpr std::string_view kTypeHint =
    "supported types: boolean, smallint, integer, bigint, numeric, real, float8, text, bytea, uuid, date, time, timestamp, "
    "timestamptz, interval, jsonb";

// The length that varchar(n) and char(n) truncate to. A plain char is char(1).
std::optional<int32_t> length_of(const TypeName& type) {
  if (type.parameters.empty()) return type.name == "char" || type.name == "character" ? std::optional(1) : std::nullopt;
  int32_t length = 0;
  const std::string& written = type.parameters[0];
  const auto read = std::from_chars(written.data(), written.data() + written.size(), length);
  return read.ec == std::errc() && length > 0 ? std::optional(length) : std::nullopt;
}

// The last word of a trimmed text.
std::string_view last_word_of(std::string_view text) {
  const size_t space = text.find_last_of(kAsciiWhitespace);
  return space == std::string_view::npos ? text : text.substr(space + 1);
}

size_t sign_length_of(std::string_view word) { return word.starts_with('-') || word.starts_with('+') ? 1 : 0; }

bool is_bare_number(std::string_view word) {
  return word.size() > sign_length_of(word) && word.find_first_not_of(".0123456789", sign_length_of(word)) == std::string::npos;
}

// The same interval in a form that needs no fields.
std::string with_explicit_units(std::string_view text, const IntervalModifiers& modifiers) {
  const std::string_view word = last_word_of(text);
  const std::string_view before = trim(text.substr(0, text.size() - word.size()));
  if (is_bare_number(word)) {
    const bool has_days = modifiers.last == "hour" && is_bare_number(last_word_of(before));
    return fmt::format("{}{} {} {}", before, has_days ? " day" : "", word, modifiers.last);
  }
  const bool has_minutes_first = modifiers.first == "minute" && modifiers.last == "second";
  if (!has_minutes_first || std::ranges::count(word, ':') != 1) return std::string(text);
  return fmt::format("{} {}0:{}", before, word.substr(0, sign_length_of(word)), word.substr(sign_length_of(word)));
}

// A cast to interval with fields or a precision: INTERVAL '1 2:03' DAY TO MINUTE. The fields decide how a literal is read, and
// smaller fields than the last are dropped. Errors have no position.
Result<ExpressionPtr> make_interval_cast(ExpressionPtr value, const IntervalModifiers& modifiers) {
  const columnar::Value* const known = value->literal();
  if (value->parameter() != nullptr) {
    columnar::GenericPlanning::reject();  // a literal may be read differently
  } else if (value->type().kind == TypeKind::kUnknown && known != nullptr && !known->is_null() && !modifiers.last.empty()) {
    value = columnar::make_literal({{}, with_explicit_units(trim(std::get<std::string>(known->datum)), modifiers)});
  }
  WEIR_TRY(value, columnar::make_cast(std::move(value), {TypeKind::kInterval}));
  if (!modifiers.last.empty() && modifiers.last != "second")
    return columnar::make_call("date_trunc", {columnar::make_literal({{TypeKind::kText}, std::string(modifiers.last)}), value});
  if (modifiers.precision.empty()) return value;
  const std::optional<int32_t> digits = parse_integer<int32_t>(modifiers.precision);
  if (!digits) return fail(SqlState::kSyntaxError, "the precision of an interval must be an integer");
  return columnar::make_call("with precision", {value, columnar::make_literal({{TypeKind::kInteger}, int64_t{*digits}})});
}

}  // namespace

bool is_cast_function(std::string_view function) { return std::ranges::contains(kCastFunctions, function); }
bool returns_pairs(std::string_view function) { return returns_set(function) && function.contains("_each"); }
bool returns_set(std::string_view function) {
  return std::ranges::find(kSetReturningFunctions, function) != std::end(kSetReturningFunctions);
}

Result<Type> bind_type(const SourceText& text, const TypeName& name) {
  const bool is_json = name.name == "json" && FunctionScope::current_rules().has_tool_queries;
  const std::optional<TypeKind> kind = is_json ? TypeKind::kJsonb : columnar::find_type_kind(name.name);
  if (name.is_array && kind) return columnar::array_of(*kind);
  if (!kind) {
    constexpr std::string_view kNames[] = {"boolean", "smallint", "integer",   "bigint",      "numeric",  "float8",
                                           "text",    "date",     "timestamp", "timestamptz", "interval", "jsonb",
                                           "real",    "time",     "uuid",      "bytea"};
    for (const auto& [other, ours] : kForeignTypeNames) {
      if (name.name == other)
        return text.error_at(name.at, SqlState::kUndefinedObject, fmt::format("type \"{}\" does not exist", name.name),
                             fmt::format("use {}", ours));
    }
    const std::string_view near = nearest(name.name, kNames);
    return text.error_at(name.at, SqlState::kUndefinedObject, fmt::format("type \"{}\" does not exist", name.name),
                         near.empty() ? std::string(kTypeHint) : did_you_mean(near));
  }
  Type type{*kind};
  if (*kind != TypeKind::kNumeric || name.parameters.empty()) return type;
  int16_t numbers[2] = {0, 0};
  const bool is_valid = name.parameters.size() <= 2;
  for (size_t i = 0; is_valid && i < name.parameters.size(); ++i)
    numbers[i] = parse_integer<int16_t>(name.parameters[i]).value_or(-1);
  constexpr int16_t kPrecisionMax = 1000;
  if (!is_valid || numbers[0] < 1 || numbers[0] > kPrecisionMax || numbers[1] < 0 || numbers[1] > numbers[0]) {
    return text.error_at(name.at, SqlState::kInvalidParameterValue, "invalid NUMERIC type modifier",
                         "use numeric(precision, scale) with a precision from 1 to 1000 and a scale from 0 to the precision");
  }
  type.precision = numbers[0];
  type.scale = numbers[1];
  return type;
}

// In ARRAY[...]::type[], the elements need no common type: each is cast by itself.
Result<ExpressionPtr> Binder::cast_operand(const Expr& expr, const Type& type) {
  if (type.kind != TypeKind::kArray || expr.kind != Expr::Kind::kCall || expr.words[0].text != "array" ||
      expr.words[0].is_quoted || !rules().casts_array_elements || !FunctionScope::current_rules().casts_array_elements)
    return bind(expr);
  const size_t ungrouped_before = ungrouped_.size();
  WEIR_TRY(std::vector<ExpressionPtr> elements, bind_all(expr.operands));
  if (grouping_ != nullptr && !in_aggregate_) {
    if (const Result<ExpressionPtr> written = columnar::make_call("array", elements)) {
      if (ExpressionPtr key = match_grouping_key(*written, ungrouped_before); key != *written) return key;
    }
  }
  if (std::ranges::any_of(elements, [&](const ExpressionPtr& one) { return one->type().kind != elements[0]->type().kind; })) {
    for (ExpressionPtr& element : elements) {
      if (element->type().kind == TypeKind::kArray) continue;  // rejected below
      WEIR_TRY(element, locate_error(expr, expr.at, columnar::make_cast(element, element_of(type))));
    }
  }
  return call(expr, expr.words[0].at, "array", std::move(elements));
}

Result<ExpressionPtr> Binder::cast(const Expr& expr) {
  const Expr& operand = *expr.operands[0];
  const bool is_try = expr.is_try_cast();
  if (!is_try && context_ != nullptr && !columnar::find_type_kind(expr.type.name) && expr.type.parameters.empty()) {
    WEIR_TRY(ExpressionPtr value, bind(operand));
    Result<ExpressionPtr> cast = context_->catalog_cast(value, expr.type.name + (expr.type.is_array ? "[]" : ""));
    if (!cast) return text_.error_at(expr.at, cast.error());
    if (*cast != nullptr) return cast;
  }
  WEIR_TRY(const Type type, bind_type(text_, expr.type));
  const IntervalModifiers modifiers = type.kind == TypeKind::kInterval ? interval_modifiers_of(expr.type) : IntervalModifiers();
  const bool has_fields = !modifiers.last.empty() && (expr.type.parameters.size() > 1 || operand.kind != Expr::Kind::kString);
  if ((expr.has_last || has_fields) && !has_tool_queries())
    return text_.error_at(expr.type.at, SqlState::kFeatureNotSupported, "this type modifier is not supported here");
  if (!is_try && (has_fields || !modifiers.precision.empty()) && has_tool_queries()) {
    WEIR_TRY(ExpressionPtr value, bind(operand));
    return locate_error(expr, expr.at, make_interval_cast(std::move(value), modifiers));
  }
  // INTERVAL '5' MINUTE: the type's parameter is the unit of a bare number.
  const bool has_unit = type.kind == TypeKind::kInterval && !expr.type.parameters.empty() && operand.kind == Expr::Kind::kString;
  if (has_unit && operand.words[0].text.find_first_not_of("+-.0123456789") == std::string::npos) {
    const std::string text = fmt::format("{} {}", operand.words[0].text, expr.type.parameters[0]);
    return locate_error(expr, expr.at, columnar::make_cast(columnar::make_literal({{}, text}), type));
  }
  WEIR_TRY(const ExpressionPtr value, is_try ? bind(operand) : cast_operand(operand, type));
  if (context_ != nullptr && value->type().oid_alias != columnar::OidAlias::kNone) {  // c.oid::regclass::text is a name
    const bool is_array = expr.type.is_array && has_tool_queries();
    WEIR_TRY(ExpressionPtr name, context_->catalog_cast(value, expr.type.name + (is_array ? "[]" : "")));
    if (name != nullptr) return name;
  }
  Result<ExpressionPtr> cast =
      locate_error(expr, expr.at, is_try ? columnar::make_try_cast(value, type) : columnar::make_cast(value, type));
  const std::optional<int32_t> length = length_of(expr.type);
  if (!cast || type.kind != TypeKind::kText || !length) return cast;
  return call(expr, expr.at, "left", {std::move(*cast), columnar::make_literal({{TypeKind::kInteger}, int64_t{*length}})});
}

Result<ExpressionPtr> Binder::set_function_array(const Expr& expr, std::string_view function) {
  WEIR_TRY(std::vector<ExpressionPtr> arguments, bind_all(expr.operands));
  return call(expr, expr.words[0].at, function.empty() ? expr.words[0].text : function, std::move(arguments));
}

bool Binder::has_tool_queries() const { return rules().has_tool_queries && FunctionScope::current_rules().has_tool_queries; }

ExpressionPtr Binder::current_time() const {
  const std::optional<size_t> parameter = columnar::GenericPlanning::parameter_count();
  return parameter ? columnar::make_typed_parameter(*parameter, {TypeKind::kTimestamptz})
                   : columnar::make_literal({{TypeKind::kTimestamptz}, text_.now()});
}

Result<ExpressionPtr> Binder::function(const Expr& expr) {
  const Identifier& name = expr.words[0];
  const FunctionScope* const scope = note_session_use(name.text);
  if (name.text == "current_schema" && expr.operands.empty() && scope != nullptr)
    return columnar::make_literal({{TypeKind::kText}, searched_schemas_of(scope->catalog()).front()});
  const auto identity = std::ranges::find(kIdentity, name.text, &std::pair<std::string_view, std::string_view>::first);
  if (identity != std::end(kIdentity) && expr.operands.empty()) {
    return columnar::make_literal({{TypeKind::kText}, std::string(identity->second)});
  }
  if (expr.operands.empty() && std::ranges::find(kUserNames, name.text) != std::end(kUserNames))
    return columnar::make_literal({{TypeKind::kText}, std::string(text_.user())});
  if (const std::optional<TypeKind> kind = type_of_clock(name.text); kind && expr.operands.empty())
    return locate_error(expr, expr.at, columnar::make_cast(current_time(), {*kind}));
  if (expr.over != nullptr) {
    if (context_ == nullptr || in_aggregate_) {
      return text_.error_at(name.at, in_aggregate_ ? SqlState::kGroupingError : SqlState::kWindowingError,
                            in_aggregate_ ? "aggregate function calls cannot contain window function calls"
                                          : fmt::format("window functions are not allowed in {}", clause_),
                            "compute it in a subquery in FROM");
    }
    return context_->bind_window_call(expr, *this);
  }
  if (is_window_function_name(name.text)) {
    return text_.error_at(name.at, SqlState::kWrongObjectType,
                          fmt::format("window function {} requires an OVER clause", name.text),
                          "use OVER (PARTITION BY ... ORDER BY ...)");
  }
  if (context_ != nullptr) {
    if (Result<ExpressionPtr> own = context_->bind_pattern_call(expr, *this); !own || *own != nullptr) return own;
  }
  if (is_aggregate_name(name.text)) return aggregate(expr);
  if (returns_set(name.text)) {
    WEIR_TRY(ExpressionPtr array, set_function_array(expr));
    if (returns_pairs(name.text))
      return text_.error_at(name.at, SqlState::kFeatureNotSupported, "row values are not supported",
                            fmt::format("use FROM {}(...)", name.text));
    if (context_ != nullptr && !in_aggregate_) {
      WEIR_TRY(ExpressionPtr row, context_->bind_set_function(expr, std::move(array), *this));
      return name.text == kRegexpMatches ? columnar::make_cast(std::move(row), columnar::array_of(TypeKind::kText)) : row;
    }
    return text_.error_at(name.at, SqlState::kFeatureNotSupported,
                          in_aggregate_ ? "aggregate function calls cannot contain set-returning function calls"
                                        : fmt::format("set-returning functions are not allowed in {}", clause_),
                          "move it to the FROM clause");
  }
  if (expr.is_star_call())
    return text_.error_at(name.at, SqlState::kUndefinedFunction, fmt::format("function {}(*) does not exist", name.text),
                          "did you mean \"count(*)\"?");
  if (expr.is_distinct)
    return text_.error_at(name.at, SqlState::kWrongObjectType,
                          fmt::format("DISTINCT specified, but {} is not an aggregate function", name.text));
  if (expr.filter != nullptr) {
    return text_.error_at(name.at, SqlState::kWrongObjectType,
                          fmt::format("FILTER specified, but {} is not an aggregate function", name.text),
                          "use CASE WHEN ... THEN ... END");
  }
  if (expr.operands.size() == 1 && (name.text == "to_json" || name.text == "to_jsonb" || name.text == "row_to_json")) {
    if (Result<ExpressionPtr> row = row_as_json(*expr.operands[0]); !row || *row != nullptr) return row;
  }
  const bool builds_json = name.text.starts_with("json_build_") || name.text.starts_with("jsonb_build_");
  std::vector<ExpressionPtr> arguments;
  for (const ExprPtr& operand : expr.operands) {
    const Expr& value = is_marked_argument(*operand) && has_tool_queries() ? *operand->operands[0] : *operand;
    WEIR_TRY(arguments.emplace_back(), builds_json ? json_operand(value) : bind(value));
  }
  std::string function = name.text;
  if (std::ranges::any_of(expr.operands, [](const ExprPtr& operand) { return is_marked_argument(*operand); }))
    WEIR_CHECK(resolve_marked_arguments(text_, expr, function, arguments));
  if (!expr.has_last || name.text != "overlaps") {  // the operator OVERLAPS is never a user-defined function
    if (Result<ExpressionPtr> scoped = scoped_call(expr, arguments); !scoped || *scoped != nullptr) return scoped;
  }
  if (Result<ExpressionPtr> derived = derived_call(expr, arguments); !derived || *derived != nullptr)
    return locate_error(expr, name.at, std::move(derived));
  if (name.text == "[]" && arguments.size() == 2 && catalog_type_of(text_, scope_, *expr.operands[0]) == CatalogType::kName) {
    const ExpressionPtr one = columnar::make_literal({{TypeKind::kInteger}, int64_t{1}});  // its characters count from 0
    WEIR_TRY(ExpressionPtr position, call(expr, name.at, "+", {arguments[1], one}));
    return call(expr, name.at, "substr", {arguments[0], std::move(position), one});
  }
  if (function == "trim" && expr.words.size() > 1) {
    const std::string& side = expr.words[1].text;
    function = side == "leading" ? "ltrim" : side == "trailing" ? "rtrim" : "btrim";
  }
  // trim('x' FROM a) and position(a IN b) list their arguments in reverse order.
  const bool is_swapped = (name.text == "trim" && expr.has_last) || (name.text == "position" && expr.has_last);
  if (is_swapped && arguments.size() == 2) std::swap(arguments[0], arguments[1]);
  // format() prints a boolean as t or f, unlike a cast to text.
  for (size_t i = 1; function == "format" && i < arguments.size() && rules().formats_boolean_as_letter; ++i) {
    if (arguments[i]->type().kind != TypeKind::kBoolean) continue;
    WEIR_TRY(ExpressionPtr word, columnar::make_cast(std::move(arguments[i]), {TypeKind::kText}));
    WEIR_TRY(arguments[i],
             columnar::make_call("left", {std::move(word), columnar::make_literal({{TypeKind::kInteger}, int64_t{1}})}));
  }
  // While a view is created, it has no reader whose setting or role could be missing.
  if (scope != nullptr && scope->use() == FunctionScope::Use::kReaderView && scope->catalog().session() == nullptr) {
    if (function == "pg_has_role" && scope->catalog().roles() == nullptr)
      return columnar::make_literal({{TypeKind::kBoolean}, false});
    if (function == "current_setting" && arguments.size() == 1)
      arguments.push_back(columnar::make_literal({{TypeKind::kBoolean}, true}));
  }
  if (context_ != nullptr) {
    Result<ExpressionPtr> known = context_->catalog_call(function, arguments);
    if (!known) return text_.error_at(name.at, known.error());
    if (*known != nullptr) return known;
  }
  if (function == "initcap" && !rules().has_unicode_initcap)
    return locate_error(expr, name.at, columnar::make_initcap_v1(std::move(arguments)));
  return call(expr, name.at, function, std::move(arguments));
}

void list_special_functions(columnar::Signatures& list) {
  for (const auto& [name, value] : kIdentity) list.push_back({.name = name, .result = TypeKind::kText, .volatility = 's'});
  for (const std::string_view name : kTimestampFunctions)
    list.push_back({.name = name, .result = TypeKind::kTimestamptz, .volatility = 's'});
  for (const WindowFunctionSyntax& window : kWindowFunctionSyntax) {
    list.push_back(
        {.name = window.word, .arguments = {TypeKind::kUnknown, TypeKind::kUnknown, TypeKind::kInterval}, .returns_set = true});
    if (window.has_slide) list.back().arguments.push_back(TypeKind::kInterval);
  }
  for (const std::string_view name : kCastFunctions) {
    list.push_back(
        {.name = name, .arguments = {TypeKind::kUnknown}, .result = columnar::find_type_kind(name).value_or(TypeKind::kBigint)});
  }
  list.push_back({.name = "overlaps", .arguments = std::vector(4, TypeKind::kTimestamptz), .result = TypeKind::kBoolean});
  list.push_back({.name = "txid_current", .result = TypeKind::kBigint, .volatility = 's'});
  list.push_back({.name = "random", .result = TypeKind::kFloat8, .volatility = 'v'});
  list.push_back({.name = "gen_random_uuid", .result = TypeKind::kUuid, .volatility = 'v'});
  list.push_back({.name = "grouping", .arguments = {TypeKind::kUnknown}, .result = TypeKind::kInteger, .is_variadic = true});
}

}  // namespace weir::sql
