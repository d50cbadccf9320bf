// Binds ALTER TABLE: its actions edit the stored statement of the table, which then replaces the table.
#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "weir/sql/binder/expression/assignment.h"
#include "weir/sql/binder/expression/binder.h"
#include "weir/sql/binder/options/bind_options.h"
#include "weir/sql/binder/options/format_options.h"
#include "weir/sql/binder/statement/statements.h"
#include "weir/sql/parser/parser.h"
#include "weir/sql/parser/print.h"
#include "weir/sql/planner/columns.h"
#include "weir/sql/planning_cancel.h"
#include "weir/sql/resolution.h"
#include "weir/sql/statement_rewrite.h"
#include "weir/sql/stored_columns.h"
#include "weir/sql/table_alteration.h"
#include "weir/sql/table_text.h"
#include "weir/streams/source/source_columns.h"
#include "weir/streams/source/table_start.h"

namespace weir::sql {
namespace {

// A reader that only mentions the column is found when it is bound again.
bool depends_on_table_column(const Object& reader, const Object& table, size_t column) {
  if (std::ranges::count(reader.reads, table.name) == 0) return false;
  if (reader.kind == ObjectKind::kIndex) return std::ranges::count(reader.key, column) > 0;
  for (const streams::PlanPtr& plan : {reader.logical_plan, reader.plan, reader.ordered_plan}) {
    if (plan != nullptr && std::ranges::count(streams::columns_read(*plan, table.name), column) > 0) return true;
  }
  return has_positional_alias(reader.text, table, column);
}

class AlterTableBinder {
 public:
  using Action = AlterTableStatement::Action;

  AlterTableBinder(const StatementContext& context, const Identifier& name, const ObjectPtr& table)
      : context_(context), name_(name), table_(*table), change_{.before = table} {
    text_.set_budget(context.text.budget());
  }

  // Returns nullopt if the actions have no effect.
  Result<std::optional<Prepared>> bind(const std::vector<Action>& actions) {
    if (edited_.columns().empty())  // a comment has replaced the definition
      return text_.error_at(name_.at, SqlState::kInsufficientPrivilege,
                            fmt::format("permission denied for the definition of table \"{}\"", name_.text));
    WEIR_TRY(format_, bind_format_options(SourceText(edited_.text()), edited_.syntax().options));
    // As in PostgreSQL, the order in the statement matters only among actions of one kind.
    using enum Action::Kind;
    for (const Action::Kind kind : {kRenameColumn, kDropKey, kDropColumn, kSetType, kAddColumn, kAddKey}) {
      for (const Action& action : actions) {
        WEIR_CHECK(PlanningCancelScope::check());
        if (action.kind == kind) WEIR_CHECK(apply(action));
      }
    }
    if (edited_.text() == table_.text && !copies_rows_) return std::nullopt;
    return finish();
  }

 private:
  Result<void> apply(const Action& action) {
    switch (action.kind) {
      case Action::Kind::kAddColumn: return add_column(action);
      case Action::Kind::kDropColumn: return drop_column(action);
      case Action::Kind::kRenameColumn: return rename_column(action.declaration.name, action.name);
      case Action::Kind::kSetType: return set_type(action);
      case Action::Kind::kAddKey: return add_key(action);
      case Action::Kind::kDropKey: break;
    }
    return drop_key(action);
  }

  std::unexpected<Error> column_error(const Identifier& column, SqlState state, std::string_view problem) const {
    return text_.error_at(column.at, state, fmt::format("column \"{}\" of relation \"{}\" {}", column.text, name_.text, problem));
  }

  Result<const ColumnDeclaration*> existing(const Identifier& name) const {
    if (const ColumnDeclaration* const column = edited_.column(name.text)) return column;
    return column_error(name, SqlState::kUndefinedColumn, "does not exist");
  }

