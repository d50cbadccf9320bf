// Binds INSERT, COPY FROM, UPDATE, DELETE and TRUNCATE. Rows of VALUES are checked before anything is written.
#include <algorithm>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/base/text.h"
#include "weir/columnar/expression/generic_planning.h"
#include "weir/columnar/expression/volatile.h"
#include "weir/columnar/time/session_zone.h"
#include "weir/sql/binder/expression/assignment.h"
#include "weir/sql/binder/statement/statement_parts.h"
#include "weir/sql/binder/statement/statements.h"
#include "weir/sql/parser/parser.h"
#include "weir/sql/planner/columns.h"
#include "weir/sql/planner/query_planner.h"

namespace weir::sql {

namespace {

using columnar::TypeKind;

constexpr size_t kInsertedBytesMax = size_t{256} << 20;

bool can_assign(TypeKind from, TypeKind to) {
  if (to == TypeKind::kTime && (from == TypeKind::kTimestamp || from == TypeKind::kTimestamptz || from == TypeKind::kInterval))
    return true;
  if (from == TypeKind::kTime && to == TypeKind::kInterval) return true;
  return from == to || from == TypeKind::kUnknown || to == TypeKind::kText ||
         (columnar::is_number(from) && columnar::is_number(to)) || (columnar::has_date(from) && columnar::has_date(to));
}

Result<ObjectPtr> table_of(const StatementContext& context, const Identifier& name) {
  const ObjectPtr object = context.catalog.find(name.text);
  if (name.text.starts_with(kTopicsSchema)) {
    return context.text.error_at(name.at, SqlState::kWrongObjectType, "cannot write directly to a topic",
                                 fmt::format("declare its columns with CREATE TABLE name (column type, ...) WITH (topic = '{}')",
                                             name.text.substr(kTopicsSchema.size())));
  }
  if (object != nullptr && (!object->parent.empty() || object->source_connector != nullptr)) {
    return context.text.error_at(name.at, SqlState::kWrongObjectType, fmt::format("cannot change source \"{}\"", name.text),
                                 "its rows come from a connector; change them in the other system");
  }
  if (object == nullptr) {
    std::vector<std::string_view> tables;
    for (const auto& [known, one] : context.catalog.all()) {
      if (one->kind == ObjectKind::kTable) tables.push_back(known);
    }
    std::string hint = suggest_names(name.text, std::move(tables));
    if (hint.empty()) hint = "create it with CREATE TABLE";
    return context.text.relation_error_at(name.at, name.text, SqlState::kUndefinedTable,
                                          fmt::format("relation \"{}\" does not exist", name.text), hint);
  }
  if (object->kind == ObjectKind::kTable) return object;
  const bool is_source = object->kind == ObjectKind::kSource;
  return context.text.error_at(
      name.at, SqlState::kWrongObjectType, fmt::format("cannot change {} \"{}\"", name_of(object->kind), name.text),
      is_source ? "create a table on the same topic: CREATE TABLE name (column type, ...) WITH (topic = '...')"
                : "its rows are computed by its query; change a table that it reads");
}

// The target columns, in the order of the values.
Result<std::vector<size_t>> targets_of(const StatementContext& context, const InsertStatement& statement,
                                       const columnar::Schema& schema, size_t declared) {
  std::vector<size_t> targets;
  if (statement.columns.empty()) {
    for (size_t i = 0; i < declared; ++i) targets.push_back(i);
    return targets;
  }
  for (const Identifier& word : statement.columns) {
    const std::optional<size_t> column = schema.find(word.text);
    if (!column || *column >= declared) {
      std::vector<std::string_view> names;
      for (size_t i = 0; i < declared; ++i) names.push_back(schema.fields[i].name);
      return context.text.error_at(
          word.at, SqlState::kUndefinedColumn,
          fmt::format("column \"{}\" of relation \"{}\" does not exist", word.text, statement.table.text),
          suggest_names(word.text, std::move(names)));
    }
    if (std::ranges::find(targets, *column) != targets.end())
      return context.text.error_at(word.at, SqlState::kDuplicateColumn,
                                   fmt::format("column \"{}\" specified more than once", word.text));
    targets.push_back(*column);
  }
  return targets;
}

// Output column `i` of a query. A string constant is treated as untyped, so that '2026-03-29' can be assigned to a date column.
ExpressionPtr output_value(const streams::PlanNode& query, size_t i) {
  const bool is_constant = query.kind == streams::PlanNode::Kind::kMap && query.columns[i]->literal() != nullptr;
  if (!is_constant) return column_of(*query.schema, i);
  columnar::Value value = *query.columns[i]->literal();
  if (value.type.kind == TypeKind::kText) value.type = {};
  return columnar::make_literal(std::move(value));
}

Result<void> check_count(const StatementContext& context, Span at, size_t values, size_t targets, bool may_be_fewer) {
  if (values > targets)
    return context.text.error_at(at, SqlState::kSyntaxError, "INSERT has more expressions than target columns",
                                 fmt::format("expected {}, found {}", targets, values));
  if (values < targets && !may_be_fewer)
    return context.text.error_at(at, SqlState::kSyntaxError, "INSERT has more target columns than expressions",
                                 fmt::format("expected {}, found {}; use DEFAULT to omit a value", targets, values));
  return {};
}

// A short statement can compute long values, and each row has its own copy of the defaults.
Result<void> count_value_bytes(const SourceText& text, Span at, std::span<const columnar::Value> values, size_t& bytes) {
  for (const columnar::Value& value : values) {
    const auto* const characters = std::get_if<std::string>(&value.datum);
    if (characters != nullptr) bytes += characters->size();
  }
  if (bytes <= kInsertedBytesMax) return {};
  return text.error_at(at, SqlState::kProgramLimitExceeded,
                       fmt::format("the values of this INSERT exceed {} MiB", kInsertedBytesMax >> 20),
                       "insert fewer rows at a time");
}

Result<columnar::Value> value_of_default(const ExpressionPtr& expression) {
  if (expression->literal() != nullptr) return *expression->literal();
  columnar::RowErrors errors;
  const columnar::ColumnPtr values = columnar::evaluate_with_random_values(expression, {.columns = {}, .rows = 1}, errors);
  if (!errors.empty()) return fail(errors.front().state, errors.front().reason);
  return values->value(0);
}

// `qualifier` is the name or the alias of the table.
Result<void> bind_returning(const SourceText& text, const std::vector<SelectItem>& items, const std::string& qualifier,
                            InsertRows& rows) {
  constexpr size_t kReturnedColumnsMax = 1600;
  if (items.empty()) return {};
  const columnar::SchemaPtr& schema = rows.table->plan->schema;
  const size_t declared = rows.table->table->required.size();
  Scope scope = Scope::of(qualifier, schema, declared);
  scope.columns.resize(scope.columns.size() - streams::kHiddenColumns);
  const auto add = [&](std::string name, ExpressionPtr value) {
    rows.returned_columns.fields.push_back({std::move(name), value->type()});
    rows.returning.push_back(std::move(value));
  };
  for (const SelectItem& item : items) {
    const Expr& expr = *item.value;
    if (expr.kind != Expr::Kind::kStar) {
      WEIR_TRY(ExpressionPtr value, Binder(text, scope, "RETURNING").column_value(expr));
      add(item.name ? item.name->text : default_column_name(expr), std::move(value));
    } else if (expr.words.empty() || expr.words.back().text == qualifier) {
      if (expr.has_unknown_schema()) return wrong_schema_error(text, expr.at, qualifier);
      for (size_t i = 0; i < declared; ++i) add(schema->fields[i].name, column_of(*schema, i));
    } else {
      return text.error_at(expr.at, SqlState::kUndefinedTable,
                           fmt::format("missing FROM-clause entry for table \"{}\"", expr.words.back().text));
    }
    if (rows.returning.size() > kReturnedColumnsMax)
      return text.error_at(expr.at, SqlState::kTooManyColumns,
                           fmt::format("target lists can have at most {} entries", kReturnedColumnsMax));
  }
  return {};
}

Result<Prepared> with_conflicts(const StatementContext& context, const InsertStatement& statement, Prepared insert) {
  const Object& table = *std::get<InsertRows>(insert.what).table;
  std::vector<size_t> assigned;
  if (statement.on_conflict && !statement.on_conflict->columns.empty()) {
    WEIR_TRY(assigned, targets_of(context, {statement.table, statement.on_conflict->columns, {}, {}}, *table.plan->schema,
                                  table.table->required.size()));
  }
  WEIR_CHECK(bind_conflict_action(context, statement, assigned, insert));
  return insert;
}

// A row of VALUES whose parameters have no values yet. `columns` are the defaults.
Result<std::vector<ExpressionPtr>> bind_generic_row(const SourceText& text, const std::vector<ExprPtr>& row,
                                                    const columnar::Schema& schema, std::span<const size_t> targets,
                                                    std::vector<ExpressionPtr> columns) {
  const Scope no_columns = Scope::empty();
  for (size_t i = 0; i < row.size(); ++i) {
    if (row[i] == nullptr) continue;
    WEIR_TRY(ExpressionPtr value, Binder(text, no_columns, "VALUES").value(*row[i]));
    WEIR_TRY(columns[targets[i]], cast_for_assignment(text, row[i]->at, std::move(value), schema.fields[targets[i]]));
  }
  return columns;
}

// In SET column = $1, the query alone would make the parameter a text. A generic plan uses each parameter once.
void infer_assigned_parameter(const SourceText& text, const Expr& value, const columnar::Type& type) {
  if (value.kind != Expr::Kind::kParameter || !columnar::GenericPlanning::is_active() || text.parameters() == nullptr) return;
  std::vector<columnar::Type>& types = *text.parameters();
  const size_t number = parse_integer<size_t>(value.words[0].text).value_or(0);
  if (number >= 1 && number <= types.size() && types[number - 1].kind == TypeKind::kUnknown) types[number - 1] = type;
}

}  // namespace

Result<ExpressionPtr> cast_for_assignment(const SourceText& text, Span at, ExpressionPtr value, const columnar::Field& column) {
  const columnar::Type from = value->type();
  const bool is_null = value->literal() != nullptr && value->literal()->is_null();
  if (!is_null && !can_assign(from.kind, column.type.kind)) {
    return text.error_at(
        at, SqlState::kDatatypeMismatch,
        fmt::format("column \"{}\" is of type {} but expression is of type {}", column.name, name_of(column.type), name_of(from)),
        fmt::format("cast the expression: CAST(value AS {})", name_of(column.type)));
  }
  return text.locate(at, columnar::make_cast(std::move(value), column.type));
}

Result<ExpressionPtr> default_expression(const std::string& default_text, const columnar::Field& column,
                                         const SourceText& statement_text) {
  if (default_text.empty()) return columnar::make_literal({column.type, {}});
  const std::string query = "SELECT " + default_text;
  SourceText text(query, nullptr, statement_text.now(), statement_text.user());
  text.set_budget(statement_text.budget());
  WEIR_TRY(const std::optional<Statement> statement, parse_first_statement(text));
  const Expr& expr = *std::get<SelectStatement>(statement->what).query.items.at(0).value;
  const Scope no_columns = Scope::empty();
  WEIR_TRY(ExpressionPtr value, Binder(text, no_columns, "DEFAULT").value(expr));
  WEIR_TRY(value, cast_for_assignment(text, expr.at, std::move(value), column));
  if (columnar::is_volatile(*value) || columnar::GenericPlanning::parameter_count()) return value;
  WEIR_TRY(columnar::Value known, text.locate(expr.at, columnar::constant(*value)));
  return columnar::make_literal(std::move(known));
}

Result<columnar::Value> default_value(const std::string& default_text, const columnar::Field& column,
                                      const SourceText& statement_text) {
  WEIR_TRY(const ExpressionPtr value, default_expression(default_text, column, statement_text));
  return value_of_default(value);
}

Result<Prepared> bind_statement(const StatementContext& context, const InsertStatement& statement) {
  const SourceText& text = context.text;
  WEIR_TRY(const ObjectPtr table, table_of(context, statement.table));
  const columnar::Schema& schema = *table->plan->schema;
  const TableConstraints& constraints = *table->table;
  const size_t declared = constraints.required.size();
  WEIR_TRY(const std::vector<size_t> targets, targets_of(context, statement, schema, declared));
  InsertRows insert{.table = table, .rows = {}};
  WEIR_CHECK(bind_returning(text, statement.returning, std::string(statement.alias.value_or(statement.table).bare()), insert));
  std::vector<ExpressionPtr> defaults;
  for (size_t i = 0; i < declared; ++i) {
    Result<ExpressionPtr> value = default_expression(constraints.defaults[i], schema.fields[i], text);
    if (!value) return fail(without_position(value.error()));
    defaults.push_back(std::move(*value));
  }

  if (statement.is_copy) {
    insert.kind = InsertRows::Kind::kCopy;
    insert.copied = targets;
    insert.columns = std::move(defaults);
    columnar::Schema input;
    for (const size_t target : targets) {
      input.fields.push_back({schema.fields[target].name, {TypeKind::kText}});
      WEIR_TRY(insert.columns[target],
               columnar::make_cast(column_of(input, input.fields.size() - 1), schema.fields[target].type));
    }
    return with_conflicts(context, statement, {"COPY", std::move(insert)});
  }

  if (statement.query) {
    WEIR_TRY(Prepared inner, bind_statement(context, *statement.query));
    SelectRows& query = std::get<SelectRows>(inner.what);
    WEIR_CHECK(check_count(context, statement.query->query.at, query.names.size(), targets.size(), statement.columns.empty()));
    insert.columns = std::move(defaults);
    for (size_t i = 0; i < query.names.size(); ++i) {
      WEIR_TRY(insert.columns[targets[i]],
               cast_for_assignment(text, statement.query->query.at, output_value(*query.plan, i), schema.fields[targets[i]]));
    }
    insert.query = std::move(query);
    return with_conflicts(context, statement, {"INSERT", std::move(insert), false, std::move(inner.reads)});
  }

  const Scope no_columns = Scope::empty();
  size_t bytes = 0;
  for (const std::vector<ExprPtr>& row : statement.rows) {
    const auto first = std::ranges::find_if(row, [](const ExprPtr& expr) { return expr != nullptr; });
    const Span row_at = first == row.end() ? statement.table.at : (*first)->at;
    WEIR_CHECK(check_count(context, row_at, row.size(), targets.size(), statement.columns.empty()));
    if (columnar::GenericPlanning::parameter_count()) {
      WEIR_TRY(insert.generic_rows.emplace_back(), bind_generic_row(text, row, schema, targets, defaults));
      continue;
    }
    std::vector<columnar::Value> values(declared);
    for (size_t i = 0; i < declared; ++i) {
      WEIR_TRY(values[i], value_of_default(defaults[i]));
    }
    WEIR_CHECK(count_value_bytes(text, row_at, values, bytes));
    for (size_t i = 0; i < row.size(); ++i) {
      if (row[i] == nullptr) continue;
      const columnar::Field& column = schema.fields[targets[i]];
      WEIR_TRY(ExpressionPtr value, Binder(text, no_columns, "VALUES").value(*row[i]));
      WEIR_TRY(value, cast_for_assignment(text, row[i]->at, std::move(value), column));
      WEIR_TRY(values[targets[i]], text.locate(row[i]->at, columnar::constant(*value)));
      WEIR_CHECK(count_value_bytes(text, row_at, {&values[targets[i]], 1}, bytes));
    }
    for (size_t i = 0; i < declared && text.parameters() == nullptr; ++i) {
      if (!constraints.required[i] || !values[i].is_null()) continue;
      const auto given = std::ranges::find(targets, i);
      const auto place = static_cast<size_t>(given - targets.begin());
      const Span at = place < row.size() && row[place] != nullptr ? row[place]->at : row_at;
      return text.error_at(at, SqlState::kNotNullViolation,
                           fmt::format("null value in column \"{}\" of relation \"{}\" violates not-null constraint",
                                       schema.fields[i].name, table->name),
                           "provide a value for the column");
    }
    insert.rows.push_back(std::move(values));
  }
  return with_conflicts(context, statement, {"INSERT", std::move(insert)});
}

Result<Prepared> bind_statement(const StatementContext& context, const UpdateStatement& statement) {
  const SourceText& text = context.text;
  WEIR_TRY(const ObjectPtr table, table_of(context, statement.table));
  const columnar::Schema& schema = *table->plan->schema;
  const size_t declared = table->table->required.size();
  if (!table->has_key && statement.is_truncate)
    return Prepared{"TRUNCATE TABLE",
                    InsertRows{.kind = InsertRows::Kind::kTruncate, .is_truncate = true, .table = table, .rows = {}}};
  if (!table->has_key) {
    return text.error_at(statement.table.at, SqlState::kObjectNotInPrerequisiteState,
                         fmt::format("cannot update or delete from table \"{}\" because it has no primary key", table->name),
                         "a table without a PRIMARY KEY is append-only; declare one, or create it WITH (append_only = false)");
  }
  std::vector<size_t> set;
  if (!statement.is_delete) {
    WEIR_TRY(set, targets_of(context, {statement.table, statement.columns, {}, {}}, schema, declared));
  }
  for (size_t i = 0; i < set.size(); ++i) {
    infer_assigned_parameter(text, *statement.query.query.items[i].value, schema.fields[set[i]].type);
    if (std::ranges::find(table->key, set[i]) == table->key.end()) continue;
    return text.error_at(statement.columns[i].at, SqlState::kFeatureNotSupported,
                         fmt::format("cannot update primary key column \"{}\"", schema.fields[set[i]].name),
                         "delete the row and insert a new one");
  }
  WEIR_TRY(Prepared inner, bind_statement(context, statement.query));
  InsertRows rows{.kind = statement.is_delete ? InsertRows::Kind::kDelete : InsertRows::Kind::kUpdate,
                  .is_truncate = statement.is_truncate,
                  .table = table,
                  .rows = {}};
  rows.query = std::move(std::get<SelectRows>(inner.what));
  const columnar::Schema& found = *rows.query->plan->schema;
  const size_t stored = declared + (table->table->has_row_id ? 1 : 0);
  WEIR_ASSERT(rows.query->names.size() == set.size() + stored + 3, rows.query->names.size(), stored);
  for (size_t i = 0; i < stored; ++i) rows.columns.push_back(column_of(found, set.size() + i));
  for (size_t i = 0; i < set.size(); ++i) {
    const Expr& expr = *statement.query.query.items[i].value;
    if (expr.is_default()) {
      Result<ExpressionPtr> value = default_expression(table->table->defaults[set[i]], schema.fields[set[i]], text);
      if (!value) return fail(without_position(value.error()));
      rows.columns[set[i]] = std::move(*value);
      continue;
    }
    WEIR_TRY(rows.columns[set[i]], cast_for_assignment(text, expr.at, output_value(*rows.query->plan, i), schema.fields[set[i]]));
  }
  rows.columns.push_back(column_of(found, set.size() + stored));  // _key
  rows.assigned = std::move(set);
  const Relation& from = statement.query.query.from;
  const Relation& target = from.join != nullptr ? from.join->left : from;
  WEIR_CHECK(bind_returning(text, statement.returning, target.alias.value_or(statement.table).text, rows));
  return Prepared{statement.is_truncate ? "TRUNCATE TABLE"
                  : statement.is_delete ? "DELETE"
                                        : "UPDATE",
                  std::move(rows), false, std::move(inner.reads)};
}

}  // namespace weir::sql
