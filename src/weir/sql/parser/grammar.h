// The grammar rules shared by the parser's source files. Code outside the parser uses parser.h.
//
// Each parse function consumes one construct from `in`. After an error, the position of `in` and the `state` are unspecified.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "weir/sql/parser/precedence.h"
#include "weir/sql/parser/syntax.h"
#include "weir/sql/parser/token_stream.h"

namespace weir::sql {

// The context of one statement.
struct ParseState {
  uint32_t depth = 0;              // the current nesting of expressions and queries; at most kDepthMax
  uint32_t exists_depth = 0;       // the depth of the enclosing EXISTS subquery, whose select list may be empty
  bool is_stored_query = true;     // a stored query needs FROM, and can read the current time only if `allows_now`
  bool allows_now = false;         // in WHERE, HAVING or AS OF, where the planner checks how now() is used
  std::string_view expected_next;  // the tokens that could continue the statement, for a syntax error at its end
  std::vector<std::pair<Expr*, Identifier>> window_references;  // unresolved OVER references, pending a WINDOW clause
  std::vector<std::string>* topics = nullptr;                   // see `parse_statement`
  const std::vector<VariableBinding>* variables = nullptr;      // null outside a dashboard or an endpoint
  CreateEndpointStatement* endpoint = nullptr;                  // receives `references`
  std::vector<std::string> with_names = {};                     // the WITH queries in scope
  std::optional<Error>* clock_error = nullptr;                  // see CreateViewStatement; null outside a plain view
};

// parse_statement.cc
Result<Statement> parse_statement_body(TokenStream& in, ParseState& state);
Result<SelectStatement> parse_ad_hoc_query(TokenStream& in, ParseState& state);
Result<Statement> parse_create(TokenStream& in, ParseState& state);
// Returns `creation`, or kIfNotExists if these words come next.
Result<CreateMode> parse_if_not_exists(TokenStream& in, CreateMode creation);
// Consumes EMIT ON WINDOW CLOSE if it comes next, and returns its position.
Result<std::optional<Span>> parse_emit_on_window_close(TokenStream& in);
// Returns the singular in lowercase, such as "materialized view" for MATERIALIZED VIEWS.
Result<std::string> parse_object_kind(TokenStream& in, bool is_plural);

// parse_name.cc. Each name may begin with the database.
// The name of an object to create, alter or drop, optionally qualified by a schema that is not built in, or by public.
Result<Identifier> parse_object_name(TokenStream& in, std::string_view expected, NameUse::Role role = NameUse::Role::kChanged);
// The name of a relation to read or write, optionally qualified by any schema, by topics or by a source with tables.
Result<Identifier> parse_relation_name(TokenStream& in, ParseState& state, std::string_view expected,
                                       NameUse::Role role = NameUse::Role::kRead);
// Adds `name` to SourceText::names().
void note_name(const TokenStream& in, const Identifier& name, NameUse::Role role);
// `name` as it is if `schema` qualifies it.
Identifier qualified_by(const Identifier& schema, Identifier name);
// Whether ALTER SOURCE [IF EXISTS] name is followed by the word `action`.
bool is_at_source_action(const TokenStream& in, std::string_view action);
// A column, or a field as in bid.at. The result is the name of the field's column.
Result<Identifier> parse_field_path(TokenStream& in, std::string_view expected);
// relation.column
Result<std::pair<Identifier, Identifier>> parse_qualified_column(TokenStream& in);

// parse_utility.cc
bool is_at_rename(const TokenStream& in);
Result<Statement> parse_rename(TokenStream& in);
Result<Statement> parse_comment(TokenStream& in);
Result<Statement> parse_create_schema(TokenStream& in);
Result<Statement> parse_refresh_view(TokenStream& in);
Result<Statement> parse_move_job(TokenStream& in);
Result<Statement> parse_restore_catalog(TokenStream& in);

// parse_access.cc
bool is_at_access_statement(const TokenStream& in);
Result<Statement> parse_access_statement(TokenStream& in);

// parse_backtest.cc
Result<Statement> parse_backtest(TokenStream& in, ParseState& state);

// parse_alert_control.cc
bool is_at_silence(const TokenStream& in);
Result<Statement> parse_silence(TokenStream& in);
Result<Statement> parse_test_alert(TokenStream& in, ParseState& state);

// parse_explain.cc, after EXPLAIN
Result<Statement> parse_explain(TokenStream& in, ParseState& state);

// parse_source.cc, parse_table.cc, parse_sink.cc and parse_alert.cc, after CREATE and the kind of object
Result<CreateSourceStatement> parse_create_source(TokenStream& in, ParseState& state, CreateMode creation);
Result<Statement> parse_create_table(TokenStream& in, ParseState& state, CreateMode creation);
Result<CreateSinkStatement> parse_create_sink(TokenStream& in, ParseState& state, CreateMode creation);
Result<CreateAlertStatement> parse_create_alert(TokenStream& in, ParseState& state, CreateMode creation);
// The part of CREATE ALERT after the name.
Result<CreateAlertStatement> parse_alert_definition(TokenStream& in, ParseState& state, CreateAlertStatement alert);
// An optional WITH (name = value, ...). A syntax error lists `examples` as option names.
Result<std::vector<Option>> parse_options(TokenStream& in, std::string_view examples);

// parse_dashboard.cc
Result<CreateDashboardStatement> parse_create_dashboard(TokenStream& in, ParseState& state, CreateMode creation);
// A query that extends to the end of `in`.
Result<SelectStatement> parse_dashboard_query(TokenStream& in, const std::vector<VariableBinding>& variables,
                                              std::vector<std::string>* topics);
// :name
Result<ExprPtr> parse_variable_reference(TokenStream& in, const ParseState& state);
// A string, a number with an optional sign, true or false.
Result<Identifier> parse_plain_value(TokenStream& in);
// An optional WITH (name = value, ...) with such values. A name may be a reserved word, such as limit.
Result<std::vector<Option>> parse_plain_options(TokenStream& in);

// parse_endpoint.cc
Result<CreateEndpointStatement> parse_create_endpoint(TokenStream& in, ParseState& state, CreateMode creation);
// $1, as the literal of SourceText::arguments().
Result<ExprPtr> parse_argument_reference(TokenStream& in);

// parse_function.cc
Result<CreateFunctionStatement> parse_create_function(TokenStream& in, CreateMode creation);
// The name of an existing object of this kind. That of a function includes its parameter types, or else kAnyParameters.
Result<Identifier> parse_name_of_kind(TokenStream& in, std::string_view kind);
// The expression of a function, in which $1 is a column of that name. `is_query` means that SELECT precedes it.
Result<ExprPtr> parse_function_body(const SourceText& body, bool is_query);

// parse_connector.cc
// Like parse_create_source(), and separates the options of a connector.
Result<Statement> parse_any_source(TokenStream& in, ParseState& state, CreateMode creation);
Result<Statement> parse_snapshot(TokenStream& in);

// parse_alter_table.cc
bool is_at_alter_table(const TokenStream& in);
Result<Statement> parse_alter_table(TokenStream& in, ParseState& state);
// The clauses that may follow the name of a relation.
Result<void> parse_column_clauses(TokenStream& in, Relation& relation);

// parse_table.cc
// At PRIMARY. `column` is null for a table constraint, which lists its columns.
Result<void> parse_primary_key(TokenStream& in, const Identifier& table, const Identifier* column, std::vector<Identifier>& key);
// The rest of the clause after the word WATERMARK.
Result<void> parse_watermark(TokenStream& in, ParseState& state, std::optional<WatermarkClause>& watermark);
// Sets the key of `table` if the column has PRIMARY KEY.
Result<ColumnDeclaration> parse_table_column(TokenStream& in, ParseState& state, CreateTableStatement& table);
Result<InsertStatement> parse_insert(TokenStream& in, ParseState& state);
Result<Statement> parse_update(TokenStream& in, ParseState& state);
Result<Statement> parse_truncate(TokenStream& in, ParseState& state);
Result<Statement> parse_copy_from(TokenStream& in, ParseState& state);

// parse_select.cc
Result<SelectItem> parse_select_item(TokenStream& in, ParseState& state);
bool is_at_query(const TokenStream& in);
Result<Select> parse_query(TokenStream& in, ParseState& state);
Result<std::unique_ptr<Select>> parse_subquery(TokenStream& in, ParseState& state);
Result<void> parse_order_by(TokenStream& in, ParseState& state, std::vector<OrderItem>& order);

// parse_group_by.cc, after GROUP
Result<std::vector<ExprPtr>> parse_group_by(TokenStream& in, ParseState& state);

// parse_relation.cc
Relation join_of(Relation left, Relation right, Join join);
Result<Relation> parse_from_list(TokenStream& in, ParseState& state);
Result<std::optional<Identifier>> parse_alias(TokenStream& in);
Result<std::vector<Identifier>> parse_column_names(TokenStream& in);

// parse_expression.cc
// Stops at the first operator whose precedence is lower than `min_level`.
Result<ExprPtr> parse_expression(TokenStream& in, ParseState& state, Level min_level = kAnyLevel);
// Like parse_expression(), but a stored query may use now().
Result<ExprPtr> parse_expression_with_now(TokenStream& in, ParseState& state);
// Parses an expression, and appends it to the operands of `parent`.
Result<void> parse_operand_of(TokenStream& in, ParseState& state, Expr& parent, Level min_level = kAnyLevel);
// Appends one or more expressions that are separated by commas.
Result<void> parse_expression_list(TokenStream& in, ParseState& state, std::vector<ExprPtr>& list);
ExprPtr make_expr(Expr::Kind kind, Span begin);
// An expression that begins at its first word.
ExprPtr make_word_expr(Expr::Kind kind, Identifier word);
// Sets the span and the depth of `expr`. Fails if the depth exceeds kDepthMax.
Result<ExprPtr> finish_expr(const TokenStream& in, ExprPtr expr);

// parse_operand.cc
Result<ExprPtr> parse_operand(TokenStream& in, ParseState& state);
Result<ExprPtr> parse_primary(TokenStream& in, ParseState& state);
Result<ExprPtr> parse_suffixes(TokenStream& in, ParseState& state, ExprPtr expr);

// parse_type.cc
Result<TypeName> parse_type_name(TokenStream& in);
// If `type` is interval, adds the words and the precision of a following DAY TO SECOND(3) to its parameters.
Result<void> parse_interval_fields(TokenStream& in, TypeName& type);

// parse_window.cc
Result<std::shared_ptr<WindowSpec>> parse_window_spec(TokenStream& in, ParseState& state);
Result<void> parse_window_clause(TokenStream& in, ParseState& state, size_t first);

}  // namespace weir::sql
