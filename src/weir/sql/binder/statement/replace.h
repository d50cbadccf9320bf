// Replaces an object of the catalog. Its dependents may be invalid between the statements of one text, but not after the last.
#pragma once

#include <map>
#include <string>

#include "weir/sql/binder/statement/statements.h"

namespace weir::sql {

// The objects that the statements so far have made invalid. The catalog keeps their previous definitions, so that a later
// statement can replace or drop them.
struct InvalidDependents {
  struct Cause {
    Error error;
    Span at;             // the statement that made the object invalid
    std::string source;  // the source that it replaced, if that can be refreshed
  };
  std::map<std::string, Cause> causes;  // by object
  Span statement = {};                  // the statement that is being applied
};

// Replaces the object of the same name and binds its dependents again. Updates `invalid` for all of them.
Result<void> replace(const StatementContext& context, const ObjectPtr& object, Catalog& catalog, InvalidDependents& invalid);

// Fails if an object is invalid.
Result<void> check_dependents(const SourceText& text, const Catalog& catalog, const InvalidDependents& invalid);

}  // namespace weir::sql
