#include "weir/sql/binder/expression/function_scope.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/columnar/expression/generic_planning.h"
#include "weir/columnar/expression/overloads.h"
#include "weir/columnar/expression/volatile.h"
#include "weir/columnar/hinted_error.h"
#include "weir/sql/binder/expression/assignment.h"
#include "weir/sql/function_name.h"

namespace weir::sql {
namespace {

constexpr uint32_t kRandomCallsMax = 5000;  // each becomes a column

constinit thread_local FunctionScope* innermost_function_scope = nullptr;

std::string overloads_hint(const std::vector<ObjectPtr>& overloads) {
  constexpr size_t kListedMax = 8;
  std::string hint;
  for (size_t i = 0; i < std::min(overloads.size(), kListedMax); ++i)
    hint += (i == 0 ? "candidates: " : ", ") + overloads[i]->name;
  return hint;
}

}  // namespace

FunctionScope::FunctionScope(const Catalog& catalog, Use use)
    : catalog_(catalog), use_(use), outer_(std::exchange(innermost_function_scope, this)) {}
FunctionScope::~FunctionScope() { innermost_function_scope = outer_; }

FunctionScope* FunctionScope::current() { return innermost_function_scope; }
PlannerRules FunctionScope::current_rules() { return current() == nullptr ? PlannerRules() : current()->catalog_.rules(); }
size_t FunctionScope::random_uses() { return current() == nullptr ? 0 : current()->random_uses_; }

FunctionScope::Use FunctionScope::use_in(const Statement& statement) {
  const bool runs_once = statement.is_one_of<SelectStatement, InsertStatement, UpdateStatement, CreateTableAsStatement>();
  const auto* const view = std::get_if<CreateViewStatement>(&statement.what);  // EXPLAIN SELECT has no name
  if (statement.is_one_of<SubscribeStatement>() || (view != nullptr && view->name.text.empty())) return Use::kSubscription;
  return runs_once ? Use::kAdHoc : Use::kStored;
}

const FunctionCalls& FunctionScope::share_calls() {
  if (outer_ != nullptr) outer_->calls_.by_signature.insert(calls_.by_signature.begin(), calls_.by_signature.end());
  return calls_;
}

bool FunctionScope::may_call_random(const Expr& expr) const {
  const auto is_volatile = [](const ObjectPtr& one) { return one->function != nullptr && one->function->calls_random; };
  if (expr.kind == Expr::Kind::kCall && (expr.words[0].text == "random" || expr.words[0].text == "gen_random_uuid" ||
                                         std::ranges::any_of(overloads_of(catalog_, expr.words[0].text), is_volatile)))
    return true;
  return std::ranges::any_of(expr.operands, [this](const ExprPtr& operand) { return may_call_random(*operand); });
}

Result<ObjectPtr> FunctionScope::resolve(std::string_view name, const std::vector<ExpressionPtr>& arguments) {
  // The catalog of the caller may lack the functions that a body calls.
  std::vector<ObjectPtr> overloads = inlined_ == nullptr ? overloads_of(catalog_, name) : inlined_->callees;
  if (inlined_ != nullptr) std::erase_if(overloads, [&](const ObjectPtr& one) { return one->function->name != name; });
  if (overloads.empty()) return nullptr;
  std::vector<std::vector<columnar::Type>> parameters;
  for (const ObjectPtr& one : overloads) {
    if (one->function == nullptr) {
      return columnar::fail_with_hint(SqlState::kObjectNotInPrerequisiteState,
                                      fmt::format("function {} could not be loaded", one->name), "replace it or drop it");
    }
    parameters.push_back(one->function->parameters);
  }
  std::vector<columnar::Type> types(arguments.size());
  std::ranges::transform(arguments, types.begin(), &columnar::Expression::type);
  const std::string signature = function_signature(name, types);
  const std::vector<size_t> best = columnar::best_overloads(parameters, types);
  if (best.size() != 1) {
    return columnar::fail_with_hint(best.empty() ? SqlState::kUndefinedFunction : SqlState::kAmbiguousFunction,
                                    fmt::format("function {} {}", signature, best.empty() ? "does not exist" : "is not unique"),
                                    "add explicit type casts; " + overloads_hint(overloads));
  }
  WEIR_CHECK(catalog_.check_usable(*overloads[best[0]]));
  if (inlined_ == nullptr) calls_.by_signature[signature] = {overloads[best[0]], std::move(types)};
  return overloads[best[0]];
}

Result<ExpressionPtr> FunctionScope::bind_random(const SourceText& text, const Expr& call) {
  ++random_uses_;
  ExpressionPtr& known = bound_[{&call, nullptr}];
  if (known != nullptr) return known;
  if (random_calls_ == kRandomCallsMax) {
    return text.error_at(call.at, SqlState::kStatementTooComplex,
                         fmt::format("a statement can have at most {} calls of random()", kRandomCallsMax));
  }
  columnar::GenericPlanning::reject();
  known = call.words[0].text == "random" ? columnar::make_random(++random_calls_, static_cast<uint64_t>(text.now()))
                                         : columnar::make_random_uuid(++random_calls_);
  return known;
}

Result<ExpressionPtr> FunctionScope::bind_body(const SourceText& text, const Expr& call, const UserFunction& function) {
  if (function.calls_random) ++random_uses_;
  if (const auto known = bound_.find({&call, &function}); known != bound_.end()) return known->second;
  const UserFunction* const caller = std::exchange(inlined_, &function);
  BoundCalls of_caller = std::exchange(bound_, {});
  Result<ExpressionPtr> body = bind_function_body(text, function);
  inlined_ = caller;
  bound_ = std::move(of_caller);
  if (body && function.calls_random) bound_[{&call, &function}] = *body;
  return body;
}

Result<ExpressionPtr> bind_function_body(const SourceText& text, const UserFunction& function) {
  WEIR_TRY(const ExpressionPtr value, Binder(text, function.scope, kFunctionBodyClause).bind_operand(*function.body));
  Result<ExpressionPtr> result = cast_for_assignment(text, function.body->at, value, {function.name, function.result});
  if (result || result.error().sql_state() != SqlState::kDatatypeMismatch) return result;
  return text.error_at(function.body->at, SqlState::kInvalidFunctionDefinition,
                       fmt::format("return type mismatch in function declared to return {}", name_of(function.result)),
                       fmt::format("the expression is of type {}", name_of(value->type())));
}

Result<ObjectPtr> function_named(const SourceText& text, const Catalog& catalog, const Identifier& name, bool if_exists) {
  const std::string bare = name.text.substr(0, name.text.find('('));
  const bool has_types = bare != name.text && !name.text.ends_with(kAnyParameters);
  const std::vector<ObjectPtr> overloads = overloads_of(catalog, bare);
  if (!has_types && overloads.size() > 1) {
    return text.error_at(name.at, SqlState::kAmbiguousFunction, fmt::format("function name \"{}\" is not unique", bare),
                         "add the parameter types; " + overloads_hint(overloads));
  }
  const auto found = has_types ? std::ranges::find(overloads, name.text, &Object::name) : overloads.begin();
  if (found != overloads.end()) return *found;
  if (if_exists) return nullptr;
  return text.error_at(name.at, SqlState::kUndefinedFunction,
                       has_types ? fmt::format("function {} does not exist", name.text)
                                 : fmt::format("could not find a function named \"{}\"", bare),
                       overloads_hint(overloads));
}

}  // namespace weir::sql
