// A function backed by data that was captured when the query was bound, such as a catalog lookup.
//
// Owner: shared by the expression and all expressions derived from it.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <vector>

#include "weir/columnar/expression/expression.h"

namespace weir::columnar {

class Lookup {
 public:
  virtual ~Lookup() = default;
  // If false, the result is NULL when any argument is NULL.
  virtual bool accepts_nulls() const { return false; }
  // Computes one row. The result is NULL or has the expression's type. An error becomes a row error.
  virtual Result<Value> find(std::span<const Value> arguments) const = 0;
};

// `name` appears in the expression's text. If all arguments are literals, the result is computed now, and an error fails the
// query.
Result<ExpressionPtr> make_lookup(std::string name, std::vector<ExpressionPtr> arguments, Type type,
                                  std::shared_ptr<const Lookup> lookup);

}  // namespace weir::columnar
