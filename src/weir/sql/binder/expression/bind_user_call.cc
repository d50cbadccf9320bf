// Binds the calls of user-defined functions, which are inlined, and of random() and gen_random_uuid().
#include <algorithm>

#include <fmt/format.h>

#include "weir/columnar/expression/volatile.h"
#include "weir/sql/binder/expression/function_scope.h"
#include "weir/sql/optimizer/time_expression.h"
#include "weir/sql/planner/planning_budget.h"

namespace weir::sql {
namespace {

// Substitution asserts the depth of its result, and may copy the operands of an argument for each use.
bool can_inline(const columnar::Expression& body, const std::vector<ExpressionPtr>& arguments) {
  return std::ranges::all_of(arguments, [&](const ExpressionPtr& argument) {
    return body.depth() + argument->depth() < columnar::kExpressionDepthMax &&
           body.size() * argument->operands().size() <= kPlanNodesMax;
  });
}

// Whether the call only shifts or truncates the one argument that can be NULL. It is then strict without a test for NULL, which
// would hide from the planner that the result follows the watermark.
bool is_strict_time_call(const columnar::Expression& body, std::vector<ExpressionPtr> arguments) {
  size_t nullable = 0;
  for (ExpressionPtr& argument : arguments) {
    if (argument->literal() == nullptr || argument->literal()->is_null())
      argument = columnar::make_column(nullable++, argument->type(), "argument");
  }
  return nullable == 1 && time_lower_bound(*body.substitute(arguments));
}

Result<ExpressionPtr> inlined_call(const UserFunction& function, const ExpressionPtr& body,
                                   std::vector<ExpressionPtr> arguments) {
  std::vector<ExpressionPtr> null_tests;
  for (size_t i = 0; i < arguments.size(); ++i) {
    WEIR_TRY(arguments[i], columnar::make_cast(std::move(arguments[i]), function.parameters[i]));
    if (!function.is_strict) continue;
    WEIR_TRY(null_tests.emplace_back(), columnar::make_call("is null", {arguments[i]}));
  }
  if (!can_inline(*body, arguments)) return fail(SqlState::kStatementTooComplex, "expression is too complex");
  ExpressionPtr result = body->substitute(arguments);
  if (null_tests.empty() || is_strict_time_call(*body, arguments)) return result;
  WEIR_TRY(ExpressionPtr has_null, columnar::make_call("or", std::move(null_tests)));
  return columnar::make_case({{std::move(has_null), columnar::make_literal({function.result, {}})}}, std::move(result));
}

// Replaces each call of random() with a value. `expression` reads no column.
ExpressionPtr with_drawn_values(const ExpressionPtr& expression) {
  std::vector<ExpressionPtr> calls;
  columnar::collect_random_calls(expression, calls);
  std::vector<ExpressionPtr> values = calls;
  for (ExpressionPtr& value : values) value = columnar::make_literal(columnar::draw_random_values(*value, 1)->value(0));
  return columnar::substitute_random_calls(*expression, calls, values);
}

Result<ExpressionPtr> bind_user_call(const SourceText& text, const Expr& call, const Object& callee,
                                     std::vector<ExpressionPtr> arguments) {
  const Span at = call.words[0].at;
  if (!call.order.empty()) {
    return text.error_at(at, SqlState::kWrongObjectType,
                         fmt::format("ORDER BY specified, but {} is not an aggregate function", callee.function->name));
  }
  Result<ExpressionPtr> result = FunctionScope::current()->bind_body(text, call, *callee.function);
  if (result) WEIR_CHECK(check_expression(text, at, **result, (*result)->size()));
  if (result) result = inlined_call(*callee.function, *result, std::move(arguments));
  return result ? result : text.error_at(at, result.error());
}

}  // namespace

Result<ExpressionPtr> Binder::scoped_call(const Expr& expr, std::vector<ExpressionPtr>& arguments) const {
  FunctionScope* const scope = FunctionScope::current();
  if (scope == nullptr) return nullptr;
  const Identifier& name = expr.words[0];
  const Result<ObjectPtr> callee = scope->resolve(name.text, arguments);
  if (!callee && callee.error().code() == ErrorCode::kTopicAuthorizationFailed) return fail(callee.error());
  if (!callee) return text_.error_at(name.at, callee.error());
  const UserFunction* const function = *callee == nullptr ? nullptr : (*callee)->function.get();
  if (!name.schema().empty() && function == nullptr && !scope->catalog().has_schema(name.schema()))
    return text_.error_at(name.at, SqlState::kInvalidSchemaName, fmt::format("schema \"{}\" does not exist", name.schema()));
  const bool is_uuid = function == nullptr && name.text == "gen_random_uuid" && scope->catalog().rules().has_tool_queries;
  if (function == nullptr && ((name.text != "random" && !is_uuid) || !arguments.empty())) return nullptr;
  if (is_uuid && clause_ == "DEFAULT") return columnar::make_random_uuid(0);

  const auto reject = [&](const std::string& summary, std::string_view hint = {}) {
    return text_.error_at(name.at, SqlState::kFeatureNotSupported, summary, hint);
  };
  const bool is_volatile = function == nullptr || function->calls_random;
  const bool is_inserted = context_ == nullptr && clause_ == "VALUES";
  if (is_volatile) {
    const std::string subject =
        function == nullptr ? name.text + "()" : fmt::format("function {}, which calls random(),", (*callee)->name);
    const std::string_view hint =
        is_uuid ? "derive a UUID from a unique text: md5(text)::uuid" : "sample by a column, as in WHERE user_id % 100 = 0";
    if (scope->use() != FunctionScope::Use::kAdHoc)
      return reject(subject + " can only be used in ad hoc queries and endpoints", hint);
    if (context_ == nullptr && !is_inserted && clause_ != kFunctionBodyClause)
      return reject(fmt::format("{} is not supported in {}", subject, clause_));
  }
  // DROP FUNCTION ... CASCADE would drop the table.
  if (clause_ == "DEFAULT" || clause_ == "WATERMARK")
    return reject(fmt::format("user-defined functions are not supported in {}", clause_));
  const bool is_continuous = scope->use() == FunctionScope::Use::kStored || scope->use() == FunctionScope::Use::kSubscription;
  if (function != nullptr && function->reads_clock && is_continuous) {
    return reject(fmt::format("function {} reads the current time, so it cannot be used in a continuous query", (*callee)->name),
                  "compare with now() directly in WHERE or HAVING");
  }
  WEIR_TRY(const ExpressionPtr result,
           function == nullptr ? scope->bind_random(text_, expr) : bind_user_call(text_, expr, **callee, std::move(arguments)));
  return is_volatile && is_inserted ? with_drawn_values(result) : result;
}

}  // namespace weir::sql
