// Binds CREATE FUNCTION.
#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "weir/base/utf8.h"
#include "weir/columnar/expression/overloads.h"
#include "weir/columnar/time/session_zone.h"
#include "weir/sql/binder/expression/clock_functions.h"
#include "weir/sql/binder/expression/function_scope.h"
#include "weir/sql/binder/statement/statements.h"
#include "weir/sql/function_name.h"
#include "weir/sql/parser/grammar.h"
#include "weir/sql/pg_catalog/system_functions.h"

namespace weir::sql {
namespace {

// A user-defined function would hide the built-in one from the objects that call it, or could never be called.
bool is_built_in_function(std::string_view name) {
  constexpr std::string_view kSyntax[] = {"try_cast", "rollup", "cube", "proctime", "json_object_of_arrays", "[]", "array"};
  // Release 0.4.0 lacked these, so files may define them. Such a function takes precedence.
  constexpr std::string_view kUnreserved[] = {"acldefault",
                                              "gen_random_uuid",
                                              "jsonb_concat",
                                              "jsonb_contained",
                                              "jsonb_contains",
                                              "jsonb_delete",
                                              "jsonb_delete_path",
                                              "jsonb_exists",
                                              "jsonb_exists_all",
                                              "jsonb_exists_any",
                                              "jsonb_insert",
                                              "overlaps",
                                              "pg_postmaster_start_time",
                                              "pg_stat_get_numscans",
                                              "to_number",
                                              "txid_current"};
  if (std::ranges::contains(kUnreserved, name) || is_cast_function(name)) return false;
  return std::ranges::contains(kSyntax, name) || type_of_clock(name) || is_aggregate_name(name) ||
         std::ranges::any_of(system_functions(name), &SystemFunction::is_callable);
}

Result<void> bind_function_parameters(const SourceText& text, const CreateFunctionStatement& statement, UserFunction& function) {
  const auto schema = std::make_shared<columnar::Schema>();
  for (const ColumnDeclaration& parameter : statement.parameters) {
    const std::string& name = parameter.name.text;
    if (!name.empty() && std::ranges::find(function.parameter_names, name) != function.parameter_names.end()) {
      return text.error_at(parameter.name.at, SqlState::kInvalidFunctionDefinition,
                           fmt::format("parameter name \"{}\" used more than once", name));
    }
    WEIR_TRY(const columnar::Type type, bind_type(text, parameter.type));
    const size_t column = schema->fields.size();
    schema->fields.push_back({fmt::format("${}", column + 1), without_modifiers(type)});
    function.parameters.push_back(without_modifiers(type));
    function.parameter_names.push_back(name);
    function.scope.columns.push_back({.relation = {}, .name = schema->fields.back().name, .column = column});
    if (!name.empty())
      function.scope.columns.push_back(
          {.relation = std::string(without_parameter_types(statement.name.bare())), .name = name, .column = column});
  }
  function.scope.schema = schema;
  WEIR_TRY(const columnar::Type result, bind_type(text, statement.result));
  function.result = without_modifiers(result);
  return {};
}

bool has_clock_call(const ExprPtr& expr) {
  return (expr->kind == Expr::Kind::kCall && type_of_clock(expr->words[0].text)) ||
         std::ranges::any_of(expr->operands, has_clock_call);
}

// Errors are positioned in the text of the body.
Result<FunctionCalls> check_function_body(const StatementContext& context, bool is_query, UserFunction& function) {
  SourceText text(function.body_text);
  text.set_budget(context.text.budget());
  WEIR_TRY(function.body, parse_function_body(text, is_query));
  // Each call uses the time zone of its caller, so this statement does not depend on one.
  const columnar::TimeZoneScope zone(columnar::TimeZoneScope::current());
  FunctionScope scope(context.catalog, FunctionScope::Use::kAdHoc);
  WEIR_CHECK(bind_function_body(text, function));
  FunctionCalls calls = scope.take_calls();
  function.calls_random = FunctionScope::random_uses() > 0;
  function.reads_clock = has_clock_call(function.body);
  for (const auto& [signature, call] : calls.by_signature) {
    if (std::ranges::find(function.callees, call.function) == function.callees.end()) function.callees.push_back(call.function);
    function.reads_clock = function.reads_clock || call.function->function->reads_clock;
    function.depth = std::max(function.depth, call.function->function->depth);
  }
  function.depth += function.body->depth;
  if (function.depth <= kDepthMax) return calls;
  return text.error_at(function.body->at, SqlState::kStatementTooComplex,
                       fmt::format("the function and those that it calls are nested more than {} levels deep", kDepthMax));
}

// Moves an error in `body` to the same place in the statement, or to the start of a string that has escapes.
std::unexpected<Error> function_body_error(const SourceText& text, const Identifier& body, const Error& error) {
  const size_t start = text.at(body.at).find(body.text);
  if (start == std::string_view::npos || error.sql_detail() == nullptr) return text.error_at(body.at, error);
  std::string_view rest = body.text;
  for (uint32_t i = 1; i < error.sql_detail()->position && !rest.empty(); ++i) rest.remove_prefix(first_character(rest).bytes);
  return text.error_at({static_cast<uint32_t>(body.at.begin + start + body.text.size() - rest.size()), body.at.end}, error);
}

// Objects are bound again from their text, so a new overload must leave the meaning of their calls as it is.
Result<void> check_calls_unchanged(const SourceText& text, Span at, const Object& caller, const Object& added) {
  if (caller.calls == nullptr) return {};
  for (const auto& [signature, call] : caller.calls->by_signature) {
    const UserFunction& called = *call.function->function;
    if (called.name != added.function->name || call.function->name == added.name) continue;
    const std::array overloads{called.parameters, added.function->parameters};
    if (columnar::best_overloads(overloads, call.arguments) == std::vector<size_t>{0}) continue;
    return text.error_at(
        at, SqlState::kDependentObjectsStillExist,
        fmt::format("function {} would change the meaning of the call {} in {} \"{}\"", added.name, signature,
                    name_of(caller.kind), caller.name),
        fmt::format("cast the arguments of that call to those of {}, or choose another name", call.function->name));
  }
  return {};
}

Result<void> check_function_name(const StatementContext& context, const CreateFunctionStatement& statement,
                                 const UserFunction& function) {
  const Span at = statement.name.at;
  if (context.catalog.rules().reserves_function_names && is_built_in_function(without_parameter_types(statement.name.bare()))) {
    return context.text.error_at(at, SqlState::kDuplicateFunction, fmt::format("\"{}\" is a built-in function", function.name),
                                 "choose another name");
  }
  const ObjectPtr old = context.catalog.find(statement.name.text);
  if (old != nullptr && old->kind == ObjectKind::kFunction && statement.creation != CreateMode::kOrReplace) {
    return context.text.error_at(at, SqlState::kDuplicateFunction,
                                 fmt::format("function \"{}\" already exists with same argument types", function.name),
                                 "use CREATE OR REPLACE FUNCTION");
  }
  if (old != nullptr && old->function != nullptr && old->function->result != function.result) {
    return context.text.error_at(statement.result.at, SqlState::kInvalidFunctionDefinition,
                                 "cannot change return type of existing function",
                                 fmt::format("use DROP FUNCTION {} first", old->name));
  }
  WEIR_CHECK(check_name_conflict(context, statement.name, ObjectKind::kFunction, statement.creation));
  return {};
}

}  // namespace

Result<Prepared> bind_statement(const StatementContext& context, const CreateFunctionStatement& statement) {
  const SourceText& text = context.text;
  const auto function = std::make_shared<UserFunction>();
  function->name = without_parameter_types(statement.name.text);
  function->body_text = statement.body.text;
  function->is_strict = statement.is_strict;
  function->volatility = statement.volatility;
  WEIR_CHECK(bind_function_parameters(text, statement, *function));
  WEIR_CHECK(check_function_name(context, statement, *function));
  Result<FunctionCalls> calls = check_function_body(context, statement.is_quoted_body, *function);
  if (!calls) return function_body_error(text, statement.body, calls.error());

  auto object = new_object(context, ObjectKind::kFunction, statement.name.text);
  object->function = function;
  calls->add_names_to(object->reads);
  if (!object->reads.empty()) object->calls = std::make_shared<const FunctionCalls>(std::move(*calls));
  WEIR_CHECK(check_calls_unchanged(text, statement.name.at, *object, *object));
  for (const auto& [name, caller] : context.catalog.all())
    WEIR_CHECK(check_calls_unchanged(text, statement.name.at, *caller, *object));
  return Prepared{"CREATE FUNCTION", CreateFunction{std::move(object)}};
}

}  // namespace weir::sql
