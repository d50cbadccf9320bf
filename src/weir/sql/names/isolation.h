// Rewrites a file for weir sql load --schema, so that it reads the real inputs and affects nothing outside its schema. Pure.
//
// - Each topic that it writes gets the schema as a prefix, and its own readers of those topics follow.
// - A sink with a connector becomes a sink with a topic, and an alert loses its notifications.
// - A source with a connector must exist already. Its statement is removed.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "weir/sql/catalog.h"
#include "weir/sql/parser/syntax.h"
#include "weir/sql/text_edits.h"

namespace weir::sql {

struct IsolatedStatement {
  Statement statement;
  std::vector<NameUse> names;
};

// The caller qualifies the names of objects, and checks that those which are changed are in the schema.
Result<void> isolate(const SourceText& text, std::span<const IsolatedStatement> statements, const Catalog& catalog,
                     std::string_view schema, TextEdits& edits);

// `action` follows "cannot".
std::unexpected<Error> isolation_error(const SourceText& text, Span at, std::string_view schema, std::string_view action);

}  // namespace weir::sql
