// Resolves and records the calls of user-defined functions and of random() in one statement, for all of its Binders.
//
// Owner: the scopes are thread-local, like those of time zones. A scope must be a local variable that is not alive while its
// function suspends.
#pragma once

#include <map>
#include <utility>

#include "weir/sql/binder/expression/binder.h"
#include "weir/sql/user_function.h"

namespace weir::sql {

// The clause of the Binder of a function's body.
inline constexpr std::string_view kFunctionBodyClause = "a function";

class FunctionScope {
 public:
  enum class Use : uint8_t {
    kStored,        // neither random() nor a function that reads the clock is allowed
    kSubscription,  // the same, but it has a user
    kReaderView,    // the query of a plain view, for an ad hoc query. The clock is a constant, and random() is not allowed
    kDashboard,     // its results are cached, so random() is not allowed
    kAdHoc,
  };

  FunctionScope(const Catalog& catalog, Use use);
  FunctionScope(const FunctionScope&) = delete;
  FunctionScope& operator=(const FunctionScope&) = delete;
  ~FunctionScope();

  static Use use_in(const Statement& statement);
  // The innermost scope, or null.
  static FunctionScope* current();
  // Those of the innermost scope's catalog. A Binder without a context does not know them.
  static PlannerRules current_rules();
  // How often the innermost scope has bound a call that leads to random().
  static size_t random_uses();

  // What the statement's result depends on, besides its inputs.
  struct SessionUse {
    bool reads_user = false;  // also its settings and its roles
    bool reads_clock = false;
  };

  Use use() const { return use_; }
  const Catalog& catalog() const { return catalog_; }
  SessionUse& session_use() { return session_use_; }
  // A column that the plan of a stored statement takes from the wrong query; usually empty.
  std::string& misread_column() { return misread_column_; }
  // The plain views that were planned for the statement's user (binder/statement/reader_view.cc).
  std::map<const Object*, ObjectPtr>& reader_views() { return reader_views_; }
  const FunctionCalls& calls() const { return calls_; }
  FunctionCalls take_calls() { return std::move(calls_); }
  // Also adds the calls to the enclosing scope.
  const FunctionCalls& share_calls();
  // Whether `expr` names random(), or a function that calls it.
  bool may_call_random(const Expr& expr) const;

  // Returns null if no user-defined function has this name. Errors have no position.
  Result<ObjectPtr> resolve(std::string_view name, const std::vector<ExpressionPtr>& arguments);
  // The planner binds some clauses twice. These two return the same calls of random() for the same `call`.
  Result<ExpressionPtr> bind_random(const SourceText& text, const Expr& call);
  // The body over the function's parameters, cast to the result type. Errors are positioned as if `text` were the body.
  Result<ExpressionPtr> bind_body(const SourceText& text, const Expr& call, const UserFunction& function);

 private:
  using BoundCalls = std::map<std::pair<const Expr*, const UserFunction*>, ExpressionPtr>;

  const Catalog& catalog_;
  Use use_;
  FunctionScope* outer_;
  FunctionCalls calls_;
  SessionUse session_use_;
  std::string misread_column_;
  std::map<const Object*, ObjectPtr> reader_views_;
  const UserFunction* inlined_ = nullptr;  // the function whose body is being bound
  BoundCalls bound_;                       // in the statement, or in that body
  uint32_t random_calls_ = 0;
  size_t random_uses_ = 0;
};

// Like FunctionScope::bind_body(), and resolves calls in the innermost scope.
Result<ExpressionPtr> bind_function_body(const SourceText& text, const UserFunction& function);

// The function that DROP, ALTER, COMMENT or SHOW names. Null if it does not exist and `if_exists` is set.
Result<ObjectPtr> function_named(const SourceText& text, const Catalog& catalog, const Identifier& name, bool if_exists);

}  // namespace weir::sql
