// A function that a query brings with it: what it knows was gathered when the query was bound.
//
// Owner    the expression, together with all that are made of it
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
  // False: the result is NULL when an argument is.
  virtual bool takes_nulls() const { return false; }
  // Of one row. The result is NULL or of the expression's type; an error is the row's.
  virtual Result<Value> find(std::span<const Value> arguments) const = 0;
};

// `name` is what its text calls it. Of literals the result is found here and now; then an error is the query's.
Result<ExpressionPtr> make_lookup(std::string name, std::vector<ExpressionPtr> arguments, Type type,
                                  std::shared_ptr<const Lookup> lookup);

}  // namespace weir::columnar
