// Binds statements. Each `bind_statement` checks one kind of statement against the catalog, and changes nothing.
//
// Errors: kInvalidArgument, positioned at the invalid construct.
#pragma once

#include "weir/sql/parser/source_text.h"
#include "weir/sql/parser/syntax.h"
#include "weir/sql/prepare.h"

namespace weir::sql {

struct StatementContext {
  const SourceText& text;
  const Catalog& catalog;
  Span at;                  // the span of the whole statement
  bool is_refresh = false;  // the statement of a source is bound again for ALTER SOURCE ... REFRESH
};

Result<Prepared> bind_statement(const StatementContext& context, const SelectStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const CreateSourceStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const CreateConnectorStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const SnapshotStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const CreateTableStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const InsertStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const AlterTableStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const UpdateStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const CreateViewStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const CreateAlertStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const BacktestStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const CreateSinkStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const DropStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const OwnerStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const PauseStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const ResendStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const WarningStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const VersionStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const RefreshStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const ShowStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const CreateIndexStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const CreateDashboardStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const CreateEndpointStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const CreateFunctionStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const SubscribeStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const CreateTableAsStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const RenameStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const CommentStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const CreateSchemaStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const RefreshViewStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const SilenceStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const TestAlertStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const MoveJobStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const RestoreCatalogStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const AccessStatement& statement);
// DROP SCHEMA
Result<Prepared> bind_schema_drop(const StatementContext& context, const DropStatement& statement);
// Errors: 3F000 unless it is public or a schema of CREATE SCHEMA.
Result<void> check_schema_exists(const StatementContext& context, const Identifier& schema);

// Resolves a column of an alert's query.
Result<size_t> bind_alert_column(const SourceText& text, const Identifier& name, const columnar::Schema& schema);

// A new object whose text is that of the statement.
inline std::shared_ptr<Object> new_object(const StatementContext& context, ObjectKind kind, const std::string& name) {
  return std::make_shared<Object>(Object{.kind = kind, .name = name, .text = std::string(context.text.at(context.at))});
}
// The object that a CREATE statement defines, or null for other statements.
ObjectPtr object_of(const Prepared& prepared);

// The schema of a source or table: the declared columns, then the system columns.
Result<columnar::SchemaPtr> bind_columns(const SourceText& text, const Identifier& name,
                                         const std::vector<ColumnDeclaration>& columns);

// Sets the event time and the delay of `source`. The value is the column, or the column minus a constant interval.
Result<void> bind_watermark(const SourceText& text, const WatermarkClause& watermark, streams::SourceDefinition& source);

// Returns the object `name`, or null if it does not exist and `if_exists` is set. `kind` is as in DropStatement, or empty for any
// kind. `verb` is the command, for the hint.
Result<ObjectPtr> object_named(const StatementContext& context, const Identifier& name, const std::string& kind, bool if_exists,
                               std::string_view verb);

// Whether the logical plan `plan` never updates or deletes a row, whichever methods execute it.
bool is_append_only(const streams::PlanNode& plan, const Catalog& catalog);

// Fails if the name is in use, unless OR REPLACE or IF NOT EXISTS applies. Returns true if IF NOT EXISTS makes the statement a
// no-op.
Result<bool> check_name_conflict(const StatementContext& context, const Identifier& name, ObjectKind kind, CreateMode creation);

}  // namespace weir::sql
