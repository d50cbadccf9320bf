// Which changes of a table's columns leave its records readable. No I/O.
#pragma once

#include "weir/sql/parser/syntax.h"
#include "weir/streams/plan.h"
#include "weir/streams/record_format.h"

namespace weir::sql {

// Whether records with and without a field can be in one topic.
bool has_optional_fields(const streams::RecordFormat* format);
// Whether `to` reads every stored value of `from` unchanged. For a key, it must also write the same bytes.
bool is_wider_type(const columnar::Type& from, const columnar::Type& to, bool is_key);
// The value that a new column has in existing rows, as text; nullopt for NULL. The default is evaluated once, as in PostgreSQL.
Result<std::optional<std::string>> value_for_existing_rows(const SourceText& text, const ColumnDeclaration& column);

}  // namespace weir::sql
