// Statements as what there is to do: each function binds one kind against the catalog, and changes nothing.
//
// Errors   kInvalidArgument, at the place of what is wrong
#pragma once

#include "weir/sql/parser/source_text.h"
#include "weir/sql/parser/syntax.h"
#include "weir/sql/prepare.h"

namespace weir::sql {

struct StatementContext {
  const SourceText& text;
  const Catalog& catalog;
  Span at;  // the statement
};

Result<Prepared> bind_statement(const StatementContext& context, const SelectStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const CreateSourceStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const CreateTableStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const InsertStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const UpdateStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const CreateViewStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const CreateAlertStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const CreateSinkStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const DropStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const OwnerStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const PauseStatement& statement);
Result<Prepared> bind_statement(const StatementContext& context, const ShowStatement& statement);

// The object that a statement makes; null for others.
ObjectPtr object_of(const Prepared& prepared);

// The declared columns, and those behind them that every source has.
Result<columnar::SchemaPtr> bind_columns(const SourceText& text, const Identifier& name,
                                         const std::vector<ColumnDeclaration>& columns);

// Whether no row of `plan` ever changes or goes.
bool is_append_only(const streams::PlanNode& plan, const Catalog& catalog);

// Refuses a name that is taken, unless it is to be replaced. True: it is, and IF NOT EXISTS says that nothing is to be done.
Result<bool> check_name_conflict(const StatementContext& context, const Identifier& name, ObjectKind kind, CreateMode creation);

// `object` takes the place of the one of its name: what reads that is bound anew. Errors: one of them would not work any more.
Result<void> replace(const StatementContext& context, const ObjectPtr& object, Catalog& catalog);

}  // namespace weir::sql
