// Binds the column list of CREATE SOURCE, with its ROW types and computed columns.
//
// Errors: kInvalidArgument, positioned at the invalid declaration.
#pragma once

#include "weir/sql/parser/source_text.h"
#include "weir/sql/parser/syntax.h"
#include "weir/streams/plan.h"

namespace weir::sql {

// Sets the schema of `source`, its number of declared columns and its fields.
Result<void> bind_source_columns(const SourceText& text, const CreateSourceStatement& statement,
                                 streams::SourceDefinition& source);

}  // namespace weir::sql