  // A new column must not show the values of a dropped or renamed one.
  std::string field_for(const std::string& name) const {
    std::vector<std::string> taken;
    for (size_t i = 0; i < table_.table->required.size(); ++i) {
      const std::string& field = stored_rows_of(table_)->schema->fields[i].name;
      if (edited_.column(field) == nullptr) taken.push_back(field);
    }
    if (resolutions_ != nullptr) {
      for (const auto* const fields : {&resolutions_->former_fields, &resolutions_->replaced_fields}) {
        for (auto [one, end] = fields->equal_range(table_.topic); one != end; ++one) taken.push_back(one->second);
      }
    }
    const ColumnDeclaration* const holder = edited_.column_of_field(name);
    if (unused_field_name(name, taken) == name && (holder == nullptr || !holder->field)) return name;
    for (const ColumnDeclaration& column : edited_.columns()) taken.push_back(field_name_of(column));
    return unused_field_name(name, taken);
  }

  Result<void> add_column(const Action& action) {
    const ColumnDeclaration& column = action.declaration;
    const std::string& name = column.name.text;
    if (edited_.column(name) != nullptr)
      return action.is_optional ? Result<void>() : column_error(column.name, SqlState::kDuplicateColumn, "already exists");
    if (!has_optional_fields(format_.get())) {
      return text_.error_at(name_.at, SqlState::kFeatureNotSupported,
                            fmt::format("cannot add a column to table \"{}\", whose records have a fixed layout", name_.text),
                            "create a new table, and copy the rows with INSERT ... SELECT");
    }
    WEIR_TRY(const std::optional<std::string> missing, value_for_existing_rows(text_, column));
    if (column.is_not_null && !missing) {
      return text_.error_at(column.name.at, SqlState::kNotNullViolation,
                            fmt::format("column \"{}\" would contain null values in existing rows", name),
                            "add a DEFAULT, or remove NOT NULL");
    }
    std::string declaration(text_.at(column.at));
    if (const std::string field = field_for(name); !column.field && field != name)
      declaration += " FROM FIELD " + print_string(field);
    const std::string literal = missing ? print_string(*missing) : "NULL";
    edited_.add(column.is_added ? declaration : declaration + " WHEN MISSING " + literal);
    WEIR_TRY(const columnar::Type type, bind_type(text_, column.type));
    const Result<columnar::Value> value = default_value(literal, {name, type}, text_);
    if (!value) return fail(without_position(value.error()));
    values_[name] = columnar::make_literal(*value);
    change_.added.push_back(name);
    return {};
  }

  Result<void> drop_dependents(const Identifier& column, bool cascades) {
    const Catalog& catalog = context_.catalog;
    for (const std::string& name : catalog.dependents(table_.name)) {
      const ObjectPtr reader = catalog.find(name);
      if (!depends_on_table_column(*reader, table_, *schema_.find(column.text))) continue;
      if (!cascades && reader->kind != ObjectKind::kIndex) {
        return text_.error_at(
            column.at, SqlState::kDependentObjectsStillExist,
            fmt::format("cannot drop column {} of table {} because other objects depend on it", print_name(column.text),
                        print_name(name_.text)),
            fmt::format("{} \"{}\" reads it; change that first, or use CASCADE to drop the dependent objects too",
                        name_of(reader->kind), name));
      }
      dropped_objects_.insert(name);
      for (std::string& next : catalog.dependents(name)) dropped_objects_.insert(std::move(next));
    }
    return {};
  }

  Result<void> drop_column(const Action& action) {
    const Identifier& name = action.declaration.name;
    if (action.is_optional && edited_.column(name.text) == nullptr) return {};
    WEIR_CHECK(existing(name));
    if (edited_.columns().size() == 1)
      return column_error(name, SqlState::kInvalidTableDefinition, "is its only column, and cannot be dropped");
    if (const auto& watermark = edited_.syntax().watermark; watermark && watermark->column.text == name.text)
      return column_error(name, SqlState::kDependentObjectsStillExist,
                          "is its event time; first remove WATERMARK with CREATE OR REPLACE TABLE");
    WEIR_CHECK(drop_dependents(name, action.cascades));
    copies_rows_ = copies_rows_ || edited_.is_key(name.text) || !has_optional_fields(format_.get());
    if (edited_.is_key(name.text)) edited_.drop_key();
    WEIR_TRY(const ColumnDeclaration* const column, existing(name));
    edited_.drop_column(*column);
    change_.dropped.push_back(name.text);
    return {};
  }

