// Resolves the fields of a source's ROW columns. Each field is a column of the scope that is named by its path, such as
// "bid.price" (streams/source/source_fields.h).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/sql/binder/expression/scope.h"

namespace weir::sql {

// The words of a.b.c or (a).b.c; empty if `expr` is anything else.
std::vector<Identifier> path_of(const Expr& expr);
// Those words, joined by dots.
std::string path_text_of(const Expr& expr);
// The references that the path of `expr` stands for if it names a field: e.bid.price is "e.bid.price" or e."bid.price".
std::vector<Expr> field_references(const Expr& expr);
// The column that is NULL exactly when the ROW in `column` is; nullopt if that is not a ROW.
std::optional<size_t> presence_column(const Scope& scope, size_t column);
// The error for `expr`, if all but the last word of its path name a ROW or a jsonb column.
std::optional<Error> missing_field(const SourceText& text, const Scope& scope, const Expr& expr);

}  // namespace weir::sql
