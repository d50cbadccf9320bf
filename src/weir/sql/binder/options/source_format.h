// The part of CREATE SOURCE and CREATE TABLE that depends on the record format: columns from schemas, the key, and what each
// format requires of the columns.
//
// Errors: kInvalidArgument.
#pragma once

#include <vector>

#include "weir/sql/binder/statement/statements.h"
#include "weir/sql/resolution.h"
#include "weir/streams/record_format.h"

namespace weir::sql {

// If the statement declares no column that is read from records and `source.format` can describe them, adds them to the
// statement, with their key, and completes the format. Returns the resolution, which is null unless I/O was needed.
Result<ResolutionPtr> infer_columns(const StatementContext& context, CreateSourceStatement& statement,
                                    streams::SourceDefinition& source);

// The indexes of the columns of a PRIMARY KEY.
Result<std::vector<size_t>> bind_primary_key(const SourceText& text, const std::vector<ColumnDeclaration>& columns,
                                             const std::vector<Identifier>& key_names, const columnar::Schema& schema);

// Checks that the format of `source` can fill its columns and key.
Result<void> check_source_format(const SourceText& text, const std::vector<Option>& options,
                                 const streams::SourceDefinition& source);

// Sets the plan of a source or table, and the members of `object` that follow from its key. With a key, it has an event time
// only if it has a WATERMARK clause.
void set_source_plan(const streams::SourceDefinition& source, bool has_watermark, Object& object);

// Completes the format of a source or table that declares its columns, with the fields that its subjects have now. Returns the
// resolution, which may be null.
Result<ResolutionPtr> find_declared_fields(const StatementContext& context, Span at, streams::SourceDefinition& source);

// Call it after infer_columns(). For change events without a key, it appends streams::kBeforeColumn and returns true.
Result<bool> bind_change_events(const SourceText& text, CreateSourceStatement& statement, bool has_watermark,
                                streams::SourceDefinition& source);
// Makes the rows of such a source those that its events have added, without those that they have removed.
void set_keyless_plan(size_t columns, Object& object);

}  // namespace weir::sql
