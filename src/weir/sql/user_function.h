// Functions of CREATE FUNCTION. Each overload is an object of the catalog (function_name.h), and the binder inlines its calls.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "weir/sql/binder/expression/scope.h"
#include "weir/sql/catalog.h"

namespace weir::sql {

struct UserFunction {
  std::string name;                          // without the parameter types
  std::vector<columnar::Type> parameters;    // without modifiers, like `result`
  std::vector<std::string> parameter_names;  // empty where there is none
  columnar::Type result;
  Scope scope;  // the parameters as columns
  ExprPtr body;
  std::string body_text;
  std::vector<ObjectPtr> callees;
  uint32_t depth = 0;  // of the body, plus that of the deepest callee; at most kDepthMax
  bool is_strict = false;
  char volatility = 'v';  // as declared; only pg_proc uses it
  // These include the callees.
  bool calls_random = false;
  bool reads_clock = false;
};

// The calls in one statement.
struct FunctionCalls {
  struct Call {
    ObjectPtr function;
    std::vector<columnar::Type> arguments;
  };
  std::map<std::string, Call> by_signature;  // of the arguments

  // Appends the names of the functions, unless they are present.
  void add_names_to(std::vector<std::string>& reads) const;
};

// Includes those that could not be loaded, whose Object::function is null.
std::vector<ObjectPtr> overloads_of(const Catalog& catalog, std::string_view name);

}  // namespace weir::sql