  Result<void> rename_column(const Identifier& from, const Identifier& to) {
    WEIR_TRY(const ColumnDeclaration* const column, existing(from));
    if (edited_.column(to.text) != nullptr) return column_error(to, SqlState::kDuplicateColumn, "already exists");
    edited_.rename_column(*column, to.text);
    change_.renamed[from.text] = to.text;
    return {};
  }

  Result<ExpressionPtr> converted_value(const Action& action, const columnar::Type& type) const {
    const Identifier& name = action.declaration.name;
    ExpressionPtr value = column_of(schema_, *schema_.find(name.text));
    if (action.conversion != nullptr) {
      const Scope scope = Scope::of(std::string(name_.bare()), table_.plan->schema, table_.table->required.size());
      WEIR_TRY(value, Binder(text_, scope, "transform expressions").value(*action.conversion));
    }
    Result<ExpressionPtr> cast = cast_for_assignment(text_, name.at, std::move(value), {name.text, type});
    if (cast || cast.error().sql_state() != SqlState::kDatatypeMismatch) return cast;
    const bool has_using = action.conversion != nullptr;
    return text_.error_at(
        name.at, SqlState::kDatatypeMismatch,
        fmt::format("{}column \"{}\" cannot be cast automatically to type {}", has_using ? "result of USING clause for " : "",
                    name.text, name_of(type)),
        has_using ? "add an explicit cast" : fmt::format("add USING {}::{}", print_name(name.text), name_of(type)));
  }

  Result<void> set_type(const Action& action) {
    const Identifier& name = action.declaration.name;
    WEIR_TRY(const ColumnDeclaration* const column, existing(name));
    if (values_.contains(name.text))
      return text_.error_at(name.at, SqlState::kFeatureNotSupported,
                            fmt::format("cannot alter type of column \"{}\" twice", name.text));
    WEIR_TRY(const columnar::Type type, bind_type(text_, action.declaration.type));
    WEIR_TRY(values_[name.text], converted_value(action, type));
    if (!default_value(column->default_text, {name.text, type}, text_)) {
      return text_.error_at(
          name.at, SqlState::kDatatypeMismatch,
          fmt::format("default for column \"{}\" cannot be cast automatically to type {}", name.text, name_of(type)),
          "first remove the default with CREATE OR REPLACE TABLE");
    }
    // A schema or a binary key has the width of its numbers.
    const columnar::Type& old = schema_.fields[*schema_.find(name.text)].type;
    const bool keeps_records =
        action.conversion == nullptr && (format_ == nullptr ? is_wider_type(old, type, edited_.is_key(name.text)) : old == type);
    edited_.set_type(*column, text_.at(action.declaration.type.at), keeps_records);
    copies_rows_ = copies_rows_ || !keeps_records;
    change_.changes_types = true;
    return {};
  }

  Result<void> add_key(const Action& action) {
    if (!edited_.syntax().key.empty()) {
      return text_.error_at(action.at, SqlState::kInvalidTableDefinition,
                            fmt::format("multiple primary keys for table \"{}\" are not allowed", name_.text),
                            "use DROP PRIMARY KEY, ADD PRIMARY KEY (column, ...)");
    }
    std::vector<std::string> names;
    for (const Identifier& column : action.key) {
      WEIR_CHECK(existing(column));
      names.push_back(print_name(column.text));
    }
    const std::string constraint = action.name.text.empty() ? "" : fmt::format("CONSTRAINT {} ", print_name(action.name.text));
    edited_.add(fmt::format("{}PRIMARY KEY ({})", constraint, fmt::join(names, ", ")));
    edited_.drop_option("append_only");
    copies_rows_ = true;
    return {};
  }

  Result<void> drop_key(const Action& action) {
    const std::string listed = name_.text + "_pkey";  // in pg_constraint
    const std::string& name = action.name.text.empty() ? listed : action.name.text;
    if (edited_.syntax().key.empty() || (name != listed && name != edited_.syntax().key_name)) {
      if (action.is_optional) return {};
      return text_.error_at(action.at, SqlState::kUndefinedObject,
                            fmt::format("constraint \"{}\" of relation \"{}\" does not exist", name, name_.text));
    }
    edited_.drop_key();
    copies_rows_ = true;
    return {};
  }

