#include <algorithm>

#include <fmt/core.h>

#include "weir/base/work_scope.h"
#include "weir/columnar/expression/array_call.h"
#include "weir/columnar/expression/clock_literal.h"
#include "weir/columnar/expression/generic_planning.h"
#include "weir/columnar/expression/signature.h"
#include "weir/columnar/expression/special_form.h"
#include "weir/columnar/functions/families.h"
#include "weir/columnar/functions/function.h"
#include "weir/columnar/functions/math_v1.h"
#include "weir/columnar/hinted_error.h"
#include "weir/columnar/time/session_zone.h"

namespace weir::columnar {
namespace {

constexpr size_t kArgumentsMax = 10000;      // for AND, OR and variadic functions
constexpr size_t kInArgumentsMax = 100'001;  // the value and its list, which a driver can fill with 65,535 parameters

Result<ExpressionPtr> make_extract_path(std::string_view name, std::vector<ExpressionPtr> arguments);
Result<ExpressionPtr> make_in_zone(std::string_view name, std::vector<ExpressionPtr> arguments);

constexpr SpecialForm kSpecialForms[] = {
    {"and", 1, kArgumentsMax, make_junction},
    {"or", 1, kArgumentsMax, make_junction},
    {"in", 2, kInArgumentsMax, make_in},
    {"coalesce", 1, kArgumentsMax, make_coalesce},
    {"nullif", 2, 2, make_nullif},
    {"greatest", 1, kArgumentsMax, make_min_max},
    {"least", 1, kArgumentsMax, make_min_max},
    {"concat", 1, kArgumentsMax, make_concat},
    {"concat_ws", 2, kArgumentsMax, make_concat},
    {"timezone", 2, 2, make_in_zone},
    {"jsonb_extract_path", 2, kArgumentsMax, make_extract_path},
    {"json_extract_path", 2, kArgumentsMax, make_extract_path},
    {"jsonb_extract_path_text", 2, kArgumentsMax, make_extract_path},
    {"json_extract_path_text", 2, kArgumentsMax, make_extract_path},
};

// Volatile functions, whose result depends on when they are called.
constexpr std::string_view kVolatile[] = {
    "now",       "current_timestamp",     "current_date",        "current_time", "localtime", "localtimestamp", "clock_timestamp",
    "timeofday", "transaction_timestamp", "statement_timestamp",
};

bool is_text(const ExpressionPtr& value) {
  return value->type().kind == TypeKind::kText || value->type().kind == TypeKind::kUnknown;
}

// text || anything casts the other operand to text.
Result<void> make_texts(std::vector<ExpressionPtr>& sides) {
  if (sides.size() != 2 || is_text(sides[0]) == is_text(sides[1])) return {};
  ExpressionPtr& other = is_text(sides[0]) ? sides[1] : sides[0];
  const ExpressionPtr& text = is_text(sides[0]) ? sides[0] : sides[1];
  const bool has_own_operator = other->type().kind == TypeKind::kJsonb || other->type().kind == TypeKind::kBytea;
  if (has_own_operator && text->type().kind == TypeKind::kUnknown) return {};
  WEIR_TRY(other, make_cast(other, {TypeKind::kText}));
  return {};
}

// PostgreSQL compares and combines a real with any other type of number as double precision.
void widen_mixed_real(std::string_view name, std::vector<TypeKind>& kinds) {
  constexpr std::string_view kOperators[] = {
      "+", "-", "*", "/", "=", "<>", "<", "<=", ">", ">=", "is distinct from", "is not distinct from"};
  if (kinds.size() != 2 || kinds[0] == kinds[1] || !is_number(kinds[0]) || !is_number(kinds[1])) return;
  if (std::ranges::contains(kOperators, name)) std::ranges::replace(kinds, TypeKind::kFloat4, TypeKind::kFloat8);
}

// jsonb paths are passed as text ('{a,0}'), so a text array is cast to text. `jsonb - text[]` is renamed to distinguish it from
// `jsonb - text`.
Result<void> make_path(std::string_view& name, std::vector<ExpressionPtr>& arguments) {
  const auto kind_of = [&](size_t i) { return arguments[i]->type().kind; };
  if (arguments.size() < 2 || kind_of(1) != TypeKind::kArray) return {};
  if (kind_of(0) != TypeKind::kJsonb && kind_of(0) != TypeKind::kUnknown) return {};
  WEIR_TRY(arguments[1], make_cast(arguments[1], {TypeKind::kText}));
  if (name == "-" || name == "jsonb_delete") name = "- names";
  return {};
}

// An untyped literal that is compared with an array takes the array's type.
Result<void> make_array_literal(std::vector<ExpressionPtr>& sides) {
  for (size_t i = 0; sides.size() == 2 && i < 2; ++i) {
    const Type other = sides[1 - i]->type();
    if (other.kind != TypeKind::kArray || sides[i]->type().kind != TypeKind::kUnknown || sides[i]->literal()->is_null()) continue;
    WEIR_TRY(sides[i], make_cast(sides[i], without_modifiers(other)));
  }
  return {};
}

// jsonb_extract_path(json, 'a', 'b') is json #> '{a,b}'.
Result<ExpressionPtr> make_extract_path(std::string_view name, std::vector<ExpressionPtr> arguments) {
  ExpressionPtr json = std::move(arguments.front());
  arguments.erase(arguments.begin());
  if (std::ranges::any_of(arguments, [](const ExpressionPtr& step) { return step->type().kind == TypeKind::kArray; }))
    return fail(SqlState::kUndefinedFunction, fmt::format("function {} does not accept an array; use the operator #>", name));
  WEIR_TRY(ExpressionPtr path, make_call("array", std::move(arguments)));
  return make_call(name.ends_with("text") ? "#>>" : "#>", {std::move(json), std::move(path)});
}

// json[step] is json #> ARRAY[step].
Result<ExpressionPtr> make_json_subscript(const ExpressionPtr& json, const ExpressionPtr& step) {
  if (const TypeKind kind = step->type().kind; !is_text(step) && kind != TypeKind::kSmallint && kind != TypeKind::kInteger) {
    return fail_with_hint(SqlState::kDatatypeMismatch, fmt::format("subscript type {} is not supported", name_of(step->type())),
                          "cast it to integer or text");
  }
  WEIR_TRY(const ExpressionPtr text, make_cast(step, {TypeKind::kText}));
  WEIR_TRY(ExpressionPtr item, make_extract_path("jsonb_extract_path", {json, text}));
  if (text->literal() != nullptr && !text->literal()->is_null()) return item;
  WEIR_TRY(ExpressionPtr has_step, make_call("is not null", {text}));
  return make_case({{std::move(has_step), std::move(item)}}, nullptr);
}

// Whether the planner versions without ZoneContext::handles_edge_cases lack the function.
bool is_new_in_version_7(std::string_view name, const std::vector<ExpressionPtr>& arguments) {
  constexpr std::string_view kNames[] = {"to_number",        "jsonb_concat",      "jsonb_contained", "jsonb_contains",
                                         "jsonb_delete",     "jsonb_delete_path", "jsonb_exists",    "jsonb_exists_all",
                                         "jsonb_exists_any", "jsonb_insert"};
  if (name == "regexp_replace" && arguments.size() == 4) return !is_text(arguments[3]);
  return std::ranges::contains(kNames, name) || (name.starts_with("regexp_") && arguments.size() > 4);
}

// timezone(zone, time) is time AT TIME ZONE zone.
Result<ExpressionPtr> make_in_zone(std::string_view, std::vector<ExpressionPtr> arguments) {
  std::swap(arguments[0], arguments[1]);
  return make_call("at time zone", std::move(arguments));
}

Result<ExpressionPtr> check_depth(ExpressionPtr made) {
  if (made->depth() <= kExpressionDepthMax) return made;
  return fail(SqlState::kStatementTooComplex, fmt::format("expression is nested more than {} levels deep", kExpressionDepthMax));
}

}  // namespace

std::span<const SpecialForm> special_forms() { return kSpecialForms; }

const SpecialForm* find_special_form(std::string_view name) {
  const auto* found = std::ranges::find(kSpecialForms, name, &SpecialForm::name);
  return found == std::end(kSpecialForms) ? nullptr : found;
}

namespace {

Result<ExpressionPtr> resolve_call(std::string_view name, std::vector<ExpressionPtr> arguments, bool checks_literals,
                                   bool has_math_v1 = false) {
  if (const SpecialForm* special = find_special_form(name)) {
    if (arguments.size() < special->arguments_min || arguments.size() > special->arguments_max) {
      return fail(arguments.size() > special->arguments_max && special->arguments_max >= kArgumentsMax
                      ? SqlState::kTooManyArguments
                      : SqlState::kUndefinedFunction,
                  fmt::format("wrong number of arguments for {}: {}", name, arguments.size()));
    }
    WEIR_TRY(ExpressionPtr made, special->make(name, std::move(arguments)));
    return check_depth(std::move(made));
  }
  if (name == "gen_random_uuid" && arguments.empty()) {
    return fail_with_hint(SqlState::kFeatureNotSupported, "nondeterministic function gen_random_uuid is not supported",
                          "generate the value in the client, or derive it from a unique text: md5(text)::uuid");
  }
  if (!handles_edge_cases() && is_new_in_version_7(name, arguments)) return undefined_function(name, arguments);
  if (name == "[]" && arguments.size() == 2 && arguments[0]->type().kind == TypeKind::kJsonb && handles_edge_cases())
    return make_json_subscript(arguments[0], arguments[1]);
  const bool is_age_now = name == "age" && arguments.size() == 1;
  if (is_age_now || std::find(std::begin(kVolatile), std::end(kVolatile), name) != std::end(kVolatile)) {
    return fail(
        SqlState::kFeatureNotSupported,
        fmt::format("nondeterministic function {} is not allowed in views or functions; use a column of the event instead",
                    name));
  }
  if (const ArrayFunction* const function = find_array_function(name, arguments)) {
    WEIR_TRY(ExpressionPtr made, make_array_call(*function, std::move(arguments)));
    return check_depth(std::move(made));
  }
  if (name == "||") WEIR_CHECK(make_texts(arguments));
  if (arguments.size() == 1 && name.starts_with("is ") && !name.ends_with(" null")) {
    WEIR_TRY(arguments[0], as_condition("IS TRUE, IS FALSE or IS UNKNOWN", std::move(arguments[0])));
  }
  if (name == "not" && arguments.size() == 1) {
    WEIR_TRY(arguments[0], as_condition("NOT", std::move(arguments[0])));
  }
  WEIR_CHECK(make_path(name, arguments));
  if (name.ends_with("distinct from")) WEIR_CHECK(make_array_literal(arguments));
  std::vector<TypeKind> kinds;
  for (const ExpressionPtr& argument : arguments) kinds.push_back(argument->type().kind);
  widen_mixed_real(name, kinds);
  if (name == "to_char" && kinds.size() == 2 && is_integer(kinds[0]) && !handles_edge_cases()) kinds[0] = TypeKind::kFloat8;
  WEIR_TRY(const Function* const function, find_function(name, kinds));
  for (size_t i = 0; i < arguments.size(); ++i) {
    WEIR_TRY(arguments[i], make_cast(std::move(arguments[i]), {function->parameters[i]}, true));
  }
  if (checks_literals && function->checks_literals) WEIR_CHECK(check_literals(*function, arguments));
  return check_depth(apply(has_math_v1 ? math_v1_function(*function) : *function, std::move(arguments)));
}

}  // namespace

Result<ExpressionPtr> make_call(std::string_view name, std::vector<ExpressionPtr> arguments) {
  return resolve_call(name, std::move(arguments), true);
}

Result<ExpressionPtr> make_unchecked_call(std::string_view name, std::vector<ExpressionPtr> arguments) {
  return resolve_call(name, std::move(arguments), false);
}

Result<ExpressionPtr> make_call_with_math_v1(std::string_view name, std::vector<ExpressionPtr> arguments) {
  return resolve_call(name, std::move(arguments), true, true);
}

Result<ExpressionPtr> make_initcap_v1(std::vector<ExpressionPtr> arguments) {
  if (arguments.size() != 1 || !is_text(arguments[0])) return make_call("initcap", std::move(arguments));  // reports the error
  WEIR_TRY(arguments[0], make_cast(std::move(arguments[0]), {TypeKind::kText}, true));
  return check_depth(apply(initcap_v1_function(), std::move(arguments)));
}

Result<ExpressionPtr> make_cast(ExpressionPtr value, Type type, bool implicit) {
  const Type from = value->type();
  const Value* known = value->literal();
  if (Type* const decided = value->parameter()) {
    if (decided->kind == TypeKind::kUnknown) *decided = type;
    if (*decided != type) GenericPlanning::reject();  // a literal would be read once as each type
  }
  if (known != nullptr && known->is_null()) return make_literal({type, {}});
  const bool has_other_elements = type.element != TypeKind::kUnknown && type.element != from.element;
  if (type == from || (implicit && from.kind == type.kind && type.precision == 0 && !has_other_elements)) return value;
  const bool can_be_oid = type.kind == TypeKind::kBigint || type.kind == TypeKind::kArray;
  if (can_be_oid && without_modifiers(from) == without_modifiers(type)) return make_oid_cast(std::move(value), type);
  if (type.kind == TypeKind::kArray || from.kind == TypeKind::kArray) {
    Result<ExpressionPtr> array = make_array_cast(value, type);
    if (array || from.kind != TypeKind::kUnknown) return array;
    return fail_in_literal(array.error(), std::get<std::string>(known->datum));
  }
  if (from.kind == TypeKind::kUnknown) {
    // Parse it now, so that an invalid literal fails the query instead of each row.
    const ExpressionPtr text = make_literal({{TypeKind::kText}, known->datum});
    if (type.kind == TypeKind::kText) return text;
    const Function* const read = find_cast(TypeKind::kText, type.kind);
    if (read == nullptr) return fail(SqlState::kUndefinedObject, fmt::format("type \"{}\" does not exist", name_of(type)));
    ExpressionPtr call = apply(*read, {text}, type);
    Result<Value> parsed = constant(*call);
    if (is_work_interrupted()) return call;  // the planner asserts that its own casts succeed
    if (parsed) return make_literal(std::move(*parsed));
    const auto& written = std::get<std::string>(known->datum);
    if (Result<ExpressionPtr> time = LiteralClock::read(written, type); !time || *time != nullptr) return time;
    return fail_in_literal(parsed.error(), written);
  }
  const Function* const cast = find_cast(from.kind, type.kind);
  if (cast == nullptr || (implicit && from.kind != type.kind && !is_implicitly_castable(from.kind, type.kind))) {
    return fail(SqlState::kCannotCoerce, fmt::format("cannot cast type {} to {}", name_of(from), name_of(type)));
  }
  return check_depth(apply(*cast, {std::move(value)}, type));
}

void list_special_forms(Signatures& list) {
  for (const SpecialForm& form : kSpecialForms) list_arities(list, {form.name}, form.arguments_min, form.arguments_max);
}

void list_scalar_functions(Signatures& list) {
  for (const auto family : function_families()) {
    for (const Function& function : family) {
      const auto parameters = std::span(function.parameters).first(function.arity());
      list.push_back({.name = function.name,
                      .arguments = {parameters.begin(), parameters.end()},
                      .result = function.result,
                      .is_strict = function.is_strict});
    }
  }
}

}  // namespace weir::columnar
