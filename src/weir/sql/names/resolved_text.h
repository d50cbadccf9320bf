// Rewrites the statements of a client so that they mean the same in every session: it qualifies names by the search path, states
// the session's defaults, and isolates a load. Stored statements therefore never depend on a session. Pure.
//
// A name that is read is looked up in the schemas of the path, and then in public. A name that is changed is in public only if
// the path lists public, or has no schema that exists. A new object goes into the first schema.
#pragma once

#include <string>
#include <string_view>

#include "weir/sql/names/search_path.h"
#include "weir/sql/text_edits.h"

namespace weir::sql {

struct ResolvedText {
  std::string text;  // it has the line numbers of the original
  TextEdits edits = {};
  std::string warning = {};

  // Moves the position of an error in `text` to the original. Its message still quotes `text`.
  Error in_original(std::string_view original, const Error& error) const;
};

// What follows a syntax error is left as it is. With `creates_schema`, the text also creates the missing schema of a load.
//
// Errors: 3F000 for a schema that does not exist; 42501 for a statement that an isolated load must not have.
Result<ResolvedText> resolve_names(std::string_view text, const Catalog& catalog, const NameRules& rules, bool creates_schema);

}  // namespace weir::sql
