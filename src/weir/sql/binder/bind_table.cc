// CREATE TABLE: a source whose records Weir itself writes, and which have a key if the table has one.
#include <algorithm>

#include <fmt/format.h>

#include "weir/sql/binder/insert.h"
#include "weir/sql/binder/statements.h"
#include "weir/sql/binder/topic_options.h"
#include "weir/sql/planner/query.h"
#include "weir/streams/row_record.h"

namespace weir::sql {

namespace {

Result<std::vector<size_t>> bind_key(const SourceText& text, const CreateTableStatement& statement,
                                     const columnar::Schema& schema) {
  std::vector<size_t> key;
  std::vector<std::string_view> names;
  for (const ColumnDeclaration& column : statement.columns) names.push_back(column.name.text);
  for (const Word& word : statement.key) {
    const auto found = std::ranges::find(names, word.text);
    if (found == names.end())
      return text.refuse(word.at, SqlState::kUndefinedColumn, fmt::format("column \"{}\" does not exist", word.text),
                         hint_of_names(word.text, names));
    const auto column = static_cast<size_t>(found - names.begin());
    if (std::ranges::find(key, column) != key.end())
      return text.refuse(word.at, SqlState::kDuplicateColumn, fmt::format("column \"{}\" is there twice", word.text));
    const columnar::Type& type = schema.fields[column].type;
    if (!streams::can_be_key(type)) {
      return text.refuse(word.at, SqlState::kFeatureNotSupported,
                         fmt::format("{} cannot be a key: equal values may look different", name_of(type)),
                         type.kind == columnar::TypeKind::kNumeric ? "write how many digits it has: numeric(10,2)"
                                                                   : "choose a column of text, whole numbers, dates or times");
    }
    key.push_back(column);
  }
  return key;
}

}  // namespace

Result<Prepared> bind_statement(const Context& context, const CreateTableStatement& statement) {
  const SourceText& text = context.text;
  WEIR_TRY(const bool exists, is_taken(context, statement.name, ObjectKind::kTable, statement.creation));
  if (exists) return Prepared{"CREATE TABLE", CreateSource{context.catalog.find(statement.name.text), {}}, true};
  CreateSource table;
  streams::SourceDefinition& source = table.source;
  source.name = statement.name.text;
  source.declared = statement.columns.size();
  WEIR_TRY(source.schema, bind_columns(text, statement.name, statement.columns));
  WEIR_TRY(source.key, bind_key(text, statement, *source.schema));
  WEIR_TRY(const TopicOptions where, bind_topic_options(text, statement.name, statement.options, false));
  source.topic = where.topic;
  table.partitions = where.partitions;

  auto rules = std::make_shared<TableRules>();
  for (size_t i = 0; i < source.declared; ++i) {
    const ColumnDeclaration& column = statement.columns[i];
    rules->required.push_back(column.is_required || std::ranges::find(source.key, i) != source.key.end());
    rules->otherwise.push_back(column.otherwise);
    if (column.otherwise.empty()) continue;
    const Result<columnar::Value> value = default_value(column.otherwise, source.schema->fields[i], text);
    if (!value)
      return text.refuse(column.name.at, value.error().sql_state(),
                         fmt::format("DEFAULT of \"{}\": {}", column.name.text, summary_of(value.error())));
  }
  auto object = std::make_shared<Object>();
  object->kind = ObjectKind::kTable;
  object->name = source.name;
  object->text = text.at(context.at);
  object->table = std::move(rules);
  object->topic = source.topic;
  object->has_key = !source.key.empty();
  object->only_adds = source.key.empty();
  object->plan = leaf(PlanNode::Kind::kSource, source.name, source.schema);
  if (source.key.empty()) {
    object->event_times = {source.declared + static_cast<size_t>(streams::HiddenColumn::kTimestamp)};
  } else {
    auto latest = std::make_shared<PlanNode>();
    latest->kind = PlanNode::Kind::kLatest;
    latest->schema = source.schema;
    latest->key = object->key = source.key;
    latest->inputs = {object->plan};
    object->plan = std::move(latest);
  }
  table.object = std::move(object);
  return Prepared{"CREATE TABLE", std::move(table)};
}

}  // namespace weir::sql
