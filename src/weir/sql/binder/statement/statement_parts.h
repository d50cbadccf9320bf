// Binds the parts that several statements share, or that have their own rules. Each has one source file.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "weir/sql/binder/statement/replace.h"
#include "weir/sql/binder/statement/statements.h"
#include "weir/sql/catalog.h"
#include "weir/sql/parser/source_text.h"
#include "weir/sql/parser/syntax.h"
#include "weir/sql/planner/query_planner.h"
#include "weir/streams/plan.h"
#include "weir/streams/sink/connector_sink_definition.h"

namespace weir::sql {

// --- bind_conflict.cc ---
// INSERT ... ON CONFLICT, and the table option on_conflict.

// Sets InsertRows::on_conflict of `prepared`, if the statement is conditional. `assigned` are the columns of DO UPDATE SET.
Result<void> bind_conflict_action(const StatementContext& context, const InsertStatement& statement,
                                  std::span<const size_t> assigned, Prepared& prepared);

// --- bind_select.cc ---
// The last step of binding an ad hoc query, for statements that change its logical plan first.

Result<SelectRows> select_rows_of(const StatementContext& context, const SelectStatement& statement,
                                  QueryPlanner::AdHocQuery ordered);

// --- connector_sink.cc ---
// The steps of binding CREATE SINK that apply if it has the option `connector`.
//
// Errors: kInvalidArgument, positioned at the invalid option.

// Returns null if the statement has no connector. Call it before anything whose error could quote a literal password.
Result<std::shared_ptr<streams::ConnectorSinkDefinition>> bind_connector_sink(const SourceText& text,
                                                                              const CreateSinkStatement& statement);

// Whether each row of the plan derives from one record, and each topic is read through one source.
bool can_resume_from_offsets(const Object& sink, const Catalog& catalog);

// --- sink_key.cc ---
// Finds a record key for a sink whose plan is neither append-only nor has a key in properties_of(). It also uses that one bound
// of a window determines the other. properties_of() cannot use that fact, because stored plans depend on its result. No I/O.
//
// Invariants: stored sinks are bound again at each start, so the key of a statement that has one must never change.

struct SinkKey {
  std::optional<std::vector<size_t>> columns;
  std::string hint;  // if there is no key: how to change the query so that it has one
};

SinkKey find_sink_key(const streams::PlanNode& physical_plan, const Catalog& catalog);

// --- source_columns.cc ---
// Binds the column list of CREATE SOURCE, with its ROW types and computed columns.
//
// Errors: kInvalidArgument, positioned at the invalid declaration.

// Sets the schema of `source`, its number of declared columns and its fields.
Result<void> bind_source_columns(const SourceText& text, const CreateSourceStatement& statement,
                                 streams::SourceDefinition& source);

// --- source_tables.cc ---
// The tables of a source with a connector. Each is an object of its own, SOURCE.TABLE, whose statement is generated when the
// source is created, replaced or refreshed, and is then stored like any other.

// If the last of `all` defines a source with tables, creates, replaces and drops them in `catalog`, and appends an implicit
// statement for each change. Fails if a user has written the statement of a table.
Result<void> apply_source_tables(const StatementContext& context, Catalog& catalog, std::vector<Prepared>& all,
                                 InvalidDependents& invalid);

// Fails if `object` is a table of a source, which can only be changed through that source.
Result<void> reject_source_table(const StatementContext& context, const Identifier& name, const Object& object);

}  // namespace weir::sql
