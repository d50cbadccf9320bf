// Binds the parts that several statements share, or that have their own rules. Each has one source file.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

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

// --- replace.cc ---
// Replaces an object of the catalog. Its dependents may be invalid between the statements of one text, but not after the last.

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

// --- direct_topics.cc ---
// Lets a view, a sink or an alert read topics.NAME. The columns are inferred when the statement is executed, and stored as its
// resolution: one relation for each topic, with the statement that declares them. If a source or table reads the topic, that is
// its statement, and the relation also has the columns that the statement resolved.
//
// Two objects may have inferred different columns for one topic. The source in a plan is therefore named
// "topics.NAME@CHECKSUM", after its declaration. Object::reads has the name without the checksum.

// The property of a ResolvedRelation that holds the statement.
inline constexpr const char* kTopicDeclarationProperty = "declaration";

// Binds any statement. The topics that it names are resolved, unless the catalog has them already.
Result<Prepared> bind_with_topics(const StatementContext& context, const Statement& statement);

// The definition with which the topic of `declared` is read as the relation `name`: all records, from the start, as events.
streams::SourceDefinition as_direct_topic(streams::SourceDefinition declared, std::string name);

// The catalog object for a topic that is named in FROM.
std::shared_ptr<Object> topic_object(const streams::SourceDefinition& topic);

// The source of this name that an object of `catalog` reads as topics.NAME; null if there is none.
ObjectPtr find_direct_topic(const Catalog& catalog, std::string_view name);

// --- reader_view.cc ---
// Plain views that use current_user, a setting or the clock. Each query that reads one plans it again, with its own values.

struct ReaderView {
  // The catalog of a reader may hide both of these.
  std::string text;
  Catalog inputs;
  std::vector<std::string> reads;
  std::optional<Error> dataflow_error;  // why only ad hoc queries can read it
  bool reads_user = false;
};

// Sets Object::reader_view if the view needs it. The plan of the object has the values of a session without settings.
Result<Prepared> bind_plain_view(const StatementContext& context, const CreateViewStatement& statement);
// Binds a view without that.
Result<Prepared> bind_view_definition(const StatementContext& context, const CreateViewStatement& statement);

// Returns `view` as the statement of the innermost FunctionScope sees it. That statement names it at `at`.
Result<ObjectPtr> view_for_reader(const SourceText& text, Span at, const Catalog& catalog, const ObjectPtr& view);

}  // namespace weir::sql