  Result<Prepared> bind_edited() const {
    SourceText text(edited_.text());
    text.set_budget(text_.budget());
    Catalog others = context_.catalog;
    others.remove(name_.text);
    WEIR_TRY(const std::optional<Statement> parsed, parse_first_statement(text));
    return bind_statement({text, others, parsed->at}, edited_.syntax());
  }

  void add_copied_columns(const Object& altered) {
    for (size_t i = 0; i < altered.table->required.size(); ++i) {
      const std::string& name = altered.plan->schema->fields[i].name;
      change_.copied_columns.push_back(values_.contains(name) ? values_[name] : column_of(schema_, *schema_.find(name)));
    }
    if (altered.table->has_row_id && table_.table->has_row_id)
      change_.copied_columns.push_back(column_of(schema_, table_.key.front()));
  }

  Result<Prepared> finish() {
    if (edited_.syntax().key.empty()) {
      edited_.drop_option(kOnConflictOption);
      edited_.drop_option(kPartitionByOption);
    } else if (edited_.option(kPartitionByOption) && partition_by_count(edited_.syntax()) == 0) {
      return text_.error_at(
          name_.at, SqlState::kInvalidTableDefinition,
          fmt::format("the primary key of table \"{}\" must begin with the columns of partition_by", name_.text),
          "create a new table, and copy the rows with INSERT ... SELECT");
    }
    if (copies_rows_ && resolutions_ != nullptr && !resolutions_->copy_topic.empty()) {
      edited_.set_option("topic", resolutions_->copy_topic);
      edited_.drop_option(streams::kTableStartOption);
    }
    Result<Prepared> bound = bind_edited();
    if (resolutions_ != nullptr && resolutions_->pending != nullptr) resolutions_->pending->at = name_.at;
    if (!bound) return fail(without_position(bound.error()));
    auto& altered = std::get<CreateSource>(bound->what);
    if (copies_rows_) add_copied_columns(*altered.object);
    for (const ObjectPtr& index : context_.catalog.indexes_of(table_.name)) {
      if (!altered.object->has_key) dropped_objects_.insert(index->name);
    }
    change_.dropped_objects = context_.catalog.dependency_order({dropped_objects_.begin(), dropped_objects_.end()});
    std::ranges::reverse(change_.dropped_objects);
    altered.partitions = -1;
    altered.alteration = std::make_shared<const TableAlteration>(change_);
    bound->tag = "ALTER TABLE";
    return bound;
  }

  const StatementContext& context_;
  const Identifier& name_;
  const Object& table_;
  const columnar::Schema& schema_ = *table_.plan->schema;
  Resolutions* const resolutions_ = context_.catalog.resolutions().get();
  SourceText text_{context_.text.all(), nullptr, resolutions_ != nullptr ? resolutions_->now_us : 0, context_.text.user()};
  TableText edited_{table_.text};
  streams::RecordFormatPtr format_;
  TableAlteration change_;
  std::map<std::string, ExpressionPtr> values_;  // of the added and converted columns
  std::set<std::string> dropped_objects_;
  bool copies_rows_ = false;
};

}  // namespace

Result<Prepared> bind_statement(const StatementContext& context, const AlterTableStatement& statement) {
  const Identifier& name = statement.table;
  WEIR_TRY(const ObjectPtr table, object_named(context, name, "table", statement.if_exists, "ALTER"));
  const Prepared skipped{"ALTER TABLE", SetComment{name.text, "", ""}, true};
  if (table == nullptr) return skipped;
  if (table->plan == nullptr || table->table == nullptr) {
    return context.text.error_at(name.at, SqlState::kObjectNotInPrerequisiteState,
                                 fmt::format("cannot alter table \"{}\" because it could not be loaded", name.text));
  }
  WEIR_TRY(const std::optional<Prepared> altered, AlterTableBinder(context, name, table).bind(statement.actions));
  return altered.value_or(skipped);
}

}  // namespace weir::sql
